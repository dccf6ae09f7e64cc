#include "sql/constraint/foreign_key_checks.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <unordered_set>

#include "base/rule.hpp"
#include "codec/row.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::sql {
namespace {

constexpr size_t together_max = 500;         // parents of one query
constexpr size_t found_together_max = 4096;  // parents of one round trip
constexpr int depth_max = 12;                // of actions that run within each other, each on the stack of the one before
constexpr int scans_max = 8;                 // of one child table for one statement
constexpr size_t looked_up_max = 10'000;     // keys of one query by an index, which reads all of the table for many more

std::vector<ValueView> pick(const RowView& row, const std::vector<size_t>& columns) {
  std::vector<ValueView> out;
  for (const size_t column : columns) out.push_back(row.values[column]);
  return out;
}
bool any_null(const std::vector<ValueView>& values) {
  return std::ranges::any_of(values, [](const ValueView& v) { return codec::is_null(v); });
}
bool same(const std::vector<ValueView>& a, const std::vector<ValueView>& b) { return std::ranges::equal(a, b, codec::identical); }
std::vector<Value> owned(const std::vector<ValueView>& values) {
  std::vector<Value> out;
  for (const auto& value : values) out.push_back(codec::to_owned(value));
  return out;
}
std::vector<ValueView> views(const std::vector<Value>& values) {
  std::vector<ValueView> out;
  for (const auto& value : values) out.push_back(codec::to_view(value));
  return out;
}

/// FK4: the child rows that have come to refer to the parent's key since it went.
template <class NewerRows>
std::span<const std::vector<Value>> newer_children(const NewerRows& newer, const ConstraintKeys::Key& parent) {
  const auto found = newer.find(parent);
  if (found == newer.end()) return {};
  return found->second;
}

/// What demand() put away, borrowed from there.
Result<std::vector<ValueView>> unpack(const Bytes& values) {
  codec::RowReader row;
  if (auto opened = row.open(values); !opened) return std::unexpected(opened.error());
  std::vector<ValueView> out;
  for (uint32_t i = 0; i < row.cells(); ++i) {
    const auto cell = row.cell(i);
    if (!cell) return std::unexpected(cell.error());
    out.push_back(*cell);
  }
  return out;
}

/// The parent whose key is ?1, ?2...
std::string is_parent(const ForeignKey& key) {
  std::string out;
  for (size_t i = 0; i < key.parent_columns.size(); ++i)
    out += fmt::format("{}{} = ?{}{}", i > 0 ? " AND " : "", quote_name(key.parent->columns[key.parent_columns[i]].name), i + 1,
                       key.collate(i));
  return out;
}

/// Child rows that hold these values as ?1, ?2...: compared as SQLite does, with the parent's affinity and collation.
std::string refers(const ForeignKey& key, const std::vector<ValueView>& values) {
  std::string out;
  for (size_t i = 0; i < key.child_columns.size(); ++i) {
    const Column& child = key.child->columns[key.child_columns[i]];
    const Column& parent = key.parent->columns[key.parent_columns[i]];
    const bool number = std::holds_alternative<int64_t>(values[i]) || std::holds_alternative<double>(values[i]);
    const bool converts = number && child.affinity < Affinity::numeric && parent.affinity >= Affinity::numeric;  // '1.0' into 1
    std::string value = "?" + std::to_string(i + 1);
    // SQLite would make a real of a decimal with a point, which rounds it above 2^53.
    if (child.affinity == Affinity::integer && parent.collation == Collation::decimal && !number)
      value = fmt::format("CAST({0} AS INTEGER) AND CAST({1} AS TEXT) = {0}", value, quote_name(child.name));
    if (converts) value.insert(0, "CAST(").append(" AS NUMERIC)");
    if (const KeyColumn part = key.parent_part(i); part.collation != child.collation) value += collate_clause(part);
    if (!out.empty()) out += " AND ";
    out.append(quote_name(child.name)).append(" = ").append(value);
  }
  return out + and_condition(key);
}

std::string read_name(const ForeignKey& key, const Table& table) {
  return quote_name(key.beyond ? std::string{internal::beyond_table} + std::to_string(table.id) : table.name);
}

/// `values` are those of the key, if the role may read them.
std::unexpected<Error> violated_key(const ForeignKey& key, Cause cause, std::string hint, std::span<const Value> values = {}) {
  ErrorFacts facts{.table = key.child->name, .parent = key.parent_name};
  for (const size_t column : key.child_columns) facts.columns.push_back(key.child->columns[column].name);
  for (size_t i = 0; key.parent != nullptr && !key.mismatch && i < key.parent_columns.size(); ++i)
    facts.parent_columns.push_back(key.parent->columns[key.parent_columns[i]].name);
  for (const Value& value : values) facts.values.push_back(shown(value));
  return std::unexpected(
      Error{SqlState::foreign_key_violation, "FOREIGN KEY constraint failed", std::move(hint)}.with(cause, std::move(facts)));
}

std::unexpected<Error> restricts(const ForeignKey& key) {
  return violated_key(
      key, Cause::restricted_parent,
      "table " + key.child->name + " refers to a row of " + key.parent_name + ", which it keeps as it is (RESTRICT)");
}

std::unexpected<Error> half_null(const ForeignKey& key) {
  return violated_key(key, Cause::partly_null_key, "table " + key.child->name + " has a key that is partly NULL (MATCH FULL)");
}

std::unexpected<Error> no_parent(const ForeignKey& key) {
  const std::string name = "main." + key.parent_name;
  Error error = no_such_table(name).with(Cause::no_such_table, {.name = name, .table = key.child->name});
  error.hint = "table " + key.child->name + " refers to it (PRAGMA foreign_keys=OFF loads tables in any order)";
  return std::unexpected(std::move(error));
}

/// The parent's table, or its key.
std::unexpected<Error> not_there(const ForeignKey& key) { return key.parent == nullptr ? no_parent(key) : key_mismatch(key); }

/// What the parent is found by is all of its row's key.
bool refers_to_rows(const ForeignKey& key) {
  const std::vector<KeyColumn>& parts = key.parent->key_columns();
  return !key.beyond && parts.size() == key.parent_columns.size() && std::ranges::all_of(parts, [&](const KeyColumn& part) {
    return std::ranges::any_of(key.parent_columns, [&](size_t at) { return key.parent->columns[at].id == part.column; });
  });
}

/// `prefix`, and the child's values as these parts of a key. Nullopt: the parts are not the parent's columns, or SQLite would convert a value.
std::optional<Bytes> parent_key(const ForeignKey& key, Bytes prefix, const std::vector<KeyColumn>& parts,
                                const std::vector<ValueView>& values) {
  if (parts.size() != values.size()) return std::nullopt;
  std::vector<ValueView> ordered(parts.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const Column& column = key.parent->columns[key.parent_columns[i]];
    const auto part = std::ranges::find(parts, column.id, &KeyColumn::column);
    const bool is_text = std::holds_alternative<std::string_view>(values[i]);
    const bool converts = is_text ? column.affinity >= Affinity::numeric : column.affinity == Affinity::text;
    if (part == parts.end() || converts || !finds_equal(*part, collation_name(key.parent_part(i)))) return std::nullopt;
    if (part->collation == Collation::of_type && other_collation_version(*key.parent) != nullptr) return std::nullopt;
    ordered[static_cast<size_t>(part - parts.begin())] = values[i];
  }
  if (append_parts(prefix, parts, ordered) || prefix.size() > env::user_key_bytes_max) return std::nullopt;
  return prefix;
}

/// The key of the parent's row if refers_to_rows(), else of its entry in a unique index.
std::optional<Bytes> parent_key(const ForeignKey& key, const std::vector<ValueView>& values) {
  if (key.parent == nullptr || key.mismatch || key.beyond) return std::nullopt;
  if (refers_to_rows(key)) return parent_key(key, row_prefix(*key.parent), key.parent->key_columns(), values);
  for (const Index& index : key.parent->indexes) {
    if (!index.unique || index.state != IndexState::public_ || !index.has_entries() || index.has_expressions()) continue;
    if (auto entry = parent_key(key, index_prefix(*key.parent, index), index.columns, values)) return entry;
  }
  return std::nullopt;
}

/// The name that SET CONSTRAINTS knows it by, in lower case. A generated name begins with the table's, which includes its schema.
std::string client_name_of(const ForeignKey& key) {
  if (!key.name.empty()) return to_lower(key.name);
  const std::string generated = named_constraints(*key.child, {key}).back().name;
  return to_lower(generated.substr(key.child->name.find('.') + 1));
}

}  // namespace

