#include "sql/session/pending_access.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <utility>

#include "sql/access/grants.hpp"
#include "sql/catalog/definition_locks.hpp"

namespace ddb::sql {

namespace {

Schema with_views(Schema schema, const std::vector<View>& views) {
  for (const View& view : views) schema.views[view.id] = view;
  return schema;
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
  for (size_t i = 0; const auto& [text, kind, role, database, views] : changes_) {
    own_before(i++);
    if (database || (kind == AccessKind::roles && *elsewhere)) continue;
    if (rights->role() != role) rights = privileges_.rights_of(role);
    if (!rights) return std::unexpected(rights.error());
    const ParsedStatement s = parse_statement(text);
    const Bytes salt = kind == AccessKind::roles ? new_password_salt() : Bytes{};
    if (kind == AccessKind::roles && salt.empty()) return fail(Code::failed, "the system has no random numbers");
    const auto apply_in = [&](const Schema& schema) {
      return apply(s, {.schema = schema, .roles = *elsewhere ? **elsewhere : access, .rights = *rights, .salt = salt}, access,
                   sqlstate);
    };
    auto applied = apply_in(after);
    // The transaction may have dropped or renamed an object since.
    const auto is_missing = [&] { return !applied && (sqlstate == "42P01" || sqlstate == "3F000"); };
    if (is_missing()) sqlstate.clear(), applied = apply_in(with_views(after, views));
    if (is_missing()) sqlstate.clear(), applied = apply_in(*catalog_.schema());
    if (!applied) return applied;
  }
  own_before(SIZE_MAX);
  return {};
}

}  // namespace ddb::sql
