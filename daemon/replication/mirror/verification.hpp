#pragma once

#include "daemon/replication/mirror/replica.hpp"
#include "daemon/replication/mirror/source_history.hpp"

namespace quorumd::mirror {

/// Throws an objection unless the copy's keys come from the revisions that its mark names. A source that was restored
/// from a backup has the same id and uses its revisions again, so only its timelines or its content tell.
void verify(replica& copy, key_span& source, source_history& history);

} // namespace quorumd::mirror
