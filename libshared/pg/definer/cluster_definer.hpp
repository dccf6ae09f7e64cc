// What all databases share: the databases themselves, roles and rights, and the settings that sessions begin with.
#pragma once

#include <functional>
#include <string>

#include "pg/catalog/session_defaults.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class ClusterDefiner : public Definer {
 public:
  explicit ClusterDefiner(const Definer& base) : Definer{base} {}

  std::string define_database(const DatabaseCommand& command, bool alone);
  std::string change_access(const AccessCommand& command);
  /// ALTER DATABASE and ALTER ROLE ... SET.
  std::string define_defaults(DefaultsCommand command);

 private:
  std::string give_database(const DatabaseCommand& command);
  void check_exists(const std::string& database) const;
  void own_database(const std::string& name, const std::string& role);
  void edit_defaults(const std::function<void(std::vector<SessionDefaults>&)>& change);
  void forget_defaults(const std::function<bool(const SessionDefaults&)>& gone);
  void may_define_defaults(const DefaultsCommand& command) const;
};

}  // namespace ddb::pg
