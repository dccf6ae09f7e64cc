#include "sql/catalog/draft_commit.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/index_states.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/row/attempts.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

namespace {

constexpr int draft_attempts_max = 20;  // against other gateways' changes

/// Of tables that were there before, stay, and may have changed.
template <class Visit>
void each_old_table(const Draft& draft, const Visit& visit) {
  for (const auto& [id, was] : draft.base().tables) {
    const auto is = draft.schema()->tables.find(id);
    if (is != draft.schema()->tables.end() && &was != &is->second) visit(was, is->second);
  }
}

/// Calls `visit` with the ids of table and index.
template <class Visit>
void each_dropped_index(const Draft& draft, const Visit& visit) {
  each_old_table(draft, [&](const Table& was, const Table& is) {
    for (const Index& index : was.indexes) {
      if (is.index(index.id) == nullptr) visit(was.id, index.id);
    }
  });
}

std::vector<env::KeySpan> left_by(const Draft& draft, bool placed) {
  std::vector<env::KeySpan> dropped;
  for (const auto& [id, table] : draft.base().tables) {
    if (!draft.schema()->tables.contains(id)) add_spans(table, dropped);
  }
  each_old_table(draft, [&](const Table& was, const Table& is) {
    for (const Index& index : was.indexes) {
      if (is.index(index.id) == nullptr) dropped.push_back(index_span(was, index));
    }
  });
  if (placed) std::ranges::copy(draft.left_behind(), std::back_inserter(dropped));
  return dropped;
}

}  // namespace

Result<ScannedTables> scanned_and_frozen(env::Kv& kv, Draft& draft) {
  ScannedTables tables{kv, draft.ticket().name()};
  for (const uint64_t id : frozen_tables(draft.base(), *draft.schema())) {
    const auto scanned = draft.scanned().find(id);
    if (scanned == draft.scanned().end() || !DDB_KEEPS("SC15")) continue;
    if (auto added = tables.add(draft.base().tables.at(id), scanned->second); !added) return std::unexpected(added.error());
  }
  return tables;
}

/// Indexes that the transaction drops are read by nobody when they go, but kept up until then. `closed`: since which version.
Result<void> DraftCommitter::close_dropped(const Draft& draft, std::map<IndexRef, uint64_t>& closed) {
  Result<void> done;
  each_dropped_index(draft, [&](uint64_t table, uint64_t id) {
    const IndexRef ref{table, id};
    const auto schema = gateway_.schema();
    const Index* const index = done ? find_index(*schema, ref) : nullptr;
    if (index == nullptr || index->state != IndexState::public_) return;
    const auto since = step_index(publisher_, ref, IndexState::public_, IndexState::write_only);
    if (!since) done = std::unexpected(since.error());
    if (since && *since > 0) closed[ref] = *since;
  });
  return done;
}

Result<void> DraftCommitter::commit(Draft& draft, const CommitRows& rows, bool placed) {
  std::map<IndexRef, uint64_t> closed;
  SchemaPublisher::Place place;
  auto done = with_attempts(draft_attempts_max, [&](int attempt) -> Attempted<> {
    place = publisher_.queue_after(attempt);
    if (auto all_closed = close_dropped(draft, closed); !all_closed) return all_closed;
    if (const auto doubted = publisher_.doubt_dropped(draft.base(), *draft.schema()); !doubted)
      return std::unexpected(doubted.error());
    const auto committed = try_commit(draft, rows, placed);
    if (!committed) return std::unexpected(committed.error());
    if (*committed) return {};
    return schema_keeps_changing();
  });
  if (done) return done;
  for (const auto& [index, since] : closed) (void)open_index(publisher_, index, since);
  return done;
}

