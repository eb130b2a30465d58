#include "daemon/server/reloader.hpp"

#include "daemon/telemetry/logging.hpp"

#include <algorithm>
#include <sstream>
#include <string>

namespace quorumd::daemon {

using std::chrono::steady_clock;

reloaded reloader::reload_all() {
  reloaded done = reload(settings_, reread_);
  security_.reload(settings_.tls, done);
  jwt_.reload(settings_.auth, done);
  site_.reload(settings_.link, done);
  telemetry::set_log_level(settings_.log.level);
  record(done);
  return done;
}

void reloader::look() {
  if (steady_clock::now() < next_look_) return;
  next_look_ = steady_clock::now() + look_every;
  reloaded done;
  security_.look(done);
  jwt_.look(settings_.auth, done);
  site_.look(done);
  record(done);
}

std::chrono::milliseconds reloader::idle_for() const {
  if (!security_.any() && !settings_.auth.has_jwt() && !site_.has_files()) return std::chrono::hours(24);
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(next_look_ - steady_clock::now()), {});
}

void reloader::record(const reloaded& done) {
  std::istringstream report(done.report);
  for (std::string line; std::getline(report, line);)
    audit_.add({.action = "reload", .object = line, .error = done.refused ? "a part was refused" : ""});
}

} // namespace quorumd::daemon
