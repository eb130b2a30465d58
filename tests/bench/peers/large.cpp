// The load of a very large Kubernetes cluster, for large.py. Each line of the input begins a phase, and each phase
// prints one line of JSON. Connections last for one phase, so members can restart between phases.
#include "tests/bench/peers/large_store.hpp"

#include <iostream>
#include <sstream>

namespace quorumd::peers {
namespace {

using namespace std::chrono_literals;

constexpr const char* large_usage =
    "usage: bench_large pods|random OBJECTS LEASES UPDATES_A_SECOND COMPACTION_SECONDS IP:PORT[,IP:PORT ...] ...\n"
    "       bench_large dump PODS VERSIONS\n"
    "Each list of addresses is one store. Each line of the input is a phase, and its members as digits from 0:\n"
    "  fill 012     creates all keys\n"
    "  rewrite 012  updates each object once, as fast as possible\n"
    "  list 0       lists all objects once\n"
    "  run 012      updates at a fixed rate, watches, lists and compacts, until an empty line\n"
    "  rush 01      updates as fast as possible and compacts, until an empty line\n"
    "'dump' prints that many versions of that many pods in the format of real_objects.py.\n";

constexpr std::size_t mean_pod_bytes = 15'000;
constexpr std::size_t updates_for_an_object = 21; // the other twenty update leases
constexpr std::size_t closed_loop_calls = 512;
constexpr std::size_t open_loop_calls_max = 3000; // etcd refuses calls when 5,000 entries wait
constexpr std::size_t fill_failures_max = 50'000;
constexpr auto tick = 1ms; // updates start only this often, which saves system calls
constexpr steady_clock::duration list_every = 30s;
constexpr auto silence_max = 120s;

/// Reads without a buffer, so that poll() sees the next line.
std::string read_line() {
  std::string line;
  for (char c = 0; ::read(STDIN_FILENO, &c, 1) == 1 && c != '\n';) line += c;
  return line;
}

std::size_t parse_count(const char* name, const char* text) {
  return static_cast<std::size_t>(parse_number(name, text, 0, 1e9));
}

void dump(std::size_t pods, std::size_t versions) {
  const auto print = [](const std::string& field) {
    for (int shift = 0; shift < 32; shift += 8) std::cout.put(static_cast<char>(field.size() >> shift));
    std::cout << field;
  };
  object_maker values(mean_pod_bytes);
  for (std::size_t i = 0; pods > 0 && i < versions; ++i) {
    const std::size_t pod = i % pods * object_maker::namespaces; // one namespace has workloads of all sizes
    print(object_maker::pod_key(pod));
    print(values.pod(pod, i / pods));
  }
}

/// The numbers are sums over all stores.
struct load_plan {
  content kind = content::pods;
  std::size_t objects = 0;
  std::size_t leases = 0;
  double rate = 0; ///< updates a second
  double compaction_seconds = 0;
};

class large_load {
 public:
  large_load(const load_plan& plan, std::span<char*> stores)
      : rate_(plan.rate)
      , compact_every_(
            std::max<std::size_t>(1, static_cast<std::size_t>(rate_ * plan.compaction_seconds) / stores.size())) {
    const std::size_t in_namespace = plan.objects / stores.size() / large_store::namespaces;
    const std::size_t objects = std::max<std::size_t>(in_namespace, 1) * large_store::namespaces;
    const std::size_t leases = std::max<std::size_t>(plan.leases / stores.size(), 1);
    objects_ = objects * stores.size();
    leases_ = leases * stores.size();
    for (const char* store : stores) {
      std::vector<sockaddr_in> addresses;
      std::istringstream list(store);
      for (std::string address; std::getline(list, address, ',');) addresses.push_back(parse_address(address));
      stores_.emplace_back(std::move(addresses), objects, leases, plan.kind, values_, results_);
    }
  }

  void run_phase(const std::string& line) {
    std::string phase;
    std::string members;
    if (!(std::istringstream(line) >> phase >> members)) fail(large_usage, 64);
    for (large_store& store : stores_) store.connect(members);
    results_ = {};
    not_started_ = 0;
    is_stopped_ = false;
    const auto begin = steady_clock::now();
    if (phase == "fill")
      fill();
    else if (phase == "rewrite")
      write_each(resource::object, objects_);
    else if (phase == "list")
      list();
    else if (phase == "run")
      run();
    else if (phase == "rush")
      rush();
    else
      fail(large_usage, 64);
    const std::chrono::duration<double> length = steady_clock::now() - begin;
    await_calls(0);
    while (results_.events_due > 0 && turn(reply_patience)) {
    }
    for (large_store& store : stores_) store.disconnect();
    print_report(length.count());
  }

 private:
  large_store& store_at(std::size_t turn) { return stores_[turn % stores_.size()]; }

  void fill() {
    write_each(resource::object, objects_);
    write_each(resource::lease, leases_);
    for (large_store& store : stores_) store.compact(); // the first call only notes the revision
  }

  void write_each(resource r, std::size_t keys) {
    for (std::size_t i = 0; i < keys; ++i) {
      await_calls(closed_loop_calls - 1, fill_failures_max);
      if (!store_at(i).update(r, steady_clock::now())) fail("one pass reached a key twice");
    }
    await_calls(0, fill_failures_max);
  }

