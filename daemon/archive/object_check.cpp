#include "daemon/archive/object_check.hpp"

#include <format>

namespace quorumd::archive {

coro::task<result<>> check_object(history_folder from, object_name o, const age_keys* identities,
                                  checked_objects* into) {
  result<> whole;
  if (o.is == object_name::kind::piece) {
    const auto sections = co_await from.read_piece(o, identities);
    if (!sections) whole = sections.error();
  } else {
    const byte_sink discard = [](std::string_view) { return result<>(); };
    whole = co_await from.read(o, identities, discard);
  }
  if (whole) {
    ++into->sound;
    co_return whole;
  }
  const failure why{whole.error().is, std::format("{}: {}", from.path_of(o), whole.error().text)};
  if (why.is == failure::kind::unavailable) co_return why;
  if (why.is == failure::kind::damaged)
    into->damage.push_back(why);
  else if (why.is != failure::kind::missing && into->unopened++ == 0)
    into->first_unopened = why.text;
  co_return result<>();
}

} // namespace quorumd::archive
