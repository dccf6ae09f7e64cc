#include "pg/type/extensions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// pg_dump leaves out those whose numbers are below 16384.
constexpr std::array built_in_extensions{
    Extension{"plpgsql", 13'563, "1.0", "PL/pgSQL procedural language"},
    Extension{"pg_trgm", 16'384, "1.6", "similarity of texts, and indexes for LIKE"},
    Extension{"citext", 16'385, "1.6", "texts that are compared without regard to case"},
    Extension{"hstore", 16'386, "1.8", "sets of keys with values"},
    Extension{"ltree", 16'387, "1.2", "paths in trees"},
    Extension{"unaccent", 16'388, "1.1", "texts without their accents"},
    Extension{"pgcrypto", 16'389, "1.3", "hashes and random identifiers"},
    Extension{"uuid-ossp", 16'390, "1.1", "random identifiers"},
    Extension{"pg_stat_statements", 16'391, "1.10", "statistics of statements"},
    Extension{"btree_gist", 16'392, "1.7", "plain types in gist indexes"},
    Extension{"btree_gin", 16'393, "1.3", "plain types in gin indexes"},
    Extension{"bloom", 16'394, "1.0", "bloom as the method of an index"},
    Extension{"fuzzystrmatch", 16'395, "1.1", "distances and sounds of words"},
    Extension{"tsm_system_rows", 16'396, "1.0", "samples of a given number of rows"},
};

}  // namespace

std::string Extension::note() const { return sql::ExtensionDescriptor{std::string{name}}.stored_name(); }

bool Extension::is_installed(const sql::Schema& schema) const {
  const auto is_own = [&](const auto& entry) { return entry.second.identity.name == name; };
  return is_language() || std::ranges::any_of(schema.extensions, is_own) || !dropping_dependents(schema).empty();
}

std::vector<std::string> Extension::dropping_dependents(const sql::Schema& schema) const {
  std::vector<std::string> out;
  if (name != "pg_trgm" && std::ranges::count(types(), name, &Type::name) == 0) return out;
  for (const auto& [id, table] : schema.tables) {
    const auto is_own = [&](const sql::Column& column) {
      const uint32_t type = checked_type(column.type), element = type_of(type).element;
      return extension_of(element == oid::unknown ? type : element) == this;
    };
    const auto& parted = descriptor_of(table).partition_key;
    if (parted && std::ranges::any_of(parted->columns, [&](const std::string& one) { return is_own(*table.find_column(one)); })) {
      out.push_back(fmt::format("DROP TABLE {} CASCADE", shown_place(table.identity.place(), true)));  // as in PostgreSQL
      continue;
    }
    for (const sql::Column& column : table.columns) {
      if (is_own(column))
        out.push_back(fmt::format("ALTER TABLE {} DROP COLUMN {} CASCADE", shown_place(table.identity.place(), true),
                                  sql::quote_name(column.name)));
    }
    const auto has_trigrams = [](const sql::IndexWords::Column& key) { return key.operator_class.ends_with("_trgm_ops"); };
    for (const sql::Index& index : table.indexes)
      if (name == "pg_trgm" && std::ranges::any_of(descriptor_of(index).words.columns, has_trigrams))
        out.push_back("DROP INDEX " + shown_place(index.identity.place(), true));
  }
  return out;
}

std::span<const Extension> extensions() { return built_in_extensions; }

const Extension* find_extension(std::string_view name) {
  const auto* const found = std::ranges::find(built_in_extensions, name, &Extension::name);
  return found == built_in_extensions.end() ? nullptr : found;
}

const Extension* extension_of(uint32_t type) { return find_extension(type == oid::lquery ? "ltree" : type_of(type).name); }

}  // namespace ddb::pg
