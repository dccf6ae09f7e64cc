#include "sql/session/pending_access.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sql/access/grants.hpp"
#include "sql/catalog/definition_locks.hpp"

namespace ddb::sql {

namespace {

/// The table with its names, and the ids that it has after its rebuilds, some of which may have been rolled back. Nullopt: it is gone.
std::optional<Table> after_rebuilds(const Table& table, const std::vector<Successor>& rebuilt, const Schema& after) {
  constexpr uint32_t dropped_column = INT32_MAX;
  if (after.tables.contains(table.id)) return table;
  for (const Successor& next : rebuilt) {
    if (next.of != table.id) continue;
    Table copy = table;
    copy.id = next.id;
    for (Column& column : copy.columns)
      column.id = next.columns.contains(column.id) ? next.columns.at(column.id) : dropped_column;
    if (auto last = after_rebuilds(copy, rebuilt, after)) return last;
  }
  return std::nullopt;
}

}  // namespace

Bytes new_password_salt() {
  constexpr int salt_bytes = 16;
  Bytes salt(salt_bytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), salt_bytes) != 1) salt.clear();
  return salt;
}

void PendingAccess::note_definition(const ParsedStatement& s, const Schema& drafted,
                                    const std::shared_ptr<const Schema>& committed) {
  const auto after = txn_.present_schema();
  if (s.head.kind == StatementKind::create && !s.head.object.empty()) {
    if (!committed_) committed_ = committed;
    const std::string& name = s.head.object.back();
    const auto has_it = [&](const Schema& schema) {
      return schema.find_table(name) != nullptr || schema.find_view(name) != nullptr;
    };
    if (!has_it(drafted) && has_it(*after))
      creators_.try_emplace(to_lower(name), Creator{.earlier_changes = changes_.size()}).first->second.role = privileges_.role();
  }
  const uint64_t id = s.head.kind == StatementKind::alter ? object_changed_by(s, drafted) : 0;
  if (drafted.tables.contains(id) && after->tables.contains(id))
    note_rename(drafted.tables.at(id).name, after->tables.at(id).name);
}

void PendingAccess::note_rename(std::string_view from, std::string_view to) {
  if (const auto creator = creators_.find(to_lower(from)); creator != creators_.end()) creators_[to_lower(to)] = creator->second;
}

void PendingAccess::note_rebuild(const Schema& before, const Schema& after) {
  std::ranges::move(successors(before, after), std::back_inserter(rebuilt_));
}

void PendingAccess::change_savepoints(StatementKind kind, const std::string& name) {
  if (kind == StatementKind::savepoint) return savepoints_.set(name, changes_.size());
  if (kind == StatementKind::release) return savepoints_.release(name);
  if (const size_t* const kept = savepoints_.roll_back_to(name)) changes_.resize(*kept);
  for (auto& [object, creator] : creators_) creator.earlier_changes = std::min(creator.earlier_changes, changes_.size());
}

void PendingAccess::clear() {
  changes_.clear();
  savepoints_.clear();
  committed_.reset();
  creators_.clear();
  rebuilt_.clear();
}

bool PendingAccess::has_work() const {
  if (!changes_.empty() || (creators_.empty() && rebuilt_.empty())) return !changes_.empty();
  const auto access = catalog_.schema()->access;
  const auto gets_grants = [&](const auto& made) {
    return made.second.role != everybody || (access && !access->defaults.empty());
  };
  return std::ranges::any_of(creators_, gets_grants) || (access && !rebuilt_.empty());
}

/// Objects that are gone keep their ids, and are added to `dropped`.
Result<Schema> PendingAccess::with_present_ids(const Schema& named, const Schema& after, std::set<uint64_t>& dropped) const {
  Schema objects;
  for (const auto& [id, table] : named.tables) {
    if (after.tables.contains(id)) {
      objects.tables.share(named.tables, id);
      continue;
    }
    const Table present = after_rebuilds(table, rebuilt_, after).value_or(table);
    objects.tables.emplace(present.id, present);
    if (after.tables.contains(present.id)) continue;
    dropped.insert(id);
    const auto committed = catalog_.schema();
    const Table *const namesake = after.find_table(table.name), *const of_others = committed->find_table(table.name);
    if (namesake != nullptr &&
        (txn_.present_schema()->tables.contains(id) || (of_others != nullptr && of_others->id == namesake->id)))
      return fail(Code::conflict, "another transaction has replaced table " + table.name, "restart the transaction");
  }
  for (auto [id, view] : named.views) {
    // CREATE OR REPLACE and rebuilds drop a view, and create it again.
    if (const View* const renewed = after.views.contains(id) ? nullptr : after.find_view(view.name)) view.id = renewed->id;
    if (!after.views.contains(view.id)) dropped.insert(id);
    objects.views.emplace(view.id, view);
  }
  return objects;
}

Result<void> PendingAccess::apply_to(const Schema& after, Access& access, std::string& sqlstate) const {
  inherit_access(rebuilt_, after, access);
  std::multimap<size_t, std::pair<uint64_t, uint64_t>> created;  // objects and their creators, by the changes before them
  for (const auto& [name, creator] : creators_) {
    const Table* const table = after.find_table(name);
    const View* const view = after.find_view(name);
    if (table != nullptr && !committed_->tables.contains(table->id))
      created.insert({creator.earlier_changes, {table->id, creator.role}});
    if (view != nullptr && !committed_->views.contains(view->id))
      created.insert({creator.earlier_changes, {view->id, creator.role}});
  }
  const auto own_before = [&](size_t change) {
    for (auto one = created.begin(); one != created.end() && one->first <= change; one = created.erase(one))
      own(access, after, {one->second.first}, one->second.second);
  };
  Result<Rights> rights;
  const auto elsewhere = settings_.options.roles != nullptr ? settings_.options.roles->access() : nullptr;
  if (!elsewhere) return std::unexpected(elsewhere.error());
  for (size_t i = 0; const auto& [text, kind, role, database, objects] : changes_) {
    own_before(i++);
    if (database || (kind == AccessKind::roles && *elsewhere)) continue;
    if (rights->role() != role) rights = privileges_.rights_of(role);
    if (!rights) return std::unexpected(rights.error());
    const ParsedStatement s = parse_statement(text);
    const Bytes salt = kind == AccessKind::roles ? new_password_salt() : Bytes{};
    if (kind == AccessKind::roles && salt.empty()) return fail(Code::failed, "the system has no random numbers");
    std::set<uint64_t> dropped;
    const auto named = objects ? with_present_ids(*objects, after, dropped) : Schema{};
    if (!named) return std::unexpected(named.error());
    rights->add_own(std::move(dropped));  // the statement was checked when it ran
    const AccessRoom room{
        .schema = objects ? *named : after, .roles = *elsewhere ? **elsewhere : access, .rights = *rights, .salt = salt};
    if (auto applied = apply(s, room, access, sqlstate); !applied) return applied;
  }
  own_before(SIZE_MAX);
  return {};
}

}  // namespace ddb::sql
