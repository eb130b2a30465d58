#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/framework/grammar/other_words.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace quorumd::cli::args_test {
namespace {

using words = std::vector<std::string>;

std::string mistake(words w) {
  const auto r = parse_command_line(all_commands(), std::move(w));
  if (!r.has_error()) return "no mistake";
  CHECK(r.error().exit_code() == 64);
  return r.error().message();
}

invocation understood(words w) {
  auto r = parse_command_line(all_commands(), std::move(w));
  REQUIRE(r.has_value());
  return std::get<invocation>(*r);
}

} // namespace

// A subcommand with its arguments and options, in every order.
TEST_CASE("options before and after the arguments") {
  for (const words& w : std::vector<words>{{"get", "k", "--limit", "5", "--prefix"},
                                           {"get", "--limit", "5", "--prefix", "k"},
                                           {"get", "--limit=5", "k", "--prefix"}}) {
    const invocation in = understood(w);
    CHECK(in.command().name == "get");
    CHECK(in.argument(0) == "k");
    CHECK(in.count("limit") == 5);
    CHECK(in.has("prefix"));
    CHECK_FALSE(in.has("stale"));
  }
}

// Global options can stand before or after the subcommand. Their values are not taken for the subcommand.
TEST_CASE("global options anywhere") {
  for (const words& w : std::vector<words>{{"--timeout", "2s", "--output", "json", "--endpoint", "a:1", "get", "k"},
                                           {"--timeout=2s", "--output=json", "get", "k", "--endpoint=a:1"},
                                           {"get", "--timeout", "2s", "k", "--output", "json", "--endpoint", "a:1"}}) {
    const invocation in = understood(w);
    CHECK(in.command().name == "get");
    CHECK(in.argument(0) == "k");
    CHECK(in.duration("timeout", std::chrono::seconds(5)) == std::chrono::seconds(2));
    CHECK(in.json());
    CHECK(in.text("endpoint") == "a:1");
  }
  // A value that looks like a subcommand is still a value.
  CHECK(understood({"--socket", "put", "get", "k"}).command().name == "get");
  CHECK(understood({"--socket", "put", "get", "k"}).text("socket") == "put");
}

// After '--', every word is an argument. '-' and the empty word always are.
TEST_CASE("the end of options") {
  const invocation dashes = understood({"put", "--", "--prefix", "-5"});
  CHECK(dashes.argument(0) == "--prefix");
  CHECK(dashes.argument(1) == "-5");
  CHECK(understood({"put", "k", "-"}).argument(1) == "-");
  CHECK(understood({"put", "k", ""}).argument(1).empty());
  CHECK(understood({"--", "get", "k"}).argument(0) == "k");
  CHECK(understood({"put", "k", "--", "--help"}).argument(1) == "--help");
}

// Only the parser runs, so a fault here cannot write to a path such as /ca.key.
TEST_CASE("an empty value is refused where it would choose another place or person") {
  for (const words& w : std::vector<words>{{"--context", "", "del", "/a/", "--prefix"},
                                           {"cert", "ca", "--dir", ""},
                                           {"cert", "issue", "a", "--user", ""},
                                           {"init", "n1=a", "--tls", "--dir", ""}})
    CHECK(mistake(w).contains(" is empty"));
  CHECK(mistake({"get", "k", "--cacert", "", "--user", ""}) == "no mistake");
}

