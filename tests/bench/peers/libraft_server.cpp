// A replicated map on libraft and its libuv backend. It speaks the plain protocol of protocol.hpp.
//
// Each put is one log entry. All puts that arrive in one turn of the loop go to the library in one call, and the
// replies of one turn leave in one write for each connection.
#include "tests/bench/peers/big_endian.hpp"
#include "tests/bench/peers/posix.hpp"

#include <uv.h>
extern "C" {
#include <raft.h>
#include <raft/uv.h>
}

#include <array>
#include <csignal>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

namespace quorumd::peers {
namespace {

constexpr std::size_t request_bytes_max = std::size_t{1} << 20;
// The library's default is a snapshot every 1,024 entries, which would dominate the cost. This is etcd's interval.
constexpr unsigned entries_between_snapshots = 100'000;
// With the default of 128 entries, a follower that lags by one batch would need a snapshot.
constexpr unsigned entries_kept_after_snapshot = 20'000;

void check_uv(int result, const std::string& action) {
  if (result != 0) fail("cannot " + action + ": " + uv_strerror(result));
}

void check_raft(int result, const std::string& action) {
  if (result != 0) fail("cannot " + action + ": " + raft_strerror(result));
}

/// The library frees the copy.
raft_buffer copy_for_raft(std::string_view bytes) {
  const raft_buffer copy{.base = raft_malloc(bytes.size()), .len = bytes.size()};
  if (copy.base == nullptr) fail("out of memory");
  bytes.copy(static_cast<char*>(copy.base), bytes.size());
  return copy;
}

std::string_view bytes_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

/// The library leaves Nagle's algorithm on, which stalls pipelined appends for 40 ms. This switches it off for the
/// outgoing connections, which carry all messages. A process has one transport, with one callback.
void switch_off_nagle(raft_uv_transport& transport) {
  static const auto library_connect = transport.connect;
  static raft_uv_connect_cb library_callback = nullptr;
  transport.connect = [](raft_uv_transport* self, raft_uv_connect* request, raft_id id, const char* address,
                         raft_uv_connect_cb callback) {
    library_callback = callback;
    return library_connect(self, request, id, address, [](raft_uv_connect* done, uv_stream_t* stream, int status) {
      if (status == 0) check_uv(uv_tcp_nodelay(reinterpret_cast<uv_tcp_t*>(stream), 1), "set TCP_NODELAY");
      library_callback(done, stream, status);
    });
  };
}

/// The state machine.
class store {
 public:
  /// The library needs entries whose size is a multiple of eight. So an entry is a frame with the command, and padding.
  static raft_buffer make_entry(std::string_view command) {
    static std::string entry;
    entry.clear();
    append_frame(entry, command);
    entry.resize((entry.size() + 7) / 8 * 8);
    return copy_for_raft(entry);
  }

  void apply(std::string_view entry) {
    std::string_view command = take_frame(entry).value();
    key_ = take_frame(command).value();
    values_[key_] = command;
  }

  [[nodiscard]] std::string snapshot() const {
    std::string bytes;
    for (const auto& [key, value] : values_) {
      append_frame(bytes, key);
      append_frame(bytes, value);
    }
    return bytes;
  }

  void restore(std::string_view bytes) {
    values_.clear();
    while (const auto key = take_frame(bytes)) values_.emplace(*key, take_frame(bytes).value());
  }

 private:
  std::unordered_map<std::string, std::string> values_;
  std::string key_; ///< saves an allocation for each lookup
};

/// The connection of a client. It owns itself until its socket is closed.
class client_link {
 public:
  using request_handler =
      std::function<void(std::shared_ptr<client_link>, std::uint32_t tag, std::string_view command)>;

  static void accept(uv_stream_t* listener, request_handler on_request) {
    const auto link = std::make_shared<client_link>();
    link->self_ = link;
    link->on_request_ = std::move(on_request);
    link->socket_.data = link.get();
    check_uv(uv_tcp_init(listener->loop, &link->socket_), "create a socket");
    if (uv_accept(listener, link->stream()) != 0 || uv_tcp_nodelay(&link->socket_, 1) != 0 ||
        uv_read_start(link->stream(), lend_buffer, on_read) != 0)
      link->close();
  }

