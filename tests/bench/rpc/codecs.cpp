#include "tests/bench/rpc/codecs.hpp"

#include "consensus/types/little_endian.hpp"
#include "tests/bench/rpc/processes.hpp"
#include "wire/message_build.hpp"
#include "wire/message_read.hpp"
#include "wire/peer_codec.hpp"

#include "tests/bench/rpc/schema/append.capnp.h"
#include "tests/bench/rpc/schema/append.pb.h"
#include "tests/bench/rpc/schema/append_generated.h"

#include <absl/strings/escaping.h>
#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serializer.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <cstring>
#include <string>

namespace quorumd::bench {

void append_digest::head(const std::array<std::uint64_t, 6>& fields) {
  for (const std::uint64_t n : fields) mix(n);
}

// Not inlined, so that all decoders run the same code.
[[gnu::noinline]] void append_digest::entry(std::uint64_t term, std::uint64_t index, std::uint64_t kind,
                                            const void* payload, std::size_t bytes) {
  const std::span all(static_cast<const std::byte*>(payload), bytes);
  std::uint64_t sum = 0;
  std::size_t at = 0;
  for (; at + 8 <= bytes; at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, all.data() + at, 8);
    sum += word;
  }
  for (; at < bytes; ++at) sum += static_cast<std::uint64_t>(all[at]);
  mix(term + (index << 8) + (kind << 48));
  mix(sum + bytes);
  if (expected_ != nullptr)
    require(std::ranges::equal(all, expected_->entries.at(entries_++).payload()),
            "a decoded entry differs from its original");
}

void append_digest::whole(group_id group, const raft::append_request& m) {
  head({group.value(), m.term.value(), m.prev_index.value(), m.prev_term.value(), m.commit.value(), m.round});
  for (const quorumd::entry& e : m.entries)
    entry(e.term().value(), e.index().value(), static_cast<std::uint64_t>(e.kind()), e.payload().data(),
          e.payload().size());
}

namespace {

/// Frames consist of whole words. So a message of any other size travels after its length, with padding.
class envelope {
 public:
  frame_parts around(const void* message, std::size_t bytes) {
    static constexpr std::array<std::byte, 8> zeros{};
    const std::size_t padding = (8 - bytes % 8) % 8;
    wire::write_frame_header(front_.data(), 8 + bytes + padding);
    store_le<std::uint64_t>(front_.data() + wire::frame_header_bytes, bytes);
    return {front_, std::span(static_cast<const std::byte*>(message), bytes), std::span(zeros).first(padding)};
  }
  static std::string_view content(std::span<const std::byte> frame) {
    const auto bytes = load_le<std::uint64_t>(frame.data());
    require(bytes <= frame.size() - 8, "a message is longer than its frame");
    return {reinterpret_cast<const char*>(frame.data()) + 8, bytes};
  }

 private:
  std::array<std::byte, wire::frame_header_bytes + 8> front_{};
};

class json_codec final : public codec {
 public:
  frame_parts encode(group_id group, const raft::message& append) override {
    const auto& m = std::get<raft::append_request>(append);
    boost::json::monotonic_resource memory;
    boost::json::object root(&memory);
    root["group"] = group.value();
    root["term"] = m.term.value();
    root["prev_index"] = m.prev_index.value();
    root["prev_term"] = m.prev_term.value();
    root["commit"] = m.commit.value();
    root["round"] = m.round;
    boost::json::array& entries = root["entries"].emplace_array();
    entries.reserve(m.entries.size());
    for (const entry& e : m.entries) {
      boost::json::object& to = entries.emplace_back(boost::json::object_kind).get_object();
      to.reserve(4);
      to["term"] = e.term().value();
      to["index"] = e.index().value();
      to["kind"] = static_cast<unsigned>(e.kind());
      absl::Base64Escape({reinterpret_cast<const char*>(e.payload().data()), e.payload().size()}, &scratch_);
      to["payload"].emplace_string() = scratch_;
    }
    std::size_t bytes = 0;
    serializer_.reset(&root);
    do {
      if (bytes == text_.size()) text_.resize(2 * bytes + 4096);
      bytes += serializer_.read(text_.data() + bytes, text_.size() - bytes).size();
    } while (!serializer_.done());
    return envelope_.around(text_.data(), bytes);
  }

