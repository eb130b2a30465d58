#include "daemon/cli/keys/pair_lines.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

namespace quorumd::cli::pair_lines_test {
namespace {

/// All pairs of a text that is fed in pieces of this size. The last string is the error, if there is one.
std::vector<std::string> read_all(pair_options f, std::string_view text, std::size_t piece) {
  std::vector<std::string> out;
  pair_lines lines(f);
  for (;;) {
    auto next = lines.next();
    if (next.has_error()) {
      out.push_back(next.error().message());
      return out;
    }
    if (*next) {
      out.push_back((*next)->key + "=" + (*next)->value);
    } else if (!text.empty()) {
      const std::size_t n = std::min(piece, text.size());
      lines.feed(text.substr(0, n));
      text.remove_prefix(n);
      if (text.empty()) lines.finish();
    } else {
      return out;
    }
  }
}

std::vector<std::string> read_all(pair_format f, std::string_view text, std::size_t piece) {
  return read_all(pair_options{.format = f}, text, piece);
}

std::string notes_about(pair_options f, std::string_view text) {
  pair_lines lines(f);
  lines.feed(text);
  lines.finish();
  while (lines.next().value().has_value()) continue;
  std::string all;
  for (const std::string& note : lines.notes()) all += note + "\n";
  return all;
}

/// Made of the characters that mean something to one of the formats.
std::string awkward_text(std::mt19937_64& random, std::size_t parts_min) {
  static const std::vector<std::string> parts{" ",
                                              "\t",
                                              "\r",
                                              "\n",
                                              ",",
                                              ";",
                                              "\"",
                                              "\\",
                                              "{",
                                              "[",
                                              "}",
                                              "a",
                                              "key",
                                              "value",
                                              "\xef\xbb\xbf",
                                              "\xff\xfe",
                                              std::string(1, '\0')};
  std::string text;
  for (std::size_t n = parts_min + random() % 3; n > 0; --n) text += parts[random() % parts.size()];
  return text;
}

} // namespace

TEST_CASE("a file's name chooses its format, unless its first line has a tab") {
  using pairs = std::vector<std::string>;
  const pair_options csv{.without_tab = format_of_name("A.CSV")};
  for (const std::size_t piece : {1U, 3U, 1000U}) {
    CHECK(read_all(csv, "\r\na,\"1\n2\"\r\nb,x\ty\nc", piece) ==
          pairs{"a=1\n2", "b=x\ty", "line 5: expected two columns, a key and a value, and got 1"});
    CHECK(read_all(csv, "a,b\t1\\n2\n", piece) == pairs{"a,b=1\n2"});
    CHECK(read_all({.without_tab = format_of_name("a.jsonl")}, R"({"key":"a","value":"1"})", piece) == pairs{"a=1"});
  }
  for (const pair_format written : {pair_format::lines, pair_format::jsonl}) // both formats of export
    for (const pair_format named : {pair_format::lines, pair_format::jsonl, pair_format::csv})
      for (const std::string key : {"a", "\"a", "27\",eu", "{", "a;b"}) {
        std::string file;
        append_pair(file, written, key, "b\",c");
        if (written == pair_format::jsonl && named == pair_format::lines) continue;
        CHECK(read_all({.without_tab = named}, file, 9) == pairs{key + "=b\",c"});
      }
  CHECK(read_all({.without_tab = pair_format::jsonl}, "{\"key\":\"a\",\t\"value\":\"1\"}", 9) == pairs{"a=1"});
  for (const pair_format f : {pair_format::lines, pair_format::csv})
    CHECK(read_all({.format = f, .has_title = true}, "A\tB\ra\t1\r", 9) == pairs{"a=1"});
  CHECK(read_all(pair_format::lines, R"({"value":"1","key":"a"})", 9) == pairs{"a=1"});
  CHECK(read_all({.without_tab = format_of_name("a.txt")}, "a,1\n", 9)[0].ends_with("add --format csv"));
  CHECK(read_all(pair_format::lines, "{\"key\": 1}\n", 9)[0].ends_with("add --format jsonl"));
}

TEST_CASE("a title is left out on request, and noted otherwise") {
  using pairs = std::vector<std::string>;
  for (const char* text :
       {"Host,Port\na,1\n", "key,value\na,1\n", "Our hosts\n\na,1\n", "Our hosts,\nkey,value\na,1\n"})
    CHECK(read_all({.format = pair_format::csv, .has_title = true}, text, 4) == pairs{"a=1"});
  const pair_options titled{.format = pair_format::csv, .has_title = true};
  CHECK(read_all(titled, "name,wert\nempty,\nvalue,key\nb,2", 4) == pairs{"empty=", "value=key", "b=2"});
  CHECK(read_all(titled, "Name, full;Wert\na;1,5\n", 4).at(0).starts_with("the title leaves open"));
  CHECK(read_all(titled, "sep=;\nName, full;Wert\na;1,5\n", 4) == pairs{"a=1,5"});
  CHECK(read_all({.has_title = true}, "{name}\tv\na\t1\n", 4) == pairs{"a=1"});
  CHECK(read_all({.without_tab = pair_format::jsonl}, "{\"value\":\"1\",\t\"key\":\"a\"}", 9) == pairs{"a=1"});
  CHECK(read_all({.has_title = true}, "\nHost\tPort\na\t1\n", 4) == pairs{"a=1"});
  const auto is_noted = [](std::string_view text) {
    pair_lines lines(pair_format::csv);
    lines.feed(text);
    lines.finish();
    while (lines.next().value().has_value()) continue;
    return !lines.notes().empty();
  };
  for (const char* text : {"Name,Setting\na,b\n", "Host,Port\na,1\nb,2\n", "Pfad;Größe\n/a;x\n/b;y\n"})
    CHECK(is_noted(text));
  for (const char* text : {"key,value\n/a,1\n", "colour,red\nsize,2\nshape,round\n", "name,value2\na,1\n"})
    CHECK(!is_noted(text));
}

// The pairs do not depend on the pieces. The last line needs no line end.
TEST_CASE("lines in pieces") {
  const std::vector<std::string> expected = {"a=1", "b=", "c\td=x\ny", "e=last"};
  for (const std::size_t piece : {1u, 2u, 3u, 7u, 1000u}) {
    CHECK(read_all(pair_format::lines, "a\t1\nb\t\nc\\td\tx\\ny\ne\tlast", piece) == expected);
    CHECK(read_all(pair_format::lines, "a\t1\nb\t\nc\\td\tx\\ny\ne\tlast\n", piece) == expected);
  }
  CHECK(read_all(pair_format::jsonl, "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value_base64\":\"/w==\"}\n",
                 5) == std::vector<std::string>{"a=1", "b=\xff"});
}

// An error names the line. Earlier lines are returned first.
TEST_CASE("bad lines") {
  CHECK(read_all(pair_format::lines, "a\t1\nno tab here\nb\t2\n", 4) ==
        std::vector<std::string>{"a=1", "line 2: no tab between key and value in 'no tab here'"});
  CHECK(read_all(pair_format::lines, "a\t1\n\tv\n", 4) == std::vector<std::string>{"a=1", "line 2: the key is empty"});
  CHECK(read_all(pair_format::lines, "a\t1\\q\n", 4) ==
        std::vector<std::string>{"line 1: value, column 2: expected one of the escapes \\t \\n \\\\ \\xHH"});
  CHECK(read_all(pair_format::lines, "a\\x\t1\n", 4) ==
        std::vector<std::string>{"line 1: key, column 2: expected two hexadecimal digits after \\x"});
  CHECK(read_all(pair_format::lines, "a\t1\t2\n", 4) ==
        std::vector<std::string>{"line 1: expected two columns, a key and a value, and got 3. Remove the others, or "
                                 "write a tab inside a field as \\t"});
  CHECK(read_all(pair_format::jsonl, "{\"key\":\"a\",\"value\":\"1\"}\n{}\n", 100).back() ==
        "line 2: column 2: the member \"key\" is missing");
}

// As spreadsheets and editors on Windows save them.
TEST_CASE("files as people save them") {
  const std::string mark = "\xef\xbb\xbf";
  const std::vector<std::string> expected = {"a=1", "b=2"};
  for (const std::size_t piece : {1u, 3u, 1000u}) {
    CHECK(read_all(pair_format::lines, mark + "a\t1\r\n\r\n\nb\t2\r\n\r\n", piece) == expected);
    CHECK(read_all(pair_format::jsonl, mark + "{\"key\":\"a\",\"value\":\"1\"}\r\n\r\n{\"key\":\"b\",\"value\":\"2\"}",
                   piece) == expected);
    std::string wide = "\xff\xfe"; // "Unicode text" in Excel
    std::string plain_wide;
    for (const char c : std::string("a\t1\r\n\r\nb\t2\r\n")) {
      wide += {c, '\0'};
      plain_wide += {'\0', c};
    }
    CHECK(read_all(pair_format::lines, wide, piece) == expected);
    CHECK(read_all(pair_format::lines, plain_wide, piece).at(0).contains("UTF-16 without a byte order mark"));
    const auto cut_off = read_all(pair_format::lines, wide.substr(0, wide.size() - 5), piece);
    REQUIRE(cut_off.size() == 2); // the last line is not stored without its value
    CHECK(cut_off[1].contains("half of a character is missing"));
  }
  CHECK(read_all(pair_format::lines, "a\t1\n" + mark + "b\t2\\x0d\r\n", 9) ==
        std::vector<std::string>{"a=1", mark + "b=2\r"});
}

// Separators, titles, quotes, unused columns, and Excel's first line.
TEST_CASE("tables of spreadsheets") {
  const std::vector<std::string> expected = {"a=1", "b={\"x\": 1, \"y\": 2}", "c=two\nlines", "d=5\" pipe"};
  for (const char* separator : {",", ";", "\t"})
    for (const std::size_t piece : {1u, 4u, 1000u})
      for (const std::string front : {"", "Key|Value\r\n", "sep=|\r\nkey|value\r\n", "\xef\xbb\xbf\r\n"}) {
        std::string text = front + "a|1\r\n|\r\nb|\"{\"\"x\"\": 1, \"\"y\"\": 2}\"\r\nc|\"two\nlines\"||\r\nd|5\" pipe";
        for (std::size_t at = 0; (at = text.find('|', at)) != std::string::npos;) text.replace(at, 1, separator);
        CAPTURE(text);
        CHECK(read_all(pair_format::csv, text, piece) == expected);
      }
  // A name above the table, words with spaces, and the columns the other way round.
  const std::vector<std::string> two = {"a=1", "b="};
  CHECK(read_all(pair_format::csv, "Settings,\n\n Key , VALUE \na,1\nb,\n", 5) == two);
  CHECK(read_all(pair_format::csv, "Settings\nvalue,key\n1,a\n,b\n", 5) == two);
  CHECK(read_all(pair_format::csv, "b,\n", 5) == std::vector<std::string>{"b="});
  CHECK(read_all(pair_format::csv, "a,1\nb,\"x\ny\"\nc,1,2\n", 7).back() ==
        "line 4: expected two columns, a key and a value, and got 3");
  CHECK(read_all(pair_format::csv, "a,1\nb\n", 7).back() ==
        "line 2: expected two columns, a key and a value, and got 1");
  CHECK(read_all(pair_format::csv, "a,1\nb,\"2\nc,3\n", 7).back() == "line 2: a quote is opened and never closed");
  CHECK(read_all(pair_format::csv, "a,1\nb,M\xfcller\n", 7).back() ==
        "line 2: this is not UTF-8: save the table as 'CSV UTF-8'");
  CHECK(read_all(pair_format::csv, "a,1\n,2\n", 7).back() == "line 2: the key is empty");
}

// Import stores these lines unchanged, because they may be intended, and prints a note.
TEST_CASE("doubts about lines") {
  const auto notes = [](std::string_view text) {
    pair_doubts doubts;
    for (std::uint64_t n = 1; !text.empty(); ++n) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      doubts.look(n, text.substr(0, end));
      text.remove_prefix(std::min(end + 1, text.size()));
    }
    return doubts.notes();
  };
  CHECK(notes("a\t1\nb\t\"text\"\nc\t\"\"\nd\t{\"x\": \"\"}\ne\tä").empty());
  CHECK(notes("key\tvalue").empty());
  CHECK(notes("\"a\"\t\"x\"\n\"b\"\t2").at(0).contains("added quotes (2 lines"));
  REQUIRE(notes("Key\tValue\na\t1").size() == 1);
  CHECK(notes("Key\tValue\na\t1")[0].starts_with("line 1 looks like a title"));
  REQUIRE(notes("a\t\"{\"\"x\"\":1}\"\nb\t\"\"\"q\"\"\"\n").size() == 1);
  CHECK(notes("a\t\"{\"\"x\"\":1}\"\nb\t\"\"\"q\"\"\"\n")[0].contains("(2 lines, the first is 1)"));
  REQUIRE(notes("a\t1\nb\tM\xfcller").size() == 1);
  CHECK(notes("a\t1\nb\tM\xfcller")[0].starts_with("the file is not UTF-8 (line 2)"));
}

