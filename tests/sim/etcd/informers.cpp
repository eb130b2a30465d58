#include "tests/sim/etcd/informers.hpp"

#include "daemon/node/group/group.hpp"
#include "tests/sim/checkers/list_checker.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace quorumd::sim::etcd {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t informers_owner = 102; // the owner of their loop
constexpr coro::duration list_patience = 6s;   // a node answers within five seconds

} // namespace

class informers::informer final : public line::user {
 public:
  informer(informers& all, std::uint64_t number)
      : all_(all)
      , number_(number)
      , random_(all.clock_.random().fork(3500 + number)) {}

  void come() {
    if (all_.over_ || line_) return;
    std::vector<node_id> up = all_.settled_ ? all_.cluster_.members() : all_.cluster_.trusted();
    std::erase_if(up, [&](node_id id) { return !all_.cluster_.up(id); });
    if (up.empty()) return come_soon();
    at_ = up[random_.below(up.size())];
    line_ = all_.dialer_.dial(number_, at_, *this, random_);
    ++visits_;
    start_ = all_.cluster_.starts(at_);
    if (watched_.empty())
      list();
    else
      watch();
  }

  void come_soon() {
    all_.dialer_.at(all_.clock_.now() + random_.between(coro::duration(1ms), coro::duration(50ms)), [this] { come(); });
  }

  void leave() {
    if (line_) line_->leave();
    line_.reset();
  }

  [[nodiscard]] std::string why_behind() {
    const std::string name = "etcd's client " + std::to_string(number_);
    if (!line_ || !watches_) return name + " watches nothing";
    const std::vector<node_id> members = all_.cluster_.members();
    // A real client notices a half-open connection by its keepalive.
    if (std::ranges::count(members, at_) == 0 || all_.cluster_.starts(at_) != start_) {
      all_.dialer_.post([this, visit = visits_] {
        if (visits_ == visit) move();
      });
      return name + " is at " + name_of(at_) + ", which has restarted or is not a member";
    }
    for (const watched& w : watched_)
      if (w.sees.behind(history()))
        return name + " at " + name_of(at_) + " has not seen everything from revision " +
               std::to_string(w.sees.next().revision) + " on";
    return {};
  }

 private:
  /// One watch of a stream.
  struct watched {
    watch_checker sees;
    bool fragment = false;
    std::vector<seen_change> parts{}; ///< the changes of an incomplete response
  };

  [[nodiscard]] const change_history& history() const { return all_.cluster_.changes().history(); }

  /// Moves to another node, or connects again. It continues, or starts from the beginning.
  void move() {
    leave();
    if (random_.coin()) watched_.clear();
    come_soon();
  }

  // --- list ---

  void list() {
    watches_ = false;
    listed_.clear();
    revision_ = 0;
    wish_ = draw_wish();
    page_ = random_.coin() ? 0 : random_.between(1, 4);
    after_ = wish_.key;
    ask_for_page();
    all_.dialer_.at(all_.clock_.now() + list_patience, [this, visit = visits_] {
      if (line_ && visits_ == visit && !watches_) move();
    });
  }

  [[nodiscard]] watch_wish draw_wish() {
    const auto key = [this] { return "k" + std::to_string(random_.below(all_.plan_.load.keys)); };
    watch_wish w{.key = "k", .end = "l"};
    if (random_.below(4) == 0) w.key = key();
    if (random_.below(4) == 0) w.end = key();
    if (w.end <= w.key) w.end = "l";
    w.prev_kv = random_.coin();
    return w;
  }

  void ask_for_page() {
    kv::range_request r;
    r.key = after_;
    r.range_end = wish_.end;
    r.limit = page_;
    r.revision = revision(revision_);
    message_.reset();
    call_ = line_->begin(request_of(r, random_.below(3) == 0));
  }

  void take_page() {
    bool more = false;
    const bool good = message_ && read_range(*message_, [&](const kv::range_reply& r) {
                        if (revision_ == 0) revision_ = r.revision.value();
                        for (const kv::key_value_view& v : r.kvs) listed_.push_back(change_of(v));
                        more = r.more;
                        if (more && (page_ == 0 || r.kvs.size() != page_))
                          nonsense("the answer contains only a part of a range");
                      });
    if (!good) return nonsense("a successful list had no answer");
    if (!all_.cluster_.wrong().empty()) return;
    if (more) {
      after_ = listed_.back().key + '\0';
      return ask_for_page();
    }
    complain(why_not_listed(history(), wish_, revision_, listed_));
    ++all_.counters_[counter::api_lists];
    watched_.push_back({.sees = watch_checker(wish_, {revision_ + 1}), .fragment = random_.coin()});
    for (std::uint64_t n = random_.below(3); n != 0; --n) {
      watch_wish other = draw_wish();
      other.no_put = random_.below(6) == 0;
      other.no_delete = !other.no_put && random_.below(6) == 0;
      watched_.push_back({.sees = watch_checker(std::move(other), {revision_ + 1}), .fragment = random_.coin()});
    }
    watch();
  }

  // --- watches ---

  void watch() {
    watches_ = true;
    within_ = 0;
    for (std::size_t i = 0; i < watched_.size(); ++i) {
      watched& w = watched_[i];
      w.parts.clear();
      const watch_wish& wish = w.sees.wish();
      const std::string asked = message_of({.id = static_cast<std::int64_t>(i + 1),
                                            .key = wish.key,
                                            .end = wish.end,
                                            .from = w.sees.next().revision,
                                            .no_put = wish.no_put,
                                            .no_delete = wish.no_delete,
                                            .prev_kv = wish.prev_kv,
                                            .fragment = w.fragment});
      if (i == 0)
        call_ = line_->begin({.of = &watch_call, .message = asked});
      else if (!line_->say(call_, asked))
        watched_.erase(watched_.begin() + 1, watched_.end());
    }
    all_.dialer_.at(all_.clock_.now() + random_.between(coro::duration(100ms), coro::duration(2s)),
                    [this, visit = visits_] {
                      if (line_ && visits_ == visit && !all_.settled_) move();
                    });
  }

