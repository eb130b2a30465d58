#include "daemon/receipt/verify.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"
#include "daemon/receipt/document.hpp"
#include "daemon/receipt/json_form.hpp"
#include "wire/tls/ed25519.hpp"
#include "wire/tls/sha256.hpp"

#include <algorithm>
#include <cstring>
#include <format>
#include <span>
#include <utility>

namespace quorumd::receipt {
namespace {

using boost::json::array;
using boost::json::object;
using boost::json::value;

/// Ends the verification. It never leaves this file.
struct refusal : std::exception {
  explicit refusal(flaw f)
      : why(std::move(f)) {}
  flaw why;
};

[[noreturn]] void refuse(flaw::kind what, std::string text) {
  throw refusal({what, std::move(text)});
}

template <class T>
const T& well_formed(const T* part, std::string_view name) {
  if (part == nullptr) refuse(flaw::kind::malformed, std::format("its field '{}' is missing or malformed", name));
  return *part;
}

const value& field(const object& o, std::string_view name) {
  return well_formed(o.if_contains(name), name);
}

std::string_view text_in(const value& v, std::string_view name) {
  return well_formed(v.if_string(), name);
}

std::string bytes_in(const value& v, std::string_view name) {
  const std::optional<std::string> decoded = from_canonical_base64(text_in(v, name));
  return well_formed(decoded ? &*decoded : nullptr, name);
}

std::uint64_t number_in(const value& v, std::string_view name) {
  const std::string_view text = text_in(v, name);
  const std::uint64_t n = parse_number(text).value_or(0);
  return well_formed(std::to_string(n) == text ? &n : nullptr, name);
}

const array& list_in(const value& v, std::string_view name, std::optional<std::size_t> size = std::nullopt) {
  const array& list = well_formed(v.if_array(), name);
  return well_formed(list.size() == size.value_or(list.size()) ? &list : nullptr, name);
}

struct listed_charter {
  ledger::charter content;
  hotstuff::digest hash{};
};

std::vector<listed_charter> read_charters(const hotstuff::verifier& tools, const value& list) {
  std::vector<listed_charter> all;
  for (const value& item : list_in(list, "charters")) {
    const std::string encoded = bytes_in(item, "charters");
    std::optional<ledger::charter> c = ledger::decode_charter(std::as_bytes(std::span(encoded)));
    if (!c) refuse(flaw::kind::malformed, "one of its charters is damaged, or needs a later version of quorumd");
    all.push_back({std::move(*c), tools.hash(std::as_bytes(std::span(encoded)))});
  }
  (void)well_formed(all.empty() ? nullptr : all.data(), "charters");
  return all;
}

void check_trust(std::span<const listed_charter> all, const hotstuff::digest& trusted) {
  if (std::ranges::contains(all, trusted, &listed_charter::hash)) return;
  const ledger::charter& oldest = all.front().content;
  if (oldest.first == trusted && oldest.serial != 1)
    refuse(flaw::kind::other_charter,
           std::format(
               "its charters begin with number {}, so the first hash cannot prove it. Give the hash of that charter",
               oldest.serial));
  refuse(flaw::kind::other_charter,
         "none of its charters has that hash. It is from another cluster, or older than that charter");
}

/// Counts the valid signatures of one charter's members.
class signature_tally {
 public:
  signature_tally(const hotstuff::verifier& tools, const ledger::charter& c, std::string signed_part)
      : tools_(tools)
      , charter_(c)
      , signed_part_(std::move(signed_part)) {}

  /// Returns the member's seat.
  std::size_t add(const value& name, std::span<const std::byte> text, const value& signature) {
    const auto member = std::ranges::find(charter_.members, text_in(name, "signer"), &ledger::charter_member::name);
    if (member == charter_.members.end())
      refuse(flaw::kind::signature, std::format("a signer of {} is no member", signed_part_));
    const auto seat = static_cast<std::size_t>(member - charter_.members.begin());
    if (signers_[seat])
      refuse(flaw::kind::repeated_signer, std::format("{} signs {} twice", member->name, signed_part_));
    const std::string given = bytes_in(signature, "signature");
    hotstuff::signature s{};
    std::memcpy(s.data(), given.data(), std::min(given.size(), s.size()));
    if (given.size() != s.size() || !tools_.verify(member->key, text, s))
      refuse(flaw::kind::signature, std::format("{} has not signed {}", member->name, signed_part_));
    signers_.set(seat);
    return seat;
  }

  /// The row in which the signers hold enough weight.
  [[nodiscard]] std::size_t row() const {
    const std::optional<std::size_t> found = charter_.row_with_correct(signers_);
    if (!found)
      refuse(flaw::kind::weight, std::format("the signers of {} hold at most a third of the weight", signed_part_));
    return *found;
  }