TEST_CASE("the JSON of etcdctl, Consul and get is recognised") {
  using pairs = std::vector<std::string>;
  const std::string etcd = R"({"header":{"revision":3},"kvs":[{"key":"YQ==","value":"dHJ1ZQ=="},{"key":"Yn0="}]})";
  const std::string consul = "\n[\r\n\t"
                             R"({"key":"a","flags":0,"value":"dHJ1ZQ=="},{"Key":"b}","Flags":0,"Value":null}])";
  const std::string own = R"({"revision":3,"kvs":[{"key":"a","value":"true"},{"key_base64":"Yn0=","value":""}]})";
  for (const std::size_t piece : {1U, 7U, 1000U}) {
    for (const std::string& text : {etcd, consul, own})
      CHECK(read_all(pair_format::lines, text + "\n\n", piece) == pairs{"a=true", "b}="});
    CHECK(read_all(pair_format::lines, etcd + "\n" + etcd, piece) == pairs{"a=true", "b}=", "a=true", "b}="});
    CHECK(read_all(pair_format::lines, consul.substr(0, 60), piece) ==
          pairs{"a=true", "line 3, entry 2: the file ends in the middle of its JSON"});
    CHECK(read_all(pair_format::lines, "[{\t1\n", piece) == pairs{"[{=1"});
  }
  const std::string wide = std::string(etcd).insert(etcd.size() - 1, pair_lines::line_bytes_max + (2 << 20), ' ');
  CHECK(read_all(pair_format::lines, wide, 1 << 20) == pairs{"a=true", "b}="});
}

