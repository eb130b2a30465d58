#include "tests/support/sample.hpp"

namespace quorumd::testing {

member_spec sampler::spec() {
  return {
      .name = text(20), .address = coin() ? text(20) : std::string(), .new_name = coin() ? text(20) : std::string()};
}

member_row sampler::member() {
  return {.id = node_id(random_()),
          .name = text(20),
          .address = text(20),
          .client_address = text(20),
          .role = static_cast<member_role>(below(4)),
          .promotes = coin(),
          .leader = coin(),
          .connected = coin(),
          .match = log_index(number()),
          .behind = random_(),
          .incarnation = incarnation(random_())};
}

members_reply sampler::membership() {
  members_reply m{.cluster = cluster_id(random_()),
                  .cluster_name = text(20),
                  .index = log_index(number()),
                  .changing = coin(),
                  .from_leader = coin(),
                  .term = term(number()),
                  .rows = {}};
  for (std::size_t n = below(5); n > 0; --n) m.rows.push_back(member());
  return m;
}

hotstuff_report sampler::own_view() {
  hotstuff_report r{random_(), random_(), random_(), random_(), text(64), random_(), random_(), {}, text(60)};
  for (std::size_t n = below(17); n > 0; --n)
    r.seats.push_back({node_id(random_()), text(20), static_cast<std::uint32_t>(random_()), coin(), coin(), random_(),
                       text(64), n, n * 2,
                       std::min(client::voter_state{static_cast<std::uint8_t>(n)}, client::voter_state::not_voting),
                       node_id(n), static_cast<std::uint32_t>(3 * n), n % 2 == 0});
  r.stalled_ms = r.height / 2;
  r.next_total = r.height / 3;
  return r;
}

client::keyspace_settings sampler::keyspace_settings() {
  client::keyspace_settings s{coin(), {}, random_(), random_(), random_(), random_()};
  for (std::size_t n = below(4); n > 0; --n) s.certificates.push_back(text(30));
  return s;
}

client_request sampler::request() {
  client_request r;
  r.id = random_();
  r.limits = {std::chrono::milliseconds(below(UINT32_MAX)), std::chrono::milliseconds(below(UINT32_MAX))};
  switch (below(25)) {
  case 24:
    r.body = member_question{node_id(random_()), clients_request{clients_action::close, random_()}};
    break;
  case 23:
    r.body = clients_request{clients_action::busiest, random_()};
    break;
  case 22:
    r.body = log_request{group_id(below(17)), log_position{log_index(below(999)), term(below(9)), random_()}, random_(),
                         log_index(below(999)), random_()};
    break;
  case 21:
    r.body = site_report{
        {.name = text(20), .version = text(9), .error = text(90), .certificate_expiry_s = below(UINT32_MAX)}};
    break;
  case 0:
    r.body = client_hello{.version_min = static_cast<std::uint16_t>(below(65536)),
                          .version_max = static_cast<std::uint16_t>(below(65536)),
                          .software = kept_.emplace_back(text(20)),
                          .bulk = coin()};
    break;
  case 1:
    r.body = range_read{.request = range(),
                        .serializable = coin(),
                        .max_age = std::chrono::milliseconds(below(UINT32_MAX)),
                        .keep = std::chrono::milliseconds(below(UINT32_MAX))};
    break;
  case 2:
    r.body = status_request{.all = coin()};
    break;
  case 3:
    r.body = health_request{};
    break;
  case 4:
    r.body = metrics_request{};
    break;
  case 5:
    r.body = profile_request{.kind = static_cast<profile_kind>(below(2)), .length = std::chrono::seconds(below(500))};
    break;
  case 6:
    r.body = members_request{};
    break;
  case 7: {
    member_change c{.action = static_cast<member_action>(below(6)), .members = {}, .force = coin(), .promote = coin()};
    for (std::size_t n = below(4); n > 0; --n) c.members.push_back(spec());
    r.body = std::move(c);
    break;
  }
  case 8:
    r.body = leader_transfer{.to = coin() ? text(20) : std::string()};
    break;
  case 9:
    r.body = join_request{.name = text(20), .address = text(20)};
    break;
  case 10:
    r.body = snapshot_request{.handle = random_(), .offset = random_(), .at_least = log_index(random_() >> 2)};
    break;
  case 11:
    r.body = watch_request{.key = kept_.emplace_back(text(20)),
                           .range_end = kept_.emplace_back(text(20)),
                           .start = {revision(number()), static_cast<std::uint32_t>(random_())},
                           .no_put = coin(),
                           .no_delete = coin(),
                           .prev_kv = coin(),
                           .wait = std::chrono::milliseconds(below(UINT32_MAX))};
    break;
  case 13:
    r.body = invitation_request{text(20), text(32), text(200), std::chrono::seconds(below(UINT32_MAX))};
    break;
  case 14:
    r.body = member_question{node_id(random_()), metrics_request{}};
    break;
  case 15:
    r.body = member_question{node_id(random_()), watchers_request{kept_.emplace_back(text(20))}};
    break;
  case 16:
    r.body = links_request{};
    break;
  case 17:
    r.body = member_question{node_id(random_()), links_request{}};
    break;
  case 18:
    r.body = coin() ? request_body(charter_request{text(300)}) : receipt_request{text(300), text(20)};
    break;
  case 19:
    r.body = client::keyspace_request{static_cast<client::keyspace_action>(below(10)),
                                      text(20),
                                      kv::keyspace_id(random_()),
                                      keyspace_settings(),
                                      keyspace_settings(),
                                      static_cast<std::uint32_t>(random_()),
                                      text(300)};
    break;
  case 12:
    r.body = watchers_request{.key = kept_.emplace_back(text(20))};
    break;
  default:
    r.body = command();
    r.call = session_call();
    break;
  }
  return r;
}

metrics_reply sampler::report() {
  metrics_reply m{
      .node = text(10), .up = std::chrono::milliseconds(below(UINT32_MAX)), .distributions = {}, .readings = {}};
  for (std::size_t n = below(4); n > 0; --n) {
    distribution d{.name = text(20), .of = text(5), .unit = static_cast<metric_unit>(below(3)), .values = {}};
    for (std::size_t i = below(6); i > 0; --i) d.values.record(random_() >> below(64), 1 + below(9));
    m.distributions.push_back(std::move(d));
  }
  for (std::size_t n = below(4); n > 0; --n)
    m.readings.push_back({.name = text(20), .of = text(5), .value = random_()});
  m.id = node_id(random_());
  for (std::size_t n = below(4); n > 0; --n) m.members.push_back({.id = node_id(random_()), .name = text(20)});
  return m;
}

client_reply sampler::reply() {
  client_reply r;
  r.id = random_();
  switch (below(18)) {
  case 17:
    r.body =
        clients_reply{{below(3), {random_(), text(20), text(9), text(9), text(40), 1.5, 2, 3, random_(), random_()}},
                      {below(3), {text(9), text(30), 4, 5, 6, text(20)}},
                      coin()};
    break;
  case 16:
    r.body = log_reply{log_reply::verdict::dropped,
                       text(90),
                       {log_index(below(999)), term(below(9)), random_()},
                       random_(),
                       {log_index(below(999)), random_(), {}},
                       3,
                       cluster_id(random_()),
                       {random_(), random_()},
                       random_()};
    break;
  case 0: {
    client_error e;
    e.code = static_cast<request_errc>(1 + below(request_errc_last));
    e.text = kept_.emplace_back(text(40));
    e.leader = kept_.emplace_back(text(20));
    if (e.code == request_errc::store) e.store = store_error();
    r.body = e;
    break;
  }
  case 1:
    r.body = hello_reply{.version = static_cast<std::uint16_t>(below(65536)),
                         .software = kept_.emplace_back(text(20)),
                         .node_name = kept_.emplace_back(text(20)),
                         .cluster_name = kept_.emplace_back(text(20)),
                         .hotstuff = below(2) == 0,
                         .lacks_quorum = below(2) == 0};
    break;
  case 2: {
    const kv::result<kv::reply> outcome = result();
    if (outcome)
      r.body = *outcome;
    else
      r.body = client_error{.code = request_errc::store, .text = {}, .leader = {}, .store = outcome.error()};
    break;
  }
  case 3:
    r.body = range_reply(10);
    break;
  case 4: {
    status_reply s;
    for (std::size_t n = below(5); n > 0; --n) s.rows.push_back(row());
    r.body = s;
    break;
  }
  case 5:
    r.body = report();
    break;
  case 6:
    r.body = profile_reply{.note = kept_.emplace_back(text(40)), .bytes = kept_.emplace_back(text(300))};
    break;
  case 7:
    r.body = membership();
    break;
  case 8:
    r.body = snapshot_reply{.handle = random_(),
                            .index = log_index(random_() >> 2),
                            .total = random_(),
                            .bytes = kept_.emplace_back(text(300)),
                            .note = kept_.emplace_back(text(20))};
    break;
  case 9: {
    watch_reply w{.next = {revision(number()), static_cast<std::uint32_t>(random_())}, .events = {}};
    for (std::size_t n = below(5); n > 0; --n) {
      w.events.push_back({.kv = key_value(), .prev = {}});
      if (coin()) w.events.back().prev = key_value();
    }
    r.body = std::move(w);
    break;
  }
  case 12: {
    links_reply l{.rows = {}, .more = coin(), .runs = coin()};
    for (std::size_t n = below(4); n > 0; --n)
      l.rows.push_back({text(20), coin(), text(20), static_cast<link_mode>(below(3)), coin(), revision(number()),
                        coin() ? std::optional(std::chrono::milliseconds(below(UINT32_MAX))) : std::nullopt, coin(),
                        random_(), text(60), coin(), random_(), coin() ? std::optional(number()) : std::nullopt});
    const auto ms = [this] { return std::chrono::milliseconds(below(UINT32_MAX)); };
    if (coin())
      l.sites.push_back({text(20), text(9), link_mode::good, coin(), ms(), text(90), ms(), below(99), ms(), ms()});
    r.body = std::move(l);
    break;
  }
  case 13: {
    charter_reply c{.charter = text(300), .evidence = {}};
    for (std::size_t n = below(33); n > 0; --n) c.evidence.push_back({node_id(random_()), text(100), text(64)});
    r.body = coin() ? reply_body(std::move(c)) : receipt_reply{text(100), text(300)};
    break;
  }
  case 14: {
    client::keyspaces_reply k{.more = coin(), .total = random_()};
    for (std::size_t n = below(4); n > 0; --n)
      k.rows.push_back(
          {{text(20), keyspace_settings(), static_cast<client::keyspace_state>(below(3)), group_id(random_())},
           kv::keyspace_id(random_()),
           revision(number()),
           random_(),
           random_(),
           random_(),
           random_(),
           random_(),
           random_(),
           coin()});
    r.body = std::move(k);
    break;
  }
  case 11:
    r.body = invitation_reply{text(20), text(4)};
    break;
  case 10: {
    watchers_reply w{.ranges = {}, .more = coin()};
    for (std::size_t n = below(4); n > 0; --n) {
      w.ranges.push_back({.key = kept_.emplace_back(text(20)),
                          .range_end = kept_.emplace_back(text(20)),
                          .watches = random_(),
                          .clients = {}});
      for (std::size_t c = below(3); c > 0; --c) w.ranges.back().clients.push_back(kept_.emplace_back(text(20)));
    }
    r.body = std::move(w);
    break;
  }
  default:
    r.body = health_reply{
        .serving = coin(), .reason = kept_.emplace_back(text(20)), .unix_ms = random_(), .boot_ms = random_()};
    break;
  }
  return r;
}

} // namespace quorumd::testing
