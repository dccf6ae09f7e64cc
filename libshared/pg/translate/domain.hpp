// CREATE DOMAIN. ../define/domain_rules.hpp says how a column gets its constraints.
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
  std::string definition;     // integer DEFAULT 1 CHECK (VALUE > 0)
  std::string own_name = {};  // within its schema, once it is stored

  static std::optional<Domain> of(const sql::SchemaObject& view);
  static std::optional<Domain> find(const sql::Schema& schema, std::string_view name);
  /// Returns the definition with an array of the type below in place of that type.
  std::string as_array() const;
  /// A DEFAULT, NULL, NOT NULL or CHECK in the definition.
  struct Clause {
    std::string kind;  // as the grammar calls it, such as CONSTR_CHECK
    std::string name;  // of a CHECK, as it was given or as PostgreSQL calls it
    size_t begin = 0;
    size_t body = 0;  // behind CONSTRAINT and the name
    size_t end = 0;
    std::string text = {};  // from `body` to `end`
  };
  std::vector<Clause> clauses() const;
  /// Returns a definition with the same type and collation, and the names and texts of these clauses. It spells the name of each
  /// CHECK, which would otherwise depend on the domain's name and on the other CHECKs.
  std::string with_clauses(const std::vector<Clause>& wanted) const;
  /// Returns what follows DEFAULT or CHECK, with this column in place of VALUE.
  std::string expression(const Clause& clause, std::string_view column) const;
  /// What earlier releases have called each unnamed CHECK, in whichever table.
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
