// How an index arranges its columns, as PostgreSQL numbers that: access methods, operator classes and collations.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "pg/type/types.hpp"

namespace ddb::pg {

struct IndexMethod {
  int64_t oid;
  std::string_view name;
  std::string_view handler;
};
/// bloom is an extension's, with any number that is free.
constexpr auto index_methods = std::to_array<IndexMethod>({
    {403, "btree", "bthandler"},
    {405, "hash", "hashhandler"},
    {783, "gist", "gisthandler"},
    {2742, "gin", "ginhandler"},
    {4000, "spgist", "spghandler"},
    {3580, "brin", "brinhandler"},
    {13'900, "bloom", "blhandler"},
});

/// btree's of one that is not known.
int64_t method_named(std::string_view name);
/// The one that an index has by default; zero: the type has none.
int64_t operator_class_of(uint32_t type, std::string_view method = "btree");
/// Zero: the method has none of that name.
int64_t operator_class_named(std::string_view method, std::string_view name);
/// The type of what an index holds of a column.
uint32_t kept_type(uint32_t type, int64_t operator_class);
/// Zero: values of the type have no letters.
/// `schema` is needed for a collation that a user has created.
int64_t collation_number_of(const DeclaredType& declared, const sql::Schema* schema = nullptr);
/// The running version, unless a table was built with another (SV5).
std::string built_collation_version(const sql::Schema& schema);

}  // namespace ddb::pg
