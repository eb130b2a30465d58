#pragma once
// The keys and values of the Kubernetes-style loads.

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace quorumd::peers {

/// SplitMix64. A seed costs nothing, so each part of a value can have its own generator.
class dice {
 public:
  explicit dice(std::uint64_t a, std::uint64_t b = 0, std::uint64_t c = 0)
      : state_(mixed(mixed(mixed(a) + b) + c)) {}

  std::uint64_t operator()() { return mixed(state_ += 0x9e3779b97f4a7c15); }

 private:
  static std::uint64_t mixed(std::uint64_t x) {
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
    return x ^ (x >> 31);
  }

  std::uint64_t state_;
};

/// Makes any version of any object from their numbers alone, so a million objects need no memory. A value is valid
/// until the next call.
///
/// The pods of one workload share a template, and differ in short identifiers. An update changes some of these. The
/// constants make the pods compress a little worse than those that Kubernetes 1.34 writes. After a change, compare
/// them again with the case 'objects' of large.py.
class object_maker {
 public:
  static constexpr std::size_t namespaces = 10;
  static constexpr std::size_t random_bytes = 2048;
  static constexpr std::string_view pod_prefix = "/registry/pods/";

  /// The size of a workload's pods is within a third of the mean.
  explicit object_maker(std::size_t mean_pod_bytes)
      : mean_pod_bytes_(mean_pod_bytes) {}

  static std::string prefix_of_namespace(std::size_t number) {
    return std::string(pod_prefix) + "namespace-" + std::to_string(number % namespaces) + "/";
  }

  /// Pods take turns among the namespaces. The keys of a workload are adjacent, and in a random order.
  static std::string pod_key(std::size_t pod) {
    const replica r = replica_of(pod);
    std::string key = prefix_of_namespace(pod) + "workload-" + digits(dice(name, r.workload), 10) + "-";
    return key + digits(dice(suffix, pod), 3) + std::to_string(100 + r.index);
  }

  /// Version 0 of a workload's first pod is pending, and has no status. In a real cluster all pods begin so, and a
  /// store that compares values with the first one finds no status there.
  const std::string& pod(std::size_t pod, std::uint64_t version) {
    const replica r = replica_of(pod);
    const std::size_t bytes = mean_pod_bytes_ * 2 / 3 + dice(size, r.workload)() % (mean_pod_bytes_ * 2 / 3);
    const std::size_t status_bytes = bytes * status_percent / 100;
    const std::size_t status_identifiers = status_bytes / bytes_for_an_identifier;
    write_template(dice(pod_template, r.workload), bytes);
    for (std::size_t i = 0; i < fixed_identifiers; ++i)
      write_identifier(i * metadata_bytes / fixed_identifiers, dice(fixed, pod, i));
    for (std::size_t i = 0; i < status_identifiers; ++i) {
      const std::uint64_t changes = (version + i) / updates_for_a_change;
      write_identifier(bytes - status_bytes + i * bytes_for_an_identifier,
                       dice(status, pod, changes * status_identifiers + i));
    }
    if (version == 0 && r.index == 0) value_.resize(bytes - status_bytes);
    return value_;
  }

  /// Leases differ in names and uids. An update changes the time of the renewal.
  const std::string& lease(std::size_t node, std::uint64_t version) {
    write_template(dice(lease_template), lease_bytes);
    for (std::size_t i = 0; i < lease_identifiers; ++i)
      write_identifier(i * 3 * identifier_bytes, dice(owner, node, i));
    write_identifier(lease_bytes - identifier_bytes, dice(renewal, node, version));
    return value_;
  }

  /// Like a value that its client has encrypted.
  const std::string& random(std::size_t key, std::uint64_t version) {
    value_.resize(random_bytes);
    dice d(noise, key, version);
    for (std::size_t at = 0; at < random_bytes; at += sizeof(std::uint64_t)) {
      const std::uint64_t word = d();
      std::memcpy(&value_[at], &word, sizeof word);
    }
    return value_;
  }

 private:
  /// The first seed of a generator.
  enum purpose : std::uint8_t {
    name = 1,
    suffix,
    size,
    pod_template,
    fixed,
    status,
    lease_template,
    owner,
    renewal,
    noise
  };

  static constexpr std::size_t identifier_bytes = 16;
  static constexpr std::size_t template_digits = 15; ///< after each field name
  static constexpr std::size_t metadata_bytes = 1000;
  static constexpr std::size_t status_percent = 30;
  static constexpr std::size_t fixed_identifiers = 10;
  static constexpr std::size_t bytes_for_an_identifier = 76; ///< in the status
  static constexpr std::size_t updates_for_a_change = 5;     ///< each identifier of the status changes this often
  static constexpr std::size_t lease_bytes = 500;
  static constexpr std::size_t lease_identifiers = 8;

  struct replica {
    std::size_t workload = 0;
    std::size_t index = 0;
  };

  static replica replica_of(std::size_t pod) {
    // The Deployments of real_objects.py, which have 229 pods.
    static constexpr std::array<std::size_t, 20> replicas = {1,  2,  2,  3, 3, 3, 5,  5,  8, 10,
                                                             15, 20, 40, 2, 3, 6, 12, 25, 4, 60};
    constexpr std::size_t pods_in_a_round = 229;
    const std::size_t in_namespace = pod / namespaces;
    std::size_t workload = in_namespace / pods_in_a_round * replicas.size();
    std::size_t index = in_namespace % pods_in_a_round;
    while (index >= replicas[workload % replicas.size()]) index -= replicas[workload++ % replicas.size()];
    return {.workload = workload * namespaces + pod % namespaces, .index = index};
  }

  static void write_digits(char* at, std::uint64_t bits, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i, bits >>= 4) at[i] = "0123456789abcdef"[bits % 16];
  }
  static std::string digits(dice d, std::size_t count) {
    std::string text(count, '0');
    write_digits(text.data(), d(), count);
    return text;
  }
  void write_identifier(std::size_t at, dice d) { write_digits(&value_[at], d(), identifier_bytes); }

  /// The names of a pod's fields alternate with random digits.
  void write_template(dice d, std::size_t bytes) {
    static constexpr std::array<std::string_view, 16> fields = {
        "app.kubernetes.io/instance",
        "pod-template-hash",
        "kube-controller-manager",
        "containerd://",
        "registry.k8s.io/pause@sha256:",
        "/var/run/secrets/kubernetes.io/serviceaccount",
        "kube-api-access-",
        "node.kubernetes.io/unreachable",
        "/dev/termination-log",
        "topology.kubernetes.io/zone",
        "default-scheduler",
        R"({"f:metadata":{"f:generateName":{},"f:labels":{".":{},)",
        R"("f:ownerReferences":{".":{},"k:{\"uid\":)",
        R"("f:lastProbeTime":{},"f:lastTransitionTime":{},)",
        R"("f:imagePullPolicy":{},"f:resources":{},)",
        "ContainersReady"};
    constexpr std::size_t overshoot_max = 64 + template_digits;
    value_.resize(bytes + overshoot_max);
    for (char* at = value_.data(); at < value_.data() + bytes; at += template_digits) {
      const std::uint64_t bits = d();
      at = std::ranges::copy(fields[bits % fields.size()], at).out;
      write_digits(at, bits / fields.size(), template_digits);
    }
    value_.resize(bytes);
  }

  const std::size_t mean_pod_bytes_;
  std::string value_;
};

} // namespace quorumd::peers
