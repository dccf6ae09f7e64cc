#include "pg/query/context.hpp"

#include "pg/query/value.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg::queries {

bool names_relation_first(std::string_view function) {
  return function == "nextval" || function == "currval" || function == "setval" || function == "to_regclass" ||
         function == "pg_get_serial_sequence";
}

std::string Context::stored_name(std::string_view space, std::string_view name) const {
  return NameResolver{schema, path}.relation(space, name);
}

std::string Context::stored_text(std::string_view text) const {
  if (path.empty() && !text.contains('.')) return std::string{text};
  const sql::ParsedStatement s = sql::parse_statement(text);
  const bool qualified = s.tokens.size() == 3 && s.symbol(1, ".");
  if (!qualified && s.tokens.size() != 1) return std::string{text};
  const std::string name = s.name(s.tokens.size() - 1);
  const std::string found = stored_name(qualified ? s.name(0) : "", text.ends_with('"') ? name : sql::to_lower(name));
  const std::string_view space = place_of(schema, found).schema;
  return space == "public" || space == temporary_schema ? std::string{text} : sql::quote_name(found);
}

std::vector<NamedKind> Context::described(const std::string& query) const {
  std::vector<NamedKind> out;
  const auto columns = describe ? describe(query) : std::vector<sql::ColumnInfo>{};
  for (const sql::ColumnInfo& column : columns.value_or(std::vector<sql::ColumnInfo>{})) {
    out.push_back({column.name, kind_of(column.declared_type, true)});
    if (out.back().kind.type == oid::unknown) out.back().kind = {.type = dynamic};
  }
  return out;
}

}  // namespace ddb::pg::queries