  void decode(std::span<const std::byte> frame, wire::frame_reader&, append_digest& to) override {
    boost::json::monotonic_resource memory;
    const boost::json::value root = boost::json::parse(envelope::content(frame), &memory);
    const auto number = [](const boost::json::value& in, std::string_view name) {
      return static_cast<std::uint64_t>(in.at(name).as_int64());
    };
    to.head({number(root, "group"), number(root, "term"), number(root, "prev_index"), number(root, "prev_term"),
             number(root, "commit"), number(root, "round")});
    for (const boost::json::value& e : root.at("entries").as_array()) {
      const boost::json::string& text = e.at("payload").as_string();
      require(absl::Base64Unescape({text.data(), text.size()}, &scratch_), "a payload is not base64");
      to.entry(number(e, "term"), number(e, "index"), number(e, "kind"), scratch_.data(), scratch_.size());
    }
  }

 private:
  boost::json::serializer serializer_;
  std::string text_;
  std::string scratch_;
  envelope envelope_;
};

class protobuf_codec final : public codec {
 public:
  frame_parts encode(group_id group, const raft::message& append) override {
    const auto& m = std::get<raft::append_request>(append);
    message_.Clear(); // keeps the entries and their strings for reuse
    message_.set_group(group.value());
    message_.set_term(m.term.value());
    message_.set_prev_index(m.prev_index.value());
    message_.set_prev_term(m.prev_term.value());
    message_.set_commit(m.commit.value());
    message_.set_round(m.round);
    for (const entry& e : m.entries) {
      proto::Entry& to = *message_.add_entries();
      to.set_term(e.term().value());
      to.set_index(e.index().value());
      to.set_kind(static_cast<std::uint32_t>(e.kind()));
      to.mutable_payload()->assign(reinterpret_cast<const char*>(e.payload().data()), e.payload().size());
    }
    bytes_.resize(message_.ByteSizeLong());
    message_.SerializeWithCachedSizesToArray(bytes_.data());
    return envelope_.around(bytes_.data(), bytes_.size());
  }

  void decode(std::span<const std::byte> frame, wire::frame_reader&, append_digest& to) override {
    const std::string_view bytes = envelope::content(frame);
    proto::Append& m = message_;
    require(m.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())), "Protocol Buffers refused an append");
    to.head({m.group(), m.term(), m.prev_index(), m.prev_term(), m.commit(), m.round()});
    for (const proto::Entry& e : m.entries())
      to.entry(e.term(), e.index(), e.kind(), e.payload().data(), e.payload().size());
  }

 private:
  proto::Append message_;
  std::vector<std::uint8_t> bytes_;
  envelope envelope_;
};

class flatbuffers_codec final : public codec {
 public:
  frame_parts encode(group_id group, const raft::message& append) override {
    const auto& m = std::get<raft::append_request>(append);
    builder_.Clear();
    entries_.clear();
    for (const entry& e : m.entries) {
      const auto payload =
          builder_.CreateVector(reinterpret_cast<const std::uint8_t*>(e.payload().data()), e.payload().size());
      entries_.push_back(flat::CreateEntry(builder_, e.term().value(), e.index().value(),
                                           static_cast<std::uint16_t>(e.kind()), payload));
    }
    builder_.Finish(flat::CreateAppendDirect(builder_, group.value(), m.term.value(), m.prev_index.value(),
                                             m.prev_term.value(), m.commit.value(), m.round, &entries_));
    return envelope_.around(builder_.GetBufferPointer(), builder_.GetSize());
  }

