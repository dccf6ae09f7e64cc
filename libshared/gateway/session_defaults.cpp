#include "gateway/session_defaults.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

namespace {

const Bytes defaults_key = Bytes{session_defaults_key};

struct Read {
  std::vector<SessionDefaults> all;
  Revision revision;
};

Result<Read> read(env::Meta& meta) {
  const auto found = meta.range(defaults_key, {});
  if (!found) return std::unexpected(found.error());
  if (found->entries.empty()) return Read{};
  auto all = codec::decode<std::vector<SessionDefaults>>(found->entries.front().value);
  if (!all) return fail(Code::bad_data, "metadata key " + defaults_key + " does not hold what it should");
  return Read{*std::move(all), found->entries.front().mod_revision};
}

}  // namespace

void SessionDefaults::set(std::string_view name, std::optional<std::string_view> value) {
  std::erase_if(settings, [&](const Setting& setting) { return sql::same_name(setting.name, name); });
  if (value) settings.push_back({std::string{name}, std::string{*value}});
}

Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta) {
  auto now = read(meta);
  return now ? Result<std::vector<SessionDefaults>>{std::move(now->all)} : std::unexpected(now.error());
}

Result<void> change_defaults(env::Meta& meta, const std::function<void(std::vector<SessionDefaults>&)>& change) {
  for (;;) {
    auto now = read(meta);
    if (!now) return std::unexpected(now.error());
    const auto before = now->all;
    change(now->all);
    std::erase_if(now->all, [](const SessionDefaults& one) { return one.settings.empty(); });
    if (now->all == before) return {};
    const auto changed = meta.txn({{defaults_key, now->revision}},
                                  {{.key = defaults_key, .value = codec::encode(now->all), .end = {}, .lease = {}}});
    if (!changed) return std::unexpected(changed.error());
    if (changed->succeeded) return {};
  }
}

SessionDefaults& defaults_for(std::vector<SessionDefaults>& all, const std::string& database, const std::string& role) {
  const auto found =
      std::ranges::find_if(all, [&](const SessionDefaults& one) { return one.database == database && one.role == role; });
  return found == all.end() ? all.emplace_back(database, role) : *found;
}

std::vector<SessionDefaults::Setting> settings_of(const std::vector<SessionDefaults>& all, std::string_view database,
                                                  std::string_view role) {
  SessionDefaults mine;
  const auto add = [&](std::string_view of_database, std::string_view of_role) {
    for (const SessionDefaults& one : all)
      if (one.database == of_database && one.role == of_role)
        for (const auto& [name, value] : one.settings) mine.set(name, value);
  };
  add({}, {});
  add(database, {});
  add({}, role);
  add(database, role);
  return std::move(mine.settings);
}

}  // namespace ddb::gateway
