// Where to cut a span, so that its parts can be scanned at the same time (X6).
#pragma once

#include <cstdint>
#include <vector>

#include "env/kv.hpp"
#include "env/state.hpp"

namespace ddb::mvcc {

/// Up to `parts` - 1 ascending keys above `first` and not above `last`, evenly spaced as if keys were fractions. None if the two begin with
/// more than 256 equal bytes.
std::vector<Bytes> keys_between(BytesView first, BytesView last, uint32_t parts);

/// The same for the start of `span` and the last key that is stored in it, with one seek. The parts have about as many rows each if the keys
/// are spread evenly; otherwise the large ones can be cut again.
std::vector<Bytes> estimate_cuts(env::State& state, const env::KeySpan& span, uint32_t parts);

}  // namespace ddb::mvcc