  /// Returns true if this is the first reply since the last flush.
  bool queue_reply(std::uint32_t tag, bool succeeded) {
    const bool first = replies_.empty();
    append_u32(replies_, tag);
    append_u32(replies_, succeeded ? 0 : 1);
    return first;
  }

  void flush() {
    struct write {
      uv_write_t request;
      std::string bytes;
    };
    auto pending = std::make_unique<write>();
    pending->bytes.swap(replies_);
    pending->request.data = pending.get();
    const uv_buf_t buffer = uv_buf_init(pending->bytes.data(), static_cast<unsigned>(pending->bytes.size()));
    const auto on_written = [](uv_write_t* request, int) { delete static_cast<write*>(request->data); };
    if (!closing_ && uv_write(&pending->request, stream(), &buffer, 1, on_written) == 0) (void)pending.release();
  }

 private:
  uv_stream_t* stream() { return reinterpret_cast<uv_stream_t*>(&socket_); }

  static void lend_buffer(uv_handle_t*, std::size_t, uv_buf_t* buffer) {
    static std::array<char, std::size_t{256} << 10> bytes;
    *buffer = uv_buf_init(bytes.data(), bytes.size());
  }

  static void on_read(uv_stream_t* stream, ssize_t size, const uv_buf_t* buffer) {
    auto& link = *static_cast<client_link*>(stream->data);
    if (size < 0 || !link.parse({buffer->base, static_cast<std::size_t>(size)})) link.close();
  }

  /// Returns false if a request is malformed.
  bool parse(std::string_view received) {
    input_ += received;
    std::string_view rest = input_;
    while (const auto request = take_frame(rest)) {
      if (request->size() < 8 || u32_at(*request, 4) > request->size() - 8) return false;
      on_request_(self_, u32_at(*request, 0), request->substr(4));
    }
    input_.erase(0, input_.size() - rest.size());
    return input_.size() <= request_bytes_max;
  }

  void close() {
    closing_ = true;
    uv_close(reinterpret_cast<uv_handle_t*>(&socket_),
             [](uv_handle_t* handle) { const auto last = std::move(static_cast<client_link*>(handle->data)->self_); });
  }

  uv_tcp_t socket_{};
  std::shared_ptr<client_link> self_;
  request_handler on_request_;
  std::string input_;
  std::string replies_;
  bool closing_ = false;
};

/// A member of the cluster. It runs until the process is killed.
class member {
 public:
  member(uv_loop_t* loop, const char* folder, raft_id id, std::span<char*> peer_addresses) {
    check_raft(raft_uv_tcp_init(&transport_, loop), "create the transport");
    switch_off_nagle(transport_);
    check_raft(raft_uv_init(&io_, loop, folder, &transport_), std::string("use the folder ") + folder);
    connect_state_machine();
    check_raft(raft_init(&raft_, &io_, &fsm_, id, peer_addresses[id - 1]), "create the member");
    bootstrap(peer_addresses);
    raft_set_snapshot_threshold(&raft_, entries_between_snapshots);
    raft_set_snapshot_trailing(&raft_, entries_kept_after_snapshot);
    raft_set_pre_vote(&raft_, true);
    check_raft(raft_start(&raft_), "start the member");

    end_of_turn_.data = this;
    check_uv(uv_prepare_init(loop, &end_of_turn_), "create a hook");
    check_uv(uv_prepare_start(&end_of_turn_, [](uv_prepare_t* hook) { static_cast<member*>(hook->data)->end_turn(); }),
             "start a hook");
  }
  member(const member&) = delete;
  member& operator=(const member&) = delete;

  void put(std::shared_ptr<client_link> client, std::uint32_t tag, std::string_view command) {
    unproposed_.push_back(store::make_entry(command));
    waiting_.push_back({std::move(client), tag});
  }

 private:
  struct waiting_put {
    std::shared_ptr<client_link> client;
    std::uint32_t tag = 0;
    raft_index index = 0; ///< 0 until the put is proposed
  };

  static member& of(raft_fsm* fsm) { return *static_cast<member*>(fsm->data); }

