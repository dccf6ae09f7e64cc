#include "gateway/session_defaults.hpp"

#include <algorithm>
#include <map>

#include "codec/archive.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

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
      values[is_split && one.role_id != sql::everybody ? role_defaults_key(one.role_id) : defaults_key].push_back(one);
    return values;
  }
};

/// nullopt: of all roles.
Result<StoredDefaults> read_stored_defaults(env::Meta& meta, const std::optional<DefaultsRole>& role) {
  StoredDefaults stored;
  auto done = stored.read(meta, defaults_key, role ? Bytes{} : prefix_end(role_defaults_prefix));
  if (done && stored.is_split && role && role->id != sql::everybody) done = stored.read(meta, role_defaults_key(role->id));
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

}  // namespace

DefaultsRole DefaultsRole::named(const std::string& name, const sql::Access* roles) {
  const sql::Role* const found = roles != nullptr ? roles->find(name) : nullptr;
  return {name, found != nullptr ? found->id : sql::everybody};
}

void SessionDefaults::set(std::string_view name, std::optional<std::string_view> value) {
  std::erase_if(settings, [&](const Setting& setting) { return sql::same_name(setting.name, name); });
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
    const auto before = read_stored_defaults(meta, role);
    if (!before) return std::unexpected(before.error());
    StoredDefaults after = *before;
    change(after.all);
    std::erase_if(after.all, [](const SessionDefaults& one) { return one.settings.empty(); });
    if (after.all == before->all) return {};
    after.is_split = after.is_split || sql::is_access_split(meta).value_or(false);
    const auto changed = meta.txn({{defaults_key, before->revision}}, defaults_changes(*before, after));
    if (!changed) return std::unexpected(changed.error());
    if (changed->succeeded) return {};
  }
}

Result<void> rename_defaults(env::Meta& meta, const sql::Role& before, const std::string& to) {
  const DefaultsRole role{before.name, before.id};
  return change_defaults(meta, role, [&](std::vector<SessionDefaults>& known) {
    if (to.empty()) std::erase_if(known, [&](const SessionDefaults& one) { return one.is_of(role); });
    for (SessionDefaults& one : known)
      if (one.is_of(role)) one.role = to, one.role_id = role.id;
  });
}

Result<std::vector<env::MetaOp>> restored_defaults(env::Meta& saved, const sql::Access& roles) {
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

}  // namespace ddb::gateway