/// Either side has the values: who may read one of them knows them.
std::unexpected<Error> ForeignKeyChecks::lacks_parent(const ForeignKey& key, const std::vector<Value>& values) const {
  const auto may_tell = [&](const Table& table, const std::vector<size_t>& columns) {
    return std::ranges::all_of(columns, [&](size_t at) { return may_tell_(table, table.columns[at].id); });
  };
  const bool told = !may_tell_ || may_tell(*key.child, key.child_columns) || may_tell(*key.parent, key.parent_columns);
  std::string wanted;
  for (size_t i = 0; i < values.size(); ++i)
    wanted += (i == 0 ? "" : " and ") + key.parent->columns[key.parent_columns[i]].name + (told ? " " + shown(values[i]) : "");
  const std::string_view more =
      key.beyond ? " in the other schema of the migration that is open" : " (PRAGMA foreign_keys=OFF loads rows in any order)";
  return violated_key(key, Cause::no_parent_row,
                      "table " + key.parent->name + " has no row with " + wanted + ", which " + key.child->name + " refers to" +
                          std::string{more},
                      std::span{values}.first(told ? values.size() : 0));
}

void ForeignKeyChecks::use_schema(const Schema& schema) {
  unread_ = &schema;
  if (immediate_.empty()) return;
  std::set<std::string> kept;
  for (const ForeignKey& key : foreign_keys(schema))
    if (std::string name = client_name_of(key); immediate_.contains(name)) kept.insert(std::move(name));
  immediate_ = std::move(kept);
}

