#include "tests/coro/sockets.hpp"

#include <boost/system/system_error.hpp>

#include <array>
#include <random>

namespace quorumd::coro::test {
namespace {

/// One end writes and ends, and the other reads, each in random steps. So data, the end and a reset reach the loop in
/// one event or in several, with or without a waiting reader. A lost event leaves the reader waiting.
class random_exchange {
 public:
  random_exchange(loop& l, unsigned seed)
      : loop_(l)
      , random_(seed) {}

  task<void> run(std::string path) {
    co_await connect_pair(&loop_, std::move(path), &writer_, &reader_);
    task_group reading(loop_);
    task_group writing(loop_);
    task_group limit(loop_);
    reading.spawn(read());
    writing.spawn(write());
    limit.spawn(cancel_late(&reading));
    co_await reading.join();
    limit.cancel();
    co_await limit.join();
    co_await writing.join();

    REQUIRE_MESSAGE(end_, "the reader has missed the end");
    CHECK_FALSE(was_late_);
    CHECK(got_ == sent_.substr(0, got_.size()));
    if (!is_aborted_) CHECK(got_.size() == sent_.size());
    if (!is_aborted_) CHECK(end_ == errors::eof);
    CHECK(wakes_in_vain_ <= writes_); // only for data that a read has taken meanwhile
  }

 private:
  std::size_t below(std::size_t n) { return random_() % n; }

  task<void> pause() {
    for (std::size_t turns = below(2) * below(5); turns != 0; --turns) co_await loop_.yield();
  }

  task<void> write() {
    for (std::size_t left = below(6); left != 0; --left, ++writes_) {
      co_await pause();
      const std::string piece(1 + below(12), static_cast<char>('a' + writes_));
      REQUIRE(writer_->write_some(std::as_bytes(std::span(piece))).value() == piece.size());
      sent_ += piece;
    }
    co_await pause();
    is_aborted_ = below(2) == 0;
    is_aborted_ ? writer_->abort() : writer_->close();
  }

  static task<void> wait_for(stream* s) { co_await s->readable(); }

  task<void> read() {
    for (bool must_wait = false; !end_;) {
      co_await pause();
      if (below(8) == 0) {
        task_group given_up(loop_);
        given_up.spawn(wait_for(reader_.get()));
        given_up.cancel();
        co_await given_up.join();
      }
      const bool waits = must_wait || below(3) != 0;
      if (waits) co_await reader_->readable();
      std::array<char, 16> room{};
      const auto n = reader_->read_some(std::as_writable_bytes(std::span(room).first(1 + below(room.size()))));
      must_wait = !n && would_block(n.error());
      if (n)
        got_.append(room.data(), *n);
      else if (!must_wait)
        end_ = n.error();
      else if (waits)
        ++wakes_in_vain_;
    }
  }

  task<void> cancel_late(task_group* reading) {
    co_await loop_.timers().sleep_for(10s);
    was_late_ = true;
    reading->cancel();
  }

  loop& loop_;
  std::minstd_rand random_;
  stream_ptr writer_;
  stream_ptr reader_;
  std::string sent_;
  std::string got_;
  error_code end_;
  int writes_ = 0;
  int wakes_in_vain_ = 0;
  bool is_aborted_ = false;
  bool was_late_ = false;
};

task<void> exchange_once(loop* l, unsigned seed, std::string path) {
  CAPTURE(seed);
  random_exchange e(*l, seed);
  co_await e.run(std::move(path));
}

task<void> wait_once(loop* l, stream_ptr* a, stream_ptr* b) {
  co_await connect_pair(l, "", a, b);
  const std::array<std::byte, 1> one{};
  REQUIRE((*a)->write_some(one));
  co_await (*b)->readable();
  (*a)->heed_abort(); // watches a socket that has nothing to read
}

} // namespace

TEST_CASE("a reader gets every byte and the end, however they arrive") {
  const socket_directory d;
  running_loop l("loop");
  for (unsigned seed = 1; seed <= 1500; ++seed) {
    l.run(exchange_once(&l.get(), seed, ""));
    if (seed % 5 == 0) l.run(exchange_once(&l.get(), seed, d.file(std::to_string(seed))));
  }
}

TEST_CASE("a watched socket does not keep its loop from ending") {
  running_loop l("loop");
  stream_ptr a;
  stream_ptr b;
  l.run(wait_once(&l.get(), &a, &b));
  l.get().stop();
  std::array<std::byte, 4> room{};
  CHECK(b->read_some(room).value() == 1);
}

} // namespace quorumd::coro::test
