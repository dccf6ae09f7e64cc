// Decides which commits of one gateway fit the size limit of one database. Gateways do not coordinate, and writers share no counter.
//
// DB3. A commit fits if the measured size is below the limit, and stays within one percent above it with all that this gateway has
//      admitted since, or had under way then. It measures again after a sixteenth of the limit, or 1 MB if that is more. Else each
//      gateway could fill the database once.
// DB4. Only a commit that makes the database larger is refused, and only by a measurement that began after it arrived. Else a tenant
//      could not make room, or would not get the room that it has made through another gateway.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "client/write_gate.hpp"

namespace ddb::gateway {

/// Used on one thread; the calls of several fibers may overlap.
class SizeGuard {
 public:
  /// Both suspend the caller.
  struct World {
    std::function<Result<uint64_t>()> measure;  // the database's bytes
    std::function<Result<void>(Duration)> pause;
  };
  /// Returns the bytes that a commit writes, less those that it replaces or erases, and at least zero. That takes reads.
  using Growth = std::function<Result<uint64_t>()>;

  SizeGuard(uint64_t limit, World world) : limit_{limit}, world_{std::move(world)} {}

  uint64_t limit() const { return limit_; }
  /// `growth` is called at most once, and only if the `written` bytes do not fit.
  /// Errors: sql::size_limit_error(); of the measurement, if it fails and the last one leaves no room; of `growth`.
  Result<client::WriteGate::Ticket> admit(uint64_t written, const Growth& growth);

 private:
  bool fits(uint64_t bytes) const;
  bool needs_measurement(uint64_t bytes) const;
  client::WriteGate::Ticket take(uint64_t bytes);
  Result<void> await_measurement();
  void measure();

  const uint64_t limit_;
  const World world_;
  uint64_t size_ = 0;
  uint64_t unmeasured_ = 0;                                                   // admitted bytes that size_ may lack
  const std::shared_ptr<uint64_t> under_way_ = std::make_shared<uint64_t>();  // bytes of all tickets
  uint64_t begun_ = 0, ended_ = 0;                                            // measurements
  bool is_measuring_ = false;
  bool was_full_ = false;         // for some commit, since the last measurement
  std::optional<Error> failure_;  // of the last measurement
};

}  // namespace ddb::gateway
