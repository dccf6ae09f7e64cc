// ALTER DOMAIN. Each column of a domain has a copy of its DEFAULT and constraints, so those change with it.
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class DomainDefiner : public Definer {
 public:
  explicit DomainDefiner(const Definer& base) : Definer{base} {}

  /// As a part of an open transaction. The role has to own the tables that have such columns.
  void step(const std::string& name, ChangeDomain change);

 private:
  void change_column(const sql::Table& table, const sql::Column& column, const Domain& before, const ChangeDomain& change);
};

}  // namespace ddb::pg
