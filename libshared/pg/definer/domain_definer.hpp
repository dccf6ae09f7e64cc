// ALTER DOMAIN. The columns of a domain, and of those that are based on it, get its new rules (../define/domain_rules.hpp).
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class DomainDefiner : public Definer {
 public:
  explicit DomainDefiner(const Definer& base) : Definer{base} {}

  /// As a part of an open transaction. The role has to own the tables that have such columns.
  void step(const std::string& name, ChangeDomain change);
  void step(const std::string& table, const AdoptDomain& change);

 private:
  void change_rules(const std::string& table, define::DomainRules before);
  void drop_not_null(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
  void check_parts_again(const std::string& table, define::DomainRules rules);
};

}  // namespace ddb::pg
