#pragma once

namespace quorumd {

/// A std::variant whose copies, moves and destructor are compiled once. For a large variant, they would otherwise cost
/// every source that uses it several seconds. The header of the variant declares
///
///     extern template class quorumd::out_of_line<quorumd::kv::command_variant>;
///
/// and one source repeats that line without `extern`.
template <class Variant>
class out_of_line : public Variant {
 public:
  using Variant::Variant;
  out_of_line();
  out_of_line(const out_of_line&);
  out_of_line(out_of_line&&) noexcept;
  out_of_line& operator=(const out_of_line&);
  out_of_line& operator=(out_of_line&&) noexcept;
  ~out_of_line();
};

template <class Variant>
out_of_line<Variant>::out_of_line() = default;
template <class Variant>
out_of_line<Variant>::out_of_line(const out_of_line&) = default;
template <class Variant>
[[gnu::flatten]] out_of_line<Variant>::out_of_line(out_of_line&&) noexcept = default;
template <class Variant>
out_of_line<Variant>& out_of_line<Variant>::operator=(const out_of_line&) = default;
template <class Variant>
[[gnu::flatten]] out_of_line<Variant>& out_of_line<Variant>::operator=(out_of_line&&) noexcept = default;
template <class Variant>
[[gnu::flatten]] out_of_line<Variant>::~out_of_line() = default;

} // namespace quorumd