TEST_CASE("every flag of every command takes true and false as in etcdctl") {
  for (const command_spec& c : all_commands()) {
    if (c.own_grammar != nullptr) continue;
    std::vector<option_spec> all = global_options(c);
    all.insert(all.end(), c.options.begin(), c.options.end());
    for (const option_spec& o : all) {
      if (o.kind != option_kind::flag || o.name == "help") continue;
      for (const std::string value : {"true", "T", "1", "false", "FALSE", "0"}) {
        words w{std::string(c.name), "--" + std::string(o.name) + "=" + value};
        CAPTURE(w[1]);
        w.resize(w.size() + c.arguments.size(), "x");
        invocation in = understood(w);
        const bool is_on = value == "true" || value == "T" || value == "1";
        CHECK(in.has(o.name) == is_on);
        CHECK(in.argument_count() == c.arguments.size());
        in.add_default(std::string(o.name), ""); // as a context does
        CHECK(in.has(o.name) == is_on);
      }
    }
  }
  CHECK(understood({"put", "--", "k", "--prev-kv=false"}).argument(1) == "--prev-kv=false");
  CHECK(mistake({"del", "k", "--help=true"}) != "no mistake");
}

// Repeated options keep all their values, in order.
TEST_CASE("repeated options") {
  const invocation in = understood({"check-config", "f", "--set", "a=1", "--set", "b=2,3"});
  CHECK(in.all("set") == words{"a=1", "b=2,3"});
  CHECK(in.all("endpoint").empty());
}

// Each error is one line that says what to do.
TEST_CASE("mistakes") {
  const std::vector<std::pair<words, std::string>> cases = {
      {{}, "the subcommand is missing (see 'quorumd help')"},
      {{"--timeout", "2s"}, "the subcommand is missing (see 'quorumd help')"},
      {{"gte", "k"}, "'gte' is not a subcommand, did you mean 'get'? (see 'quorumd help')"},
      {{"stauts"}, "'stauts' is not a subcommand, did you mean 'status'? (see 'quorumd help')"},
      {{"frobnicate"}, "'frobnicate' is not a subcommand (see 'quorumd help')"},
      {{"--limit", "5", "get", "k"}, "unknown option '--limit' before the subcommand (see 'quorumd help')"},
      {{"--endpiont=a:1", "get", "k"},
       "unknown option '--endpiont' before the subcommand, did you mean '--endpoint'? (see 'quorumd help')"},
      {{"get", "k", "--prefx"}, "get: unknown option '--prefx', did you mean '--prefix'? (see 'quorumd help get')"},
      {{"get", "k", "--pre"}, "get: unknown option '--pre' (see 'quorumd help get')"},
      {{"get"}, "get: KEY is missing (see 'quorumd help get')"},
      {{"get", "k", "--prefix=maybe"}, "get: --prefix expects true or false after '=' (see 'quorumd help get')"},
      {{"get", "k", "--prefix="}, "get: --prefix expects true or false after '=' (see 'quorumd help get')"},
      {{"get", "k", "--prefix=false", "--prefix"}, "get: --prefix is given twice (see 'quorumd help get')"},
      {{"put", "k", "v", "w"}, "put: 'w' is one argument too many (see 'quorumd help put')"},
      {{"get", "k", "--limit", "x"}, "get: --limit expects a whole number and got 'x' (see 'quorumd help get')"},
      {{"get", "k", "--limit", "5", "--limit", "6"}, "get: --limit is given twice (see 'quorumd help get')"},
      {{"--timeout", "1s", "get", "k", "--timeout", "2s"}, "get: --timeout is given twice (see 'quorumd help get')"},
      {{"get", "k", "--timeout", "5x"},
       "get: --timeout expects a duration such as 500ms, 5s or 5 (seconds) and got '5x': `x` is not a unit; use ms, s, "
       "m, h "
       "or d (see 'quorumd help get')"},
      {{"get", "k", "--output", "xml"}, "get: --output expects text|json and got 'xml' (see 'quorumd help get')"},
      {{"get", "k", "--output", "text|json"},
       "get: --output expects text|json and got 'text|json' (see 'quorumd help get')"},
      {{"bench", "put", "--clients", "0"},
       "bench: --clients expects a whole number from 1 and got '0' (see 'quorumd help bench')"},
      {{"get", "k", "--endpoint", "a:1", "--socket", "s"},
       "get: --endpoint and --socket cannot be combined (see 'quorumd help get')"},
  };
  for (const auto& [w, what] : cases) {
    CAPTURE(what);
    CHECK(mistake(w) == what);
  }
  CHECK(find_command(all_commands(), "exprot").error().message() ==
        "'exprot' is not a subcommand, did you mean 'export'? (see 'quorumd help')");
  CHECK(mistake({"put", "k", "-5"}).contains("If it is an argument, write '--' before it"));
  CHECK(mistake({"get", "k", "--limit"}).starts_with("get: "));
}

