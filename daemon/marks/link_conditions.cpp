#include "daemon/marks/link_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "config/phrases/plain_line.hpp"

#include <format>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::link {
namespace {

using health::code;
using health::severity;

/// Collects the links or sites that share a condition.
class affected {
 public:
  void add(std::string_view name, std::string_view reason) {
    if (++count_ == 1) reason_ = phrases::plain_line(reason, reason_bytes_max);
    if (count_ <= named_max) names_.emplace_back(name.substr(0, name_bytes_max));
  }

  /// `c.text` says what has happened to each. The names and the first reason follow it.
  void append_to(std::vector<health::condition>& all, health::condition c) const {
    if (count_ == 0) return;
    std::vector<std::string> names = names_;
    if (count_ > named_max) names.push_back(std::format("{} more", phrases::grouped(count_ - named_max)));
    if (count_ == 1) c.subject = phrases::escaped_text(names.front());
    c.text += std::format(": {}.", phrases::listed(names));
    if (!reason_.empty()) c.text += (count_ == 1 ? " Reason: " : " The first one's reason: ") + reason_ + ".";
    c.commands = {"quorumd link status"};
    all.push_back(std::move(c));
  }

 private:
  static constexpr std::size_t named_max = 3;
  static constexpr std::size_t name_bytes_max = 64;
  static constexpr std::size_t reason_bytes_max = 400;

  std::size_t count_ = 0;
  std::vector<std::string> names_;
  std::string reason_;
};

void add_link_conditions(std::vector<health::condition>& all, const client::links_reply& links) {
  affected stopped;
  affected never_worked;
  affected cut_off;
  for (const client::link_row& r : links.rows) {
    if (r.is_stopped)
      stopped.add(r.prefix, r.note);
    else if (links.runs_link(r) && r.mode == client::link_mode::cut_off) // only the copy's cluster knows its past
      (r.is_copy && !r.revision ? never_worked : cut_off).add(r.prefix, r.note);
  }
  stopped.append_to(all, {.code = name_of(code::link_stopped),
                          .how = severity::threatens,
                          .title = "A link has stopped",
                          .text = "These copies stay as they are until an operator acts",
                          .advice = "Do what 'quorumd link status' says."});
  never_worked.append_to(all, {.code = name_of(code::link_never_worked),
                               .how = severity::threatens,
                               .title = "A link has never worked",
                               .text = "These prefixes have no copy yet",
                               .advice = "Check link.endpoints, the certificate, and the network to the centre."});
  cut_off.append_to(
      all, {.code = name_of(code::link_cut_off),
            .title = "A link is cut off",
            .text = "the links of these prefixes are cut off, so their copies grow stale",
            .advice = "They continue by themselves when the centre answers. If it never has, check link.endpoints."});
}

void add_site_conditions(std::vector<health::condition>& all, const client::links_reply& links) {
  affected stopped;
  affected silent;
  for (const client::site_row& s : links.sites) {
    if (s.is_stopped)
      stopped.add(s.name, s.error);
    else if (s.mode == client::link_mode::cut_off)
      silent.add(s.name, s.version.empty() && s.error.empty() ? "it has never reported" : "");
  }
  stopped.append_to(all, {.code = name_of(code::site_stopped),
                          .how = severity::threatens,
                          .title = "The link of a site has stopped",
                          .text = "These sites wait for an operator",
                          .advice = "Do what 'quorumd link status' says, or forget a site that has ended its link with "
                                    "'quorumd del quorumd-link/report/SITE'."});
  silent.append_to(all, {.code = name_of(code::site_silent),
                         .title = "A site is cut off",
                         .text = "these sites are silent or cut off",
                         .advice = "'quorumd link status' has their last reports."});
}

} // namespace

std::vector<health::condition> conditions_of(const client::links_reply& links) {
  std::vector<health::condition> all;
  add_link_conditions(all, links);
  add_site_conditions(all, links);
  return all;
}

} // namespace quorumd::link