 private:
  const hotstuff::verifier& tools_;
  const ledger::charter& charter_;
  std::string signed_part_;
  hotstuff::seat_set signers_;
};

void check_succession(const hotstuff::verifier& tools, const listed_charter& former, const listed_charter& next,
                      const value& endorsements) {
  if (next.content.serial != former.content.serial + 1 || next.content.first != ledger::chain_of(tools, former.content))
    refuse(flaw::kind::other_charter, "its charters do not follow each other");
  const std::string text = ledger::endorsement_text(former.hash, next.hash);
  signature_tally tally(tools, former.content, std::format("charter {}", next.content.serial));
  for (const value& item : list_in(endorsements, "endorsements")) {
    const array& e = list_in(item, "endorsements", 2);
    tally.add(e[0], std::as_bytes(std::span(text)), e[1]);
  }
  (void)tally.row();
}

void check_signatures(const hotstuff::verifier& tools, const value& signatures, proof& p) {
  const subject covered = subject::of(tools, p.charter, p.statement);
  signature_tally tally(tools, p.charter, "this statement");
  std::vector<std::pair<std::size_t, std::uint64_t>> times;
  for (const value& item : list_in(signatures, "signatures")) {
    const array& s = list_in(item, "signatures", 3);
    const std::uint64_t unix_ms = number_in(s[1], "time");
    times.emplace_back(tally.add(s[0], covered.text_at(unix_ms), s[2]), unix_ms);
  }
  const std::vector<std::uint32_t>& weights = p.charter.weights[tally.row()];
  for (const auto& [seat, unix_ms] : times) p.signers.push_back({p.charter.members[seat].name, weights[seat], unix_ms});
  for (const std::uint32_t weight : weights) p.total_weight += weight;
}

proof read_proof(const hotstuff::verifier& tools, const object& all, const std::optional<hotstuff::digest>& trusted) {
  if (field(all, "version") != format_version)
    refuse(flaw::kind::version, "this version of quorumd does not know the version of its format");
  const std::vector<listed_charter> charters = read_charters(tools, field(all, "charters"));
  if (trusted) check_trust(charters, *trusted);
  for (std::size_t at = 1; at < charters.size(); ++at)
    check_succession(tools, charters[at - 1], charters[at],
                     list_in(field(all, "endorsements"), "endorsements", charters.size() - 1)[at - 1]);
  const value& statement = field(all, "statement");
  proof p{
      .charter = charters.back().content, .charter_hash = charters.back().hash, .statement = canonical_json(statement)};
  check_signatures(tools, field(all, "signatures"), p);
  if (all.size() != (charters.size() == 1 ? 4 : 5)) refuse(flaw::kind::malformed, "it has a field that nobody signed");
  const object& said = well_formed(statement.if_object(), "statement");
  p.epoch = number_in(field(said, "epoch"), "epoch");
  p.origin = text_in(field(said, "origin"), "origin");
  if (const value* const n = said.if_contains("revision")) p.revision = number_in(*n, "revision");
  if (const value* const n = said.if_contains("nonce")) p.nonce = bytes_in(*n, "nonce");
  return p;
}

class openssl_verifier final : public hotstuff::verifier {
  [[nodiscard]] hotstuff::digest hash(std::span<const std::byte> text) const override {
    tls::sha256 sum;
    sum.add({reinterpret_cast<const char*>(text.data()), text.size()});
    hotstuff::digest out{};
    std::memcpy(out.data(), sum.digest().data(), out.size());
    return out;
  }
  [[nodiscard]] bool verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                            const hotstuff::signature& s) const override {
    return tls::ed25519_key::from_public(key).verifies(text, s);
  }
};

} // namespace

std::expected<proof, flaw> verify(const hotstuff::verifier& tools, std::string_view document,
                                  const std::optional<hotstuff::digest>& trusted) {
  const std::optional<value> all = document.size() <= document_bytes_max ? parse_json(document) : std::nullopt;
  if (!all || !all->is_object())
    return std::unexpected(flaw{flaw::kind::malformed, "it is too large, or no JSON object with unique names"});
  try {
    return read_proof(tools, all->get_object(), trusted);
  } catch (const refusal& r) {
    return std::unexpected(r.why);
  }
}

const hotstuff::verifier& standard_verifier() {
  static const openssl_verifier one;
  return one;
}

std::optional<hotstuff::digest> parse_hash(std::string_view text) {
  const auto parsed = bytes_of_hex<hotstuff::bytes>(text);
  hotstuff::digest hash{};
  if (!parsed || parsed->size() != hash.size()) return std::nullopt;
  std::ranges::copy(*parsed, hash.begin());
  return hash;
}

} // namespace quorumd::receipt