// Dashes without a name are errors, before and after the subcommand.
TEST_CASE("options without a name") {
  for (const std::string word : {"-=", "-=x", "--=", "--=x", "---", "---=x", "-w=", "-w=x", "-w"}) {
    CAPTURE(word);
    CHECK(mistake({word}) != "no mistake");
    CHECK(mistake({word, "get", "k"}) != "no mistake");
    CHECK(mistake({"get", word}) != "no mistake");
    CHECK(mistake({"get", word, "k"}) != "no mistake");
    CHECK(mistake({"get", "k", word}) != "no mistake");
  }
  CHECK(mistake({"-=x"}) == "unknown option '-' before the subcommand (see 'quorumd help')");
  CHECK(mistake({"--=x"}) == "unknown option '--' before the subcommand (see 'quorumd help')");
  CHECK(mistake({"get", "--=x"}) == "get: unknown option '--' (see 'quorumd help get')");
  CHECK(understood({"get", "--", "--=x"}).argument(0) == "--=x");
  CHECK(mistake({"-"}) == "'-' is not a subcommand (see 'quorumd help')");
  CHECK(mistake({"--"}) == "the subcommand is missing (see 'quorumd help')");
}

// Words of other tools get an answer: the command that does the same here, or that this version has none.
TEST_CASE("words of other tools") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"set", "'put'"},
      {"delete", "'del'"},
      {"list", "'get PREFIX --prefix --keys-only'"},
      {"subscribe", "'watch'"},
      {"login", "'user'"},
      {"mutex", "'lock'"},
      {"members", "'member'"},
      {"move-leader", "'leader transfer [NODE]'"},
      {"endpoint", "'health'"},
      {"backup", "'snapshot save'"},
      {"compaction", "'compact'"},
      {"start", "'serve'"},
      {"defrag", "does not need"},
  };
  for (const auto& [word, answer] : cases) {
    const std::string what = mistake({word, "x"});
    CAPTURE(what);
    CHECK(what.starts_with("'" + word + "': "));
    CHECK(what.contains(answer));
  }
  // These words must not hide a command.
  for (const auto& c : all_commands()) CHECK(other_command(c.name).empty());
  CHECK(other_command("").empty());
  CHECK(other_command("set insert").empty());
  CHECK(understood({"put", "k", "v", "--user", "alice:secret"}).text("user") == "alice:secret");
  CHECK(mistake({"--insecure-transport", "get", "k"}).contains("TLS is used with --cacert"));
}

// etcdctl's short option and names work. Choices work in any case.
TEST_CASE("etcdctl's spellings") {
  for (const words& w : std::vector<words>{{"-w", "json", "get", "k"},
                                           {"-wjson", "get", "k"},
                                           {"get", "k", "-w", "JSON"},
                                           {"get", "k", "-wjson"},
                                           {"get", "k", "--write-out=json"},
                                           {"--write-out", "json", "get", "k"}})
    CHECK(understood(w).json());
  const invocation in = understood({"--endpoints", "a:1", "get", "k", "--rev=7", "--command-timeout", "2s", "--order",
                                    "DESCEND", "--sort-by=Modify"});
  CHECK(in.text("endpoint") == "a:1");
  CHECK(in.count("revision") == 7);
  CHECK(in.duration("timeout", std::chrono::seconds(5)) == std::chrono::seconds(2));
  CHECK(in.text("order") == "descend");
  CHECK(in.text("sort-by") == "modify");
  CHECK(mistake({"get", "k", "--rev", "1", "--revision", "2"}).starts_with("get: --revision is given twice"));
}

