// PostgreSQL's extensions that are built in. Their types and functions are always there; CREATE EXTENSION only leaves a note in the schema,
// for the catalogs and for dumps.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Extension {
  std::string_view name;
  uint32_t oid;  // in pg_extension
  std::string_view version;
  std::string_view comment;

  /// plpgsql, which is in every database.
  bool is_language() const { return name == "plpgsql"; }
  /// The others are shown in pg_catalog, so that their names need no schema in a dump. PostgreSQL cannot install these there.
  bool is_in_public() const { return name == "pgcrypto" || name == "pg_stat_statements"; }
  /// The name of its note.
  std::string note() const;
  /// Whether the schema has its note, or something that needs it.
  bool is_installed(const sql::Schema& schema) const;
  /// Statements in PostgreSQL's dialect that drop the columns and indexes that need it.
  std::vector<std::string> dropping_dependents(const sql::Schema& schema) const;
};

std::span<const Extension> extensions();
/// nullptr: it is not built in.
const Extension* find_extension(std::string_view name);
/// That has a type; nullptr: none has.
const Extension* extension_of(uint32_t type);

}  // namespace ddb::pg