/// The name comes without its schema. If several keys have it, all wait, so that no valid transaction fails.
bool ForeignKeyChecks::is_immediate(const ForeignKey& key) const {
  if (immediate_.empty() || key.beyond) return false;
  const std::string name = client_name_of(key);
  const auto has_name = [&](const auto& entry) { return !entry.second.beyond && client_name_of(entry.second) == name; };
  return immediate_.contains(name) && std::ranges::count_if(index_->keys, has_name) == 1;
}

void ForeignKeyChecks::read_keys() {
  if (unread_ == nullptr) return;
  const Schema& schema = *std::exchange(unread_, nullptr);
  const bool has_ids = !deferred_.empty() || !demands_.empty() || !gone_.empty() || suspended_ > 0;
  index_ = has_ids ? std::make_shared<const ForeignKeyIndex>(schema, index_.get()) : schema.derived<ForeignKeyIndex>();
  std::erase_if(gone_.latest, [&](const Gone& gone) { return !index_->keys.contains(gone.key); });
}

void ForeignKeyChecks::on_change(uint64_t table, const RowView* before, const RowView* after, bool beyond) {
  read_keys();
  const auto roles = index_->by_table[beyond].find(table);
  if (roles == index_->by_table[beyond].end()) return;
  if (held_ != nullptr) return note(held_->add({table, before, after, beyond}, spill_));
  for (const KeyId& id : roles->second.as_child) {
    const ForeignKey& key = index_->keys.at(id);
    if (before != nullptr && !restricted_.empty() && key.condition.empty()) {
      const auto left = pick(*before, key.child_columns);
      if (!any_null(left) && (after == nullptr || !same(left, pick(*after, key.child_columns))))
        leave_parent(id, key, *before, left);
    }
    if (after == nullptr) continue;
    auto values = pick(*after, key.child_columns);
    if (key.full && any_null(values) && !std::ranges::all_of(values, [](const ValueView& v) { return codec::is_null(v); }))
      broken_ = half_null(key);
    // Other columns decide whether a partial key holds for the row. FK1 is checked with its condition.
    if (any_null(values) || (before != nullptr && key.condition.empty() && same(values, pick(*before, key.child_columns))))
      continue;
    if (key.parent == nullptr || key.mismatch) {
      if (!lacking_) lacking_ = id;
      demand(id, std::move(values));
    } else {
      if (!gone_.keys.empty() && DDB_KEEPS("FK4")) {
        const Demand parent{id, folded(key, values)};
        if (has(gone_.keys, parent)) gone_.newer[parent].push_back(identity(*key.child, *after));
      }
      if (DDB_KEEPS("FK2")) demand(id, std::move(values));
    }
  }
  // Who refers to the row cannot be told.
  for (const KeyId& id : roles->second.as_mismatch) {
    const ForeignKey& key = index_->keys.at(id);
    if (before == nullptr || (after != nullptr && same(pick(*before, key.parent_columns), pick(*after, key.parent_columns))))
      continue;
    broken_ = key_mismatch(key);
  }
  // SQLite's order: the constraint that came last acts first.
  const auto& as_parent = roles->second.as_parent;
  for (size_t i = 0; i < as_parent.size(); ++i) {
    const KeyId& id = as_parent[as_postgres_ ? i : as_parent.size() - 1 - i];
    const ForeignKey& key = index_->keys.at(id);
    if (before == nullptr) continue;
    auto old = pick(*before, key.parent_columns);
    auto now = after == nullptr ? std::vector<ValueView>{} : pick(*after, key.parent_columns);
    const bool follows_text = assign_ && key.on_update == KeyAction::cascade;
    if (any_null(old) || (after != nullptr && (follows_text ? same(old, now) : folded(key, old) == folded(key, now)))) continue;
    const KeyAction action = after == nullptr ? key.on_delete : key.on_update;
    const Demand parent{id, folded(key, old)};
    gone_.newer.erase(parent);
    if (action != KeyAction::no_action) note(gone_.keys.insert(parent, spill_));
    if (action == KeyAction::restrict_ && !as_postgres_) note(restricted_.insert(parent, spill_));
    if (gone_.latest.size() >= constraint_batch_size(spill_)) note(spill_gone());
    gone_.latest.push_back({id, owned(old), owned(now)});
  }
}

Result<void> ForeignKeyChecks::catch_up(const HeldChanges& held) {
  read_keys();
  std::map<std::pair<uint64_t, bool>, const Table*> tables;
  for (const auto& [id, key] : index_->keys)
    for (const Table* const table : {key.child, key.parent})
      if (table != nullptr) tables.emplace(std::pair{table->id, key.beyond}, table);
  return held.for_each([&](const HeldChanges::Change& change) -> Result<void> {
    const auto known = tables.find({change.table, change.beyond});
    const RowView& row = *(change.before != nullptr ? change.before : change.after);
    if (known != tables.end() && known->second->columns.size() != row.values.size())
      return fail(SqlState::object_in_use, "table " + known->second->name + " was altered while a statement changed its rows");
    on_change(change.table, change.before, change.after, change.beyond);
    return {};
  });
}

