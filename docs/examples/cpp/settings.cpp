// settings ENDPOINTS: prints all keys below settings/, and again after each change.
#include <quorumd/client.hpp>

#include <iostream>
#include <map>

int main(int argc, char** argv) {
  if (argc != 2) return 64;
  quorumd::client db({.endpoints = argv[1]});
  const quorumd::range keys = quorumd::prefix("settings/");
  std::map<std::string, std::string> settings;
  std::optional<quorumd::position> next;
  for (;;) {
    try {
      if (!next) {
        const quorumd::listing all = db.list(keys);
        settings.clear();
        for (const quorumd::key_value& pair : all.pairs) settings[pair.key] = pair.value;
        next = {all.revision + 1};
      } else {
        const quorumd::changes news = db.watch(keys, *next);
        for (const quorumd::change& c : news.list) {
          if (c.deleted)
            settings.erase(c.pair.key);
          else
            settings[c.pair.key] = c.pair.value;
        }
        next = news.next;
        if (next->skipped != 0) continue; // the rest of a large transaction follows
      }
      for (const auto& [key, value] : settings) std::cout << key << '=' << value << ' ';
      std::cout << std::endl;
    } catch (const quorumd::error& e) {
      if (e.code() == quorumd::errc::compacted)
        next.reset(); // changes were missed, so read everything again
      else if (e.code() != quorumd::errc::unavailable)
        throw;
    }
  }
}
