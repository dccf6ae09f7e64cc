// What ALTER DATABASE and ALTER ROLE ... SET say: how sessions begin that connect from then on. Of the cluster, as roles are.
//
//   metadata key         value
//   pg/defaults          vector<SessionDefaults>; every change compares and writes it
//   pg/defaults/<id>     the entries of one role, once roles have a key each (stored_access.hpp). Then the first key has
//                        an entry without settings, so that logins to other clusters need no second request
//
// An entry belongs to a role by its id. Releases before 0.5.0 know only the name, so that follows each rename, and decides in the
// entries that they have written.
//
// A transaction keeps DefaultsEdits. They are applied in the write that publishes its draft of the main database (drafts.hpp).
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/meta.hpp"
#include "sql/parse/access.hpp"

namespace ddb::sql {

struct AlsoInMeta;

inline constexpr std::string_view session_defaults_key = "pg/defaults";

/// Whose settings are meant. Without a name: those for any role.
struct DefaultsRole {
  std::string name{};
  uint64_t id = everybody;  // everybody: no role has the name, as where nobody has to log in

  /// `roles` may be null.
  static DefaultsRole named(const std::string& name, const Access* roles);
  auto operator<=>(const DefaultsRole&) const = default;
  static constexpr auto fields() { return FieldList<&DefaultsRole::name, &DefaultsRole::id>{}; }
};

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
  uint64_t role_id = everybody;  // everybody: `role` decides

  bool is_of(const DefaultsRole& one) const { return role_id != everybody ? role_id == one.id : role == one.name; }
  /// nullopt: there is none any more. Names compare without case.
  void set(std::string_view name, std::optional<std::string_view> value);

  bool operator==(const SessionDefaults&) const = default;
  static constexpr auto fields() {
    return FieldList<&SessionDefaults::database, &SessionDefaults::role, &SessionDefaults::settings, &SessionDefaults::role_id>{};
  }
};

/// What one statement does to the entries of one role, or to those for any role. Applying it twice does no more.
struct DefaultsEdit {
  /// Numbers are stored: never reuse.
  enum class Verb : uint8_t { set = 0, reset = 1, reset_all = 2, rename_role = 3, drop_role = 4 };

  Verb verb = Verb::set;
  DefaultsRole role{};
  std::string database{};
  std::string name{};  // of the setting, or the new one of the role
  std::string value{};

  void apply(std::vector<SessionDefaults>& all) const;
  static constexpr auto fields() {
    return FieldList<&DefaultsEdit::verb, &DefaultsEdit::role, &DefaultsEdit::database, &DefaultsEdit::name,
                     &DefaultsEdit::value>{};
  }
};

/// Errors of all of these: of env::Meta; bad_data.
Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta);
/// May leave out the entries of other roles.
Result<std::vector<SessionDefaults>> read_defaults(env::Meta& meta, const DefaultsRole& role);
/// `change` is called again where somebody else was faster. Those without settings are forgotten. It may change only the entries of
/// `role`, and those for any role; nullopt allows all.
Result<void> change_defaults(env::Meta& meta, const std::optional<DefaultsRole>& role,
                             const std::function<void(std::vector<SessionDefaults>&)>& change);
Result<void> edit_defaults(env::Meta& meta, std::span<const DefaultsEdit> edits);
/// Adds the same to another write, which then fails if the settings change first. Without edits it reads nothing.
Result<void> add_defaults_writes(env::Meta& meta, std::span<const DefaultsEdit> edits, AlsoInMeta& write);
/// The puts that store the settings of a backup in a cluster that keeps its own roles, where those of the same names get them.
Result<std::vector<env::MetaOp>> restored_defaults(env::Meta& saved, const Access& roles);

/// Those for this database and role, which is there already or made.
SessionDefaults& defaults_for(std::vector<SessionDefaults>& all, const std::string& database, const DefaultsRole& role);
/// What a session begins with, each setting once: what is said of its role in its database counts most, then its role, then the database.
std::vector<SessionDefaults::Setting> settings_of(const std::vector<SessionDefaults>& all, std::string_view database,
                                                  const DefaultsRole& role);

}  // namespace ddb::sql
