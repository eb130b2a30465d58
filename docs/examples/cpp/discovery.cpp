// discovery ENDPOINTS ADDRESS: registers an instance of a service, and prints all instances after each change.
#include <quorumd/client.hpp>

#include <iostream>

int main(int argc, char** argv) {
  using namespace std::chrono_literals;
  if (argc != 3) return 64;
  quorumd::client db({.endpoints = argv[1]});
  const quorumd::range instances = quorumd::prefix("services/web/");
  for (;;) {
    try {
      const quorumd::lease alive = db.grant(5s); // the key goes five seconds after this program
      db.put(instances.key + argv[2], argv[2], alive);
      while (alive.is_alive()) {
        const quorumd::listing all = db.list(instances);
        for (const quorumd::key_value& pair : all.pairs) std::cout << pair.value << ' ';
        std::cout << std::endl;
        quorumd::changes news{.list = {}, .next = {all.revision + 1}};
        while (news.list.empty() && alive.is_alive()) news = db.watch(instances, news.next, 1s);
      }
    } catch (const quorumd::error& e) { // register again, unless that cannot help
      using enum quorumd::errc;
      if (e.code() != unavailable && e.code() != lease_ended && e.code() != outcome_unknown && e.code() != compacted)
        throw;
    }
  }
}
