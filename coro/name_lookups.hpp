#pragma once

#include "coro/loop.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::coro {

/// Looks up host names, each on its own thread. The system's look-up blocks and cannot be cancelled. So a look-up that
/// hangs delays neither other names nor the end of the process. Requests for a name that is already being looked up
/// share that look-up. The number of concurrent look-ups is bounded.
class name_lookups {
 public:
  struct outcome {
    boost::system::error_code error;
    std::vector<boost::asio::ip::address> found;
  };
  using receiver = std::function<void(const outcome&)>;

  /// A pending request for a look-up. The receiver is not called after the look-up has ended or the ticket was
  /// destroyed.
  class ticket {
   public:
    virtual ~ticket() = default;
  };

  /// `names_max`: maximum number of concurrent look-ups. Further ones fail with `try_again`.
  explicit name_lookups(std::size_t names_max = 64);
  ~name_lookups();

  /// Calls the receiver on the loop, later. The ticket must be destroyed before the loop.
  [[nodiscard]] std::unique_ptr<ticket> start(loop& l, const std::string& host, receiver r);

  /// The system's blocking look-up.
  [[nodiscard]] static outcome ask_the_system(const std::string& host);
  /// Tests replace it.
  using resolver = std::function<outcome(const std::string& host)>;
  void replace_resolver(resolver r);

  /// After the first look-up, the addresses of the preferred family come in a random order. So a client that dials
  /// again gets past a frozen server, whose kernel still accepts connections.
  void vary_order();

 private:
  struct shared;
  std::shared_ptr<shared> shared_;
};

} // namespace quorumd::coro
