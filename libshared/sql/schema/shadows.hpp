// Shadows that whoever used them has left, for the next who begins at the same schema.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "sql/schema/shadow_catalog.hpp"

namespace ddb::sql {

/// Whether SQLite would hold the same for both.
bool same_definitions(const Schema& a, const Schema& b);

/// To load one takes as long as defining all that there is: of hundreds of tables, a hundred times what one more takes. Thread-safe.
class Shadows {
 public:
  /// A loaded one if there is one, else as ShadowCatalog::unloaded().
  std::unique_ptr<ShadowCatalog> open(const Schema& schema);
  /// nullptr: there is nothing to keep.
  void keep(std::unique_ptr<ShadowCatalog> shadow);

 private:
  static constexpr size_t kept_max = 4;

  std::mutex mutex_;                                  // of what follows
  std::vector<std::unique_ptr<ShadowCatalog>> kept_;  // the oldest first
};

}  // namespace ddb::sql
