// Row-level security and its policies.
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class PolicyDefiner : public Definer {
 public:
  explicit PolicyDefiner(const Definer& base) : Definer{base} {}

  void step(const std::string& table, const SwitchRowSecurity& change);
  void step(const std::string& table, const ChangePolicy& change);

 private:
  void may_secure(const std::string& table);
  sql::Policy checked(const std::string& table, sql::Policy policy);
};

}  // namespace ddb::pg
