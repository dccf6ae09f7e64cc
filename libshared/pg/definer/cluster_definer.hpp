// What all databases share: the databases themselves, roles and rights, and the settings that sessions begin with.
#pragma once

#include <optional>
#include <string>

#include "pg/definer/definer.hpp"

namespace ddb::pg {

class ClusterDefiner : public Definer {
 public:
  explicit ClusterDefiner(const Definer& base) : Definer{base} {}

  std::string define_database(const DatabaseCommand& command, bool alone);
  std::string change_access(const AccessCommand& command, bool alone);
  /// ALTER DATABASE and ALTER ROLE ... SET.
  std::string define_defaults(DefaultsCommand command, bool alone);

 private:
  void create_database(const DatabaseCommand& command);
  void store_locale(const DatabaseCommand& command);
  void copy_database(const DatabaseCommand& command);
  void drop_database(const DatabaseCommand& command);
  /// Errors: as DatabaseRoom::drop; 42501: the role may not end one of the sessions.
  Result<void> drop_by_force(const std::string& name);
  std::string rename_database(const std::string& name, const std::string& new_name, bool alone);
  /// Stops with the error of a call for a database, which a cancel or a timeout may have ended.
  [[noreturn]] void stop_waiting(const Error& why) const;
  std::string give_database(const DatabaseCommand& command, bool alone);
  /// Drops the objects of these roles in this database. An empty name is the present role.
  void drop_owned(const std::vector<std::string>& roles, bool cascades);
  void check_exists(const std::string& database) const;
  bool exists(const std::string& database) const;
  /// 42501: the present role does not own the database, which has to exist.
  void check_owns(const std::string& database) const;
  /// 42501: the present role may not create a database for this owner, or give it one. nullptr: for itself.
  void check_may_give(const sql::Role* owner) const;
  bool acts_as(uint64_t role) const;
  void own_database(const std::string& name, uint64_t role);
  std::string limit_size(const DefaultsCommand& command, const std::optional<std::string>& size, bool alone);
  void may_define_defaults(const DefaultsCommand& command) const;
};

}  // namespace ddb::pg
