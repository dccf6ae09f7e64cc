// The tables, roles and other objects that saved definitions refer to, so that an undo can tell when they have changed since (J43).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/possible_names.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// True if both are one trigger to PostgreSQL's clients. It is stored once for each of its events.
bool is_same_trigger(const sql::Trigger& one, const sql::Trigger& other);

/// The statements that make an object, with its constraints, indexes, sequences, triggers, policies and rights, in no particular order.
std::multiset<std::string> statements_of(const sql::Schema& schema, const sql::Access& roles, uint64_t id);

/// It does not refer to the schemas that it is given.
class Prerequisites {
 public:
  /// Adds the table, view or type of this stored name, if `saved` has one, with the columns that `text` may name, and their types.
  void add(const sql::Schema& saved, const std::string& name, std::string_view text);
  /// Adds the types, functions and sequences that `text` may name. It may have inlined a function, so the body counts too.
  void add_called_by(const sql::Schema& saved, std::string_view text);
  /// Adds all that `text` may name. That can be too much, but never too little.
  void add_named_by(const sql::Schema& saved, std::string_view text);
  /// Demands that no other trigger has the name of this one. Their stored names may differ, so nothing else refuses that.
  void add_free_name(const sql::Trigger& trigger) { triggers_.push_back(trigger); }
  /// Demands the same for a policy of this table.
  void add_free_name(const std::string& table, const sql::Policy& policy) { policies_.emplace(table, policy.name); }
  /// Demands that a policy of this table, which the undo drops, is still as it was, so that no later change is lost.
  void add_replaced(const std::string& table, const sql::Policy& policy) { replaced_.emplace(table, policy); }
  /// Adds a role of `saved`, if it has one with this id.
  void add_role(const sql::Access& saved, uint64_t id);
  /// Adds the roles that a policy is for.
  void add_roles_of(const sql::Access& saved, const sql::Policy& policy);
  /// Adds all roles that `rights` are for.
  void add_roles_of(const sql::Access& saved, const sql::Access& rights);

  /// The stored names of the relations that were added by name, by their ids.
  std::map<uint64_t, std::string> targets() const;

  /// Says whether the object of this stored name is about to be restored.
  using Returns = std::function<bool(const std::string& name)>;
  /// Returns the first change in words; nullopt: all is as it was. `has_same_ids`: `present` is a later version of the saved schema.
  std::optional<std::string> first_change(const sql::Schema& present, bool has_same_ids, const Returns& returns) const;
  /// The same for the roles.
  std::optional<std::string> first_change(const sql::Access& present, bool has_same_ids) const;

 private:
  struct Column {
    std::string name;
    std::string type;
  };
  struct Object {
    std::string name;
    std::string described;                 // such as "table item"
    std::map<uint32_t, Column> columns{};  // by their ids
    std::string meaning{};                 // of a type or a function: what its users have copied; empty: nothing
    bool is_target = false;
  };

  Object& add(const sql::Schema& saved, uint64_t id, const std::set<sql::PossibleName>& names);

  std::map<uint64_t, Object> objects_;
  std::map<uint64_t, std::string> roles_;
  std::vector<sql::Trigger> triggers_;
  std::multimap<std::string, std::string> policies_;  // their names, by table
  std::optional<std::pair<std::string, sql::Policy>> replaced_;
};

}  // namespace ddb::backup
