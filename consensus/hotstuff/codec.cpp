#include "consensus/hotstuff/codec.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <variant>

namespace quorumd::hotstuff {
namespace {

constexpr std::size_t header_bytes_least = 84;
constexpr std::size_t headers_max = 65'536;

// --- writing ---

void write(byte_writer& w, const certificate& c) {
  w.put(c.epoch, c.at, c.block).count(c.votes.size());
  for (const seat_signature& s : c.votes) w.put(s.seat, s.value);
}

void write(byte_writer& w, const timeout_certificate& t) {
  w.put(t.view).count(t.reports.size());
  for (const timeout_report& r : t.reports) w.put(r.seat, r.high, r.value);
}

void write(byte_writer& w, const vote& v) {
  w.put(v.epoch, v.at, v.block, v.value);
}

void write(byte_writer& w, const batch_ref& b) {
  if (b->is_name)
    w.put(node_id(), b->origin, b->sequence, b->id, b->signed_by);
  else
    w.put(b->origin, b->sequence, b->previous, b->boot, b->clock_ms, b->signed_by, std::span(b->body));
}

void write(byte_writer& w, const header& h) {
  write(w.put(h.at, h.height), h.parent);
  w.put(h.content);
}

void write(byte_writer& w, const evidence& e) {
  write(w.put(e.member), e.first);
  write(w, e.second);
}

void write(byte_writer& w, const digest& id) {
  w.put(id);
}

void write(byte_writer& w, const lane_receipt& r);
void write(byte_writer& w, const block& b);
void write(byte_writer& w, const chain_proof& p);
void write(byte_writer& w, const chain& c);

void write(byte_writer& w, const block_ref& b) {
  write(w, *b);
}

template <class T>
void write(byte_writer& w, const std::optional<T>& maybe) {
  w.put(maybe.has_value());
  if (maybe) write(w, *maybe);
}

template <class T>
void write(byte_writer& w, const std::vector<T>& list) {
  w.count(list.size());
  for (const T& each : list) write(w, each);
}

void write(byte_writer& w, const block& b) {
  write(w.put(b.at, b.height), b.parent);
  write(w, b.batches);
}

void write(byte_writer& w, const chain_proof& p) {
  write(w, p.later);
  write(w, p.top);
}

void write(byte_writer& w, const chain& c) {
  write(w, c.blocks);
  write(w, c.proof);
}

void write(byte_writer& w, const standing& s) {
  write(w, s.high);
  write(w, s.opener);
}

void write(byte_writer& w, const proposal& p) {
  write(w, p.block);
  write(w, p.opener);
}

void write(byte_writer& w, const timeout& t) {
  write(w, t.shown);
  write(w.put(t.value), t.last_vote);
}

void write(byte_writer& w, const news& n) {
  write(w.put(n.committed), n.shown);
}

void write(byte_writer& w, const fetch& f) {
  write(w.put(f.after), f.high);
}

void write(byte_writer& w, const answer& a) {
  write(w, a.chains);
}

void write(byte_writer& w, const lane_receipt& r) {
  write(w.put(r.origin, r.counted, r.unchanged, r.asks), r.ids);
}

void write(byte_writer& w, const receipt& r) {
  write(w.put(r.echo), r.lanes);
}

void write(byte_writer& w, const probe& p) {
  w.put(p.number);
}

void write(byte_writer& w, const batch_request& r) {
  write(w.put(r.block), r.ids);
}

digest id_of(const crypto& c, const header& h) {
  byte_writer w;
  write(w.put(std::string_view("block")), h);
  return c.hash(w.view());
}

// --- reading ---

class decoder : public byte_reader {
 public:
  /// Without `c` it cannot read batches and blocks.
  decoder(const crypto* c, std::span<const std::byte> from)
      : byte_reader(from)
      , crypto_(c) {}

  template <class T>
  void read(std::optional<T>& maybe) {
    if (next<bool>()) read(maybe.emplace());
  }
  /// The list grows with the items that were really there.
  template <class T>
  void read(std::vector<T>& list, std::size_t most, std::size_t item_bytes) {
    for (std::size_t n = count(most, item_bytes); n != 0 && good(); --n) read(list.emplace_back());
  }