TEST_CASE("JSON that could be misread is refused, and losses are noted") {
  for (const char* text : {R"([{"key":"a","value":"true"}])", R"({"kvs":[{"key":"YQ=="}]})", R"({"a":"b"})", "[1]",
                           R"({"header":{},"members":[]})", R"({"header":{},"kvs":[{"key":"a!"}]})",
                           R"({"revision":1,"kvs":[{"key":"a"}]})", R"([{"key":"a","flags":0,"value":{}}])"})
    CHECK(read_all(pair_format::json, text, 5).at(0).starts_with("line 1"));
  pair_lines lines(pair_format::json);
  lines.feed(R"({"header":{},"kvs":[{"key":"YQ==","lease":7},{"key":"Yg==","value":""}],"more":true})");
  lines.finish();
  CHECK(lines.next().value().value().key == "b");
  CHECK_FALSE(lines.next().value().has_value());
  CHECK(lines.notes().size() == 2);
}

TEST_CASE("entries without a value wait for one that has a value") {
  using pairs = std::vector<std::string>;
  const std::string keys = R"({"header":{},"kvs":[{"key":"YQ=="},{"key":"Yg=="})";
  for (const std::size_t piece : {1U, 1000U}) {
    CHECK(read_all(pair_format::json, keys + R"(,{"key":"Yw==","value":"MQ=="}]})", piece) == pairs{"a=", "b=", "c=1"});
    CHECK(read_all(pair_format::json, keys + "]}", piece).at(0).contains("--keys-only"));
  }
}

