#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/keys/key_range.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/cli/keys/receipt_option.hpp"
#include "daemon/cli/keys/sorted_keys.hpp"
#include "daemon/client/range_pages.hpp"
#include "daemon/receipt/statement.hpp"

#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

struct get_options {
  std::string key; ///< as on the command line
  bool single = false;
  spelling how = spelling::escaped;
  shown_part part = shown_part::both;
  bool sorted = false;
  kv::sort_target by = kv::sort_target::key;
  kv::sort_order order = kv::sort_order::ascend;
  std::uint64_t limit = 0;
  client::range_pages::what range;
};

int print_count(const command_context& s, const kv::range_reply& found) {
  if (!s.json) return print(std::format("{}\n", found.count));
  json_writer w;
  return print(
      w.begin_object().number("revision", found.revision.value()).number("count", found.count).end_object().line());
}

coro::task<int> count(command_context* s, client::range_pages::what w) {
  kv::range_request r;
  r.key = w.key;
  r.range_end = w.range_end;
  r.revision = w.revision;
  r.count_only = true;
  client::client_body body =
      client::range_read{.request = r, .serializable = w.serializable, .max_age = w.max_age, .keep = {}};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* found = body_of<kv::range_reply>(answer);
  co_return found != nullptr ? print_count(*s, *found) : complain(failure_of(*s, answer));
}

/// Prints the answer of get. Text is printed as it comes, JSON at the end.
class get_printer {
 public:
  explicit get_printer(const get_options& o, bool json)
      : options_(o)
      , json_(json) {}

  /// Returns false if nobody reads the output any more.
  bool take(const kv::range_reply& page) {
    if (json_ && !begun_) writer_.begin_object().number("revision", page.revision.value()).key("kvs").begin_array();
    begun_ = true;
    for (const auto& v : page.kvs) take(v);
    return json_ || flush();
  }
  void take(const kv::key_value_view& v) {
    ++found_;
    if (json_)
      append_json(writer_, options_.part, v);
    else if (options_.part == shown_part::value || (options_.single && options_.part == shown_part::both))
      append_single_value(out_, options_.how, v.value);
    else
      append_line(out_, options_.how, options_.part, v);
  }
  bool flush() {
    const bool wanted = print_part(out_, code_);
    out_.clear();
    return wanted;
  }
  /// Returns the exit code. `in_range` is the number of keys in the range.
  int finish(std::uint64_t in_range) {
    if (json_) {
      writer_.end_array().boolean("more", in_range > found_).number("count", in_range).end_object();
      out_ += '\n';
    }
    if (!flush() || found_ != 0 || !options_.single) return code_;
    if (!json_) complain(std::format("no key {}", shown(options_.key)));
    return config::exit_code::absent;
  }
  [[nodiscard]] int code() const { return code_; }

 private:
  const get_options& options_;
  const bool json_;
  bool begun_ = false;
  std::string out_;
  json_writer writer_{out_};
  std::uint64_t found_ = 0;
  int code_ = config::exit_code::ok;
};

/// Some users expect `get users/` to list a directory. If the key is absent but others begin with it, prints how many.
coro::task<void> tell_of_prefix(command_context* s, std::string key) {
  const std::string end = kv::prefix_end(key);
  client::client_body body =
      client::range_read{.request = {.key = key, .range_end = end, .count_only = true}, .serializable = true};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* found = body_of<kv::range_reply>(answer);
  if (found != nullptr && found->count != 0)
    remark(std::format("{}{} with {}: --prefix reads them", counted(found->count, "key"),
                       found->count == 1 ? " begins" : " begin", shown(key)));
}

coro::task<int> get(command_context* s, get_options o) {
  o.range.count = s->json;
  if (!o.sorted) o.range.limit = o.limit;
  client::range_pages pages(*s, o.range);
  get_printer printer(o, s->json);
  sorted_keys sorted(o.by, o.order, o.limit);
  while (!pages.done()) {
    const client::call_result answer = co_await pages.next();
    const auto* page = body_of<kv::range_reply>(answer);
    if (page == nullptr) co_return complain(failure_of(*s, answer));
    if (!o.sorted) {
      if (!printer.take(*page)) co_return printer.code();
      continue;
    }
    kv::range_reply heading; // the revision without keys, which are printed after the last page
    heading.revision = page->revision;
    if (!printer.take(heading)) co_return printer.code();
    for (const auto& v : page->kvs) sorted.add(v);
  }
  for (const auto& v : sorted.take()) printer.take(v);
  const int code = printer.finish(pages.count());
  if (code == config::exit_code::absent && !s->json && o.key.ends_with('/')) co_await tell_of_prefix(s, o.key);
  co_return code;
}

/// A receipt covers one answer, so the members sort, and there are no pages.
coro::task<int> get_with_receipt(command_context* s, get_options o, bool only_count, sending sent) {
  kv::command command = receipt::command_for({.key = o.range.key,
                                              .range_end = o.range.range_end,
                                              .limit = o.limit,
                                              .revision = o.range.revision,
                                              .keys_only = o.part == shown_part::key,
                                              .count_only = only_count,
                                              .target = o.by,
                                              .order = o.sorted ? o.order : kv::sort_order::none});
  const client::call_result answer = co_await send(s, std::move(command), &sent);
  const auto* const ran = reply_of<kv::txn_reply>(answer);
  const auto* const found =
      ran != nullptr && ran->responses.size() == 1 ? std::get_if<kv::range_reply>(&ran->responses[0].what) : nullptr;
  if (found == nullptr) co_return complain(failure_of(*s, answer));
  if (only_count) co_return print_count(*s, *found);
  get_printer printer(o, s->json);
  co_return printer.take(*found) ? printer.finish(found->count) : printer.code();
}

