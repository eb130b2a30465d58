#include "daemon/protocol/client_schema.hpp"
#include "daemon/protocol/members.hpp"

#include <string>

namespace quorumd::client::detail {

std::size_t words_behind(const hotstuff_report& r) {
  std::size_t words =
      text_words(r.charter.size()) + text_words(r.waits.size()) + list_words<schema::Seat>(r.seats.size());
  for (const seat_row& s : r.seats) words += text_words(s.name.size()) + text_words(s.approves.size());
  return words;
}

void fill(schema::Hotstuff::Builder to, const hotstuff_report& r) {
  to.setEpoch(r.epoch);
  to.setView(r.view);
  to.setHeight(r.height);
  to.setSerial(r.serial);
  to.setLevel(r.level);
  to.setCountsUsage(r.counts_usage);
  to.setUnownedBytes(r.unowned_bytes);
  to.setTimeoutMs(r.timeout_ms);
  to.setStalledMs(r.stalled_ms);
  to.setNextRowMs(r.next_row_ms);
  copy_text(r.charter, [&](unsigned n) { return to.initCharter(n); });
  copy_text(r.waits, [&](unsigned n) { return to.initWaits(n); });
  auto seats = to.initSeats(static_cast<unsigned>(r.seats.size()));
  for (unsigned i = 0; i < seats.size(); ++i) {
    const seat_row& s = r.seats[i];
    seats[i].setId(s.id.value());
    seats[i].setUsedBytes(s.used_bytes);
    seats[i].setQuotaBytes(s.quota_bytes);
    seats[i].setWeight(s.weight);
    seats[i].setConnected(s.connected);
    seats[i].setState(static_cast<std::uint8_t>(s.state));
    seats[i].setCutFrom(s.cut_from.value());
    seats[i].setAccused(s.accused);
    seats[i].setRefused(s.refused);
    copy_text(s.name, [&](unsigned n) { return seats[i].initName(n); });
    copy_text(s.approves, [&](unsigned n) { return seats[i].initApproves(n); });
  }
}

hotstuff_report read(schema::Hotstuff::Reader from) {
  hotstuff_report r{.epoch = from.getEpoch(),
                    .view = from.getView(),
                    .height = from.getHeight(),
                    .serial = from.getSerial(),
                    .charter = std::string(text(from.getCharter())),
                    .timeout_ms = from.getTimeoutMs(),
                    .next_row_ms = from.getNextRowMs(),
                    .seats = {},
                    .waits = std::string(text(from.getWaits())),
                    .level = from.getLevel(),
                    .counts_usage = from.getCountsUsage(),
                    .unowned_bytes = from.getUnownedBytes(),
                    .stalled_ms = from.getStalledMs()};
  const auto seats = from.getSeats();
  require(seats.size() <= member_rows_max, codec_errc::count, "a status has more seats than a charter");
  for (const schema::Seat::Reader s : seats)
    r.seats.push_back({node_id(s.getId()), std::string(text(s.getName())), s.getWeight(), s.getConnected(),
                       s.getAccused(), s.getRefused(), std::string(text(s.getApproves())), s.getUsedBytes(),
                       s.getQuotaBytes(), voter_state_of(s.getState()), node_id(s.getCutFrom())});
  return r;
}

std::size_t words_behind(const charter_reply& r) {
  std::size_t words = data_words(r.charter.size()) + list_words<schema::SignedText>(r.evidence.size());
  for (const signed_text& s : r.evidence) words += data_words(s.text.size()) + data_words(s.signature.size());
  return words;
}

void fill(schema::CharterReply::Builder to, const charter_reply& r) {
  to.setCharter(data(std::string_view(r.charter)));
  auto evidence = to.initEvidence(static_cast<unsigned>(r.evidence.size()));
  for (unsigned i = 0; i < evidence.size(); ++i) {
    evidence[i].setMember(r.evidence[i].member.value());
    evidence[i].setText(data(std::string_view(r.evidence[i].text)));
    evidence[i].setSignature(data(std::string_view(r.evidence[i].signature)));
  }
}

charter_reply read(schema::CharterReply::Reader from) {
  charter_reply r{.charter = std::string(view(from.getCharter())), .evidence = {}};
  const auto evidence = from.getEvidence();
  require(evidence.size() <= member_rows_max, codec_errc::count, "there is more evidence than a charter has members");
  for (const schema::SignedText::Reader s : evidence)
    r.evidence.push_back({node_id(s.getMember()), std::string(view(s.getText())), std::string(view(s.getSignature()))});
  return r;
}

} // namespace quorumd::client::detail