  void decode(std::span<const std::byte> frame, wire::frame_reader&, append_digest& to) override {
    const std::string_view bytes = envelope::content(frame);
    flatbuffers::Verifier verifier(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    require(flat::VerifyAppendBuffer(verifier), "FlatBuffers refused an append");
    const flat::Append& m = *flat::GetAppend(bytes.data());
    to.head({m.group(), m.term(), m.prev_index(), m.prev_term(), m.commit(), m.round()});
    for (const flat::Entry* e : *m.entries())
      to.entry(e->term(), e->index(), e->kind(), e->payload()->data(), e->payload()->size());
  }

 private:
  flatbuffers::FlatBufferBuilder builder_;
  std::vector<flatbuffers::Offset<flat::Entry>> entries_;
  envelope envelope_;
};

class capnp_codec final : public codec {
 public:
  frame_parts encode(group_id group, const raft::message& append) override {
    const auto& m = std::get<raft::append_request>(append);
    std::size_t words =
        wire::detail::root_words<capn::Append> + wire::detail::list_words<capn::Entry>(m.entries.size());
    for (const entry& e : m.entries) words += wire::detail::data_words(e.payload().size());
    out_.clear();
    wire::detail::append_frame<capn::Append>(out_, words, [&](capn::Append::Builder root) {
      root.setGroup(group.value());
      root.setTerm(m.term.value());
      root.setPrevIndex(m.prev_index.value());
      root.setPrevTerm(m.prev_term.value());
      root.setCommit(m.commit.value());
      root.setRound(m.round);
      auto entries = root.initEntries(static_cast<unsigned>(m.entries.size()));
      for (unsigned i = 0; i < entries.size(); ++i) {
        auto to = entries[i];
        to.setTerm(m.entries[i].term().value());
        to.setIndex(m.entries[i].index().value());
        to.setKind(static_cast<std::uint16_t>(m.entries[i].kind()));
        to.setPayload(wire::detail::data(m.entries[i].payload()));
      }
    });
    return {out_.bytes()};
  }

  void decode(std::span<const std::byte> frame, wire::frame_reader&, append_digest& to) override {
    const auto read =
        wire::detail::decode_segment<capn::Append>(frame, wire::detail::nesting_max, [&](capn::Append::Reader m) {
          to.head({m.getGroup(), m.getTerm(), m.getPrevIndex(), m.getPrevTerm(), m.getCommit(), m.getRound()});
          for (const capn::Entry::Reader e : m.getEntries()) {
            const auto payload = e.getPayload();
            to.entry(e.getTerm(), e.getIndex(), e.getKind(), payload.begin(), payload.size());
          }
        });
    require(read.has_value(), "Cap'n Proto refused an append");
  }

 private:
  wire::byte_buffer out_{wire::peer_frame_max};
};

class block_codec final : public codec {
 public:
  frame_parts encode(group_id group, const raft::message& append) override {
    out_.clear();
    wire::encode_peer(out_, group, append);
    return {out_.bytes()};
  }

  void decode(std::span<const std::byte> frame, wire::frame_reader& source, append_digest& to) override {
    require(wire::decode_peer(frame, source, arena_, decoded_).has_value(), "quorumd's codec refused an append");
    const auto& m = std::get<wire::raft_message>(decoded_.at(0));
    to.whole(m.group, std::get<raft::append_request>(m.body));
    decoded_.clear();
  }

 private:
  wire::byte_buffer out_;
  chunk_arena arena_;
  std::vector<wire::peer_message> decoded_;
};

template <class Codec>
std::unique_ptr<codec> make_codec() {
  return std::make_unique<Codec>();
}

} // namespace

std::vector<named_codec> all_codecs() {
  return {{"JSON", make_codec<json_codec>},
          {"Protocol Buffers", make_codec<protobuf_codec>},
          {"FlatBuffers", make_codec<flatbuffers_codec>},
          {"Cap'n Proto", make_codec<capnp_codec>},
          {"quorumd: block", make_codec<block_codec>}};
}

} // namespace quorumd::bench