// A pair at the limit of a request is accepted, and one byte more is refused. A line without an end is refused too.
TEST_CASE("limits of a line") {
  const std::size_t most = 1536 * 1024;
  CHECK(parse_pair(pair_format::lines, "k\t" + std::string(most - 1, 'v')).has_value());
  CHECK(parse_pair(pair_format::lines, "k\t" + std::string(most, 'v')).error().message() ==
        "key and value have 1,572,865 bytes, and the limit is 1,572,864");
  pair_lines endless(pair_format::lines);
  const std::string piece(1024 * 1024, 'x');
  for (std::size_t fed = 0; fed < pair_lines::line_bytes_max; fed += piece.size()) {
    const auto next = endless.next();
    REQUIRE(next.has_value());
    CHECK_FALSE(next->has_value());
    endless.feed(piece);
  }
  CHECK(endless.next().has_value());
  endless.feed("x");
  CHECK(endless.next().error().message() == "line 1: longer than 16,777,216 bytes");
}

// Import reads what export writes: any bytes, in both formats.
TEST_CASE("pairs round trip") {
  std::mt19937_64 random(5);
  for (const auto format : {pair_format::lines, pair_format::jsonl}) {
    for (int i = 0; i < 2000; ++i) {
      std::string key(1 + random() % 20, '\0');
      std::string value(random() % 20, '\0');
      const std::uint64_t mask = random() % 2 == 0 ? 0x7f : 0xff;
      for (char& c : key) c = static_cast<char>(random() & mask);
      for (char& c : value) c = static_cast<char>(random() & mask);
      std::string line;
      append_pair(line, format, key, value);
      REQUIRE(line.ends_with('\n'));
      line.pop_back();
      CHECK(!line.contains('\n'));
      const auto back = parse_pair(format, line);
      REQUIRE(back.has_value());
      CHECK(back->key == key);
      CHECK(back->value == value);
    }
  }
}

