// CREATE DOMAIN. A column that is declared with a domain is of the type below, and has the domain's constraints itself.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Domain {
  std::string name;
  std::string definition;  // integer DEFAULT 1 CHECK (VALUE > 0)

  static std::optional<Domain> of(const sql::View& view);
  static std::optional<Domain> find(const sql::Schema& schema, std::string_view name);
  std::string create_text() const;
  /// What stands for it behind a column's name.
  std::string of_column(std::string_view column) const;
  /// A DEFAULT, NULL, NOT NULL or CHECK in the definition.
  struct Clause {
    std::string kind;  // as the grammar calls it, such as CONSTR_CHECK
    std::string name;  // of a CHECK, as it was given or as PostgreSQL calls it
    size_t begin = 0;
    size_t body = 0;  // behind CONSTRAINT and the name
    size_t end = 0;
  };
  std::vector<Clause> clauses() const;
  /// Of its constraint, in whichever table.
  std::string constraint() const { return name + "_check"; }
};

/// CREATE DOMAIN, and DROP DOMAIN [IF EXISTS] a, b
struct DomainCommand {
  std::vector<Domain> domains;  // to be dropped: without definitions
  bool creates = false;
  bool if_exists = false;
  bool cascades = false;  // to columns
};

}  // namespace ddb::pg