void ForeignKeyChecks::note(const Result<void>& result) {
  if (!result) broken_ = result;
}

bool ForeignKeyChecks::has(const ConstraintKeys& keys, const Demand& key) {
  const auto found = keys.contains(key);
  if (!found) broken_ = std::unexpected(found.error());
  return found.value_or(false);
}

Result<void> ForeignKeyChecks::spill_gone() {
  if (gone_.earlier == nullptr) gone_.earlier = std::make_unique<SpillQueue>(MemoryUse::transaction);
  for (const Gone& gone : std::exchange(gone_.latest, {})) {
    Bytes key;
    append_constraint(key, gone.key);
    if (auto pushed = gone_.earlier->push({key + pack_values(gone.before), pack_values(gone.after)}); !pushed) return pushed;
  }
  return {};
}

/// The next batch of what spill_gone() has written, without constraints that were dropped since.
Result<std::vector<ForeignKeyChecks::Gone>> ForeignKeyChecks::take_gone(SpillQueue& from) {
  read_keys();
  std::vector<Gone> batch;
  while (!from.empty() && batch.size() < constraint_batch_size(spill_)) {
    auto pair = from.pop();
    if (!pair) return std::unexpected(pair.error());
    const KeyId id = take_constraint(pair->key);
    auto before = unpack_values(pair->key);
    auto after = unpack_values(pair->value);
    if (!before || !after) return std::unexpected((before ? after : before).error());
    if (index_->keys.contains(id)) batch.push_back({id, *std::move(before), *std::move(after)});
  }
  return batch;
}

/// FK5. Who has come to refer to the key since means a parent in the old one's place.
void ForeignKeyChecks::leave_parent(KeyId id, const ForeignKey& key, const RowView& child, const std::vector<ValueView>& values) {
  const std::pair<KeyId, Bytes> parent{id, folded(key, values)};
  if (!restrained_ || !has(restricted_, parent)) return;
  const auto newer = gone_.newer.find(parent);
  if (newer != gone_.newer.end() && std::ranges::find(newer->second, identity(*key.child, child)) != newer->second.end()) return;
  if (DDB_KEEPS("FK5")) restrained_ = restricts(key);
}

void ForeignKeyChecks::demand(KeyId key, std::vector<ValueView> values) {
  note(demands_.insert({key, codec::encode_row(0, values)}, spill_));
}

Result<void> ForeignKeyChecks::end_statement(const RunAction& run, bool defer_all, const FindParents& find) {
  defers_all_ = defer_all;
  if (!gone_.empty() || !demands_.empty()) read_keys();
  if (auto free = end_run(); !free) return free;
  if (auto acted = act_on_gone(run); !acted) return acted;
  if (!broken_) return std::exchange(broken_, {});
  // A load may bring the table yet, or the index that makes its columns a key.
  if (const auto lacking = std::exchange(lacking_, {}); lacking && !defer_all) return not_there(index_->keys.at(*lacking));
  if (demands_.empty()) return {};
  read_keys();
  return std::exchange(demands_, {}).for_each_batch(spill_, [&](const auto& batch) { return check_or_defer(batch, find); });
}

Result<void> ForeignKeyChecks::check_or_defer(const std::set<Demand>& demands, const FindParents& find) {
  std::set<Demand> now;
  const ForeignKey* last = nullptr;
  bool waits = false;
  for (const Demand& demand : demands) {
    const auto known = index_->keys.find(demand.first);
    if (known == index_->keys.end()) continue;  // a trigger has dropped it
    const ForeignKey& key = known->second;
    if (std::exchange(last, &key) != &key)
      waits = defers_all_ || ((key.deferred || (defers_ && key.deferrable)) && !is_immediate(key));
    if (!waits) now.insert(now.end(), demand);
    else if (auto kept = deferred_.insert(demand, spill_); !kept) return kept;
  }
  return check_together(now, find);
}

Result<void> ForeignKeyChecks::act_on_gone(const RunAction& run) {
  ++depth_;
  Result<void> done;
  while (done && !gone_.empty() && (read_keys(), !gone_.empty())) {
    if (gone_.earlier != nullptr) done = spill_gone();
    const GoneParents gone = std::exchange(gone_, {});
    if (gone.earlier == nullptr) done = act_on_all(gone.latest, gone.newer, run);
    while (done && gone.earlier != nullptr && !gone.earlier->empty()) {
      const auto batch = take_gone(*gone.earlier);
      done = batch ? act_on_all(*batch, gone.newer, run) : std::unexpected(batch.error());
    }
  }
  --depth_;
  return done;
}

std::vector<size_t> ForeignKeyChecks::child_columns(uint64_t table) {
  std::vector<size_t> columns;
  if (!involves(table)) return columns;
  for (const KeyId& id : index_->by_table[0].at(table).as_child)
    std::ranges::copy(index_->keys.at(id).child_columns, std::back_inserter(columns));
  return columns;
}

