#include "sql/catalog/session_defaults.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "codec/archive.hpp"
#include "sql/catalog/database_defaults.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

namespace {

const Bytes defaults_key = Bytes{session_defaults_key};
constexpr const char* role_defaults_prefix = "pg/defaults/";

Bytes role_defaults_key(uint64_t role) { return role_defaults_prefix + std::to_string(role); }

struct StoredDefaults {
  std::vector<SessionDefaults> all;
  Revision revision;  // of defaults_key
  bool is_split = false;

  Result<void> read(env::Meta& meta, const Bytes& key, const Bytes& end = {}) {
    const auto found = meta.range(key, end);
    if (!found) return std::unexpected(found.error());
    for (const env::MetaEntry& entry : found->entries) {
      auto some = codec::decode<std::vector<SessionDefaults>>(entry.value);
      if (!some) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
      if (entry.key == defaults_key) revision = entry.mod_revision;
      for (SessionDefaults& one : *some) {
        if (one.settings.empty()) is_split = true;
        else all.push_back(std::move(one));
      }
    }
    return {};
  }

  std::map<Bytes, std::vector<SessionDefaults>> by_key() const {
    std::map<Bytes, std::vector<SessionDefaults>> values;
    values[defaults_key].resize(is_split ? 1 : 0);
    for (const SessionDefaults& one : all)
      values[is_split && one.role_id != everybody ? role_defaults_key(one.role_id) : defaults_key].push_back(one);
    return values;
  }
};

/// nullopt: of all roles.
Result<StoredDefaults> read_stored_defaults(env::Meta& meta, const std::optional<DefaultsRole>& role) {
  StoredDefaults stored;
  auto done = stored.read(meta, defaults_key, role ? Bytes{} : prefix_end(role_defaults_prefix));
  if (done && stored.is_split && role && role->id != everybody) done = stored.read(meta, role_defaults_key(role->id));
  if (!done) return std::unexpected(done.error());
  return stored;
}

std::vector<env::MetaOp> defaults_changes(const StoredDefaults& before, const StoredDefaults& after) {
  std::vector<env::MetaOp> ops;
  auto left = before.by_key();
  for (const auto& [key, value] : after.by_key())
    if (const auto old = left.extract(key); key == defaults_key || !old || old.mapped() != value)
      ops.push_back({key, codec::encode(value), {}, {}});
  for (const auto& [key, value] : left) ops.push_back({key, std::nullopt, {}, {}});
  return ops;
}

Result<void> add_changed_defaults(env::Meta& meta, const std::optional<DefaultsRole>& role,
                                  const std::function<void(std::vector<SessionDefaults>&)>& change, AlsoInMeta& write) {
  const auto before = read_stored_defaults(meta, role);
  if (!before) return std::unexpected(before.error());
  StoredDefaults after = *before;
  change(after.all);
  std::erase_if(after.all, [](const SessionDefaults& one) { return one.settings.empty(); });
  write.compares.push_back({defaults_key, before->revision});
  if (after.all == before->all) return {};
  after.is_split = after.is_split || is_access_split(meta).value_or(false);
  std::ranges::copy(defaults_changes(*before, after), std::back_inserter(write.ops));
  return {};
}

/// nullopt: they concern several.
std::optional<DefaultsRole> role_of_edits(std::span<const DefaultsEdit> edits) {
  const auto is_same = [&](const DefaultsEdit& one) { return one.role.id == edits.front().role.id; };
  return !edits.empty() && std::ranges::all_of(edits, is_same) ? std::optional{edits.front().role} : std::nullopt;
}

void apply_defaults_edits(std::span<const DefaultsEdit> edits, std::vector<SessionDefaults>& all) {
  for (const DefaultsEdit& edit : edits) edit.apply(all);
}

}  // namespace

void DefaultsEdit::apply(std::vector<SessionDefaults>& all) const {
  switch (verb) {
    case Verb::set: defaults_for(all, database, role).set(name, value); break;
    case Verb::reset: defaults_for(all, database, role).set(name, std::nullopt); break;
    case Verb::reset_all: defaults_for(all, database, role).settings.clear(); break;
    case Verb::drop_role: std::erase_if(all, [&](const SessionDefaults& one) { return one.is_of(role); }); break;
    case Verb::rename_role:
      for (SessionDefaults& one : all)
        if (one.is_of(role)) one.role = name, one.role_id = role.id;
  }
}