  void take_response(const watch_response& r) {
    // A member that cannot catch up refuses a new watch with a later token. Real clients then log in again.
    if (r.id < 1 && !all_.settled_ && r.reason.ends_with("invalid auth token")) return move();
    if (r.id < 1 || static_cast<std::size_t>(r.id) > watched_.size())
      return nonsense("a response to watch " + std::to_string(r.id) + ", which does not exist: " + r.reason);
    if (within_ != 0 && within_ != r.id)
      return nonsense("a response to watch " + std::to_string(r.id) + " comes between two fragments of one to watch " +
                      std::to_string(within_));
    watched& w = watched_[static_cast<std::size_t>(r.id - 1)];
    if (r.canceled) return take_end(r, w);
    if (r.fragment && !w.fragment) return nonsense("a fragment that was not requested");
    w.parts.insert(w.parts.end(), r.events.begin(), r.events.end());
    within_ = r.fragment ? r.id : 0;
    if (r.fragment) ++all_.counters_[counter::api_fragments];
    if (r.fragment || w.parts.empty()) return;
    if (r.revision < w.parts.back().is.mod) nonsense("events are newer than the revision in their header");
    for (seen_change& c : w.parts) complete(c, w.sees.wish().prev_kv);
    complain(w.sees.delivered(history(), w.parts, false, w.parts.back().is.mod, 0));
    w.parts.clear();
    if (!all_.settled_ && random_.below(8) == 0)
      line_->rest(random_.pick(std::array<coro::duration, 3>{1ms, 30ms, 700ms}));
  }

  /// The next changes were compacted, so it lists again.
  void take_end(const watch_response& r, watched& w) {
    if (r.compact_revision == 0) return nonsense("a cancelled watch does not say where it may continue: " + r.reason);
    complain(w.sees.cancelled(r.compact_revision));
    leave();
    watched_.clear();
    come_soon();
  }

  /// Adds what the API does not report: the place of a change in its revision. The replaced version may have been
  /// compacted.
  void complete(seen_change& c, bool prev_kv) const {
    const change_history& h = history();
    for (std::size_t i = h.find({c.is.mod}); i < h.find({c.is.mod + 1}); ++i) {
      if (h[i].key != c.key) continue;
      c.sub = h[i].sub;
      if (prev_kv && !c.prev && c.is.mod <= compacted()) c.prev = h[i].prev;
    }
  }

  [[nodiscard]] std::uint64_t compacted() const {
    std::uint64_t most = 0;
    for (const node_id id : all_.cluster_.ids())
      if (all_.cluster_.up(id))
        most = std::max(most, all_.cluster_.the_node(id).the_keyspace().store().compacted().value());
    return most;
  }

  // --- line::user ---

  void answered(std::uint64_t call, std::string_view message) override {
    if (!line_ || call != call_) return;
    if (!watches_) {
      message_.emplace(message);
    } else if (const auto r = read_watch(message)) {
      take_response(*r);
    } else {
      nonsense("a response that cannot be read");
    }
  }

  void ended(std::uint64_t call, const ending& how) override {
    if (!line_ || call != call_) return;
    if (!watches_ && how.code == 0) return take_page();
    const bool expected = how.code == ending::unavailable || (how.code == ending::out_of_range && revision_ != 0) ||
                          how.says("too many requests");
    if (!expected) return nonsense("code " + std::to_string(how.code) + ", " + how.text);
    move();
  }

  void broke() override {
    line_.reset();
    come_soon();
  }

  void nonsense(const std::string& why) override { complain(why); }

  void complain(const complaint& c) {
    if (!c.empty())
      all_.cluster_.complain("etcd's client " + std::to_string(number_) + " at " + name_of(at_) + ": " + c);
  }

  informers& all_;
  const std::uint64_t number_;
  prng random_;
  std::shared_ptr<line> line_;
  node_id at_;
  std::uint64_t start_ = 0; ///< that node's number of starts when it connected
  std::uint64_t visits_ = 0;
  std::uint64_t call_ = 0;
  std::optional<std::string> message_;
  bool watches_ = false;
  // Members for the list:
  watch_wish wish_;
  std::uint64_t page_ = 0; ///< keys in one page; 0: all
  std::string after_;
  std::uint64_t revision_ = 0; ///< revision of the first page
  std::vector<seen_change> listed_;
  // The watches by number, starting at 1. They survive a change of the connection.
  std::vector<watched> watched_;
  std::int64_t within_ = 0; ///< the watch with an incomplete response; 0: none
};

informers::informers(scheduler& s, cluster& c, const plan& p, counters& n)
    : clock_(s)
    , cluster_(c)
    , plan_(p)
    , counters_(n)
    , dialer_(s, c, informers_owner, host_of_line(p.load.lines + p.load.api_clients), p.load.informers) {
  for (std::uint64_t i = 0; i < p.load.informers; ++i) informers_.push_back(std::make_unique<informer>(*this, i));
}

informers::~informers() {
  leave();
  dialer_.close();
}

void informers::start() {
  for (const auto& i : informers_) i->come_soon();
}

void informers::settle() {
  settled_ = true;
}

std::string informers::why_behind() {
  for (const auto& i : informers_)
    if (std::string why = i->why_behind(); !why.empty()) return why;
  return {};
}

void informers::leave() {
  over_ = true;
  for (const auto& i : informers_) dialer_.post([one = i.get()] { one->leave(); });
}

} // namespace quorumd::sim::etcd
