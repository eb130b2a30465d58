// library_shell ENDPOINTS [CA [CERT KEY]]: one client of the library, which answers each line of its input with a line.
#define QUORUMD_NO_ASIO
#include <quorumd/client.hpp>

#include <iostream>
#include <sstream>
#include <string>

namespace {

std::string answer(quorumd::client& db, quorumd::lock& held, std::istringstream line) {
  std::string verb;
  std::string first;
  std::string second;
  line >> verb >> first >> second;
  if (verb == "put") return std::to_string(db.put(first, second));
  if (verb == "list") return std::to_string(db.list(first).revision + 1);
  if (verb == "watch") {
    const quorumd::changes news = db.watch(first, {std::stol(second)}, std::chrono::seconds(30));
    return std::to_string(news.next.revision) + " " + (news.list.empty() ? "nothing" : news.list.back().pair.value);
  }
  if (verb == "acquire") {
    held = db.acquire(first, std::chrono::seconds(std::stol(second)));
    return held.key;
  }
  if (verb == "receipt") {
    const quorumd::signed_outcome done =
        db.commit_with_receipt({.then = {quorumd::operation::put(first, "v"), quorumd::operation::get(first)}}, "n");
    const quorumd::proof proved = quorumd::verify_receipt(done.receipt, second);
    return done.outcome.reads.at(1).at(0).value + " " + proved.origin + " " + proved.nonce + " " + done.receipt;
  }
  if (verb == "alive") return held.lease.is_alive() ? "yes" : "no";
  if (verb != "jwt") return "unknown verb";
  db.set_jwt(first);
  return "ok";
}

} // namespace

int main(int argc, char** argv) {
  const auto argument = [&](int i) { return i < argc ? argv[i] : ""; };
  quorumd::client db({.endpoints = argument(1),
                      .ca_file = argument(2),
                      .cert_file = argument(3),
                      .key_file = argument(4),
                      .timeout = std::chrono::seconds(30)});
  quorumd::lock held;
  for (std::string line; std::getline(std::cin, line);) {
    try {
      std::cout << answer(db, held, std::istringstream(line)) << std::endl;
    } catch (const quorumd::error& e) {
      using enum quorumd::errc;
      std::cout << (e.code() == compacted ? "compacted" : e.code() == denied ? "denied" : e.what()) << std::endl;
    }
  }
}
