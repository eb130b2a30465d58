// unknown ENDPOINTS NAME TIMES: adds 1 to the key `counter` exactly that often, even if answers are lost.
// The library repeats a write safely until its timeout. A receipt covers the time after that, and restarts.
#include <quorumd/client.hpp>

#include <iostream>

int main(int argc, char** argv) {
  using quorumd::condition, quorumd::operation;
  if (argc != 4) return 64;
  quorumd::client db({.endpoints = argv[1]});
  const std::string receipt = std::string("receipts/") + argv[2];
  for (;;) {
    try {
      const quorumd::outcome read = db.commit({.then = {operation::get("counter"), operation::get(receipt)}});
      const auto number = [&](int i) { return read.reads[i].empty() ? 0 : std::stol(read.reads[i][0].value); };
      const long done = number(1);
      std::cout << done << std::endl;
      if (done >= std::stol(argv[3])) return 0;
      db.commit({.when = {condition::unchanged("counter", read.reads[0].empty() ? 0 : read.reads[0][0].mod_revision)},
                 .then = {operation::put("counter", std::to_string(number(0) + 1)),
                          operation::put(receipt, std::to_string(done + 1))}});
    } catch (const quorumd::error& e) { // the receipt shows whether the write took effect
      if (e.code() != quorumd::errc::outcome_unknown && e.code() != quorumd::errc::unavailable) throw;
    }
  }
}
