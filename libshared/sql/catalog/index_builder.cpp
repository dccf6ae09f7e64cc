#include "sql/catalog/index_builder.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/index_states.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/statement.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/sides.hpp"
#include "sql/statistics/statistics.hpp"

namespace ddb::sql {

namespace {

/// Whether two CREATE INDEX say the same beside their names, word by word.
bool is_same_index(const ParsedStatement& a, const ParsedStatement& b) {
  const auto rest = [](const ParsedStatement& s) { return s.cut({s.head.name.last, s.tokens.size()}); };
  return a.is(1, "UNIQUE") == b.is(1, "UNIQUE") && has_same_tokens(rest(a), rest(b));
}

}  // namespace

std::optional<IndexRef> IndexBuilder::find_unfinished(std::string_view ddl) const {
  const ParsedStatement s = parse_statement(ddl);
  if (s.head.kind != StatementKind::create || s.head.tag != "CREATE INDEX" || s.head.object.empty()) return std::nullopt;
  const auto schema = gateway_.schema();
  const Table* table = schema->find_table_of_index(s.head.object.back());
  if (table == nullptr) return std::nullopt;
  const auto index =
      std::ranges::find_if(table->indexes, [&](const Index& one) { return same_name(one.name, s.head.object.back()); });
  const bool unfinished =
      index != table->indexes.end() && index->state != IndexState::public_;  // the primary key's is not listed
  if (!unfinished) return std::nullopt;
  const bool says_the_same = s.head.is_conditional || is_same_index(s, parse_statement(index->sql));
  return says_the_same ? std::optional{IndexRef{table->id, index->id}} : std::nullopt;
}

/// One unanswered request does not cost the index: the transaction that has made it may have committed already.
Result<void> IndexBuilder::build(IndexRef ref) {
  constexpr int build_attempts_max = 2;
  for (int attempt = 1;; ++attempt) {
    const auto schema = gateway_.schema();
    const Index* const index = find_index(*schema, ref);
    // Not there yet: its transaction has committed, and step_index() will first finish that (SC12).
    const bool is_new = index == nullptr || index->state == IndexState::delete_only;
    const auto stepped = is_new ? step_index(publisher_, ref, IndexState::delete_only, IndexState::write_only) : uint64_t{0};
    auto filled = stepped ? fill(ref) : std::unexpected(stepped.error());
    if (filled) return filled;
    const bool is_unanswered = filled.error().code == Code::unavailable || filled.error().code == Code::unknown_outcome;
    if (is_unanswered && attempt < build_attempts_max) continue;
    return stepped ? give_up(ref, filled.error()) : filled;
  }
}

Result<void> IndexBuilder::resume(IndexRef ref) {
  const auto stepped = step_index(publisher_, ref, IndexState::delete_only, IndexState::write_only);
  auto filled = stepped ? fill(ref) : std::unexpected(stepped.error());
  if (filled || !is_lasting_failure(filled.error())) return filled;
  const auto schema = gateway_.schema();
  const Index* const index = find_index(*schema, ref);
  if (index == nullptr || index->state != IndexState::write_only) return {};  // a statement has taken over
  return give_up(ref, filled.error());
}

Result<void> IndexBuilder::fill(IndexRef ref) {
  const auto settled = drafts_.settled();  // SC1: whoever writes keeps its entries up by now
  if (!settled) return std::unexpected(settled.error());
  const Schema& schema = settled->schema;
  const Index* index = find_index(schema, ref);
  if (index == nullptr || index->state == IndexState::delete_only) return index_dropped_meanwhile();
  const auto at = schema.tables.find(ref.table);
  const bool is_next = at == schema.tables.end() || at->second.index(ref.index) == nullptr;  // of an open migration
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    const auto latest = gateway_.schema();
    const Index* still = find_index(*latest, ref);
    if (is_next) {
      if (auto may = goes_on(*latest); !may) return may;
    }
    const bool is_same = still != nullptr && (still->state == IndexState::public_ || still->moved == index->moved);
    return is_same ? Result<void>{} : index_dropped_meanwhile();
  };
  if (index->has_entries()) {
    const Schema next = is_next ? migrated(schema) : Schema{};
    const Schema& has_it = is_next ? next : schema;
    const Table& table = has_it.tables.at(ref.table);
    auto watch = watches_.resumed("index " + index->name, table, 2, guard, index->id,
                                  index->moved);  // rows are read, then entries are written
    if (!watch) return std::unexpected(watch.error());
    const std::atomic<bool> interrupted = false;
    watch->workers = options_.workers;
    watch->statistics = [&] { return statistics_.of(table, &interrupted); };
    if (auto done = backfill_index(kv_, has_it, table, *index, options_.backfill_rows, *watch); !done) return done;
  }
  return open_index(publisher_, ref, index->moved);
}

/// The name may belong to another index by now, and a finished one may have been acknowledged to another client.
Result<void> IndexBuilder::give_up(IndexRef ref, Error error) {
  if (auto done = step_index(publisher_, ref, IndexState::write_only, IndexState::delete_only); !done)
    return std::unexpected(done.error());
  const auto schema = gateway_.schema();
  const Index* index = find_index(*schema, ref);
  if (index == nullptr) return std::unexpected(std::move(error));
  if (index->state == IndexState::public_) return {};
  const auto dropped = definitions_.run("DROP INDEX main." + quote_name(index->name), {}, ref);
  return std::unexpected(dropped ? error : dropped.error());
}

Result<void> IndexBuilder::reindex(std::string_view name) {
  const auto schema = gateway_.schema();
  for (const auto& [id, table] : schema->tables) {
    for (const Index& index : table.indexes) {
      const auto sorts_by = [&](const KeyColumn& column) { return same_name(name, collation_name(column)); };
      const bool meant = name.empty() || same_name(name, table.name) || same_name(name, index.name) ||
                         std::ranges::any_of(index.columns, sorts_by) ||
                         (same_name(name, "expressions") && index.has_expressions());
      if (!meant || table.text || !index.has_entries() || index.state != IndexState::public_) continue;
      if (auto done = mend({id, index.id}); !done) return done;
    }
  }
  return {};
}

/// While statements read and write it.
Result<void> IndexBuilder::mend(IndexRef ref) {
  const auto settled = drafts_.settled();
  if (!settled) return std::unexpected(settled.error());
  const Index* index = find_index(settled->schema, ref);
  if (index == nullptr) return {};
  const uint64_t version = settled->schema.tables.at(ref.table).version;
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    const auto latest = gateway_.schema();
    const bool same = find_index(*latest, ref) != nullptr && latest->tables.at(ref.table).version == version;
    return same ? Result<void>{} : fail(Code::try_again, "the table was changed while its index was being rebuilt", "try again");
  };
  if (auto done = mend_index(kv_, settled->schema, settled->schema.tables.at(ref.table), *index, options_.backfill_rows,
                             {.guard = guard});
      !done)
    return done;
  const auto vouch = [&](Table& table, uint64_t) {
    const auto mended = std::ranges::find(table.indexes, ref.index, &Index::id);
    return mended != table.indexes.end() && !std::exchange(mended->knows_generated, true);
  };
  return publisher_.alter(ref.table, vouch, {});
}

}  // namespace ddb::sql
