// The footprint of a request is the keys that it reads or latches. Latches and floors both go by it.
#pragma once

#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "range/latches.hpp"

namespace ddb::range {

/// What a request reads of others' writes, and at which timestamp.
struct Reading {
  const std::vector<Bytes>* keys;  // not null; valid as long as the request
  std::vector<env::KeySpan> spans;
  Timestamp ts;
};

inline const std::vector<Bytes> no_keys;

/// Returns nullopt for a request that writes. A read that has `moved` validates its earlier reads too (K16).
std::optional<Reading> reading_of(const proto::RangeRequestBody& body, bool moved);

/// Returns the latches that a request needs if it writes.
Latches::Want want_of(const proto::RangeRequestBody& body);

}  // namespace ddb::range
