// What ALTER DATABASE and ALTER ROLE ... SET say: how sessions begin that connect from then on. Of the cluster, as roles are.
//
//   metadata key         value
//   pg/defaults          vector<SessionDefaults>; every change compares and writes it
//   pg/defaults/<role>   the entries of one role, once roles have a key each (sql/catalog/stored_access.hpp). Then the first key has
//                        an entry without settings, so that logins to other clusters need no second request
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/meta.hpp"

namespace ddb::gateway {

inline constexpr std::string_view session_defaults_key = "pg/defaults";

struct SessionDefaults {
  struct Setting {
    std::string name;
    std::string value;
    bool operator==(const Setting&) const = default;
    static constexpr auto fields() { return FieldList<&Setting::name, &Setting::value>{}; }
  };

  std::string database;  // empty: any
  std::string role;      // empty: any
  std::vector<Setting> settings = {};

  /// nullopt: there is none any more. Names compare without case.
  void set(std::string_view name, std::optional<std::string_view> value);

  bool operator==(const SessionDefaults&) const = default;
  static constexpr auto fields() {
    return FieldList<&SessionDefaults::database, &SessionDefaults::role, &SessionDefaults::settings>{};
  }
};

/// Errors of all of these: of env::Meta; bad_data.
Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta);
/// May leave out the entries of other roles.
Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta, const std::string& role);
/// `change` is called again where somebody else was faster. Those without settings are forgotten. It may change only the entries of
/// `roles`, and those for any role; an empty list allows all.
Result<void> change_defaults(env::Meta& meta, const std::vector<std::string>& roles,
                             const std::function<void(std::vector<SessionDefaults>&)>& change);
/// Moves the settings of a role to its new name, or forgets them if that is empty.
Result<void> rename_defaults(env::Meta& meta, const std::string& from, const std::string& to);

/// Those for this database and role, which is there already or made.
SessionDefaults& defaults_for(std::vector<SessionDefaults>& all, const std::string& database, const std::string& role);
/// What a session begins with, each setting once: what is said of its role in its database counts most, then its role, then the database.
std::vector<SessionDefaults::Setting> settings_of(const std::vector<SessionDefaults>& all, std::string_view database,
                                                  std::string_view role);

}  // namespace ddb::gateway