void ForeignKeyChecks::add_parent_rows(uint64_t table, const RowView& row, std::span<const size_t> columns,
                                       std::vector<Bytes>& keys) {
  if (!involves(table)) return;
  const auto is_known = [&](size_t column) { return std::ranges::find(columns, column) != columns.end(); };
  for (const KeyId& id : index_->by_table[0].at(table).as_child) {
    const ForeignKey& key = index_->keys.at(id);
    if (!key.condition.empty()) continue;
    if (key.deferred || (key.deferrable && defers_) || !std::ranges::all_of(key.child_columns, is_known)) continue;
    const auto values = pick(row, key.child_columns);
    auto parent = any_null(values) ? std::nullopt : parent_key(key, values);
    if (parent && refers_to_rows(key)) keys.push_back(*std::move(parent));
  }
}

bool ForeignKeyChecks::involves(uint64_t table) {
  read_keys();
  return index_->by_table[0].contains(table);
}

bool ForeignKeyChecks::acts_at_once(uint64_t parent) {
  read_keys();
  return index_->at_once.contains(parent);
}

std::vector<const ForeignKey*> ForeignKeyChecks::acting_below(uint64_t parent) {
  read_keys();
  std::vector<const ForeignKey*> found;
  std::set<uint64_t> seen{parent};
  for (std::vector<uint64_t> next{parent}; !next.empty();) {
    const uint64_t table = next.back();
    next.pop_back();
    if (!involves(table)) continue;
    for (const KeyId& id : index_->by_table[0].at(table).as_parent) {
      const ForeignKey& key = index_->keys.at(id);
      if (!acts(key)) continue;
      found.push_back(&key);
      if (seen.insert(key.child->id).second) next.push_back(key.child->id);
    }
  }
  return found;
}

/// Where no trigger runs on the way it is enough that the children have followed before the next row of the statement.
Result<void> ForeignKeyChecks::act_now(const RunAction& run, bool defer_all) {
  if (!gone_.empty()) read_keys();
  if (gone_.latest.empty() || depth_ == depth_max) return {};
  const auto shows = index_->at_once.find(index_->keys.at(gone_.latest.front().key).parent->id);
  if (depth_ > 0 && (shows == index_->at_once.end() || !shows->second)) return {};
  defers_all_ = defer_all;
  return act_on_gone(run);
}

void ForeignKeyChecks::expect_deleted(uint64_t table, const RowView& row) {
  read_keys();
  const auto roles = index_->by_table[0].find(table);
  if (roles == index_->by_table[0].end()) return;
  for (const KeyId& id : roles->second.as_parent) {
    const ForeignKey& key = index_->keys.at(id);
    const auto values = pick(row, key.parent_columns);
    const bool changes = key.on_delete != KeyAction::no_action && key.on_delete != KeyAction::restrict_;
    if (changes && !any_null(values) && ParentSet::suits(key)) expected_[id].push_back(owned(values));
  }
}

Result<void> ForeignKeyChecks::fetch_children(const LoadChildren& load) {
  for (int round = 1; !expected_.empty(); ++round) {
    for (auto& [id, parents] : std::exchange(expected_, {})) {
      const ForeignKey& key = index_->keys.at(id);
      const bool go = key.on_delete == KeyAction::cascade;
      const bool indexed = ParentSet::has_index(key);
      std::erase_if(parents, [&](const auto& values) { return !fetched_.emplace(id, folded(key, views(values))).second; });
      if (parents.empty() || all_fetched_.contains(id)) continue;
      if (!indexed && round > scans_max) {  // generations of them, and each would take one more scan
        all_fetched_.insert(id);
        const std::string whole = quote_name(key.child->columns[key.child_columns.front()].name) + " IS NOT NULL";
        if (auto loaded = load(*key.child, whole, go); !loaded) return loaded;
        continue;
      }
      for (auto at = parents.begin(); at != parents.end();) {
        parents_.begin(key);
        for (; at != parents.end() && (!indexed || parents_.size() < looked_up_max); ++at) parents_.add(*at, {});
        if (auto loaded = load(*key.child, parents_.where(), go); !loaded) return loaded;
      }
    }
  }
  return {};
}

void ForeignKeyChecks::forget_children() {
  if (expected_.empty() && fetched_.empty() && all_fetched_.empty()) return;
  expected_.clear();
  fetched_.clear();
  all_fetched_.clear();
}

/// FK5.
Result<void> ForeignKeyChecks::end_run() {
  restricted_.clear();
  const auto restrained = std::exchange(restrained_, {});
  return defers_all_ ? Result<void>{} : restrained;
}

KeyAction ForeignKeyChecks::action_of(const Gone& gone) const {
  const ForeignKey& key = index_->keys.at(gone.key);
  const KeyAction action = gone.after.empty() ? key.on_delete : key.on_update;
  return defers_all_ && action == KeyAction::restrict_ ? KeyAction::no_action : action;  // as SQLite
}

