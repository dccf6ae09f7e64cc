// Calls functions that have no operation, once for each distinct input.
#pragma once

#include <functional>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "batch/cell.hpp"

namespace ddb::batch {

/// Calls the deterministic function that a Step names. Only gateways have one.
using CallHook = std::function<Result<codec::Value>(uint32_t function, std::span<const codec::ValueView> arguments)>;

class CallCache {
 public:
  /// Beyond this, all results are forgotten. If few were used again, the next calls bypass the cache.
  static constexpr size_t bytes_max = 4 << 20;

  explicit CallCache(CallHook hook) : hook_{std::move(hook)} {}

  bool has_hook() const { return hook_ != nullptr; }
  /// The result is valid until the next call. Errors are the hook's.
  Result<Cell> call(uint32_t function, std::span<const Cell> arguments);

 private:
  Result<Cell> call_hook(uint32_t function, std::span<const Cell> arguments);

  CallHook hook_;
  std::unordered_map<Bytes, codec::Value> results_;
  size_t bytes_ = 0;
  size_t hits_ = 0;
  size_t bypasses_left_ = 0;
  codec::Value last_;
  Bytes key_;
  std::vector<TextBuffer> buffers_;
  std::vector<codec::ValueView> views_;
};

}  // namespace ddb::batch
