#include "pg/query/bind/context.hpp"

#include "pg/query/tree/build.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/schema_text/sequence_text.hpp"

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
  auto written = sql::WrittenName::of_plain(text);
  if (!written) {
    const sql::ParsedStatement s = sql::parse_statement(text);
    const bool qualified = s.tokens.size() == 3 && s.symbol(1, ".");
    if (!qualified && s.tokens.size() != 1) return std::string{text};
    written = {.schema = qualified ? s.name(0) : "", .name = s.name(s.tokens.size() - 1)};
  }
  const std::string& name = written->name;
  const std::string found = stored_name(written->schema, text.ends_with('"') ? name : sql::to_lower(name));
  if (const sql::Table* const own = schema.find_table(found);
      own != nullptr && own->id >= temporary_ids && sql::Sequence::of(*own))
    return sql::quote_name(found);
  if (found != name && stored_name("", found) != found) return bound_name(schema, found);  // regclass would search the path again
  const std::string_view space = place_of(schema, found).schema;
  return (space == "public" && !sql::is_twin(found)) || space == temporary_schema ? std::string{text} : sql::quote_name(found);
}

std::vector<NamedKind> Context::described(const From& source) const {
  std::vector<NamedKind> out;
  if (!describe) return out;
  for (const sql::ColumnInfo& column : describe({.targets = {{"", star_value()}}, .from = {source}})) {
    out.push_back({column.name, kind_of(column.declared_type, true)});
    if (out.back().kind.type == oid::unknown) out.back().kind = {.type = dynamic};
  }
  // A role may have rights on only some columns of a full-text table.
  if (const sql::Table* const table = out.empty() ? schema.find_table(source.name) : nullptr; table != nullptr && table->text)
    for (const sql::Column& column : table->columns) out.push_back({column.name, {.type = dynamic}});
  return out;
}

bool Context::describes_function(std::string_view name, size_t arguments) const {
  return describe && !describe(select_of({call(name, dynamic, std::vector(arguments, null_value()))})).empty();
}

}  // namespace ddb::pg::queries