  void connect_state_machine() {
    fsm_.version = 1;
    fsm_.data = this;
    fsm_.apply = [](raft_fsm* fsm, const raft_buffer* entry, void** result) {
      of(fsm).apply(bytes_of(*entry));
      *result = nullptr;
      return 0;
    };
    fsm_.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* count) {
      *buffers = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
      if (*buffers == nullptr) fail("out of memory");
      **buffers = copy_for_raft(of(fsm).store_.snapshot());
      *count = 1;
      return 0;
    };
    fsm_.restore = [](raft_fsm* fsm, raft_buffer* snapshot) {
      of(fsm).store_.restore(bytes_of(*snapshot));
      raft_free(snapshot->base);
      return 0;
    };
  }

  void bootstrap(std::span<char*> peer_addresses) {
    raft_configuration voters;
    raft_configuration_init(&voters);
    for (std::size_t i = 0; i < peer_addresses.size(); ++i)
      check_raft(raft_configuration_add(&voters, i + 1, peer_addresses[i], RAFT_VOTER), "add a member");
    const int result = raft_bootstrap(&raft_, &voters);
    if (result != RAFT_CANTBOOTSTRAP) check_raft(result, "create the cluster"); // after a restart, it exists
    raft_configuration_close(&voters);
  }

  /// The library reports only the first entry of a batch to the proposer. So each put gets its reply from here.
  void apply(std::string_view entry) {
    store_.apply(entry);
    const raft_index index = raft_last_applied(&raft_) + 1;
    if (leads() && !waiting_.empty() && waiting_.front().index == index) reply_to_oldest(true);
  }

  void reply_to_oldest(bool succeeded) {
    waiting_put& oldest = waiting_.front();
    if (oldest.client->queue_reply(oldest.tag, succeeded)) unflushed_.push_back(std::move(oldest.client));
    waiting_.pop_front();
  }

  void propose() {
    const raft_index first = raft_last_index(&raft_) + 1;
    const std::size_t count = unproposed_.size();
    for (std::size_t i = 0; i < count; ++i) waiting_[waiting_.size() - count + i].index = first + i;
    const auto release = [](struct raft_apply* request, int, void*) { delete request; };
    check_raft(raft_apply(&raft_, new struct raft_apply(), unproposed_.data(), static_cast<unsigned>(count), release),
               "propose entries");
  }

  void end_turn() {
    if (!leads()) {
      for (const raft_buffer& entry : unproposed_) raft_free(entry.base);
      while (!waiting_.empty()) reply_to_oldest(false);
    }
    for (const auto& client : unflushed_) client->flush();
    unflushed_.clear();
    if (leads() && !unproposed_.empty()) propose();
    unproposed_.clear();
  }

  bool leads() { return raft_state(&raft_) == RAFT_LEADER; }

  raft_uv_transport transport_{};
  raft_io io_{};
  raft_fsm fsm_{};
  struct raft raft_{};
  uv_prepare_t end_of_turn_{};
  store store_;
  std::vector<raft_buffer> unproposed_; ///< the entries of the newest puts in `waiting_`
  std::deque<waiting_put> waiting_;     ///< in the order of the log
  std::vector<std::shared_ptr<client_link>> unflushed_;
};

void serve_clients(uv_loop_t* loop, const sockaddr_in& address, member& local) {
  uv_tcp_t listener{};
  listener.data = &local;
  const auto on_connection = [](uv_stream_t* from, int status) {
    if (status == 0) client_link::accept(from, std::bind_front(&member::put, static_cast<member*>(from->data)));
  };
  check_uv(uv_tcp_init(loop, &listener), "create a socket");
  check_uv(uv_tcp_bind(&listener, reinterpret_cast<const sockaddr*>(&address), 0), "bind the client address");
  check_uv(uv_listen(reinterpret_cast<uv_stream_t*>(&listener), 64, on_connection), "listen for clients");
  uv_run(loop, UV_RUN_DEFAULT);
}

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  const int id = argc < 5 ? 0 : std::atoi(argv[2]);
  if (id < 1 || id > argc - 4) {
    std::fputs("usage: bench_libraft_server FOLDER NUMBER CLIENT_ADDRESS PEER_ADDRESS...\n"
               "NUMBER is the position of this member among the peer addresses, from 1.\n",
               stderr);
    return 64;
  }
  std::signal(SIGPIPE, SIG_IGN);
  member local(uv_default_loop(), argv[1], static_cast<raft_id>(id), {argv + 4, argv + argc});
  serve_clients(uv_default_loop(), parse_address(argv[3]), local);
}