TEST_CASE("a whole export comes back, also after an editor has changed its line ends and added empty cells") {
  std::mt19937_64 random(7);
  for (int i = 0; i < 6000; ++i) {
    const auto format = i % 2 == 0 ? pair_format::lines : pair_format::jsonl;
    const std::string end = std::vector<std::string>{"\n", "\r\n", "\r", "\r\r\n"}[random() % 4];
    const bool is_edited = random() % 2 == 0;
    std::string file;
    std::vector<std::string> expected;
    for (std::size_t n = 1 + random() % 4; n > 0; --n) {
      const std::string key = awkward_text(random, 1);
      const std::string value = awkward_text(random, 0);
      expected.push_back(std::string(key).append("=").append(value));
      if (is_edited) file += std::string(random() % 3, '\t') + end;
      append_pair(file, format, key, value);
      file.pop_back();
      if (is_edited && format == pair_format::lines) file.append(random() % 3, '\t');
      file += end;
    }
    CAPTURE(file);
    REQUIRE(read_all(pair_format::lines, file, 1 + random() % 40) == expected);
  }
}

TEST_CASE("fields in quotes come back with any separator, padding and line end") {
  std::mt19937_64 random(8);
  for (int i = 0; i < 4000; ++i) {
    const std::string end = std::vector<std::string>{"\n", "\r\n", "\r"}[random() % 3];
    const std::string separator = std::vector<std::string>{",", ";", "\t", ", ", " ;  "}[random() % 5];
    std::string file = std::string("key").append(separator).append("value").append(end);
    const auto add_field = [&](std::size_t parts_min) {
      std::string text = awkward_text(random, parts_min);
      std::ranges::replace_if(text, [](char c) { return c == '\xff' || c == '\xfe'; }, 'x');
      file += '"';
      for (const char c : text) file.append(c == '"' ? 2 : 1, c);
      file += '"';
      return text;
    };
    std::vector<std::string> expected;
    for (std::size_t n = 1 + random() % 4; n > 0; --n) {
      if (random() % 4 == 0) file += separator + end;
      expected.push_back(add_field(1) + "=");
      file += separator;
      expected.back() += add_field(0);
      file += end;
    }
    CAPTURE(file);
    REQUIRE(read_all(pair_format::csv, file, 1 + random() % 40) == expected);
  }
}