// Scripts pass global options to every subcommand. The help omits those without an effect.
TEST_CASE("global options without an effect are accepted with a note") {
  const auto remark = [](words w) {
    const invocation in = understood(std::move(w));
    REQUIRE(in.remarks().size() == 1);
    return in.remarks().front();
  };
  CHECK(remark({"version", "--endpoint", "a:1"}) == "version: --endpoint has no effect");
  CHECK(remark({"--timeout", "1s", "inspect", "wal", "d"}) == "inspect: --timeout has no effect");
  CHECK(remark({"serve", "--data-dir", "d", "-w", "json"}) == "serve: --output has no effect");
  CHECK(remark({"export", "--output", "json"}) == "export: --output has no effect. Use --format instead");
  CHECK_FALSE(understood({"export", "--output", "json"}).json());
  CHECK(understood({"get", "k", "--output", "json"}).remarks().empty());
  CHECK(mistake({"version", "--timeout", "soon"}).contains("expects a duration"));
  const auto version = find_command(all_commands(), "version");
  CHECK(help_text(**version).find("--endpoint") == std::string::npos);
  CHECK(help_text(**version).contains("--output"));
}

// The program and each subcommand have a help text, in three spellings, with examples and every option.
TEST_CASE("help") {
  for (const words& w : std::vector<words>{{"--help"}, {"-h"}, {"--help", "--output", "json"}}) {
    const auto r = parse_command_line(all_commands(), w);
    REQUIRE(r.has_value());
    REQUIRE(std::holds_alternative<help_wanted>(*r));
    CHECK(std::get<help_wanted>(*r).command == nullptr);
  }
  CHECK(understood({"help"}).argument_count() == 0);
  CHECK(understood({"help", "put", "get"}).argument(1) == "get");
  CHECK(understood({"help", "help"}).command().name == "help");
  for (const auto& c : all_commands()) {
    const std::string name(c.name);
    for (const words& w : std::vector<words>{{name, "--help"}, {"--help", name}, {name, "-h"}}) {
      const auto r = parse_command_line(all_commands(), w);
      REQUIRE(r.has_value());
      REQUIRE(std::holds_alternative<help_wanted>(*r));
      CHECK(std::get<help_wanted>(*r).command == &c);
    }
    const std::string text = help_text(c);
    CHECK(text.contains("examples:\n  "));
    CHECK_FALSE(c.examples.empty());
    for (const auto& o : c.options) CHECK(text.contains("--" + std::string(o.name)));
    for (const auto& o : global_options(c)) CHECK(text.contains("--" + std::string(o.name)));
    CHECK(overview(all_commands()).contains("\n  " + name + " "));
  }
  const auto version = parse_command_line(all_commands(), {"--version"});
  REQUIRE(version.has_value());
  CHECK(std::holds_alternative<version_wanted>(*version));
}

// The command line has priority over the variable, then the admin socket, then the default.
TEST_CASE("the endpoints of a command") {
  const auto names = [](const words& w, const char* variable, bool socket, const char* plural = nullptr) {
    const auto found = find_endpoints(understood(w), {variable, plural}, socket);
    std::string out;
    if (found.has_error()) return found.error().message();
    for (const auto& e : *found) out += e.name() + " ";
    return out;
  };
  CHECK(names({"status"}, nullptr, false) == "127.0.0.1:2379 ");
  CHECK(names({"status"}, "", false) == "127.0.0.1:2379 ");
  CHECK(names({"status"}, nullptr, true) == "/run/quorumd/admin.sock ");
  CHECK(names({"status"}, "h:1,[::1]:2", true) == "h:1 [::1]:2 ");
  CHECK(names({"status"}, "\"h:1,h:2\"\r", true) == "h:1 h:2 "); // from a file for `docker run --env-file`
  CHECK(names({"status"}, nullptr, true, "h:1") == "h:1 ");
  CHECK(names({"status"}, "h:1", true, "h:1") == "h:1 ");
  CHECK(names({"status"}, "h:1", true, "h:2") ==
        "QUORUMD_ENDPOINT and QUORUMD_ENDPOINTS have different values. Unset one of them");
  CHECK(names({"status", "--endpoint", "a:1,b:2"}, "h:1", true) == "a:1 b:2 ");
  CHECK(names({"status", "--socket", "x.sock"}, "h:1", true) == "x.sock ");
  CHECK(names({"status"}, "a:99999", true) ==
        "QUORUMD_ENDPOINT: expected HOST:PORT, or several with commas between, and got 'a:99999'");
  CHECK(names({"status", "--socket", ""}, nullptr, true).starts_with("--socket expects a path"));
}

