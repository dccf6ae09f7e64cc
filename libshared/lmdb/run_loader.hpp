// Writes table `data` of a new environment as runs.
#pragma once

#include <optional>

#include "lmdb/environment.hpp"
#include "runs/draft.hpp"

namespace ddb::lmdb {

/// No other transaction may be open during its calls. It does not sync its last one. Errors: as WriteTxn's.
class RunLoader {
 public:
  explicit RunLoader(const Environment& env) : env_{env} {}
  RunLoader(const RunLoader&) = delete;
  RunLoader& operator=(const RunLoader&) = delete;

  /// Each key once. One that is below the key before it begins a new layer.
  Result<void> put(BytesView key, BytesView value);
  Result<void> finish();

 private:
  Result<void> end_run();

  const Environment& env_;
  uint64_t last_id_ = 0;
  runs::Draft draft_{{}, last_id_};
  uint64_t layer_ = draft_.new_id();
  std::optional<runs::RunBuilder> builder_;  // never an empty one
};

}  // namespace ddb::lmdb