TEST_CASE("the title or else the first pair of a table decides about spaces, and a note says how") {
  using pairs = std::vector<std::string>;
  const pair_options csv{.format = pair_format::csv};
  for (const char* typed : {"a, 1\nb ,  2 \n", "key, value\na,1\nb, 2\n", ",\n, \na, 1\nb, 2\t\n"}) {
    CHECK(read_all(csv, typed, 3) == pairs{"a=1", "b=2"});
    CHECK(notes_about(csv, typed).contains("were removed"));
  }
  CHECK(read_all(csv, "a,1\nb, 2 \n", 3) == pairs{"a=1", "b= 2 "});
  CHECK(notes_about(csv, "a,1\nb, 2 \n").contains("were stored (line 2)"));
  CHECK(notes_about(csv, "a,\" 1\"\nb,2\n").empty());
  CHECK(read_all(csv, "key,value\na, 1\n", 3) == pairs{"a= 1"});
  CHECK(notes_about(csv, "key,value\na, 1\n").contains("were stored (line 2)"));
  CHECK(read_all({.format = pair_format::csv, .has_title = true}, "A,B\na, 1\n", 3) == pairs{"a= 1"});
  CHECK(read_all({.format = pair_format::csv, .has_title = true}, "A, B\na,1 \n", 3) == pairs{"a=1"});
  CHECK(read_all(csv, ", \na,1 \n", 3) == pairs{"a=1 "});
  const pair_options keep{.format = pair_format::csv, .spaces = csv_spaces::keep};
  CHECK(read_all(keep, "a, 1\n", 3) == pairs{"a= 1"});
  CHECK(notes_about(keep, "a, 1\n").empty());
  CHECK(read_all({.format = pair_format::csv, .spaces = csv_spaces::trim}, "a,1\n b , 2\n", 3) == pairs{"a=1", "b=2"});
}

TEST_CASE("empty cells are left out, and a CR inside a line with LF stays") {
  using pairs = std::vector<std::string>;
  CHECK(read_all(pair_format::csv, "a,1\n;;\n\t\n  \n,,\nb,2, \n", 3) == pairs{"a=1", "b=2"});
  CHECK(notes_about({}, "Our hosts\t\n\t\n/a\tx\n").starts_with("line 1 looks like a title"));
  CHECK(notes_about({}, "a\t1\nb\t2\t\n").contains("tabs after the value were left out (line 2)"));
  CHECK(read_all(pair_format::lines, "a\tx\ry\nb\t2\n", 3) == pairs{"a=x\ry", "b=2"});
  CHECK(read_all(pair_format::csv, "a,1\r\nb,x\ry\r\n", 3) == pairs{"a=1", "b=x\ry"});
  CHECK(read_all(pair_format::lines, "a\t1\rb\t2\r\n", 3) == pairs{"a=1", "b=2"});
  CHECK(read_all({.without_tab = pair_format::csv}, "a,1\rb,\"x\ny\"\r", 3) == pairs{"a=1", "b=x\ny"});
  for (const pair_format f : {pair_format::lines, pair_format::csv}) {
    CHECK(read_all(f, "a\t1\nb\t2\rc\t3\n", 1).back().starts_with("line 2: some lines seem to end with CR"));
    CHECK(read_all(f, "a\t1\r\rb\t2\rc\r", 1).back().starts_with("line 4: "));
  }
}

