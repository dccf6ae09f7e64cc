// Loads the keys of a restore from its last checkpoint on, and shows how far it is.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "backup/checkpoints.hpp"
#include "backup/load_splitter.hpp"
#include "backup/markers.hpp"
#include "backup/restore.hpp"
#include "backup/sorted_load.hpp"
#include "backup/throttle.hpp"

namespace ddb::backup {

/// For one run(). Memory: that of a SortedLoad.
class Loader {
 public:
  /// The key that a saved one gets in the cluster; nullopt: it belongs to no restored table.
  using KeyMap = std::function<std::optional<Bytes>(BytesView saved)>;

  /// Nothing is written once `lease` has ended.
  Loader(Connection& connection, const RestoreOptions& options, Checkpoints& checkpoints,
         std::shared_ptr<const env::Lease> lease);

  /// Returns when all keys and markers are durable. Errors: of the source, Checkpoints and env::KvLoad.
  Result<void> run(const KeySource& keys, const Selected& selected, const KeyMap& key_of, Markers& markers);

 private:
  Result<void> add(Bytes key, std::optional<Bytes> value, bool is_first);
  Result<void> save_if_due(const Position& position);

  Connection& connection_;
  Checkpoints& checkpoints_;
  SortedLoad load_;
  Throttle throttle_;
  std::optional<LoadSplitter> splitter_;
  uint64_t bytes_;  // as Checkpoint::bytes
  bool may_exist_;  // an earlier run may have written the keys up to the next checkpoint
};

}  // namespace ddb::backup
