// Sorts writes by key for a bulk load, and keeps the last write of each key.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "env/kv.hpp"

namespace ddb::backup {

/// Holds up to 4 MB. Errors: of env::KvLoad.
class SortedLoad {
 public:
  explicit SortedLoad(std::unique_ptr<env::KvLoad> load) : load_{std::move(load)} {}

  /// `value` nullopt: erases the key. `is_new`: nothing has been written to it.
  Result<void> add(Bytes key, std::optional<Bytes> value, bool is_new);
  /// Waits until all is durable. More may be added afterwards.
  Result<void> finish();

 private:
  Result<void> flush();

  const std::unique_ptr<env::KvLoad> load_;
  std::map<Bytes, env::Write> writes_;
  size_t bytes_ = 0;
};

}  // namespace ddb::backup
