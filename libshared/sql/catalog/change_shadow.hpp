// The shadow on which a gateway runs its definitions. It is kept between them, as long as it has the newest schema.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/catalog/index_ref.hpp"
#include "sql/schema/shadow_catalog.hpp"

namespace ddb::sql {

/// A statement run on the shadow, and what it changed.
struct ShadowAttempt {
  StoredSchema before;
  Schema after;
  std::vector<IndexRef> new_indexes;      // of tables that were there before
  std::vector<IndexRef> dropped_indexes;  // of tables that stay
  std::vector<uint64_t> dropped_tables;
  std::vector<std::string> grown_tables;  // with a new column

  bool changes() const { return after.version != before.schema.version; }
  /// Dropped indexes that somebody may still read or fill.
  std::vector<IndexRef> still_used() const;
};

struct ChangeShadowUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  const CatalogOptions& options_;
};

/// Thread-safe: calls take turns.
class ChangeShadow : private ChangeShadowUses {
 public:
  explicit ChangeShadow(const ChangeShadowUses& uses) : ChangeShadowUses{uses} {}

  /// As Catalog::with_shadow.
  Result<void> with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use);
  /// Publishes what the statement does, unless indexes must be retired or columns doubted first (SC7).
  /// nullopt: another change came in between.
  Result<std::optional<ShadowAttempt>> run(std::string_view ddl, const DefinitionFields& fields, StoredSchema before);

  // These tell it of a change that it did not make.
  /// The next statement opens the shadow anew.
  void discard();
  /// The change has left the text of all definitions as it was.
  void follow(const Schema& before, const Schema& after);
  /// Leaves the shadow to the pool of drafts, where a later statement may find it.
  void give_back();

 private:
  Result<ShadowAttempt> try_on_shadow(std::string_view ddl, const StatedIdentities& stated, StoredSchema before);
  Result<ShadowCatalog*> shadow_at(const Schema& base);

  std::atomic<bool> busy_ = false;  // guards what follows
  std::unique_ptr<ShadowCatalog> shadow_;
  std::unique_ptr<ShadowCatalog> migrated_shadow_;  // of the schema after an open migration
};

}  // namespace ddb::sql