/// In SQLite's order where it may matter, that is where several constraints of one child do different things: one parent after the other.
/// Else all parents of a constraint together.
Result<void> ForeignKeyChecks::act_on_all(const std::vector<Gone>& all, const NewerRows& newer, const RunAction& run) {
  std::map<uint64_t, KeyAction> by_child;
  bool together = all.size() > 1;
  for (const Gone& gone : all) {
    const KeyAction action = action_of(gone);
    if (action != KeyAction::no_action)
      together = together && by_child.try_emplace(gone.key.child, action).first->second == action;
  }
  if (!together) {
    for (const Gone& gone : all)
      if (auto done = act({&gone, 1}, newer, run); !done) return done;
    return {};
  }
  std::vector<std::pair<std::pair<KeyId, bool>, std::vector<Gone>>>
      groups;  // by constraint, and whether the parents were deleted
  for (const Gone& gone : all) {
    const std::pair group{gone.key, gone.after.empty()};
    auto at = std::ranges::find(groups, group, &decltype(groups)::value_type::first);
    if (at == groups.end()) at = groups.insert(at, {group, {}});
    at->second.push_back(gone);
  }
  for (const auto& [group, parents] : groups)
    if (auto done = act(parents, newer, run); !done) return done;
  return {};
}

/// All of one constraint, deleted or updated.
Result<void> ForeignKeyChecks::act(std::span<const Gone> all, const NewerRows& newer, const RunAction& run) {
  if (read_keys(); !index_->keys.contains(all.front().key))
    return {};  // a trigger of an earlier action may have changed the schema
  const ForeignKey& key = index_->keys.at(all.front().key);
  const KeyAction action = action_of(all.front());
  if (action == KeyAction::no_action || action == KeyAction::set_default) {  // it may be the default
    for (const Gone& gone : all)
      if (DDB_KEEPS("FK2.parent")) demand(gone.key, views(gone.before));
  }
  if (action == KeyAction::no_action) return {};
  const bool within = depth_ > 1;  // another action has parents_
  const auto on_children = [&]() -> Result<void> {
    if (all.size() > 1 && !within && ParentSet::suits(key)) return act_together(all, newer, run);
    for (const Gone& gone : all)
      if (auto done = act_alone(gone, newer, run); !done) return done;
    return {};
  };
  if (action != KeyAction::restrict_) return on_children();
  std::vector<std::vector<Value>> parents;
  std::ranges::transform(all, std::back_inserter(parents), &Gone::before);
  return search_children(all.front().key, parents, on_children);
}

/// FK6. `parents`: the keys that `search` looks for.
Result<void> ForeignKeyChecks::search_children(KeyId id, const std::vector<std::vector<Value>>& parents,
                                               const std::function<Result<void>()>& search) {
  if (parents.empty() || !postpone_(id.child, true)) return search();
  auto found = search();
  postpone_(id.child, false);
  if (!DDB_KEEPS("FK6")) return found;
  for (const std::vector<Value>& values : parents)
    if (auto kept = postponed_.insert({id, codec::encode_row(0, views(values))}, spill_); !kept) return kept;
  return found;
}

Result<void> ForeignKeyChecks::check_postponed() {
  auto checked = postponed_.for_each_batch(spill_, [&](const auto& batch) { return check(batch, false); });
  if (checked) postponed_.clear();
  return checked;
}

/// The SET list of ON UPDATE CASCADE.
std::string ForeignKeyChecks::cascade_list(const ForeignKey& key,
                                           const std::function<std::string(size_t place)>& new_value) const {
  std::string out;
  for (size_t i = 0; i < key.child_columns.size(); ++i) {
    const Column &child = key.child->columns[key.child_columns[i]], &parent = key.parent->columns[key.parent_columns[i]];
    out += fmt::format("{}{} = {}", i > 0 ? ", " : "", quote_name(child.name),
                       assign_ ? assign_(new_value(i), parent, child) : new_value(i));
  }
  return out;
}

Result<void> ForeignKeyChecks::act_alone(const Gone& gone, const NewerRows& newer, const RunAction& run) {
  if (read_keys(); !index_->keys.contains(gone.key)) return {};
  const ForeignKey& key = index_->keys.at(gone.key);
  const KeyAction action = action_of(gone);
  const bool deleted = gone.after.empty();
  std::vector<ValueView> parameters = views(gone.before);
  std::string where = refers(key, parameters);
  std::string set;  // empty: the children go
  if (action == KeyAction::set_null || action == KeyAction::set_default) {
    set = set_list(key, deleted);
  } else if (action == KeyAction::cascade && !deleted) {
    for (const Value& value : gone.after) parameters.push_back(codec::to_view(value));
    set = cascade_list(key, [&](size_t place) { return fmt::format("?{}", key.child_columns.size() + place + 1); });
  }
  std::string spared;
  const Demand parent{gone.key, folded(key, views(gone.before))};
  for (const auto& row : newer_children(newer, parent)) {
    std::string marks;
    for (const Value& value : row) {
      parameters.push_back(codec::to_view(value));
      marks += (marks.empty() ? "?" : ", ?") + std::to_string(parameters.size());
    }
    spared += (spared.empty() ? "(" : ", (") + marks + ")";
  }
  if (!spared.empty()) where += " AND (" + identity_names(*key.child) + ") NOT IN (VALUES " + spared + ")";
  if (action == KeyAction::restrict_) return check_restricted(key, where, parameters);
  const bool loaded = all_fetched_.contains(gone.key) || fetched_.contains({gone.key, folded(key, views(gone.before))});
  if (auto done = run({*key.child, where, set, parameters, loaded, depth_}); !done) return done;
  return end_run();
}

