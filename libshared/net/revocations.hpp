// The certificates that `ddb-keys revoke` has withdrawn (SE2).
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "base/result.hpp"

namespace ddb::net {

/// Thread-safe.
class Revocations {
 public:
  /// Replaces the list. A line "NAME SECONDS" revokes all certificates of that name that became valid up to that Unix time,
  /// inclusive. bad_data names `path`, and leaves the list as it was.
  Result<void> assign(const std::string& text, const std::string& path);

  /// False for null.
  bool contains(const X509* certificate) const;
  /// Changes when the list does. It is cheap enough to be read for each message.
  uint64_t version() const { return version_.load(std::memory_order_relaxed); }

 private:
  mutable std::mutex mutex_;  // guards until_
  std::map<std::string, int64_t> until_;
  std::atomic<uint64_t> version_ = 0;
};

}  // namespace ddb::net
