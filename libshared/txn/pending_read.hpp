// A read is pending from its beginning until its answer is handed out.
#pragma once

#include <cstdint>
#include <optional>

#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/calls.hpp"
#include "txn/obstacle.hpp"

namespace ddb::txn {

/// Whether a read is a prefetch, and whether that may move read_ts.
enum class Guess : uint8_t { no, fixed, movable };

struct PendingRead {
  Bytes key;
  proto::ReadRequest request;
  env::LockMode lock = env::LockMode::none;
  bool validated = false;              // P12
  Calls::CallId call = 0;              // zero: waits for read_ts
  std::optional<Obstacle> obstacle{};  // that its last answer named
  bool speculative = false;            // R7
  Guess guess = Guess::no;
  bool waits_later = false;           // PF2: it asks without waiting first
  env::Cells cells = env::all_cells;  // of its keys, unless it locks them or has a selection (CV1)
};

}  // namespace ddb::txn
