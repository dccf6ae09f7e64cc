// What a transaction has made of the schema becomes everybody's.
#pragma once

#include <map>

#include "base/result.hpp"
#include "sql/catalog/draft.hpp"
#include "sql/catalog/frozen_tables.hpp"
#include "sql/catalog/index_builder.hpp"
#include "sql/numbering/row_ids.hpp"

namespace ddb::sql {

/// SC15: the tables that the transaction has scanned and freezes.
Result<ScannedTables> scanned_and_frozen(env::Kv& kv, Draft& draft);

struct DraftCommitterUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  RowIds& row_ids_;
  ChangeShadow& shadow_;
  SchemaPublisher& publisher_;
  IndexBuilder& builder_;
};

/// The caller has the SchemaChanger's turn.
class DraftCommitter : private DraftCommitterUses {
 public:
  explicit DraftCommitter(const DraftCommitterUses& uses) : DraftCommitterUses{uses} {}

  /// Publishes the draft together with `rows`, and leaves its new indexes of old tables delete_only. After an error, the indexes
  /// that it drops are public again.
  Result<void> commit(Draft& draft, const CommitRows& rows, bool placed);
  /// After commit(): builds those indexes, and forgets the rowids of dropped tables.
  Result<void> follow(const Draft& draft);

 private:
  Result<bool> try_commit(Draft& draft, const CommitRows& rows, bool placed);
  Result<void> close_dropped(const Draft& draft, std::map<IndexRef, uint64_t>& closed);
};

}  // namespace ddb::sql
