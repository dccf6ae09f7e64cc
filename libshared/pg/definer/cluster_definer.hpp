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

  Tag define_database(const DatabaseCommand& command, bool alone);
  Tag change_access(const AccessCommand& command);
  /// ALTER DATABASE and ALTER ROLE ... SET.
  Tag define_defaults(DefaultsCommand command);

 private:
  Tag give_database(const DatabaseCommand& command);
  SqlResult<void> own_database(const std::string& name, const std::string& role);
  SqlResult<void> forget_defaults(const std::function<bool(const SessionDefaults&)>& gone);
  SqlResult<void> may_define_defaults(const DefaultsCommand& command) const;
};

}  // namespace ddb::pg