TEST_CASE("a row of empty cells can be the title") {
  using pairs = std::vector<std::string>;
  for (const pair_format f : {pair_format::lines, pair_format::csv})
    for (const char* text : {"\t\na\t1\nb\t2\n", "\n\t\t\r\n\t\r\na\t1\r\nb\t2", "\t\ra\t1\rb\t2\r"}) {
      CHECK(read_all({.format = f, .has_title = true}, text, 1) == pairs{"a=1", "b=2"});
      CHECK(notes_about({.format = f, .has_title = true}, text).contains("were taken as the title"));
    }
  for (const char* text : {",\na,1\nb,2\n", "sep=;\n;\na;1\nb;2\n", ",\nkey,value\na,1\nb,2\n"})
    CHECK(read_all({.without_tab = pair_format::csv, .has_title = true}, text, 1) == pairs{"a=1", "b=2"});
}

TEST_CASE("a CR never cuts a value or merges two pairs") {
  using pairs = std::vector<std::string>;
  for (const pair_format f : {pair_format::lines, pair_format::csv})
    for (const std::size_t piece : {1U, 3U, 1000U}) {
      for (const char* text : {"a\tx\ry", "a\tx\ry\r", "a\tx\ry\n", "a\tx\ry\r\n"})
        CHECK(read_all(f, text, piece) == pairs{"a=x\ry"});
      CHECK(read_all(f, "a\rb\tx", piece) == pairs{"a\rb=x"});
      CHECK(read_all(f, "a\tx\ry\nb\t2\n", piece) == pairs{"a=x\ry", "b=2"});
      for (const char* text : {"a\t1\rb\t2", "a\t1\rb\t2\n", "a\t1\rb\t2\r\n", "a\t1\r\r\nb\t2\r\r\n"})
        CHECK(read_all(f, text, piece) == pairs{"a=1", "b=2"});
      CHECK(read_all(f, "a\t1\rb\t\r", piece) == pairs{"a=1", "b="});
      for (const std::string text : {"a\t1\rb\t\r\n", "a\t1\rb\t\n", "a\tx\ry\rb\t2\n", "a\t1\rb\tx\ny\r"}) {
        CAPTURE(text);
        CHECK(read_all(f, text, piece).at(0).starts_with("line 1: some lines seem to end with CR"));
        CHECK(read_all(f, "z\t0\n" + text, piece).at(1).starts_with("line 2: some lines seem to end with CR"));
      }
    }
  CHECK(read_all({.without_tab = pair_format::csv}, "a,x\ry\nb,2\n", 1) == pairs{"a=x\ry", "b=2"});
  CHECK(read_all(pair_format::csv, "a,\"x\ry\",\nb,2,\n", 1) == pairs{"a=x\ry", "b=2"});
  CHECK(read_all(pair_format::jsonl, "{\"key\":\"a\",\r\"value\":\"1\"}", 1) == pairs{"a=1"});
}

TEST_CASE("a CR that is stored as data always gets a note") {
  for (const pair_format f : {pair_format::lines, pair_format::csv})
    for (const char* text : {"Settings\ra\t1\r", "a\t1\rb\rc\r", "a\t1\n\rb\t2\n\r", "a\t\"x\"\ry\n"}) {
      CAPTURE(text);
      CHECK(notes_about({.format = f}, text).contains("a CR was stored"));
    }
  CHECK(read_all(pair_format::csv, "a,\"x\"\ry\nb,\"z\"\r\n", 1) == std::vector<std::string>{"a=x\ry", "b=z"});
  CHECK_FALSE(notes_about({}, "a\tx\\x0dy\r\n").contains("a CR was stored"));
}

TEST_CASE("with any mix of line ends, every cell is stored, or the file is refused") {
  std::mt19937_64 random(7);
  const auto pick = [&](const std::vector<std::string>& of) { return of[random() % of.size()]; };
  for (int round = 0; round < 30000; ++round) {
    const std::string separator = pick({",", ";", "\t"});
    const std::vector<std::string> ends{pick({"\r", "\n", "\r\n"}), pick({"\r", "\n", "\r\n", "\r\n\r\n"})};
    std::string text;
    for (const std::string& front : {"sep=" + separator, separator, "key" + separator + "value"})
      if (random() % 3 == 0) text += front + pick(ends);
    std::vector<std::string> cells;
    for (std::uint64_t row = random() % 4; row != 0; --row) {
      text += cells.emplace_back("k" + std::to_string(row)) + separator;
      if (random() % 4 != 0) text += cells.emplace_back("v" + std::to_string(row));
      text += pick({"", "", separator}) + pick(ends);
    }
    const pair_options options =
        random() % 2 == 0 ? pair_options{.format = pair_format::csv} : pair_options{.without_tab = pair_format::csv};
    std::string stored;
    for (const std::string& pair : read_all(options, text + "\n", 1 + random() % 20)) stored += pair + "\n";
    if (stored.contains("line ") || notes_about(options, text + "\n").contains("above the titles")) continue;
    CAPTURE(text);
    for (const std::string& cell : cells) REQUIRE(stored.contains(cell));
  }
}