  void list() {
    for (std::size_t i = 0; i < large_store::namespaces * stores_.size(); ++i) {
      store_at(i).list();
      await_calls(0, 0);
    }
  }

  /// An update that cannot start in time starts later, and its latency includes the delay.
  void run() {
    for (large_store& store : stores_) store.watch();
    const auto begin = steady_clock::now();
    std::size_t started = 0;
    const auto due = [&] {
      return begin + std::chrono::nanoseconds(static_cast<std::int64_t>(static_cast<double>(started) * 1e9 / rate_));
    };
    auto last_tick = begin;
    for (std::int64_t lists = 0; !is_stopped_; turn(std::max(last_tick + tick, due()) - steady_clock::now())) {
      if (steady_clock::now() < last_tick + tick) continue;
      last_tick = steady_clock::now();
      while (due() <= last_tick && results_.in_flight < open_loop_calls_max && update(due())) ++started;
      if (last_tick >= begin + list_every * lists / std::ssize(stores_)) store_at(lists++).list();
    }
    for (; due() <= last_tick; ++started) ++not_started_;
  }

  void rush() {
    while (!is_stopped_) {
      while (results_.in_flight < closed_loop_calls && update(steady_clock::now())) {
      }
      if (!turn(silence_max)) fail("the servers do not reply");
    }
  }

  /// Compactions follow the number of updates, so the history has the same size at any speed.
  bool update(steady_clock::time_point due) {
    const std::size_t objects = updates_ / updates_for_an_object;
    const bool started = (updates_ + 1) % updates_for_an_object == 0
                             ? store_at(objects).update(resource::object, due)
                             : store_at(updates_ - objects).update(resource::lease, due);
    if (started && ++updates_ % compact_every_ == 0) store_at(updates_ / compact_every_).compact();
    return started;
  }

  void await_calls(std::size_t in_flight_max, std::size_t failures_max = SIZE_MAX) {
    while (results_.in_flight > in_flight_max) {
      if (!turn(silence_max)) fail("the servers do not reply");
      if (results_.failed > failures_max) fail("too many calls failed");
    }
  }

  /// Returns false if nothing came within the limit.
  bool turn(std::chrono::nanoseconds limit) {
    sockets_.assign(1, {.fd = is_stopped_ ? -1 : STDIN_FILENO, .events = POLLIN, .revents = 0});
    for (large_store& store : stores_)
      for (grpc_connection& member : store.members()) sockets_.push_back(member.flush());
    if (!wait_for(sockets_, limit)) return false;
    auto ready = sockets_.begin();
    if (ready->revents != 0) {
      if (!read_line().empty()) fail("a phase is still running; wait for its report", 64);
      is_stopped_ = true;
    }
    for (large_store& store : stores_)
      for (grpc_connection& member : store.members()) member.receive(*++ready);
    return true;
  }

  void print_report(double seconds) const {
    const auto field = [](const char* name, auto value) { std::cout << ",\"" << name << "\":" << value; };
    std::cout << R"({"seconds":)" << seconds;
    field("offered_rate", rate_);
    field("updates", results_.updates);
    field("updated_bytes", results_.updated_bytes);
    field("p50_us", results_.update_us.quantile(0.5));
    field("p99_us", results_.update_us.quantile(0.99));
    field("max_us", results_.update_us.quantile(1));
    field("page_p99_us", results_.page_us.quantile(0.99));
    field("lists", results_.lists);
    field("compactions", results_.compactions);
    field("failed", results_.failed);
    field("not_started", not_started_);
    field("missing_events", std::max<std::int64_t>(results_.events_due, 0));
    std::cout << '}' << std::endl;
  }

  const double rate_;
  const std::size_t compact_every_; ///< updates until the next store compacts
  std::size_t objects_ = 0;
  std::size_t leases_ = 0;
  std::size_t updates_ = 0;
  object_maker values_{mean_pod_bytes};
  tally results_;
  std::size_t not_started_ = 0;
  bool is_stopped_ = false;
  std::deque<large_store> stores_;
  std::vector<pollfd> sockets_;
};

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  const std::string_view mode = argc > 1 ? argv[1] : "";
  if (mode == "dump" && argc == 4) {
    dump(parse_count("PODS", argv[2]), parse_count("VERSIONS", argv[3]));
    return 0;
  }
  if (argc < 7 || (mode != "pods" && mode != "random")) {
    std::fputs(large_usage, stderr);
    return 64;
  }
  large_load load({.kind = mode == "pods" ? content::pods : content::random,
                   .objects = parse_count("OBJECTS", argv[2]),
                   .leases = parse_count("LEASES", argv[3]),
                   .rate = parse_number("UPDATES_A_SECOND", argv[4], 1, 1e7),
                   .compaction_seconds = parse_number("COMPACTION_SECONDS", argv[5], 0.01, 86'400)},
                  {argv + 6, argv + argc});
  for (std::string line = read_line(); !line.empty(); line = read_line()) load.run_phase(line);
}
