// Domains as PostgreSQL's catalogs show them. A column that is declared with one shows the type below, and has the constraints itself.
#pragma once

#include <string>
#include <vector>

#include "pg/type/types.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct DomainView {
  struct Check {
    int64_t oid = 0;
    std::string name;  // without a schema
    std::string text;  // CHECK (VALUE > 0)
  };
  int64_t oid = 0;
  std::string name;        // the stored one
  DeclaredType type = {};  // below all domains
  int64_t base = 0;        // the type or domain that it is declared as
  bool not_null = false;
  std::string default_sql = {};
  std::vector<Check> checks = {};
};

/// In order of creation.
std::vector<DomainView> domains_in(const sql::Schema& schema);
/// The stored one; empty: no domain has this number.
std::string domain_name(const sql::Schema& schema, int64_t oid);

}  // namespace ddb::pg
