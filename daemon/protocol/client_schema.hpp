#pragma once

#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include "daemon/kv/codec/schema.hpp"
#include "daemon/protocol/schema/client.capnp.h"

/// Shared parts of the client protocol's schema, for the .cpp files of this folder.
namespace quorumd::client::detail {

using namespace wire;
using namespace wire::detail;
using kv::codec::command_nesting_max;
using kv::codec::fill;
using kv::codec::fill_item;
using kv::codec::item_words;
using kv::codec::read;
using kv::codec::read_item;
using kv::codec::words_behind;

} // namespace quorumd::client::detail