TEST_CASE("the plain output of etcdctl gets advice") {
  CHECK(read_all(pair_format::lines, "s/a\n1\n", 3).at(0).ends_with("-w json"));
  CHECK(read_all(pair_format::lines, "s/a,b\n1\n", 3).at(0).contains("-w json"));
}

TEST_CASE("the members of a dump may have any order") {
  using pairs = std::vector<std::string>;
  // Both dumps have the same entries, which are valid base64. Only their other members tell them apart.
  const std::string kvs = R"("kvs":[{"value":"dHJ1ZQ==","key":"YQ=="},{"key":"Yg==","value":""}])";
  for (const auto& [sign, expected] : {std::pair(R"("header":{"revision":3})", pairs{"a=true", "b="}),
                                       std::pair(R"("revision":3)", pairs{"YQ===dHJ1ZQ==", "Yg==="})}) {
    std::vector<std::string> members{R"("count":2)", kvs, R"("more":false)", sign};
    std::ranges::sort(members);
    pairs twice = expected;
    twice.insert(twice.end(), expected.begin(), expected.end());
    for (bool is_new = true; is_new; is_new = std::ranges::next_permutation(members).found) {
      const std::string dump = "{" + members[0] + "," + members[1] + "," + members[2] + "," + members[3] + "}\n";
      CAPTURE(dump);
      for (const std::size_t piece : {1U, 7U, 1000U}) CHECK(read_all(pair_format::lines, dump + dump, piece) == twice);
    }
  }
  for (const std::size_t piece : {1U, 1000U})
    CHECK(read_all(pair_format::json, "{" + kvs + R"(,"header":?})", piece) ==
          pairs{"a=true", "b=", "line 1, entry 2: this is not JSON: syntax error"});
  const std::string damaged = "{\n\"kvs\":[{\"key\":\"YQ==\",\"value\":\"\"},\n{\"key\":\"!\"}],\n\"header\":{}}";
  CHECK(read_all(pair_format::lines, damaged, 5) == pairs{"a=", "line 3, entry 2: the key '!' is not base64"});
  CHECK(read_all(pair_format::json, "{" + kvs, 5) == pairs{"line 1, entry 2: the file ends in the middle of its JSON"});
}

TEST_CASE("a sorted dump may be larger than the memory that holds it") {
  const std::string value(1 << 20, 'v');
  std::string dump = R"({"kvs":[)";
  std::vector<std::string> expected;
  while (dump.size() < 2 * held_text::memory_bytes_max + value.size()) {
    const std::string key = std::to_string(expected.size());
    dump.append(R"({"key":")").append(key).append(R"(","value":")").append(value).append(R"("},)");
    expected.push_back(std::string(key).append("=").append(value));
  }
  dump.back() = ']';
  const bool is_equal = read_all(pair_format::json, dump + R"(,"revision":1})", 100'000) == expected;
  CHECK(is_equal);
}

TEST_CASE("a row of nothing but separators is refused before it fills the memory") {
  CHECK(read_all(pair_format::csv, "a,1" + std::string(16'384, ',') + "\n", 4096) == std::vector<std::string>{"a=1"});
  CHECK(read_all(pair_format::csv, "a,1" + std::string(100'000, ','), 4096) ==
        std::vector<std::string>{"line 1: more than 65,536 columns"});
}

} // namespace quorumd::cli::pair_lines_test
