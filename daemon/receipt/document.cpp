#include "daemon/receipt/document.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/receipt/json_form.hpp"

#include <format>
#include <utility>

namespace quorumd::receipt {

subject subject::of(const hotstuff::verifier& tools, const ledger::charter& c, std::string_view statement) {
  return {ledger::chain_of(tools, c), tools.hash(ledger::encode(c)), tools.hash(std::as_bytes(std::span(statement)))};
}

hotstuff::bytes subject::text_at(std::uint64_t unix_ms) const {
  const std::string text = std::format("quorumd receipt {} {} {} {} {}", format_version, hex_of_bytes(first_charter),
                                       hex_of_bytes(charter), hex_of_bytes(statement), unix_ms);
  const auto all = std::as_bytes(std::span(text));
  return {all.begin(), all.end()};
}

std::string document_of(std::span<const ledger::ancestor> former, const ledger::charter& now,
                        std::string_view statement, std::span<const seat_share> shares) {
  using boost::json::array;
  array charters;
  array endorsements;
  for (const ledger::ancestor& a : former) {
    const ledger::charter c = ledger::decode_charter(a.encoded).value();
    array signers;
    for (const hotstuff::seat_signature& s : a.endorsements)
      signers.push_back(array{c.members.at(s.seat).name, to_base64(s.value)});
    charters.emplace_back(to_base64(a.encoded));
    endorsements.push_back(std::move(signers));
  }
  charters.emplace_back(to_base64(ledger::encode(now)));
  array signatures;
  for (const seat_share& s : shares)
    signatures.push_back(array{now.members.at(s.seat).name, std::to_string(s.given.unix_ms), to_base64(s.given.value)});
  std::string out = R"({"version":)" + std::to_string(format_version) + R"(,"statement":)";
  out += statement;
  out += R"(,"signatures":)" + canonical_json(signatures) + R"(,"charters":)" + canonical_json(charters);
  if (!former.empty()) out += R"(,"endorsements":)" + canonical_json(endorsements);
  return out + "}";
}

} // namespace quorumd::receipt
