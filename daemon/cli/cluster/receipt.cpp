#include "consensus/types/hex.hpp"
#include "coro/text_file.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/cluster/statement_text.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/receipt/verify.hpp"

#include <cstdint>
#include <format>
#include <string>

namespace quorumd::cli {
namespace {

result<std::string> read_receipt(const std::string& path) {
  constexpr std::size_t bytes_max = 2 * receipt::document_bytes_max; // in UTF-16
  auto text = path == "-" ? coro::read_standard_input(bytes_max) : coro::read_text_file(path, bytes_max);
  if (text) return *std::move(text);
  const boost::system::error_code why = text.error();
  if (why == boost::system::errc::file_too_large || why.category() == coro::text_category())
    return error(config::exit_code::absent, std::format("{} is not a valid receipt: {}", shown(path), why.message()));
  return error(config::exit_code::unavailable, std::format("cannot read {}: {}", shown(path), why.message()));
}

std::uint64_t signed_weight(const receipt::proof& p) {
  std::uint64_t sum = 0;
  for (const receipt::signer& s : p.signers) sum += s.weight;
  return sum;
}

std::string proof_text(const receipt::proof& p) {
  std::string out =
      std::format("valid: members with a weight of {} in {} have signed this\n", signed_weight(p), p.total_weight);
  out += std::format("cluster: {}, charter {} ({})\n", p.charter.name, p.charter.serial, hex_of_bytes(p.charter_hash));
  for (const receipt::signer& s : p.signers)
    out += std::format("signed:  by {} at {}\n", s.name, coro::utc_text(s.unix_ms, coro::time_form::readable_ms));
  out += std::format("asked:   at {}, with the nonce {}\n", escaped_text(p.origin), in_quotes(p.nonce));
  return std::format("{}state:   epoch {}, revision {}\n", out, p.epoch, p.revision);
}

std::string proof_json(const receipt::proof& p) {
  json_writer w;
  w.begin_object().text("cluster", p.charter.name).number("serial", p.charter.serial);
  w.text("charter", hex_of_bytes(p.charter_hash)).number("weight", signed_weight(p));
  w.number("total_weight", p.total_weight).key("signers").begin_array();
  for (const receipt::signer& s : p.signers)
    w.begin_object()
        .text("name", s.name)
        .number("weight", std::uint64_t{s.weight})
        .number("unix_ms", s.unix_ms)
        .end_object();
  return std::format("{}{}{}}}\n", w.end_array().take(), R"(,"statement":)", p.statement);
}

int run_receipt(const invocation& in) {
  if (in.argument(0) != "verify") return complain(no_such_action(in.command(), in.argument(0)));
  const auto trusted = receipt::parse_hash(in.text("charter-hash"));
  if (!trusted)
    return complain(usage("'receipt verify' needs --charter-hash with all 64 digits. Get them from a source that you "
                          "trust; 'quorumd charter check' prints them"));
  const auto document = read_receipt(in.argument(1));
  if (!document) return complain(document.error());
  const auto refuse = [&](const std::string& why) {
    return complain(
        error(config::exit_code::absent, std::format("{} is not a valid receipt: {}", shown(in.argument(1)), why)));
  };
  const auto proved = receipt::verify(receipt::standard_verifier(), *document, trusted);
  if (!proved) return refuse(proved.error().text);
  if (in.has("nonce") && proved->nonce != in.text("nonce")) return refuse("it has another nonce");
  const std::optional<std::string> said = statement_text(proved->statement);
  if (!said) return refuse("its statement is malformed");
  return print(in.json() ? proof_json(*proved) : proof_text(*proved) + *said);
}

} // namespace

command_spec receipt_command() {
  return {.name = "receipt",
          .summary = "check the signed answer of a HotStuff cluster, offline",
          .arguments = {{.name = "verify"}, {.name = "FILE"}},
          .options = {{"charter-hash", "HASH", option_kind::text, "of the cluster's first charter, or of a later one"},
                      {"nonce", "TEXT", option_kind::text, "refuse a receipt with another nonce"}},
          .details =
              "get, put, del and txn save a receipt with --receipt FILE. verify prints what it proves, who has\n"
              "signed it, and when. It needs no cluster, and exits with 1 unless the receipt is valid. With '-'\n"
              "as FILE, it reads standard input.",
          .examples = {"quorumd receipt verify deed.json --charter-hash \"$HASH\""},
          .run = run_receipt,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
