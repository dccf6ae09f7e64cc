// A column of a domain shows that type, and not the DEFAULT, NOT NULL and CHECKs that it has from it (../define/domain_rules.hpp).
#pragma once

#include <cstdint>
#include <vector>

#include "pg/catalog/constraints.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

/// The array of a domain has the domain's number and this.
constexpr int64_t domain_array_oids = int64_t{1} << 27;
constexpr bool is_domain_array(int64_t oid) { return oid / domain_array_oids == 1; }

/// Returns the number of the type's domain, or of the array of that; without a domain, the type's own.
int64_t declared_oid(const sql::Schema& schema, const DeclaredType& type);
bool has_default_of_domain(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
bool is_in_primary_key(const sql::Table& table, const sql::Column& column);
/// True if only its domain keeps NULL from the column.
bool has_not_null_of_domain(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
/// True if the column would refuse NULL without its domain too.
bool has_own_not_null(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
/// Returns constraints_of() without those of domains.
std::vector<ConstraintView> declared_constraints(const sql::Schema& schema);

}  // namespace ddb::pg
