// The headers that nearly every source above the store reads. They take as long to compile as an average library.
// None is from the node, so that a change there compiles only the sources that use it.
#pragma once

#include "cmake/precompiled.hpp"
#include "coro/mailbox.hpp"
#include "coro/task_group.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/protocol/protocol.hpp"
