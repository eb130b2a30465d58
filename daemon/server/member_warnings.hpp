#pragma once

#include "config/config.hpp"
#include "wire/handshake.hpp"

#include <string>

namespace quorumd::daemon {

/// Logs where the configuration disagrees with the recovered members. `difference`: see node::members_differ().
void warn_about_members(const config::settings& s, const wire::local_identity& self, const std::string& difference);

} // namespace quorumd::daemon