// Options come before the environment, and an endpoint's scheme before both.
TEST_CASE("whether a command uses TLS") {
  const auto uses = [](const words& w, const char* endpoints, const tls_variables& variables = {}) {
    const auto found = find_tls(understood(w), variables, endpoints);
    if (found.has_error()) return found.error().message();
    return std::string(*found == nullptr                                                     ? "no"
                       : (*found)->current()->options().peer_certificate == tls::demand::off ? "insecure"
                                                                                             : "yes");
  };
  CHECK(uses({"status"}, "h:1") == "no");
  CHECK(uses({"status"}, "https://h:1") == "yes");
  CHECK(uses({"status", "--insecure-skip-tls-verify"}, "h:1") == "insecure");
  CHECK(uses({"--insecure-skip-verify", "status"}, "h:1") == "insecure");
  CHECK(uses({"status", "--insecure-skip-verify"}, "http://h:1") == "no");
  CHECK(uses({"status"}, "h:1", {.insecure_skip_verify = "true"}) == "insecure");
  CHECK(uses({"status"}, "h:1", {.insecure_skip_verify = "false"}) == "no");
  CHECK(uses({"status"}, "http://a,https://b").contains("for all of them or for none"));
  CHECK(uses({"status", "--cert", "a.crt"}, "h:1") == "--cert and --key belong together: --key (or its variable) is "
                                                      "missing");
  CHECK(uses({"status", "--cacert", "/none.crt"}, "h:1", {.cacert = "/other"}) ==
        "TLS: /none.crt: No such file or directory");
}

// A bare host gets the default port. http:// and spaces are ignored. Errors name the wrong part.
TEST_CASE("spellings of an endpoint") {
  const auto read = [](std::string_view list) {
    const auto found = parse_endpoints(list, "--endpoint");
    std::string out;
    if (found.has_error()) return found.error().message();
    for (const auto& e : *found) out += e.name() + " ";
    return out;
  };
  CHECK(read("db") == "db:2379 ");
  CHECK(read("10.0.0.1, 10.0.0.2:1 ,\tdb:2\n") == "10.0.0.1:2379 10.0.0.2:1 db:2 ");
  CHECK(read("::1,[::1],[::1]:5,fe80::1") == "[::1]:2379 [::1]:2379 [::1]:5 [fe80::1]:2379 ");
  CHECK(read("http://db:1,http://db/") == "db:1 db:2379 ");
  CHECK(read("https://db:1,https://db/") == "db:1 db:2379 ");
  CHECK(read("unix:///x.sock").contains("--socket PATH"));
  CHECK(read("/x.sock").contains("--socket PATH"));
  CHECK(read("ftp://db").contains("'ftp://' is not supported"));
  for (const char* bad : {"", "a:1,", ",a:1", "a:1, ,b:2"}) CHECK(read(bad).contains("an endpoint is empty"));
  for (const char* bad : {"a b:1", "a:1 b:2", ":1", "a:", "a:0", "a:x", "http://", "http://db:1/path"})
    CHECK(read(bad).starts_with("--endpoint: expected HOST:PORT"));
}

} // namespace quorumd::cli::args_test
