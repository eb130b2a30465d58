#include "daemon/cli/framework/grammar/manual.hpp"

#include "config/keys.hpp"
#include "daemon/server/version/version.hpp"

#include <absl/strings/ascii.h>

#include <format>
#include <string_view>

namespace quorumd::cli {
namespace {

/// Escapes a text for roff, and writes it in ASCII.
std::string inline_text(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else if (c == '\'') {
      out += "\\(aq";
    } else if (c == '`') {
      out += "\\(ga";
    } else if (c == '^' || c == '~') {
      out += c == '^' ? "\\(ha" : "\\(ti";
    } else if (text.substr(i).starts_with("…")) {
      out += "...";
      i += std::string_view("…").size() - 1;
    } else {
      out += c;
    }
  }
  return out;
}

/// Appends lines of text. Lines that begin with a space keep their form. The others become paragraphs, which empty
/// lines separate.
void append_text(std::string& out, std::string_view text) {
  bool kept = false;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (line.empty()) {
      out += kept ? ".fi\n.PP\n" : ".PP\n";
      kept = false;
      continue;
    }
    if (const bool keep = line.starts_with(' '); keep != kept) {
      out += keep ? ".PP\n.nf\n" : ".fi\n.PP\n";
      kept = keep;
    }
    out += "\\&" + inline_text(line) + "\n";
  }
  if (kept) out += ".fi\n";
}

void append_man_options(std::string& out, std::span<const option_spec> options) {
  for (const auto& o : options) {
    out += ".TP\n";
    if (o.letter != '\0') out += std::format("\\fB\\-{}\\fR, ", o.letter);
    out += "\\fB\\-\\-" + inline_text(o.name) + "\\fR";
    if (!o.value.empty()) out += std::format(" \\fI{}\\fR", inline_text(o.value));
    out += "\n\\&" + inline_text(o.help) + ".\n";
  }
}

std::string heading(std::string_view name, int section) {
  return std::format(".\\\" Made from the program's own tables by 'quorumd help --man'.\n.TH {} {} \"\" \"quorumd {}\" "
                     "\"quorumd\"\n.SH NAME\n"
                     "{}",
                     absl::AsciiStrToUpper(std::string(name)), section, version::number(), inline_text(name));
}

constexpr std::string_view endings = R"(.SH EXIT STATUS
.TP
0
Success.
.TP
1
The key does not exist (\fBget\fR and \fBdel\fR of a single key), or a condition does not hold.
.TP
2
No connection, or an error of the server. The message names the endpoint.
.TP
64
The command line or its input is wrong.
.TP
70, 71, 74, 75, 76, 78
.B serve
and offline commands: the data directory belongs to another node, or is in use; the data is damaged; the disk failed; a
name or an address to listen on did not appear; the data needs another version; the configuration is wrong.
.TP
71
.B status \-\-verify
also: a member's data differs.
.SH ENVIRONMENT
.TP
.BR QUORUMD_ENDPOINT ", " QUORUMD_ENDPOINTS
The nodes to ask, without \-\-endpoint and \-\-socket.
.TP
.BR QUORUMD_ \fISECTION\fR _ \fIKEY\fR
For
.B serve
and
.BR check\-config :
a key of the configuration, such as QUORUMD_LISTEN_CLIENT for listen.client.
)";

} // namespace

std::string overview_manual(std::span<const command_spec> commands) {
  std::string out = std::format("{} \\- a replicated, linearizable key\\-value store\n", heading("quorumd", 1));
  out += ".SH SYNOPSIS\n.B quorumd\n[\\fIOPTION\\fR...] \\fICOMMAND\\fR [\\fIOPTION\\fR...] [\\fIARGUMENT\\fR...]\n";
  out += ".SH DESCRIPTION\n";
  out += "One program: a node of the cluster (\\fBquorumd serve\\fR) and the commands that talk to it.\n";
  out += ".SH COMMANDS\n";
  for (const auto& c : commands)
    out += std::format(".TP\n\\fB{}\\fR\n\\&{}; see \\fBquorumd\\-{}\\fR(1).\n", inline_text(c.name),
                       inline_text(c.summary), inline_text(c.name));
  out += ".SH OPTIONS\nThese stand before or after the command.\n";
  append_man_options(out, global_options());
  out += ".PP\nWithout \\-\\-endpoint and \\-\\-socket, a command asks QUORUMD_ENDPOINT, then the socket "
         "/run/quorumd/admin.sock if it "
         "exists, then 127.0.0.1:2379. Write \\(aq\\-\\-\\(aq before an argument that begins with a dash.\n";
  out += endings;
  out += ".SH FILES\n.TP\n/etc/quorumd/quorumd.yaml\nThe configuration of the service, see \\fBquorumd.yaml\\fR(5).\n";
  out += ".TP\n/var/lib/quorumd\nIts data.\n.TP\n/run/quorumd/admin.sock\nIts admin socket.\n";
  out += ".SH SEE ALSO\n.BR quorumd.yaml (5)\n";
  return out;
}

std::string command_manual(const command_spec& c) {
  std::string out = std::format("{} \\- {}\n", heading("quorumd-" + std::string(c.name), 1), inline_text(c.summary));
  out += std::format(".SH SYNOPSIS\n\\fB{}\\fR\n.SH DESCRIPTION\n", inline_text(usage_line(c)));
  append_text(out, c.details.empty() ? c.summary : c.details);
  out += ".SH OPTIONS\n";
  append_man_options(out, c.options);
  append_man_options(out, global_options(c));
  out += ".SH EXAMPLES\n.nf\n";
  for (const auto e : c.examples) out += "\\&" + inline_text(e) + "\n";
  out += ".fi\n.SH SEE ALSO\n.BR quorumd (1),\n.BR quorumd.yaml (5)\n";
  return out;
}

std::string configuration_manual() {
  std::string out = std::format("{} \\- the configuration of quorumd\n", heading("quorumd.yaml", 5));
  out +=
      ".SH DESCRIPTION\nA YAML file for \\fBquorumd serve \\-\\-config\\fR. \\fBquorumd check\\-config\\fR reports "
      "all its mistakes at once. This page writes keys with a dot; the file nests them. Environment variables such as "
      "QUORUMD_LISTEN_CLIENT (for listen.client) override the file, and \\-\\-set KEY=VALUE overrides both.\n.SH "
      "KEYS\n";
  for (const auto& k : config::describe_keys()) {
    out += std::format(".TP\n\\fB{}\\fR ({}", inline_text(k.path), inline_text(k.type));
    if (!k.range.empty()) out += ": " + inline_text(k.range);
    out += k.required ? "; required" : std::format("; default {}", inline_text(k.default_text));
    out += ")\n\\&" + inline_text(k.meaning) + ".\n";
  }
  out += ".SH SEE ALSO\n.BR quorumd (1),\n.BR quorumd\\-serve (1),\n.BR quorumd\\-check\\-config (1)\n";
  return out;
}

} // namespace quorumd::cli
