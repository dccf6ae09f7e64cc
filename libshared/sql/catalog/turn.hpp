// Mutual exclusion among the fibers and threads that change the schema.
#pragma once

#include <atomic>
#include <chrono>

#include "sql/catalog/catalog.hpp"

namespace ddb::sql {

/// One caller at a time; waiting suspends the caller alone.
class Turn {
 public:
  Turn(std::atomic<bool>& busy, const CatalogOptions& options) : busy_{busy} {
    while (busy_.exchange(true)) options.sleep(std::chrono::milliseconds{1});
  }
  ~Turn() { busy_ = false; }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  std::atomic<bool>& busy_;
};

}  // namespace ddb::sql
