// Fills an index with the entries of the rows that are there, while statements read and write the table.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.hpp"
#include "sql/catalog/definition_publisher.hpp"
#include "sql/catalog/work_watches.hpp"

namespace ddb::sql {

struct IndexBuilderUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  Statistics& statistics_;
  const CatalogOptions& options_;
  SchemaPublisher& publisher_;
  DefinitionPublisher& definitions_;
  const WorkWatches& watches_;
};

/// The caller has the SchemaChanger's turn.
class IndexBuilder : private IndexBuilderUses {
 public:
  explicit IndexBuilder(const IndexBuilderUses& uses) : IndexBuilderUses{uses} {}

  /// The index that a CREATE INDEX is about, if it is there and not finished yet: its gateway may be gone.
  std::optional<IndexRef> find_unfinished(std::string_view ddl) const;
  /// Makes the index public. Several gateways may be at it, and each fills all of it. A failed build leaves no index behind.
  Result<void> build(IndexRef ref);
  /// Unlike build(), it keeps the index after a failure of the cluster: no client would hear that it is gone.
  Result<void> resume(IndexRef ref);
  /// Fills an index that is write_only, and makes it public. After an error the index stays as it is.
  Result<void> fill(IndexRef ref);
  /// REINDEX: of an index, a table, a collation, or empty: of all.
  Result<void> reindex(std::string_view name);

 private:
  /// Drops an index whose build has failed with `error`, and returns that. Succeeds if another gateway has finished the index (JB8).
  Result<void> give_up(IndexRef ref, Error error);
  Result<void> mend(IndexRef ref);
};

}  // namespace ddb::sql