DefaultsRole DefaultsRole::named(const std::string& name, const Access* roles) {
  const Role* const found = roles != nullptr ? roles->find(name) : nullptr;
  return {name, found != nullptr ? found->id : everybody};
}

void SessionDefaults::set(std::string_view name, std::optional<std::string_view> value) {
  std::erase_if(settings, [&](const Setting& setting) { return same_name(setting.name, name); });
  if (value) settings.push_back({std::string{name}, std::string{*value}});
}

Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta) {
  auto now = read_stored_defaults(meta, std::nullopt);
  return now ? Result<std::vector<SessionDefaults>>{std::move(now->all)} : std::unexpected(now.error());
}

Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta, const DefaultsRole& role) {
  auto now = read_stored_defaults(meta, role);
  return now ? Result<std::vector<SessionDefaults>>{std::move(now->all)} : std::unexpected(now.error());
}

Result<void> change_defaults(env::Meta& meta, const std::optional<DefaultsRole>& role,
                             const std::function<void(std::vector<SessionDefaults>&)>& change) {
  for (;;) {
    AlsoInMeta write;
    if (auto added = add_changed_defaults(meta, role, change, write); !added || write.ops.empty()) return added;
    const auto changed = meta.txn(write.compares, write.ops);
    if (!changed) return std::unexpected(changed.error());
    if (changed->succeeded) return {};
  }
}

Result<void> edit_defaults(env::Meta& meta, std::span<const DefaultsEdit> edits) {
  return change_defaults(meta, role_of_edits(edits), std::bind_front(apply_defaults_edits, edits));
}

Result<void> add_defaults_writes(env::Meta& meta, std::span<const DefaultsEdit> edits, AlsoInMeta& write) {
  if (edits.empty()) return {};
  return add_changed_defaults(meta, role_of_edits(edits), std::bind_front(apply_defaults_edits, edits), write);
}

Result<void> add_renamed_defaults(env::Meta& meta, const std::string& name, const std::string& new_name, AlsoInMeta& write) {
  const auto rename = [&](std::vector<SessionDefaults>& all) {
    std::erase_if(all, [&](const SessionDefaults& one) { return one.database == new_name; });
    for (SessionDefaults& one : all)
      if (one.database == name) one.database = new_name;
  };
  return add_changed_defaults(meta, std::nullopt, rename, write);
}

Result<void> add_restored_defaults(env::Meta& meta, const std::vector<SessionDefaults>& saved, const std::string& name,
                                   const Access& roles, AlsoInMeta& write) {
  const auto fill = [&](std::vector<SessionDefaults>& all) {
    for (const SessionDefaults& one : saved) {
      const DefaultsRole role = DefaultsRole::named(one.role, &roles);
      // The settings of a role that is gone would pass to the next one of its name.
      if (one.role_id != everybody && role.id == everybody) continue;
      SessionDefaults& entry = defaults_for(all, name, role);
      for (const auto& [setting, value] : std::exchange(entry.settings, one.settings)) entry.set(setting, value);
    }
  };
  return saved.empty() ? Result<void>{} : add_changed_defaults(meta, std::nullopt, fill, write);
}

Result<std::vector<env::MetaOp>> restored_defaults(env::Meta& saved, const Access& roles) {
  auto stored = read_stored_defaults(saved, std::nullopt);
  if (!stored) return std::unexpected(stored.error());
  for (SessionDefaults& one : stored->all) one.role_id = DefaultsRole::named(one.role, &roles).id;
  return stored->all.empty() ? std::vector<env::MetaOp>{} : defaults_changes({}, *stored);
}

SessionDefaults& defaults_for(std::vector<SessionDefaults>& all, const std::string& database, const DefaultsRole& role) {
  const auto found =
      std::ranges::find_if(all, [&](const SessionDefaults& one) { return one.database == database && one.is_of(role); });
  SessionDefaults& entry = found == all.end() ? all.emplace_back(database, role.name) : *found;
  entry.role = role.name;
  entry.role_id = role.id;
  return entry;
}

std::vector<SessionDefaults::Setting> settings_of(const std::vector<SessionDefaults>& all, std::string_view database,
                                                  const DefaultsRole& role) {
  SessionDefaults mine;
  const auto add = [&](std::string_view of_database, const DefaultsRole& of_role) {
    for (const SessionDefaults& one : all)
      if (one.database == of_database && one.is_of(of_role))
        for (const auto& [name, value] : one.settings) mine.set(name, value);
  };
  add({}, {});
  add(database, {});
  add({}, role);
  add(database, role);
  return std::move(mine.settings);
}

}  // namespace ddb::sql
