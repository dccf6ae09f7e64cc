#include "pg/define/text.hpp"

#include <fmt/format.h>

#include "pg/define/targets.hpp"
#include "pg/translate/folding.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::define {

namespace {

Reading reading_of(std::string_view text, Reading outer) {
  outer.text = text;
  return outer;
}

}  // namespace

std::string plain_name(std::string_view name) {
  return queries::sql_name(name) == sql::to_lower(name) ? std::string{name} : sql::quote_name(name);
}

std::vector<std::string> names_of(const Node& list) {
  std::vector<std::string> out;
  for (const Node& name : list) out.emplace_back(name.text());
  return out;
}

std::string name_list(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& name : names) append(out, plain_name(name));
  return out;
}

std::string Text::word(size_t offset, size_t behind) const { return sql::to_lower(at(token_at(offset) + behind)); }

std::string Text::name_at(size_t token) const {
  return tokens()[token].kind == sql::TokenKind::word ? sql::to_lower(at(token)) : sql::unquote(at(token));
}

size_t Text::end() const {
  size_t count = tokens().size() - 1;
  while (count > 0 && at(count - 1) == ";") --count;
  return count == 0 ? 0 : tokens()[count - 1].end();
}

std::string Text::words(Part part) const {
  const size_t first = token_at(part.begin), end = token_at(part.end);
  return first >= end ? std::string{} : folded(text({tokens()[first].offset, tokens()[end - 1].end()}));
}

size_t Text::item_end(size_t offset) const {
  size_t i = token_at(offset);
  while (i + 1 < tokens().size() && at(i) != "," && at(i) != ")" && at(i) != ";") i = next_outside(i);
  return tokens()[i].offset;
}

std::string Text::new_name(std::string_view space, std::string_view name, bool temporary) const {
  if (temporary) return stored_name(temporary_schema, name);
  if (space == "public") check_public_name(schema(), name);
  if (space == "public" || (space == "main" && find_namespace(schema(), space) == nullptr)) return std::string{name};
  if (space.empty())
    return !reading_.path || place_of(schema(), name).name != name ? std::string{name}
                                                                   : stored_name(creation_schema(*reading_.path), name);
  if (find_namespace(schema(), space) == nullptr) stop("3F000", fmt::format("schema \"{}\" does not exist", space));
  return stored_name(space, name);
}

std::string Text::new_name(const Node& relation, bool conditional) const {
  (void)relation["catalogname"];
  const std::string_view name = relation["relname"].text();
  std::string stored = new_name(relation["schemaname"].text(), name, is_temporary(relation));
  if (is_temporary(relation)) return stored;
  const bool exact = sql::unquote(at(token_at(behind_name(relation.offset())) - 1)) == name;
  return reading_.strict || (exact && !conditional) ? unused_spelling(schema(), stored)
                                                    : sql::twin_or_same(schema(), std::move(stored));
}

std::string Text::named(const Node& names, size_t behind) const {
  return existing(names.at(names.size() - behind - 2).text(), names.at(names.size() - behind - 1).text());
}

bool Text::is_temporary(const Node& relation) const {
  return is_temporary_space(schema(), relation["schemaname"].text()) || relation["relpersistence"].text() == "t";
}

sql::Table table_named(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const found = schema.find_table(name);
  sql::Table out = found == nullptr ? sql::Table{} : *found;
  if (found == nullptr) out.name = name;
  return out;
}

std::string beside(const sql::Schema& schema, const std::string& other, std::string_view name) {
  return stored_name(place_of(schema, other).schema, name);
}

std::string unused_spelling(const sql::Schema& schema, const std::string& stored) {
  const Place place = place_of(schema, stored);
  return place.schema == temporary_schema ? stored : sql::new_twin_or_same(schema, stored, stored.size() - place.name.size());
}

Parsed::Parsed(std::string text, const Text& outer)
    : text_{std::move(text)}, reading_{reading_of(text_, outer.reading())}, source_{reading_}, tree_{Tree::of(text_)} {}

const Node& Parsed::root() const {
  if (!tree_) must(unplaced<void>(std::unexpected(tree_.error())));
  return tree_->root();
}

void check_read(const Node& node) {
  if (const std::string_view part = node.unread(); !part.empty())
    stop("0A000", fmt::format("this definition has a part that is not supported: {}", part));
}

Expression sole_expression(const Parsed& select) {
  return {select.text(), select.root()["targetList"].at(0)["val"], {select.text().tokens()[1].offset, select.text().end()}};
}

queries::Value Expression::value(const sql::Table& table, queries::Stored stored, const sql::Column* column) const {
  std::vector<queries::Source> row{queries::source_of(table, "")};
  row.front().name = place_of(text.schema(), table.name).name;
  return text.reading().part(node, std::move(row), stored, column);
}

queries::Value Expression::for_column(const sql::Table& table, const sql::Column& column) const {
  try {
    return value(table, queries::Stored::no, &column);
  } catch (const queries::Refusal& refusal) {
    const bool of_sqlite =
        refusal.error.sqlstate == "42883" || refusal.error.sqlstate == "42P18" || refusal.error.sqlstate == "42703";
    if (!of_sqlite) throw;
  }
  return value(table, queries::Stored::loosely);
}

}  // namespace ddb::pg::define
