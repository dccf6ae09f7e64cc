#include "sql/catalog/schema_change.hpp"

#include <algorithm>
#include <map>

#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/catalog/past.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/change/backfill.hpp"
#include "sql/change/work_notice.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/size_limit_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/row/attempts.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/sides.hpp"
#include "sql/statistics/statistics.hpp"

namespace ddb::sql {

namespace {

constexpr int change_attempts_max = 20;  // of one change, against other gateways' changes

std::unexpected<Error> dropped_meanwhile() { return fail(SqlState::object_in_use, "the index was dropped while it was being built"); }

/// Generated columns of tables that stay, which a change drops while gateways still take a NULL in them for what they come to.
std::vector<std::pair<uint64_t, uint32_t>> sure_columns_dropped(const Schema& before, const Schema& after) {
  std::vector<std::pair<uint64_t, uint32_t>> dropped;
  for (const auto& [id, table] : before.tables) {
    const auto at = after.tables.find(id);
    if (at == after.tables.end() || &at->second == &table) continue;
    for (const Column& column : table.columns)
      if (column.generated != Generated::no && !column.unsure && at->second.column(column.id) == nullptr) dropped.emplace_back(id, column.id);
  }
  return dropped;
}

/// Whether two CREATE INDEX say the same beside their names, word by word.
bool is_same_index(const ParsedStatement& a, const ParsedStatement& b) {
  const auto rest = [](const ParsedStatement& s) { return s.cut({s.head.name.last, s.tokens.size()}); };
  return a.is(1, "UNIQUE") == b.is(1, "UNIQUE") && has_same_tokens(rest(a), rest(b));
}

}  // namespace

Result<void> none_is_moving(const Schema& before, const Schema& after) {
  for (const auto& [id, table] : before.tables) {
    const auto at = after.tables.find(id);
    if (table.second.empty() || at == after.tables.end() || at->second == table) continue;
    if (is_regrouping(table))
      return fail(Code::try_again, "table " + table.name + " is joining or leaving a group", "try again when that has finished; if its gateway is gone, upkeep or ddb-route finish does it");
    return fail(Code::try_again, "table " + table.name + " is being clustered by its new primary key",
                "try again when that has finished; if its gateway is gone, upkeep or ddb-route finish does it");
  }
  return {};
}

bool is_lasting_failure(const Error& error) {
  return error.code == Code::too_long || error.code == Code::exists || error.code == Code::bad_data ||
         error.code == Code::failed || is_size_limit_error(error);
}

const Index* SchemaChanger::find(const Schema& schema, IndexRef ref) {
  const auto at = schema.tables.find(ref.table);
  const Index* const found = at == schema.tables.end() ? nullptr : at->second.index(ref.index);
  if (found != nullptr || schema.open.empty()) return found;
  const auto& next = schema.open.front().next.tables;
  const auto table = std::ranges::find(next, ref.table, &Table::id);
  return table == next.end() ? nullptr : table->index(ref.index);
}

Result<void> SchemaChanger::with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use) {
  const Turn turn{shadow_busy_, options_};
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

Result<void> SchemaChanger::execute(std::string_view ddl, const DefinitionFields& fields) {
  const Turn turn{changing_, options_};
  if (const auto key = parse_add_primary_key(ddl)) return add_primary_key(*key);
  if (const auto column = parse_alter_table(ddl)) return alter_table(*column);
  if (const auto index = find_unfinished(ddl)) return build(*index);
  if (const ParsedStatement s = parse_statement(ddl); s.is(0, "REINDEX")) return reindex(s.tokens.size() > 1 ? s.name(s.tokens.size() - 1) : "");
  const auto done = run(ddl, fields);
  if (!done) return std::unexpected(done.error());
  for (const uint64_t table : done->dropped_tables) {
    row_ids_.forget(table);
    if (auto forgot = gateway_.store().forget_row_ids(table); !forgot) return forgot;
  }
  for (const auto& index : done->new_indexes)
    if (auto built = build(index); !built) return built;
  return forget_bridges();
}

/// As any other change: gateways keep rights under the lease that they keep the schema under.
Result<void> SchemaChanger::change_access(const std::function<Result<void>(const Schema& now, Access& access)>& edit) {
  const Turn turn{changing_, options_};
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publish([&](const Schema& before, Schema& after, Beside&) -> Result<bool> {
    Access next = *access_of(before);
    if (auto edited = edit(before, next); !edited) return std::unexpected(edited.error());
    return set_access(after, std::move(next));
  });
}

Result<void> SchemaChanger::change_tables(const EditTables& edit) {
  const Turn turn{changing_, options_};
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publish([&](const Schema& before, Schema& after, Beside& beside) -> Result<bool> {
    const auto changes = edit(after, beside.dropped);
    const auto free = changes && *changes ? leaves_migration_alone(before, after) : Result<void>{};
    return free ? changes : std::unexpected(free.error());
  });
}

/// SC7. False: there was nothing to do.
Result<bool> SchemaChanger::doubt_dropped(const Schema& before, const Schema& after) {
  const auto dropped = sure_columns_dropped(before, after);
  for (const auto& [table, column] : dropped) {
    const auto doubt = [id = column](Table& changed, uint64_t) {
      const auto at = std::ranges::find(changed.columns, id, &Column::id);
      return at != changed.columns.end() && !std::exchange(at->unsure, true);
    };
    if (auto done = alter(table, doubt, {}); !done) return std::unexpected(done.error());
  }
  return !dropped.empty();
}

Result<void> SchemaChanger::forget_bridges() {
  const auto has_some = [](const Schema& schema) {
    return std::ranges::any_of(schema.tables, [](const auto& entry) { return !entry.second.hidden.empty() || !entry.second.unwritten.empty(); });
  };
  if (!has_some(*gateway_.schema())) return {};
  return publish([&](const Schema& before, Schema& after, Beside&) -> Result<bool> {
    for (const auto& [id, table] : before.tables) {  // for users it is the same table: its version stays
      if (!table.hidden.empty()) after.tables.edit(id).hidden.clear();
      if (!table.unwritten.empty()) after.tables.edit(id).unwritten.clear();
    }
    return has_some(before);
  });
}

SchemaChanger::Place SchemaChanger::queue_after(int attempts) {
  Place place = place_.lock();
  if (!place && attempts > 0) place_ = place = queue_for_schema(kv_);
  return place;
}

// A statement on the shadow.

Result<SchemaChanger::Attempt> SchemaChanger::run(std::string_view ddl, const DefinitionFields& fields, std::optional<IndexRef> retired) {
  if (auto held = gateway_.ensure_lease(); !held) return std::unexpected(held.error());
  Place place;
  return with_attempts(change_attempts_max, [&](int attempts) -> Attempted<Attempt> {
    place = queue_after(attempts);
    auto attempt = try_run(ddl, fields, retired);
    if (!attempt) return std::unexpected(attempt.error());
    if (*attempt) return std::move(**attempt);
    return schema_keeps_changing();
  });
}

/// nullopt: it has to be tried again.
Result<std::optional<SchemaChanger::Attempt>> SchemaChanger::try_run(std::string_view ddl, const DefinitionFields& fields, std::optional<IndexRef> retired) {
  auto before = drafts_.settled();
  if (!before) return std::unexpected(before.error());
  if (retired) {
    const Index* const index = find(before->schema, *retired);
    if (index == nullptr || index->state != IndexState::delete_only) return std::optional{Attempt{}};
  }
  auto attempt = run_on_shadow(ddl, fields, std::move(*before));
  if (!attempt || !*attempt) return attempt;
  const auto doubted = doubt_dropped((*attempt)->before.schema, (*attempt)->after);
  if (!doubted) return std::unexpected(doubted.error());
  if (*doubted) return std::optional<Attempt>{};
  if (const auto used = still_used(**attempt); !used.empty()) {
    for (const auto& index : used)
      if (auto done = retire(index); !done) return std::unexpected(done.error());
    return std::optional<Attempt>{};
  }
  if (auto done = gateway_.wait_for((*attempt)->after.version); !done) return std::unexpected(done.error());
  return attempt;
}

/// Publishes what the statement does, unless indexes must be retired first. nullopt: another change came in between.
Result<std::optional<SchemaChanger::Attempt>> SchemaChanger::run_on_shadow(std::string_view ddl, const DefinitionFields& fields, StoredSchema before) {
  const Turn turn{shadow_busy_, options_};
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
  if (!still_used(*attempt).empty() || !sure_columns_dropped(attempt->before.schema, attempt->after).empty()) {
    if (auto done = shadow_->undo(); !done) return std::unexpected(done.error());
    return std::optional{std::move(*attempt)};
  }
  if (auto stamped = stamp(attempt->before.schema, attempt->after); !stamped) {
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
  return std::optional<Attempt>{};
}

/// With SQLite's eyes opened to what tables hold.
Result<SchemaChanger::Attempt> SchemaChanger::try_on_shadow(std::string_view ddl, const StatedIdentities& stated, StoredSchema before) {
  auto shadow = shadow_at(before.schema);
  if (!shadow) return std::unexpected(shadow.error());
  auto after = (*shadow)->execute(ddl, {}, stated);
  if (!after) return std::unexpected(after.error());
  if (gateway_.lay_out_new_tables(before.schema, *after)) (*shadow)->adopt(*after);
  Attempt attempt{.before = std::move(before), .after = std::move(*after), .new_indexes = {}, .dropped_indexes = {},
                  .dropped_tables = {}, .grown_tables = {}};
  compare(attempt);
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
Result<ShadowCatalog*> SchemaChanger::shadow_at(const Schema& base) {
  if (shadow_ != nullptr && shadow_->schema().version == base.version) {
    if (shadow_->schema().next_id != base.next_id) shadow_->adopt(base);  // ids that transactions have taken meanwhile
    return shadow_.get();
  }
  drafts_.shadows().keep(std::move(shadow_));
  shadow_ = drafts_.shadows().open(base);
  return shadow_.get();
}

void SchemaChanger::compare(Attempt& attempt) {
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

/// Dropped indexes that somebody may still read or fill.
std::vector<SchemaChanger::IndexRef> SchemaChanger::still_used(const Attempt& attempt) {
  std::vector<IndexRef> used = attempt.dropped_indexes;
  std::erase_if(used, [&](IndexRef ref) { return find(attempt.before.schema, ref)->state == IndexState::delete_only; });
  return used;
}

std::vector<env::KeySpan> SchemaChanger::dropped_by(const Attempt& attempt) {
  std::vector<env::KeySpan> dropped;
  const auto& tables = attempt.before.schema.tables;
  for (const uint64_t id : attempt.dropped_tables) add_spans(tables.at(id), dropped);
  for (const auto& ref : attempt.dropped_indexes)
    dropped.push_back(index_span(tables.at(ref.table), *find(attempt.before.schema, ref)));
  return dropped;
}

Result<void> SchemaChanger::stamp(const Schema& before, Schema& after) {
  const auto now = kv_.now();
  if (!now) return std::unexpected(now.error());
  sql::stamp(before, after, *now);
  return {};
}

/// A change that the shadow did not make, and that it learns of by being opened anew.
Result<void> SchemaChanger::publish(const std::function<Result<bool>(const Schema& before, Schema& after, Beside& beside)>& edit) {
  Place place;
  return with_attempts(change_attempts_max, [&](int attempt) -> Attempted<> {
    place = queue_after(attempt);
    const auto before = drafts_.settled();
    if (!before) return std::unexpected(before.error());
    Schema after = before->schema;
    ++after.version;
    Beside beside;
    const auto changes = edit(before->schema, after, beside);
    if (!changes) return std::unexpected(changes.error());
    if (!*changes) return {};
    if (auto stamped = stamp(before->schema, after); !stamped) return stamped;
    const auto saved = gateway_.save(*before, after, beside.dropped, std::move(beside.also));
    if (!saved) return std::unexpected(saved.error());
    if (!*saved) return schema_keeps_changing();
    {
      const Turn turn{shadow_busy_, options_};
      shadow_.reset();
    }
    return gateway_.wait_for(after.version);
  });
}

namespace {

/// Either side's table that `edit` has changed; nullptr: none.
Table* edited(Schema& schema, uint64_t id, const std::function<bool(Table&, uint64_t version)>& edit) {
  if (schema.tables.contains(id) && edit(schema.tables.edit(id), schema.version)) return &schema.tables.edit(id);
  for (OpenMigration& open : schema.open)
    for (Table& table : open.next.tables)
      if (table.id == id && edit(table, schema.version)) return &table;
  return nullptr;
}

}  // namespace

Result<void> SchemaChanger::alter(uint64_t id, const Edit& edit, const std::vector<env::KeySpan>& dropped) {
  Place place;
  return with_attempts(change_attempts_max, [&](int attempt) -> Attempted<> {
    place = queue_after(attempt);
    const auto before = drafts_.settled();
    if (!before) return std::unexpected(before.error());
    Schema after = before->schema;
    ++after.version;
    Table* const changed = edited(after, id, edit);
    if (changed == nullptr) return {};
    changed->version = after.version;
    const auto table = after.tables.find(id);
    if (table != after.tables.end()) after.tables.edit(id).version = after.version;  // it keeps up what the other side has
    if (auto stamped = stamp(before->schema, after); !stamped) return stamped;
    const auto saved = gateway_.save(*before, after, dropped);
    if (!saved) return std::unexpected(saved.error());
    if (!*saved) return schema_keeps_changing();
    const bool same_text = table == after.tables.end() || table->second.sql == before->schema.tables.at(id).sql;
    {
      const Turn turn{shadow_busy_, options_};
      if (!same_text) shadow_.reset();
      if (shadow_ != nullptr && shadow_->schema().version == before->schema.version) shadow_->adopt(after);
    }
    return gateway_.wait_for(after.version);
  });
}

// An index on its way.

std::optional<SchemaChanger::IndexRef> SchemaChanger::find_unfinished(std::string_view ddl) const {
  const ParsedStatement s = parse_statement(ddl);
  if (s.head.kind != StatementKind::create || s.head.tag != "CREATE INDEX" || s.head.object.empty()) return std::nullopt;
  const auto schema = gateway_.schema();
  const Table* table = schema->find_table_of_index(s.head.object.back());
  if (table == nullptr) return std::nullopt;
  const auto index = std::ranges::find_if(table->indexes, [&](const Index& one) { return same_name(one.name, s.head.object.back()); });
  const bool unfinished = index != table->indexes.end() && index->state != IndexState::public_;  // the primary key's is not listed
  if (!unfinished) return std::nullopt;
  const bool says_the_same = s.head.is_conditional || is_same_index(s, parse_statement(index->sql));
  return says_the_same ? std::optional{IndexRef{table->id, index->id}} : std::nullopt;
}

/// One rung, from where it stands. Others may have moved it meanwhile: two rungs in one version would have a neighbour read an index that
/// nobody adds to any more. Returns the version since which it is `to`; zero: it was not at `from`.
Result<uint64_t> SchemaChanger::step(IndexRef ref, IndexState from, IndexState to) {
  uint64_t since = 0;
  const auto edit = [&](Table& table, uint64_t version) {
    const auto index = std::ranges::find(table.indexes, ref.index, &Index::id);
    const bool is_there = index != table.indexes.end() && index->state == from;
    since = is_there ? version : 0;
    if (!is_there) return false;
    index->state = to;
    index->moved = version;
    return true;
  };
  if (auto done = alter(ref.table, edit, {}); !done) return std::unexpected(done.error());
  return since;
}

/// Several gateways may be at it, and each fills all of it. A failed build leaves no index behind.
/// One unanswered request does not cost the index: the transaction that has made it may have committed already.
Result<void> SchemaChanger::build(IndexRef ref) {
  constexpr int build_attempts_max = 2;
  for (int attempt = 1;; ++attempt) {
    const auto schema = gateway_.schema();
    const Index* const index = find(*schema, ref);
    // Not there yet: its transaction has committed, and step() will first finish that (SC12).
    const bool is_new = index == nullptr || index->state == IndexState::delete_only;
    const auto stepped = is_new ? step(ref, IndexState::delete_only, IndexState::write_only) : uint64_t{0};
    auto filled = stepped ? fill(ref) : std::unexpected(stepped.error());
    if (filled) return filled;
    const bool is_unanswered = filled.error().code == Code::unavailable || filled.error().code == Code::unknown_outcome;
    if (is_unanswered && attempt < build_attempts_max) continue;
    return stepped ? give_up(ref, filled.error()) : filled;
  }
}

/// Unlike build(), it keeps the index after a failure of the cluster: no client would hear that it is gone.
Result<void> SchemaChanger::resume_index(IndexRef ref) {
  const auto stepped = step(ref, IndexState::delete_only, IndexState::write_only);
  auto filled = stepped ? fill(ref) : std::unexpected(stepped.error());
  if (filled || !is_lasting_failure(filled.error())) return filled;
  const auto schema = gateway_.schema();
  const Index* const index = find(*schema, ref);
  if (index == nullptr || index->state != IndexState::write_only) return {};  // a statement has taken over
  return give_up(ref, filled.error());
}

Result<void> SchemaChanger::fill(IndexRef ref) {
  const auto settled = drafts_.settled();  // SC1: whoever writes keeps its entries up by now
  if (!settled) return std::unexpected(settled.error());
  const Schema& schema = settled->schema;
  const Index* index = find(schema, ref);
  if (index == nullptr || index->state == IndexState::delete_only) return dropped_meanwhile();
  const auto at = schema.tables.find(ref.table);
  const bool is_next = at == schema.tables.end() || at->second.index(ref.index) == nullptr;  // of an open migration
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    const auto latest = gateway_.schema();
    const Index* still = find(*latest, ref);
    if (is_next) {
      if (auto may = goes_on(*latest); !may) return may;
    }
    const bool is_same = still != nullptr && (still->state == IndexState::public_ || still->moved == index->moved);
    return is_same ? Result<void>{} : dropped_meanwhile();
  };
  if (index->has_entries()) {
    const Schema next = is_next ? migrated(schema) : Schema{};
    const Schema& has_it = is_next ? next : schema;
    const Table& table = has_it.tables.at(ref.table);
    auto watch = resumed("index " + index->name, table, 2, guard, index->id, index->moved);  // rows are read, then entries are written
    if (!watch) return std::unexpected(watch.error());
    const std::atomic<bool> interrupted = false;
    watch->workers = options_.workers;
    watch->statistics = [&] { return statistics_.of(table, &interrupted); };
    if (auto done = backfill_index(kv_, has_it, table, *index, options_.backfill_rows, *watch); !done) return done;
  }
  return open(ref, index->moved);
}

namespace {

/// Otherwise the work on the table is a migration's.
bool has_job(const Schema& schema, uint64_t table) { return schema.tables.contains(table) && has_unfinished_change(schema.tables.at(table)); }

}  // namespace

Result<WorkWatch> SchemaChanger::resumed(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard,
                                         uint64_t target, uint64_t version) {
  auto watch = watched(std::move(step), table, passes, std::move(guard));
  if (!watch || !has_job(*gateway_.schema(), table.id)) return watch;
  const Bytes key = change_job_key(table.id);
  auto from = gateway_.job_claims().checkpoint(key, target, version);
  if (!from) return std::unexpected(from.error());
  watch->from = *std::move(from);
  // A checkpoint that is lost only costs time.
  watch->save = [this, key](const BackfillCheckpoint& checkpoint) { (void)gateway_.job_claims().save(key, checkpoint); };
  const auto may = watch->from.rows > 0 ? watch->went_on(passes * watch->from.rows) : Result<void>{};
  return may ? watch : std::unexpected(may.error());
}

Result<WorkWatch> SchemaChanger::watched(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard, const Table* copy) {
  const auto schema = gateway_.schema();
  const bool is_job = has_job(*schema, table.id);
  WorkWatch watch{.guard = [this, is_job, key = change_job_key(table.id), allows = std::move(guard)] {
    const auto allowed = allows();
    return allowed && is_job ? gateway_.job_claims().claim(key) : allowed;
  }};
  if (!options_.on_work) {
    if (options_.journal != nullptr) watch.went_on = notice_rows(*options_.journal, kv_, options_.now, step, table, passes);
    return watch;
  }
  const auto snapshot = kv_.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  const env::KeySpan rows = span_of_prefix(row_prefix(table));
  const auto total = count_keys(**snapshot, rows);
  if (!total) return std::unexpected(total.error());
  const Bytes copies = copy != nullptr && have_same_keys(*copy, table) ? row_prefix(*copy) : Bytes{};
  const std::string migration = schema->open.empty() ? "" : schema->open.front().name;
  watch.went_on = [this, passes, worked = uint64_t{0},
                   progress = WorkProgress{migration, std::move(step), 0, *total, rows.start, copies}](uint64_t more) mutable {
    worked += more;
    progress.done = std::min(worked / passes, progress.total);
    return options_.on_work(progress);
  };
  if (auto may = watch.went_on(0); !may) return std::unexpected(may.error());
  return watch;
}

/// Only if its state has been the same since the filling began: while it is on its way out, rows get no entries.
Result<void> SchemaChanger::open(IndexRef ref, uint64_t filled) {
  bool is_open = false;
  const auto edit = [&](Table& table, uint64_t version) {
    const auto index = std::ranges::find(table.indexes, ref.index, &Index::id);
    is_open = index != table.indexes.end() && (index->state == IndexState::public_ || index->moved == filled);
    if (!is_open || std::exchange(index->state, IndexState::public_) == IndexState::public_) return false;
    index->moved = version;
    return true;
  };
  if (auto done = alter(ref.table, edit, {}); !done) return done;
  return is_open ? Result<void>{} : dropped_meanwhile();
}

/// Down the ladder, so that writers a version behind leave no entry that nobody removes.
Result<void> SchemaChanger::retire(IndexRef ref) {
  return with_attempts(change_attempts_max, [&](int) -> Attempted<> {
    const auto schema = gateway_.schema();
    const Index* index = find(*schema, ref);
    if (index == nullptr || index->state == IndexState::delete_only) return {};
    const auto next = index->state == IndexState::public_ ? IndexState::write_only : IndexState::delete_only;
    if (auto done = step(ref, index->state, next); !done) return std::unexpected(done.error());
    return schema_keeps_changing();
  });
}

/// The name may belong to another index by now, and a finished one may have been acknowledged to another client.
Result<void> SchemaChanger::give_up(IndexRef ref, Error error) {
  if (auto done = step(ref, IndexState::write_only, IndexState::delete_only); !done) return std::unexpected(done.error());
  const auto schema = gateway_.schema();
  const Index* index = find(*schema, ref);
  if (index == nullptr) return std::unexpected(std::move(error));
  if (index->state == IndexState::public_) return {};
  const auto dropped = run("DROP INDEX main." + quote_name(index->name), {}, ref);
  return std::unexpected(dropped ? error : dropped.error());
}

/// The rows stay as they are.
Result<void> SchemaChanger::alter_table(const AlterTable& wanted) {
  if (auto held = gateway_.ensure_lease(); !held) return held;
  return publish([&](const Schema& before, Schema& after, Beside&) -> Result<bool> {
    auto table = altered(wanted, before);
    if (!table) return std::unexpected(table.error());
    Table& changed = after.tables.edit(table->id);
    if (table->sql == changed.sql && std::ranges::equal(table->indexes, changed.indexes, {}, &Index::sql, &Index::sql)) return false;
    table->version = after.version;
    changed = std::move(*table);
    if (const auto free = none_is_moving(before, after); !free) return std::unexpected(free.error());
    if (const auto free = leaves_migration_alone(before, after); !free) return std::unexpected(free.error());
    return true;
  });
}

Result<void> SchemaChanger::reindex(std::string_view name) {
  const auto schema = gateway_.schema();
  for (const auto& [id, table] : schema->tables) {
    for (const Index& index : table.indexes) {
      const auto sorts_by = [&](const KeyColumn& column) { return same_name(name, collation_name(column)); };
      const bool meant = name.empty() || same_name(name, table.name) || same_name(name, index.name) || std::ranges::any_of(index.columns, sorts_by) ||
                         (same_name(name, "expressions") && index.has_expressions());
      if (!meant || table.text || !index.has_entries() || index.state != IndexState::public_) continue;
      if (auto done = mend({id, index.id}); !done) return done;
    }
  }
  return {};
}

/// While statements read and write it.
Result<void> SchemaChanger::mend(IndexRef ref) {
  const auto settled = drafts_.settled();
  if (!settled) return std::unexpected(settled.error());
  const Index* index = find(settled->schema, ref);
  if (index == nullptr) return {};
  const uint64_t version = settled->schema.tables.at(ref.table).version;
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    const auto latest = gateway_.schema();
    const bool same = find(*latest, ref) != nullptr && latest->tables.at(ref.table).version == version;
    return same ? Result<void>{} : fail(Code::try_again, "the table was changed while its index was being rebuilt", "try again");
  };
  if (auto done = mend_index(kv_, settled->schema, settled->schema.tables.at(ref.table), *index, options_.backfill_rows, {.guard = guard}); !done) return done;
  const auto vouch = [&](Table& table, uint64_t) {
    const auto mended = std::ranges::find(table.indexes, ref.index, &Index::id);
    return mended != table.indexes.end() && !std::exchange(mended->knows_generated, true);
  };
  return alter(ref.table, vouch, {});
}

// Rows on their way to another order: delete_only, write_only and back as for an index, with an exchange at the top. Who is a
// version behind it reads the old rows, who is there the new ones, and both write both.

namespace {

std::unexpected<Error> given_up() { return fail(SqlState::object_in_use, "the table was dropped, or another gateway gave its new key up"); }

bool has_exchanged(const Table& table) { return !table.primary_key.empty(); }

}  // namespace

bool SchemaChanger::Rebuild::owns(const Table& now) const { return newer_copy(now).rows == rows; }

/// Goes on where a gateway that is gone may have left off.
Result<void> SchemaChanger::add_primary_key(const AddPrimaryKey& key) {
  if (auto held = gateway_.ensure_lease(); !held) return held;
  const auto rebuild = add_second(key);
  if (!rebuild) return std::unexpected(rebuild.error());
  const auto filled = fill_second(*rebuild);
  const auto exchanged = filled ? exchange(*rebuild, *filled) : std::unexpected(filled.error());
  if (auto done = drop_second(*rebuild); !done) return done;
  return exchanged;
}

Result<void> SchemaChanger::resume(uint64_t id) {
  const Turn turn{changing_, options_};
  const auto settled = drafts_.settled();  // SC1: all gateways write what is to be filled
  if (!settled) return std::unexpected(settled.error());
  if (!settled->schema.tables.contains(id)) return {};
  const Table& table = settled->schema.tables.at(id);
  if (!table.second.empty() && !is_regrouping(table)) {
    const Rebuild rebuild{id, newer_copy(table).rows};
    const auto filled = fill_second(rebuild);
    auto exchanged = filled ? exchange(rebuild, *filled) : std::unexpected(filled.error());
    if (!exchanged && !is_lasting_failure(exchanged.error())) return exchanged;
    const auto dropped = drop_second(rebuild);
    return dropped ? exchanged : dropped;
  }
  Result<void> done;
  for (const Index& index : table.indexes) {
    auto built = index.state == IndexState::public_ ? Result<void>{} : resume_index({id, index.id});
    if (done) done = std::move(built);
  }
  return done;
}

Result<SchemaChanger::Rebuild> SchemaChanger::add_second(const AddPrimaryKey& key) {
  uint64_t id = 0, rows = 0;
  const auto added = publish([&](const Schema& before, Schema& after, Beside&) -> Result<bool> {
    const Table* table = before.find_table(key.table);
    if (table != nullptr) id = table->id;
    if (table != nullptr && !table->second.empty() && table->second.front().primary_key != table->primary_key) {
      const Table& begun = newer_copy(*table);
      const auto is_named = [&](const std::string& name, const KeyColumn& part) {
        return same_name(name, begun.column(part.column)->name);
      };
      rows = begun.rows;
      if (std::equal(key.columns.begin(), key.columns.end(), begun.primary_key.begin(), begun.primary_key.end(), is_named))
        return false;
    }
    auto second = clustered_by(key, before, after.next_id);
    if (!second) return std::unexpected(second.error());
    Table& changed = after.tables.edit(id);
    changed.version = second->version = after.version;
    rows = second->rows;
    changed.second = {std::move(*second)};
    changed.second_state = IndexState::delete_only;
    if (const auto free = none_is_moving(before, after); !free) return std::unexpected(free.error());
    if (const auto free = leaves_migration_alone(before, after); !free) return std::unexpected(free.error());
    return true;
  });
  if (!added) return std::unexpected(added.error());
  return Rebuild{id, rows};
}

Result<void> SchemaChanger::set_second(Rebuild rebuild, IndexState state) {
  return alter(
      rebuild.table,
      [&](Table& t, uint64_t) { return rebuild.owns(t) && !t.second.empty() && std::exchange(t.second_state, state) != state; },
      {});
}

/// The table's version all the while: nobody has let go of what is filled.
Result<uint64_t> SchemaChanger::fill_second(Rebuild rebuild) {
  const uint64_t id = rebuild.table;
  const auto now = [&] {
    const auto schema = gateway_.schema();
    return schema->tables.contains(id) && rebuild.owns(schema->tables.at(id)) ? schema->tables.at(id) : Table{};
  };
  if (has_exchanged(now())) return now().version;
  if (auto done = set_second(rebuild, IndexState::write_only); !done) return std::unexpected(done.error());
  const auto schema = gateway_.schema();
  const Table table = now();
  if (has_exchanged(table)) return table.version;
  if (table.second.empty() || table.second_state != IndexState::write_only) return given_up();
  const auto guard = [&]() -> Result<void> {
    if (auto held = gateway_.ensure_lease(); !held) return held;
    return now().version == table.version ? Result<void>{} : given_up();
  };
  const auto watch = resumed("rebuild of " + table.name, table, 1, guard, table.second.front().rows, table.version);
  const auto filled = watch ? backfill_second(kv_, *schema, table, options_.backfill_rows, *watch) : std::unexpected(watch.error());
  if (!filled && !has_exchanged(now())) return std::unexpected(filled.error());  // else another gateway was faster
  return table.version;
}

Result<void> SchemaChanger::exchange(Rebuild rebuild, uint64_t filled) {
  bool exchanged = false;
  const auto edit = [&](Table& t, uint64_t) {
    exchanged = t.rows == rebuild.rows;
    if (exchanged || t.version != filled || t.second.empty()) return false;
    Table old = std::exchange(t, Table{t.second.front()});
    old.second.clear();
    t.second = {std::move(old)};
    t.second_state = IndexState::write_only;
    return exchanged = true;
  };
  if (auto done = alter(rebuild.table, edit, {}); !done) return done;
  return exchanged ? Result<void>{} : given_up();
}

/// Down the ladder, as an index. What is dropped is what was looked at: after an exchange the second one is what was the table.
Result<void> SchemaChanger::drop_second(Rebuild rebuild) {
  const uint64_t id = rebuild.table;
  return with_attempts(change_attempts_max, [&](int) -> Attempted<> {
    if (auto done = set_second(rebuild, IndexState::delete_only); !done) return done;
    const auto schema = gateway_.schema();
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end() || table->second.second.empty() || !rebuild.owns(table->second)) return {};
    bool dropped = false;
    const auto edit = [&](Table& t, uint64_t) {
      dropped = t.version == table->second.version && t.second_state == IndexState::delete_only;
      if (dropped) t.second.clear();
      return dropped;
    };
    if (auto done = alter(id, edit, row_and_index_spans(table->second.second.front())); !done) return done;
    if (dropped) return {};
    return schema_keeps_changing();
  });
}

}  // namespace ddb::sql