Result<void> ForeignKeyChecks::act_together(std::span<const Gone> all, const NewerRows& newer, const RunAction& run) {
  const KeyAction action = action_of(all.front());
  const bool cascades = action == KeyAction::cascade;
  for (auto at = all.begin(); at != all.end() && (read_keys(), index_->keys.contains(at->key));) {
    const ForeignKey& key = index_->keys.at(at->key);
    const size_t most = ParentSet::has_index(key) ? looked_up_max : SIZE_MAX;
    parents_.begin(key);
    // A key that has gone twice may have left children twice.
    bool loaded = true;
    for (; at != all.end() && parents_.size() < most && parents_.add(at->before, at->after); ++at) {
      const std::pair parent{at->key, folded(key, views(at->before))};
      loaded = loaded && (all_fetched_.contains(at->key) || fetched_.contains(parent));
      for (const auto& child : newer_children(newer, parent)) parents_.spare(child);
    }
    const std::string where = parents_.where();
    const std::string set = !cascades                   ? set_list(key, all.front().after.empty())
                            : all.front().after.empty() ? ""
                                                        : cascade_list(key, std::bind_front(&ParentSet::new_value, &parents_));
    const auto done =
        action == KeyAction::restrict_ ? check_restricted(key, where, {}) : run({*key.child, where, set, {}, loaded, depth_});
    if (!done) return done;
    if (auto free = end_run(); !free) return free;
  }
  return {};
}

void ForeignKeyChecks::abandon_statement() {
  if (!gone_.empty() || !gone_.keys.empty()) gone_ = {};
  forget_children();
  demands_.clear();
  if (!broken_) broken_ = {};
  lacking_.reset();
  restricted_.clear();
  if (!restrained_) restrained_ = {};
}

Result<void> ForeignKeyChecks::check_deferred(uint64_t child, const FindParents& find) {
  return deferred_.for_each_batch(spill_, [&](const std::set<Demand>& batch) {
    if (child == 0) return check_together(batch, find);
    std::set<Demand> own;
    std::ranges::copy_if(batch, std::inserter(own, own.end()), [&](const Demand& demand) { return demand.first.child == child; });
    return check(own);
  });
}

Result<void> ForeignKeyChecks::check_immediate() {
  if (immediate_.empty() || deferred_.empty()) return {};
  read_keys();
  std::set<KeyId> ids;
  for (const auto& [id, key] : index_->keys)
    if (is_immediate(key)) ids.insert(id);
  return deferred_.for_each_batch(spill_, [&](const std::set<Demand>& batch) {
    std::set<Demand> due;
    std::ranges::copy_if(batch, std::inserter(due, due.end()), [&](const Demand& demand) { return ids.contains(demand.first); });
    return check(due);
  });
}

void ForeignKeyChecks::end_transaction() {
  abandon_statement();
  deferred_.clear();
  postponed_.clear();
  immediate_.clear();
  defers_ = false;
}

/// K18: usually all parents exist, and one round trip proves it.
Result<void> ForeignKeyChecks::check_together(const std::set<Demand>& demands, const FindParents& find) {
  if (!find || demands.empty() || demands.size() > found_together_max) return check(demands);
  read_keys();
  std::vector<Bytes> rows;
  std::vector<Bytes> entries;
  std::set<Demand> others;
  for (const Demand& demand : demands) {
    const auto known = index_->keys.find(demand.first);
    const auto values = unpack(demand.second);
    auto key = known != index_->keys.end() && values ? parent_key(known->second, *values) : std::nullopt;
    if (key) (refers_to_rows(known->second) ? rows : entries).push_back(*std::move(key));
    else others.insert(demand);
  }
  if (auto checked = check(others); !checked) return checked;  // first, because it may wait
  const auto found = find(std::move(rows), std::move(entries));
  if (!found) return std::unexpected(found.error());
  return *found ? Result<void>{} : check(demands);
}

Result<void> ForeignKeyChecks::check(const std::set<Demand>& demands, bool may_postpone) {
  if (!demands.empty()) read_keys();
  for (auto at = demands.begin(); at != demands.end();) {
    const KeyId id = at->first;
    const auto behind = std::find_if(at, demands.end(), [&](const Demand& demand) { return demand.first != id; });
    const auto known = index_->keys.find(id);
    const auto first = std::exchange(at, behind);
    if (known == index_->keys.end()) continue;  // dropped since, and its table's rows with it
    const ForeignKey& key = known->second;
    if (key.parent == nullptr || key.mismatch) return not_there(key);
    refer_(key.beyond ? Lookup::none : refers_to_rows(key) ? Lookup::by_row_key : Lookup::by_index);
    const auto orphaned = without_parent(key, first, behind);
    refer_(Lookup::none);
    if (!orphaned) return std::unexpected(orphaned.error());
    const auto search = [&] { return check_children(key, *orphaned); };
    if (auto checked = may_postpone ? search_children(id, *orphaned, search) : search(); !checked) return checked;
  }
  return {};
}

