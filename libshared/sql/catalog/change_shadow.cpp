#include "sql/catalog/change_shadow.hpp"

#include <map>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/turn.hpp"
#include "sql/change/backfill.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

namespace {

void note_differences(ShadowAttempt& attempt) {
  for (const auto& [id, old] : attempt.before.schema.tables) {
    const auto at = attempt.after.tables.find(id);
    if (at == attempt.after.tables.end()) {
      attempt.dropped_tables.push_back(id);
      continue;
    }
    const Table& table = at->second;
    if (&table == &old) continue;
    if (table.next_column_id != old.next_column_id) attempt.grown_tables.push_back(old.name);
    for (const auto& index : table.indexes)
      if (old.index(index.id) == nullptr) attempt.new_indexes.push_back({id, index.id});
    for (const auto& index : old.indexes)
      if (table.index(index.id) == nullptr) attempt.dropped_indexes.push_back({id, index.id});
  }
}

std::vector<env::KeySpan> dropped_by(const ShadowAttempt& attempt) {
  std::vector<env::KeySpan> dropped;
  const auto& tables = attempt.before.schema.tables;
  for (const uint64_t id : attempt.dropped_tables) add_spans(tables.at(id), dropped);
  for (const auto& ref : attempt.dropped_indexes)
    dropped.push_back(index_span(tables.at(ref.table), *find_index(attempt.before.schema, ref)));
  return dropped;
}

}  // namespace

std::vector<IndexRef> ShadowAttempt::still_used() const {
  std::vector<IndexRef> used = dropped_indexes;
  std::erase_if(used, [&](IndexRef ref) { return find_index(before.schema, ref)->state == IndexState::delete_only; });
  return used;
}

Result<void> ChangeShadow::with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use) {
  const Turn turn{busy_, options_};
  if (seen.migrated) {
    if (migrated_shadow_ == nullptr || migrated_shadow_->schema().version != seen.version) {
      auto opened = ShadowCatalog::open(seen);
      if (!opened) return std::unexpected(opened.error());
      migrated_shadow_ = *std::move(opened);
    }
    return use(migrated_shadow_->connection());
  }
  auto shadow = shadow_at(*gateway_.schema());
  if (!shadow) return std::unexpected(shadow.error());
  return (*shadow)->with_connection(use);
}

Result<std::optional<ShadowAttempt>> ChangeShadow::run(std::string_view ddl, const DefinitionFields& fields,
                                                       StoredSchema before) {
  const Turn turn{busy_, options_};
  auto attempt = try_on_shadow(ddl, fields.identities != nullptr ? *fields.identities : StatedIdentities{}, std::move(before));
  if (!attempt) return std::unexpected(attempt.error());
  if (!attempt->changes()) return std::optional{std::move(*attempt)};
  auto free = none_is_moving(attempt->before.schema, attempt->after);
  if (free) free = leaves_migration_alone(attempt->before.schema, attempt->after);
  if (free && fields.complete) free = fields.complete(attempt->before.schema, attempt->after);
  if (!free) {
    if (auto done = shadow_->undo(); !done) return std::unexpected(done.error());
    return std::unexpected(free.error());
  }
  if (!attempt->still_used().empty() || !sure_columns_dropped(attempt->before.schema, attempt->after).empty()) {
    if (auto done = shadow_->undo(); !done) return std::unexpected(done.error());
    return std::optional{std::move(*attempt)};
  }
  if (auto stamped = stamp_now(kv_, attempt->before.schema, attempt->after); !stamped) {
    shadow_.reset();
    return std::unexpected(stamped.error());
  }
  const auto saved = gateway_.save(attempt->before, attempt->after, dropped_by(*attempt));
  if (saved && *saved) {
    shadow_->adopt(attempt->after);
    return std::optional{std::move(*attempt)};
  }
  shadow_.reset();  // the next attempt starts from what the store says
  if (!saved) return std::unexpected(saved.error());
  return std::optional<ShadowAttempt>{};
}

void ChangeShadow::discard() {
  const Turn turn{busy_, options_};
  shadow_.reset();
}

void ChangeShadow::follow(const Schema& before, const Schema& after) {
  const Turn turn{busy_, options_};
  if (shadow_ != nullptr && shadow_->schema().version == before.version) shadow_->adopt(after);
}

void ChangeShadow::give_back() {
  const Turn turn{busy_, options_};
  drafts_.shadows().keep(std::move(shadow_));
}

/// With SQLite's eyes opened to what tables hold.
Result<ShadowAttempt> ChangeShadow::try_on_shadow(std::string_view ddl, const StatedIdentities& stated, StoredSchema before) {
  auto shadow = shadow_at(before.schema);
  if (!shadow) return std::unexpected(shadow.error());
  auto after = (*shadow)->execute(ddl, {}, stated);
  if (!after) return std::unexpected(after.error());
  if (gateway_.lay_out_new_tables(before.schema, *after)) (*shadow)->adopt(*after);
  ShadowAttempt attempt{.before = std::move(before),
                        .after = std::move(*after),
                        .new_indexes = {},
                        .dropped_indexes = {},
                        .dropped_tables = {},
                        .grown_tables = {}};
  note_differences(attempt);
  std::map<std::string, Row> samples;
  for (const auto& name : attempt.grown_tables) {
    auto row = sample_row(kv_, *attempt.before.schema.find_table(name));
    if (!row) {  // the shadow has what the statement does, and would be taken for the schema that it does it to
      shadow_.reset();
      return std::unexpected(row.error());
    }
    if (*row) samples.emplace(name, std::move(**row));
  }
  if (!samples.empty()) {
    if (auto done = (*shadow)->undo(); !done) return std::unexpected(done.error());
    after = (*shadow)->execute(ddl, samples, stated);
    if (!after) return std::unexpected(after.error());
    attempt.after = std::move(*after);
  }
  for (const auto& ref : attempt.new_indexes)
    for (auto& index : attempt.after.tables.edit(ref.table).indexes)
      if (index.id == ref.index) index.state = IndexState::delete_only;
  return attempt;
}

/// The shadow, at the schema that a change is based on.
Result<ShadowCatalog*> ChangeShadow::shadow_at(const Schema& base) {
  if (shadow_ != nullptr && shadow_->schema().version == base.version) {
    if (shadow_->schema().next_id != base.next_id) shadow_->adopt(base);  // ids that transactions have taken meanwhile
    return shadow_.get();
  }
  drafts_.shadows().keep(std::move(shadow_));
  shadow_ = drafts_.shadows().open(base);
  return shadow_.get();
}

}  // namespace ddb::sql
