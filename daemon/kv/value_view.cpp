#include "daemon/kv/value_view.hpp"

namespace quorumd::kv {

void value_view::decode() const {
  decoded_ = chunk_ref::allocate(size_);
  copy_to(reinterpret_cast<char*>(decoded_.data()));
  source_ = decoded_.data();
  is_packed_ = false;
}

} // namespace quorumd::kv
