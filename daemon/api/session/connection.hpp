#pragma once

#include "coro/certificate.hpp"
#include "coro/event.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/service.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace quorumd::api {

/// One client connection, on the client port or the admin socket. It owns the socket, and derived classes implement
/// the protocol. Two coroutines live as long as it does, so a request costs no task:
///
/// - The reader takes everything that the socket has, passes it to the group as one batch, and continues. It pauses
///   while admission_control has no memory for the client.
/// - The writer sends everything that has gathered in one write.
///
/// A connection is serving, then draining after its reader has ended, and closed when every request is answered and
/// every answer written. It may break in any state: it then drops its answers, but still waits for them, because the
/// group holds pointers to it.
///
/// One reservation covers all unsent answers, in the form that they have now. Belongs to its loop.
class connection : protected connection_events {
 public:
  virtual ~connection() = default;
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  /// Serves the client until the connection has ended and every answer is written. Do not cancel it.
  [[nodiscard]] coro::task<void> serve();
  /// Reads no more requests. Requests in flight are answered.
  virtual void stop_reading();
  /// Reads and writes nothing more. serve() returns when the requests in flight have ended.
  void break_off();

  /// Checks regularly that the client sends whole requests and reads its replies, and lets the reader continue if it
  /// may. `crowded`: slots for clients are scarce.
  void check_deadlines(coro::time_point now, bool crowded);
  /// Closes it, and logs the reason.
  void dismiss(const std::string& why);

  [[nodiscard]] bool broken() const { return broken_; }
  [[nodiscard]] const client_profile& profile() const { return service_.profile(); }
  [[nodiscard]] client::client_row row();

 protected:
  connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o, observer& watcher);

  /// Reads once, or waits until there is something to read or memory for it. False: nothing more is to be read.
  [[nodiscard]] virtual coro::task<bool> read_once() = 0;
  /// Takes the replies that arrived, with service::take().
  virtual reply_batch take_replies() = 0;
  /// Whether everything to be written is in out().
  [[nodiscard]] virtual bool all_made() const { return true; }
  /// The bytes of answers that the protocol holds besides out().
  [[nodiscard]] virtual std::size_t held_back_bytes() const { return 0; }
  /// The socket took so many bytes of out().
  virtual void sent(std::size_t) {}
  /// Replies have arrived, or the socket took all of out(). The protocol may append more.
  virtual void fill_output() {}
  /// Drops everything that the protocol holds besides out(), which is cleared afterwards.
  virtual void drop_held_back() {}
  /// Continues requests that waited for capacity. Only for protocols that read while they wait (reads_always()). The
  /// others wait for resumed() in read_once().
  virtual void resume_waiting() {}
  [[nodiscard]] virtual bool reads_always() const { return false; }
  /// The reader has ended. The protocol ends the client's calls that the group does not end itself.
  virtual void reading_ended() {}
  /// The node stops, and every request that was read has its answer. The protocol may append its last bytes.
  virtual void encode_farewell(wire::byte_buffer&) {}
  /// Whether the client's flow control has held an answer back since the previous call. The socket does not show that.
  [[nodiscard]] virtual bool is_held_up() { return false; }
  enum class overdue : std::uint8_t { first_request, request, large_request };
  /// The request whose time is up, so that the connection must close now.
  [[nodiscard]] virtual std::optional<overdue> close_reason(coro::time_point now);

  /// Reads into `into` and returns the number of bytes. If the socket has none, it waits and returns 0. Nothing: the
  /// other end has closed.
  [[nodiscard]] coro::task<std::optional<std::size_t>> read_into(std::span<std::byte> into);
  /// Runs a task beside reader and writer. It must end once every request is answered.
  void run(coro::task<void> t) { writing_.spawn(std::move(t)); }
  /// Passes on the requests of this read, and then lets other work of the loop run.
  [[nodiscard]] coro::task<void> end_turn();
  /// Counts the answers that the protocol has added or dropped, and wakes the writer.
  void output_changed();
  /// The client has sent a whole request.
  void heard() { heard_ = true; }

  [[nodiscard]] coro::task<void> resumed();
  [[nodiscard]] service& the_service() { return service_; }
  [[nodiscard]] wire::byte_buffer& out() { return out_; }
  [[nodiscard]] observer& watcher() { return observer_; }
  [[nodiscard]] const std::string& remote() const { return stream_->remote(); }
  [[nodiscard]] coro::time_point since() const { return since_; }

  void replies_arrived() final;
  void capacity_freed() final;

 private:
  struct traffic {
    std::uint64_t requests = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;

    void clear() { *this = {}; }
  };

  coro::task<void> run_reader();
  coro::task<void> run_writer();
  coro::task<void> run_taking();
  coro::task<void> write_out();
  void count_unsent();
  void drop_replies();
  void close_as_slow();
  void leave_if_evicted();
  [[nodiscard]] bool too_slow();
  [[nodiscard]] bool blocks_replies(coro::time_point now);
  [[nodiscard]] bool is_in_the_way(coro::time_point now);
  [[nodiscard]] bool settled() { return service_.admission().idle() && out_.empty() && all_made(); }

  coro::loop& loop_;
  observer& observer_;
  service service_;
  std::unique_ptr<coro::stream> stream_;
  const coro::secured* const tls_; ///< the same stream, if it can speak TLS
  coro::task_group reading_;
  coro::task_group writing_;
  coro::event wake_;
  coro::event settled_; ///< everything is answered and written
  coro::event resume_;  ///< the reader may have capacity again
  wire::byte_buffer out_{idle_buffer_bytes};
  const coro::time_point since_;
  metrics::recent<traffic, coro::time_point> traffic_{since_}; ///< check_deadlines() advances it
  coro::time_point replies_since_;                             ///< when the oldest unwritten reply was made
  std::size_t replies_unwritten_ = 0;
  reservation unsent_{service_.budget().reply_bytes};
  coro::time_point stalled_since_;
  coro::time_point asked_if_held_up_;
  coro::time_point held_up_since_;
  bool heard_ = false;
  bool stopped_ = false;  ///< stop_reading() was called
  bool all_read_ = false; ///< the last read emptied the socket
  bool stalled_ = false;  ///< the socket takes no more bytes
  bool broken_ = false;   ///< nothing can be written any more
};

} // namespace quorumd::api
