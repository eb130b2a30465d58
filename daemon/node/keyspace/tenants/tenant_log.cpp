#include "daemon/node/keyspace/tenants/tenant_log.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

bool turns_auth_off(const kv::command& c) {
  if (const auto* a = std::get_if<kv::auth_command>(&c)) return std::holds_alternative<kv::disable_auth>(a->what);
  const auto* const step = std::get_if<kv::standby_step>(&c);
  const auto* const set = step != nullptr ? std::get_if<kv::steps::set_accounts>(&step->what) : nullptr;
  const auto enables = [](const kv::auth_command& a) { return std::holds_alternative<kv::enable_auth>(a.what); };
  return set != nullptr && std::ranges::none_of(set->commands, enables);
}

} // namespace

bool tenant_log::admits(const write_request& r) {
  const auto c = kv::decode_command(r.command.payload());
  if (!c) return true;
  const auto refuse = [&](request_errc code, std::string_view text) {
    context_.turn.sinks.failed(r.to, code, text);
    return false;
  };
  // The operator decides about the quota, and about strangers.
  if (const auto* s = std::get_if<kv::configure>(&c->what); s != nullptr && s->quota_bytes)
    return refuse(request_errc::refused,
                  "only 'quorumd keyspace update NAME --quota …' changes the quota of a keyspace");
  if (!settings_.open && turns_auth_off(c->what))
    return refuse(
        request_errc::refused,
        "this keyspace is not open, so its authentication stays on. Run 'quorumd keyspace update NAME --open' first");
  const applier* const own = context_.queues.find(id_);
  if (own == nullptr) return true;
  const auto full =
      allowance_.admit(own->store(), c->what, r.command.payload().size(), context_.turn.loop.now(), r.deadline);
  return !full || refuse(request_errc::no_space, full->message());
}

void tenant_log::entry_applied(const entry& e) {
  if (!allowance_.has_in_flight() || e.kind() != entry_kind::command) return;
  allowance_.expire(context_.turn.loop.now());
  if (const auto c = kv::decode_command(e.payload())) allowance_.applied(c->what, e.payload().size());
}

void tenant_log::submit(write_request r) {
  const std::span<const std::byte> payload = std::as_const(r.command).payload();
  if (!kv::keyspace_of(payload)) { // a member that forwards it has added the id
    if (payload.size() + kv::keyspace_mark_bytes > entry_payload_max)
      return context_.turn.sinks.failed(r.to, request_errc::too_large);
    r.command = kv::for_keyspace(context_.arena, payload, id_);
  }
  if (!r.grows && !admits(r)) return;
  r.keyspace = id_;
  context_.log.submit(std::move(r));
}

bool tenant_log::leads_and_is_current() const {
  const applier* const own = context_.queues.find(id_);
  return own != nullptr && context_.log.leads_and_is_current() && own->applied() >= context_.queues.term_start();
}

} // namespace quorumd::node
