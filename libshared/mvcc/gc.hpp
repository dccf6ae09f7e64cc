// Which versions no read at or above a threshold can see (F3).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/kv.hpp"
#include "env/state.hpp"

namespace ddb::mvcc {

struct Garbage {
  std::vector<env::KeyValue> versions;  // as stored
  uint64_t rows = 0;                    // live ones among them
  std::optional<Bytes> next;            // the user key to go on from; nullopt: the span is done
  uint64_t kept_bytes = 0;              // of the versions that the search has read, and that are no garbage
};

struct GarbageBounds {
  uint32_t keys_max = UINT32_MAX;  // user keys looked at
  uint32_t versions_max = 0;       // found
  bool whole = false;              // nobody reads there any more: what is visible at the threshold is garbage as well
  uint64_t bytes_max = UINT64_MAX;  // of the versions read; the search ends before the next key
};

/// Versions that a newer one at or below `threshold` hides, and tombstones at or below it that hide no more.
/// May be erased together, in any number of such pieces: a tombstone is never found before all that it hides.
/// A damaged version is kept, with what is below it: reading it names it.
Garbage find_garbage(env::State& state, const env::KeySpan& span, Timestamp threshold, const GarbageBounds& bounds);

// These take the bounds of a span, whatever its member is.

/// A user key of the span that has a version, and before which none has one above `since`. nullopt: no key of the span has.
/// Runs are passed by their timestamps, so replicas may answer differently.
std::optional<Bytes> skip_older(env::State& state, const env::KeySpan& span, Timestamp since);
/// Whether the span has a version above `since`.
bool has_newer(env::State& state, const env::KeySpan& span, Timestamp since);
/// Erases all versions of the span. Reads them only if the state cannot erase spans.
void erase_versions(env::State& state, const env::KeySpan& span, env::WriteBatch& out);

}  // namespace ddb::mvcc
