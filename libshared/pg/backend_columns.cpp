// CREATE TABLE a (LIKE b INCLUDING ALL), and columns whose type is a domain: what these stand for, written out.
#include <algorithm>

#include "pg/backend.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/dispatch.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/scan.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

struct Taken {
  bool defaults = false;
  bool constraints = false;
  bool indexes = false;
};

std::string type_text(const sql::Schema& schema, std::string_view declared) {
  const DeclaredType type = declared_type(declared);
  if (const auto made = made_type(schema, type.oid)) return sql::quote_name(made->name) + (made->array ? "[]" : "");
  return type_words(type.oid == oid::unknown ? uint32_t{oid::text} : type.oid, type.modifier);
}

struct Parts {
  std::string columns;
  std::string constraints;  // which stand behind all columns
};

Parts parts_of(const sql::Schema& schema, const sql::Table& table, const Taken& taken) {
  Parts out;
  for (const sql::Column& column : table.columns) {
    const bool key = std::ranges::any_of(table.primary_key, [&](const sql::KeyColumn& part) { return part.column == column.id; });
    out.columns +=
        (out.columns.empty() ? "" : ", ") + sql::quote_name(column.name) + " " + type_text(schema, declaration_of(table, column));
    if (column.not_null || key) out.columns += " NOT NULL";
    const std::string value = taken.defaults && column.generated == sql::Generated::no ? default_text(table, column) : "";
    if (!value.empty()) out.columns += " DEFAULT " + value;
  }
  for (const ConstraintView& one : taken.constraints ? constraints_of(schema) : std::vector<ConstraintView>{})
    if (one.table == &table && one.is_check()) out.constraints += ", CONSTRAINT " + sql::quote_name(one.name) + " " + one.text;
  for (const IndexView& one : taken.indexes ? indexes_of(table) : std::vector<IndexView>{})
    if (one.constraint) out.constraints += ", " + constraint_text(one);
  return out;
}

}  // namespace

/// The same text where it says no such thing.
SqlResult<std::string> written_out(std::string_view text, const Reading& reading) {
  const sql::Schema& schema = reading.schema;
  const Tokens tokens = scan(text);
  const auto at = [&](size_t i) {
    return i < tokens.size() ? text.substr(tokens[i].offset, tokens[i].size) : std::string_view{};
  };
  const auto is = [&](size_t i, std::string_view word) { return sql::equal_nocase(at(i), word); };
  if (!(is(0, "CREATE") || is(0, "ALTER")) || !(is(1, "TABLE") || is(2, "TABLE"))) return std::string{text};
  std::string out, constraints;
  size_t behind = 0;
  const auto put = [&](size_t first, size_t last, const std::string& instead) {
    out += std::string{text.substr(behind, tokens[first].offset - behind)} + instead;
    behind = tokens[last].end();
  };
  const auto& path = reading.path;
  const auto find_domain = [&](size_t i, size_t& last) {  // whose name ends there
    std::string name = sql::unquote(at(i));
    for (last = i; at(last + 1) == "."; last += 2)
      name = stored_name(sql::same_name(name, "public") ? "public" : name, sql::unquote(at(last + 2)));
    auto found = Domain::find(schema, name);
    for (size_t one = 0; !found && path && last == i && one < path->size(); ++one)
      found = Domain::find(schema, stored_name((*path)[one], name));
    return found;
  };
  int depth = 0;
  for (size_t i = 1; i + 1 < tokens.size(); ++i) {
    depth += at(i) == "(" ? 1 : at(i) == ")" ? -1 : 0;
    if (at(i) == ")" && depth == 0 && !constraints.empty()) put(i, i, std::exchange(constraints, {}) + ")");
    const bool name = tokens[i].kind == sql::TokenKind::word || tokens[i].kind == sql::TokenKind::quoted;
    const bool behind_name = tokens[i - 1].kind == sql::TokenKind::word || tokens[i - 1].kind == sql::TokenKind::quoted;
    size_t type = i;
    if (const auto domain = name && behind_name ? find_domain(i, type) : std::nullopt) {
      if (is(i - 1, "TYPE"))
        return refuse("0A000", "ALTER COLUMN to a domain is not supported", "name the type below it, and add its constraints");
      put(i, type, domain->of_column(sql::unquote(at(i - 1))));
      i = type;
      continue;
    }
    if (!is(i, "LIKE") || (at(i - 1) != "(" && at(i - 1) != ",") || at(i + 1) == ",") continue;
    std::string like = sql::unquote(at(i + 1));
    size_t next = i + 2;
    for (; at(next) == "."; next += 2)
      like = stored_name(sql::same_name(like, "public") ? "public" : like, sql::unquote(at(next + 1)));
    Taken taken;
    for (; is(next, "INCLUDING") || is(next, "EXCLUDING"); next += 2) {
      const bool wanted = is(next, "INCLUDING"), all = is(next + 1, "ALL");
      if (all || is(next + 1, "DEFAULTS")) taken.defaults = wanted;
      if (all || is(next + 1, "CONSTRAINTS")) taken.constraints = wanted;
      if (all || is(next + 1, "INDEXES")) taken.indexes = wanted;
    }
    if (at(next) != "," && at(next) != ")") continue;  // a column of that name
    const sql::Table* const table = schema.find_table(like);
    if (table == nullptr) return refuse("42P01", "relation \"" + like + "\" does not exist");
    Parts parts = parts_of(schema, *table, taken);
    put(i, next - 1, parts.columns);
    constraints += parts.constraints;
    i = next - 1;
  }
  return out + std::string{text.substr(behind)};
}

}  // namespace ddb::pg