/// FK1: of these keys, those that no parent has. Many are looked up together.
Result<std::vector<std::vector<Value>>> ForeignKeyChecks::without_parent(const ForeignKey& key, DemandIterator first,
                                                                         DemandIterator last) {
  std::vector<std::vector<Value>> orphaned;
  const std::string table = place_ + "." + read_name(key, *key.parent);
  const bool one_column = key.parent_columns.size() == 1;
  while (first != last) {
    std::vector<std::vector<Value>> wanted;
    for (; first != last && wanted.size() < together_max; ++first) {
      const auto cells = unpack(first->second);
      if (!cells) return std::unexpected(cells.error());
      wanted.push_back(owned(*cells));
    }
    std::unordered_set<Bytes> there;
    size_t found = 0;
    if (one_column && wanted.size() > 1) {
      const std::string column = quote_name(key.parent->columns[key.parent_columns.front()].name);
      std::string sql = "SELECT " + column;
      sql.append(" FROM ").append(table).append(" WHERE ").append(column).append(key.collate(0)).append(" IN (");
      for (size_t i = 0; i < wanted.size(); ++i) sql += i == 0 ? "?" : ",?";
      const auto query = Query::prepare(db_, sql + ")");
      if (!query) return std::unexpected(query.error());
      for (size_t i = 0; i < wanted.size(); ++i) query->bind(static_cast<int>(i) + 1, codec::to_view(wanted[i].front()));
      int rc = query->step();
      for (; rc == SQLITE_ROW; rc = query->step(), ++found) there.insert(folded(key, {query->column(0)}));
      if (rc != SQLITE_DONE) return std::unexpected(sqlite_error(db_));
      // The parent's key is unique, so as many rows as values leave no value without one.
      if (found == wanted.size()) continue;
    }
    for (std::vector<Value>& values : wanted) {
      if (there.contains(folded(key, views(values)))) continue;
      // What is stored another way in the parent, as '1' and 1 are, only SQLite finds.
      const bool sure = one_column && wanted.size() > 1 && ParentSet::suits(key);
      const auto parent = sure ? Result<bool>{false} : any_row(read_name(key, *key.parent), is_parent(key), views(values));
      if (!parent) return std::unexpected(parent.error());
      if (!*parent) orphaned.push_back(std::move(values));
    }
  }
  return orphaned;
}

/// FK1: nobody refers to these.
Result<void> ForeignKeyChecks::check_children(const ForeignKey& key, const std::vector<std::vector<Value>>& orphaned) {
  const std::string child = read_name(key, *key.child);
  if (orphaned.size() == 1 || !ParentSet::suits(key)) {
    for (const auto& values : orphaned) {
      const auto there = any_row(child, refers(key, views(values)), views(values));
      if (!there) return std::unexpected(there.error());
      if (*there) return lacks_parent(key, values);
    }
    return {};
  }
  const size_t most = ParentSet::has_index(key) ? looked_up_max : SIZE_MAX;
  for (auto at = orphaned.begin(); at != orphaned.end();) {
    parents_.begin(key);
    for (; at != orphaned.end() && parents_.size() < most; ++at) parents_.add(*at, {});
    std::string columns;
    for (const size_t column : key.child_columns) {
      if (!columns.empty()) columns += ", ";
      columns += quote_name(key.child->columns[column].name);
    }
    std::string sql = "SELECT " + columns;
    sql.append(" FROM ").append(place_).append(".").append(child).append(" WHERE ").append(parents_.where()).append(" LIMIT 1");
    const auto query = Query::prepare(db_, sql);
    if (!query) return std::unexpected(query.error());
    const int rc = query->step();
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) return std::unexpected(sqlite_error(db_));
    if (rc == SQLITE_DONE) continue;
    std::vector<ValueView> row;
    for (int i = 0; i < query->columns(); ++i) row.push_back(query->column(i));
    return lacks_parent(key, parents_.key_of(row));
  }
  return {};
}

/// A parent row that others refer to must not go, even if another one with its key has come.
Result<void> ForeignKeyChecks::check_restricted(const ForeignKey& key, const std::string& children,
                                                const std::vector<ValueView>& values) {
  const auto child = any_row(read_name(key, *key.child), children, values);
  if (!child) return std::unexpected(child.error());
  return *child ? restricts(key) : Result<void>{};
}

Result<bool> ForeignKeyChecks::any_row(const std::string& table, const std::string& where, const std::vector<ValueView>& values) {
  auto query = Query::prepare(db_, "SELECT 1 FROM " + place_ + "." + table + " WHERE " + where + " LIMIT 1");
  if (!query) return std::unexpected(query.error());
  for (size_t i = 0; i < values.size(); ++i) query->bind(static_cast<int>(i) + 1, values[i]);
  const int rc = query->step();
  if (rc != SQLITE_ROW && rc != SQLITE_DONE) return std::unexpected(sqlite_error(db_));
  return rc == SQLITE_ROW;
}

}  // namespace ddb::sql