  void read(seat_signature& s) { get(s.seat, s.value); }
  void read(timeout_report& r) { get(r.seat, r.high, r.value); }
  void read(vote& v) { get(v.epoch, v.at, v.block, v.value); }
  void read(certificate& c) {
    get(c.epoch, c.at, c.block);
    read(c.votes, members_max, sizeof(signature));
  }
  void read(timeout_certificate& t) {
    get(t.view).require(t.view.value() < number_max);
    read(t.reports, members_max, sizeof(signature));
  }
  void read(evidence& e) {
    get(e.member);
    read(e.first);
    read(e.second);
  }
  void read(batch_ref& to) {
    auto b = std::make_shared<batch>();
    to = b;
    get(b->origin);
    if (!b->origin) {
      b->is_name = true;
      get(b->origin, b->sequence, b->id, b->signed_by);
      return;
    }
    get(b->sequence, b->previous, b->boot, b->clock_ms, b->signed_by);
    require(b->sequence <= number_max && b->clock_ms <= number_max);
    const auto body = blob(batch_bytes_max);
    b->body.assign(body.begin(), body.end());
    if (good()) b->id = hotstuff::id_of(*crypto_, *b);
  }
  void read(header& h) {
    read_place(h);
    get(h.content);
    if (good()) h.id = id_of(*crypto_, h);
  }
  void read(block_ref& to) {
    block b;
    read_place(b);
    read(b.batches, block_batches_max, sizeof(signature));
    if (good()) to = make_block(*crypto_, b.at, b.height, std::move(b.parent), std::move(b.batches));
  }
  void read(chain_proof& p) {
    read(p.later, headers_max, header_bytes_least);
    read(p.top);
  }
  void read(chain& c) {
    read(c.blocks, headers_max, header_bytes_least);
    require(!c.blocks.empty());
    read(c.proof);
  }
  void read(standing& s) {
    read(s.high);
    read(s.opener);
  }
  void read(proposal& p) {
    read(p.block);
    read(p.opener);
  }
  void read(timeout& t) {
    read(t.shown);
    get(t.value);
    read(t.last_vote);
  }
  void read(news& n) {
    get(n.committed);
    read(n.shown);
  }
  void read(fetch& f) {
    get(f.after).require(f.after.value() <= number_max);
    read(f.high);
  }
  void read(answer& a) { read(a.chains, 2, header_bytes_least); }
  void read(digest& id) { get(id); }
  void read(lane_receipt& r) {
    get(r.origin, r.counted, r.unchanged, r.asks);
    read(r.ids, lane_window, sizeof(digest));
    require(r.counted <= number_max && r.unchanged + r.ids.size() <= lane_window);
  }
  void read(receipt& r) {
    get(r.echo);
    read(r.lanes, members_max, sizeof(node_id));
  }
  void read(probe& p) { get(p.number); }
  void read(batch_request& r) {
    get(r.block);
    read(r.ids, block_batches_max, sizeof(digest));
  }

  /// The kind is the position in the variant.
  template <std::size_t at = 0>
  void read(message& m, std::size_t kind) {
    if constexpr (at == std::variant_size_v<message>)
      require(false);
    else if (kind == at)
      read(m.emplace<at>());
    else
      read<at + 1>(m, kind);
  }

 private:
  void read_place(header& h) {
    get(h.at, h.height).require(h.height.value() <= number_max);
    read(h.parent);
  }

  const crypto* crypto_;
};

} // namespace

digest id_of(const crypto& c, const batch& b) {
  byte_writer w;
  w.put(std::string_view("batch"), b.origin, b.sequence, b.previous, b.boot, b.clock_ms, c.hash(b.body));
  return c.hash(w.view());
}

block_ref make_block(const crypto& c, round at, block_height height, certificate parent,
                     std::vector<batch_ref> batches) {
  byte_writer content;
  for (const batch_ref& b : batches) content.put(b->id, b->signed_by);
  auto made = std::make_shared<block>(
      block{{.at = at, .height = height, .parent = std::move(parent), .content = c.hash(content.view()), .id = {}},
            std::move(batches)});
  made->id = id_of(c, static_cast<const header&>(*made));
  return made;
}

bytes encode(const message& m) {
  byte_writer w;
  w.put(static_cast<std::uint8_t>(m.index()));
  std::visit([&](const auto& each) { write(w, each); }, m);
  return w.take();
}

bytes encode(const block& b) {
  byte_writer w;
  write(w, b);
  return w.take();
}

bytes encode(const committed_block& b) {
  byte_writer w;
  write(w, b.block);
  write(w, b.proof);
  return w.take();
}

bytes encode(const saved_state& s) {
  byte_writer w;
  write(w.put(s.signer.timed_out), s.signer.high);
  write(w, s.signer.last_vote);
  write(w, s.opener);
  write(w, s.accusations);
  return w.take();
}

std::optional<message> decode_message(const crypto& c, std::span<const std::byte> from) {
  decoder d(&c, from);
  message m;
  d.read(m, d.next<std::uint8_t>());
  return d.whole() ? std::optional(std::move(m)) : std::nullopt;
}

block_ref decode_block(const crypto& c, std::span<const std::byte> from) {
  decoder d(&c, from);
  block_ref b;
  d.read(b);
  return d.whole() && b->is_whole() ? b : nullptr;
}

std::optional<committed_block> decode_committed(const crypto& c, std::span<const std::byte> from) {
  decoder d(&c, from);
  committed_block b;
  d.read(b.block);
  d.read(b.proof);
  return d.whole() && b.block->is_whole() ? std::optional(std::move(b)) : std::nullopt;
}

std::optional<saved_state> decode_saved(std::span<const std::byte> from) {
  decoder d(nullptr, from);
  saved_state s;
  d.get(s.signer.timed_out);
  d.read(s.signer.high);
  d.read(s.signer.last_vote);
  d.read(s.opener);
  d.read(s.accusations, members_max, sizeof(signature));
  return d.whole() ? std::optional(std::move(s)) : std::nullopt;
}

} // namespace quorumd::hotstuff