/// Reads the options for order and form of the output.
result<void> take_output_options(const invocation& in, get_options& o) {
  const bool only_count = in.has("count-only");
  const bool only_keys = in.has("keys-only");
  const bool only_values = in.has("print-value-only");
  if (only_keys + only_count + only_values > 1)
    return usage("get: --keys-only, --print-value-only and --count-only cannot be combined");
  o.sorted = in.has("sort-by") || in.has("order");
  if (only_count && (o.sorted || in.has("limit") || in.has("hex")))
    return usage("get: --count-only counts the whole range, and takes no --limit, --sort-by, --order or --hex");
  if (in.has("hex") && in.json())
    return usage("get: --hex only works with text output. JSON has other bytes in key_base64 and value_base64");
  if (in.has("hex")) o.how = spelling::hex;
  o.part = only_keys ? shown_part::key : only_values ? shown_part::value : shown_part::both;
  const std::string by = in.text("sort-by", "key");
  o.by = by == "version"  ? kv::sort_target::version
         : by == "create" ? kv::sort_target::create
         : by == "modify" ? kv::sort_target::mod
         : by == "value"  ? kv::sort_target::value
                          : kv::sort_target::key;
  o.order = in.text("order") == "descend" ? kv::sort_order::descend : kv::sort_order::ascend;
  o.range.keys_only = only_keys && o.by != kv::sort_target::value;
  return {};
}

int run_get(const invocation& in) {
  get_options o;
  o.key = in.argument(0);
  auto range = key_range_of(in);
  if (range.has_error()) return complain(range.error());
  if (auto taken = take_output_options(in, o); taken.has_error()) return complain(taken.error());
  o.single = range->single();
  o.range.key = std::move(range->key);
  o.range.range_end = std::move(range->range_end);
  o.range.revision = revision(in.count("revision"));
  o.range.serializable = in.has("stale");
  if (in.has("stale") && in.has("max-age"))
    return complain(usage("get: use either --stale, which has no limit, or --max-age"));
  o.range.max_age = in.duration("max-age", {});
  o.limit = in.count("limit");
  const bool only_count = in.has("count-only");
  const auto sent = sending_of(in);
  if (sent.has_error()) return complain(sent.error());
  if (in.has("receipt"))
    return run_client(in, [&](command_context& s) { return get_with_receipt(&s, o, only_count, *sent); });
  return run_client(in, [&](command_context& s) { return only_count ? count(&s, o.range) : get(&s, o); });
}

} // namespace

command_spec get_command() {
  return {
      .name = "get",
      .summary = "read a key or a range of keys",
      .arguments = {{.name = "KEY", .names = name_kind::key}},
      .options = with_range_options(with_receipt_options(
          {{.name = "revision",
            .value = "R",
            .kind = option_kind::count,
            .help = "read this revision instead of the current one",
            .also = "rev"},
           {"stale", "", option_kind::flag, "read the asked node's own state, which may lag"},
           {"max-age", "2s", option_kind::duration, "read the node's own state if it lags no more than this"},
           {"limit", "N", option_kind::count, "maximum number of keys"},
           {"sort-by", "key|version|create|modify|value", option_kind::choice, "sort after reading all keys"},
           {"order", "ascend|descend", option_kind::choice, "direction of the order"},
           {"keys-only", "", option_kind::flag, "print only the keys"},
           {"print-value-only", "", option_kind::flag, "print only the values, unescaped, each with a line end"},
           {"count-only", "", option_kind::flag, "print only the number of keys"},
           {"hex", "", option_kind::flag, "print every byte of keys and values as \\xHH"}})),
      .details =
          "Prints the value of a single key byte for byte, and adds a line end to text that has none. Prints a\n"
          "range as lines key<TAB>value with the escapes \\t \\n \\\\ \\xHH. Exits with 1 if a single key does not\n"
          "exist.\n"
          "\n"
          "With --max-age, any node answers if it has everything that was acknowledged that long ago. Otherwise\n"
          "it asks the leader, and fails if there is none.\n"
          "\n"
          "JSON has 'count', the number of keys in the whole range, and 'more', which is true if --limit left\n"
          "some out. Keys and values that are not UTF-8 are base64 in key_base64 and value_base64.",
      .examples = {"quorumd get greeting", "quorumd get /users/ --prefix --limit 10",
                   "quorumd get greeting --revision 42", "quorumd get config/ --prefix --max-age 2s",
                   "quorumd get '' --prefix --count-only",
                   "quorumd get /jobs/ --prefix --sort-by modify --order descend --limit 3",
                   "quorumd get a --range-end n --print-value-only", "quorumd get acme/deed --receipt deed.json"},
      .run = run_get};
}

} // namespace quorumd::cli
