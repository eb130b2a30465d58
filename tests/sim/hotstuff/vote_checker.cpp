#include "tests/sim/hotstuff/vote_checker.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

namespace quorumd::sim {

class vote_checker::watched_keys final : public hotstuff::crypto {
 public:
  watched_keys(vote_checker& checker, const member_plan& m, std::uint64_t start)
      : checker_(checker)
      , member_(m)
      , start_(start) {}

  [[nodiscard]] hotstuff::digest hash(std::span<const std::byte> text) const override {
    return member_.keys->hash(text);
  }
  [[nodiscard]] hotstuff::signature sign(std::span<const std::byte> text) const override {
    checker_.note(member_.id(), text, start_);
    return member_.keys->sign(text);
  }
  [[nodiscard]] bool verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                            const hotstuff::signature& s) const override {
    if (!member_.keys->verify(key, text, s)) return false;
    checker_.seen(ledger::charter_member{.key = key}.id(), text);
    return true;
  }

 private:
  vote_checker& checker_;
  const member_plan& member_;
  const std::uint64_t start_;
};

std::shared_ptr<const hotstuff::crypto> vote_checker::keys_for(const member_plan& m, std::uint64_t start) {
  return std::make_shared<watched_keys>(*this, m, start);
}

void vote_checker::note(node_id signer, std::span<const std::byte> text, std::uint64_t start) {
  if (!plan_.is_correct(signer) || hotstuff::byte_reader(text).text(text.size()) != "quorumd vote") return;
  const auto block_begins = text.end() - sizeof(hotstuff::digest);
  given now{{block_begins, text.end()}, start};
  given& before = votes_.try_emplace({signer, {text.begin(), block_begins}}, now).first->second;
  if (before.block != now.block && (start == 0 || before.start == 0 || before.start == start))
    cluster_.complain(plan_.find(signer)->name() + " has signed two votes in one round");
  if (before.start != 0) before = std::move(now);
}

} // namespace quorumd::sim
