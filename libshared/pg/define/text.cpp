#include "pg/define/text.hpp"

#include <fmt/format.h>

#include "pg/translate/folding.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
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
  if (temporary) return temporary_name(name);
  const auto within = [&](std::string_view one) {
    return reading_.state_schema(sql::stored_name_of(schema(), {one, name}), one);
  };
  if (space.empty()) return within(reading_.path ? creation_schema(*reading_.path) : "public");
  const bool exists = find_namespace(schema(), space) != nullptr;
  if (!exists && space != "public" && space != "main")
    stop(SqlState::invalid_schema_name, fmt::format("schema \"{}\" does not exist", space));
  return within(exists ? space : "public");
}

std::string Text::new_name(const Node& relation, bool conditional) const {
  (void)relation["catalogname"];
  const std::string_view name = relation["relname"].text();
  std::string stored = new_name(relation["schemaname"].text(), name, is_temporary(relation));
  if (is_temporary(relation)) return stored;
  if (const auto found = reading_.strict && !conditional ? sql::find_sequence(schema(), sql::quote_name(stored)) : std::nullopt;
      found && found->of_key() && sql::key_sequence_name(schema(), *found->table) == stored)
    stop(SqlState::duplicate_table, "relation \"" + std::string{name} + "\" already exists");
  // Earlier releases created "shop.item" in shop, and an empty namesake would hide it from its program.
  if (conditional && !reading_.strict && !relation["schemaname"] && place_of(schema(), name).name != name &&
      schema().find_table(name) != nullptr && existing("", name) == name)
    return std::string{name};
  const bool exact = sql::unquote(at(token_at(behind_name(relation.offset())) - 1)) == name;
  const bool may_be_twin = reading_.strict || (exact && !conditional);
  return reading_.state_schema(may_be_twin ? unused_spelling(schema(), stored) : sql::twin_or_same(schema(), stored),
                               place_of(schema(), stored).schema);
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
  return sql::stored_name_of(schema, {place_of(schema, other).schema, name});
}

std::string unused_spelling(const sql::Schema& schema, const std::string& stored) {
  return place_of(schema, stored).schema == temporary_schema ? stored : sql::new_twin_or_same(schema, stored);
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

queries::Translation Expression::translated(const sql::Table& table, queries::Stored stored, queries::Site site) const {
  site.rows.push_back(queries::source_of(table, ""));
  site.rows.back().name = place_of(text.schema(), table.name).name;
  return text.reading().part(node, std::move(site), stored);
}

bool may_be_dialect(const SqlError& error) {
  return error.sqlstate == "42883" || error.sqlstate == "42P18" || error.sqlstate == "42703";
}

std::string Expression::for_column(const sql::Table& table, const sql::Column& column) const {
  auto exact = caught([&] { return translated(table, queries::Stored::no, {.column = &column}); });
  const bool is_dialect = !exact && may_be_dialect(exact.error());
  return queries::print((is_dialect ? translated(table, queries::Stored::loosely) : must(std::move(exact))).rewritten);
}

}  // namespace ddb::pg::define
