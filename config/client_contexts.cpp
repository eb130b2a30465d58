#include "config/client_contexts.hpp"

#include "config/values.hpp"
#include "config/yaml_tree.hpp"

#include <algorithm>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::config {
namespace {

class contexts_reader {
 public:
  contexts_reader(std::filesystem::path folder, std::filesystem::path home, std::vector<mistake>& found)
      : folder_(std::move(folder))
      , home_(std::move(home))
      , found_(found) {}

  client_contexts read(const yaml_node& root) {
    client_contexts all;
    if (!is_map(root)) return all;
    const yaml_node* chosen = nullptr;
    for (const yaml_node& n : root.children) {
      if (n.key == "default")
        chosen = &n;
      else if (n.key != "contexts")
        wrong(n, "expected the key default or contexts");
      else if (is_map(n))
        for (const yaml_node& c : n.children) all.named[c.key] = read_context(c);
    }
    if (chosen == nullptr) return all;
    all.by_default = chosen->text;
    if (!all.named.contains(all.by_default))
      wrong(*chosen, std::format("expected one of the contexts, got {}", chosen->described()));
    return all;
  }

 private:
  void wrong(const yaml_node& n, const std::string& what) {
    found_.push_back(n.key.empty() ? mistake_at(n.at, what) : mistake_about(n.key_at, n.key, what));
  }
  bool is_map(const yaml_node& n) {
    const bool good = n.is == yaml_node::kind::map || n.is == yaml_node::kind::nothing;
    if (!good) wrong(n, std::format("expected keys with values, got {}", n.described()));
    return good;
  }

  client_contexts::options read_context(const yaml_node& context) {
    client_contexts::options o;
    if (!is_map(context)) return o;
    for (const yaml_node& n : context.children) read_option(n, o);
    if (o.contains("endpoint") == o.contains("socket")) wrong(context, "expected either endpoint or socket");
    return o;
  }

  void read_option(const yaml_node& n, client_contexts::options& o) {
    std::string name = n.key == "endpoints" ? "endpoint" : n.key;
    std::ranges::replace(name, '_', '-');
    if (name == "endpoint" && n.is == yaml_node::kind::list) {
      for (const yaml_node& item : n.children) o[name] += (&item == n.children.data() ? "" : ",") + item.text;
    } else if (n.is != yaml_node::kind::scalar) {
      wrong(n, std::format("expected one value, got {}", n.described()));
    } else if (name == "endpoint" || name == "user" || name == "password" || name == "keyspace") {
      o[name] = n.text;
    } else if (name == "socket" || name == "cacert" || name == "cert" || name == "key") {
      o[name] = n.text.starts_with("~/") ? home_ / n.text.substr(2) : folder_ / n.text;
    } else if (name != "insecure-skip-verify") {
      wrong(n,
            "expected the key endpoint, socket, cacert, cert, key, insecure_skip_verify, user, password or keyspace");
    } else if (parse_switch(n.text) == true) {
      o[name] = "";
    } else if (!parse_switch(n.text)) {
      wrong(n, std::format("expected true or false, got {}", n.described()));
    }
  }

  const std::filesystem::path folder_;
  const std::filesystem::path home_;
  std::vector<mistake>& found_;
};

} // namespace

result<client_contexts> parse_contexts(std::string_view text, const std::filesystem::path& file,
                                       const std::filesystem::path& home) {
  std::vector<mistake> found;
  client_contexts all;
  if (const auto root = read_yaml(text, file.string(), found))
    all = contexts_reader(file.parent_path(), home, found).read(*root);
  if (!found.empty()) return mistakes(std::move(found));
  return all;
}

} // namespace quorumd::config
