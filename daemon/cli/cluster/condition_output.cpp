#include "daemon/cli/cluster/condition_output.hpp"

#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/health/assessment.hpp"

namespace quorumd::cli {

void append_condition(json_writer& w, const health::condition& c) {
  w.begin_object().text("code", c.code).text("severity", name_of(c.how)).text_or_null("subject", c.about());
  w.number_or_null("since_unix_ms", c.since_ms != 0, c.since_ms).text("title", c.title).text("text", c.text);
  w.text("advice", c.advice).texts("commands", c.commands).text("help", health::help_for(c)).end_object();
}

void remark_conditions(std::span<const health::condition> all, bool only_notes) {
  using enum health::code;
  for (health::condition c : all) {
    if (c.how != health::severity::note) {
      if (only_notes || is(c, member_unreachable) || is(c, member_refused) || is(c, corrupt)) continue;
      if (c == all.front() && (c.how == health::severity::stops || c.advice.empty())) continue;
      if (c == all.front()) c.advice.clear();
    }
    remark(health::line_of(c));
  }
}

} // namespace quorumd::cli