/// False: another change came in between.
Result<bool> DraftCommitter::try_commit(Draft& draft, const CommitRows& rows, bool placed) {
  const auto before = drafts_.settled();
  if (!before) return std::unexpected(before.error());
  bool is_read = false;  // by a neighbour, which would miss what is written without it
  each_dropped_index(draft, [&](uint64_t table, uint64_t id) {
    const Index* const index = find_index(before->schema, {table, id});
    is_read = is_read || (index != nullptr && index->state == IndexState::public_);
  });
  if (is_read) return false;
  Schema now = before->schema;
  if (rows) ++now.version;  // SC12: the announcement takes a version
  auto after = merge(draft.base(), difference(draft.base(), *draft.schema()), now);
  if (!after) return std::unexpected(after.error());
  if (auto edited = draft.access_edit() ? draft.access_edit()(draft, *after) : Result<void>{}; !edited)
    return std::unexpected(edited.error());
  if (auto free = none_is_moving(before->schema, *after); !free) return std::unexpected(free.error());
  if (auto alone = leaves_migration_alone(before->schema, *after); !alone) return std::unexpected(alone.error());
  if (!same_definitions(before->schema, draft.base()) ||
      !before->schema.open.empty()) {  // names that others have taken meanwhile, tables that triggers miss
    auto fits = drafts_.shadows().open(*after);
    if (auto loaded = fits->load(); !loaded) return std::unexpected(loaded.error());
    drafts_.shadows().keep(std::move(fits));
  }
  // Rows that are there have no entries yet, in indexes that the transaction has made: others may have made more.
  each_old_table(draft, [&](const Table& was, const Table& is) {
    if (!after->tables.contains(was.id)) return;  // others have dropped it, and the transaction has not changed it
    for (Index& index : after->tables.edit(was.id).indexes) {
      if (was.index(index.id) != nullptr || is.index(index.id) == nullptr) continue;
      index.state = IndexState::delete_only;
      index.moved = after->version;
    }
  });
  const IdBlock& ids = draft.ticket().record.ids.back();
  if (before->schema.next_id == ids.end) after->next_id = draft.next_id();
  if (auto stamped = stamp_now(kv_, before->schema, *after); !stamped) return std::unexpected(stamped.error());
  const auto dropped = left_by(draft, placed);
  shadow_.give_back();
  if (!rows) return drafts_.publish(draft.ticket(), *before, *after, dropped);

  if (after->access != before->schema.access)
    if (auto known = gateway_.all_know(level_of_drafted_rights); !known && DDB_KEEPS("SC11.rights"))
      return std::unexpected(known.error());
  const auto prepared = drafts_.prepare(draft.ticket(), *before, *after, dropped);
  if (!prepared || !*prepared) return prepared;
  const std::string name = draft.ticket().name();
  auto announced = gateway_.wait_for(before->schema.version + 1);  // SC12
  if (announced) announced = gateway_.announce();                  // a gateway that sees the rows first waits for this one
  const auto time = announced ? kv_.now() : std::unexpected(announced.error());
  auto committed = time ? rows(committed_marker(name, *time)) : std::unexpected(time.error());
  if (!committed && has_outcome(committed.error(), name)) committed = out_of_touch();
  if (!committed && committed.error().code == Code::unknown_outcome) {
    const auto known = settle_outcome(kv_, name);
    if (!known) return std::unexpected(committed.error());
    if (known->outcome == TxnOutcome::committed) committed = {};
  }
  // If this fails, the next gateway that needs the outcome does it (SC4, SC12).
  (void)drafts_.finish(draft.ticket(), committed.has_value());
  return committed ? Result<bool>{true} : std::unexpected(committed.error());
}

Result<void> DraftCommitter::follow(const Draft& draft) {
  for (const auto& [id, table] : draft.base().tables) {
    if (draft.schema()->tables.contains(id)) continue;
    row_ids_.forget(id);
    if (auto forgot = gateway_.store().forget_row_ids(id); !forgot) return forgot;
  }
  Result<void> done = gateway_.wait_for(gateway_.schema()->version);
  each_old_table(draft, [&](const Table& was, const Table& is) {
    for (const Index& index : is.indexes) {
      if (was.index(index.id) != nullptr) continue;
      auto built = builder_.build({is.id, index.id});
      if (built || !done) continue;
      built.error().message = "without index " + index.name + ": " + built.error().message;
      done = std::move(built);
    }
  });
  return done ? publisher_.forget_bridges() : done;
}

}  // namespace ddb::sql
