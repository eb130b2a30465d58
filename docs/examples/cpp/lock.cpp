// lock ENDPOINTS TIMES: takes a lock that often, and appends its fencing token to the key `fences` each time.
#include <quorumd/client.hpp>

#include <iostream>

int main(int argc, char** argv) {
  if (argc != 3) return 64;
  quorumd::client db({.endpoints = argv[1]});
  for (int left = std::stoi(argv[2]); left > 0;) {
    try {
      const quorumd::lock held = db.acquire("locks/fences", std::chrono::seconds(5)); // until the end of this block
      const auto before = db.get("fences");
      const std::string after = (before ? before->value : "") + std::to_string(held.fence) + " ";
      // This program may have stood still and lost the lock. Then the condition fails.
      if (!db.commit({.when = {held.is_held()}, .then = {quorumd::operation::put("fences", after)}}).succeeded)
        continue;
      std::cout << held.fence << std::endl;
      --left;
    } catch (const quorumd::error& e) {
      using enum quorumd::errc; // after an unknown outcome, it may append one number more: see unknown.cpp
      if (e.code() != unavailable && e.code() != lease_ended && e.code() != outcome_unknown) throw;
    }
  }
}
