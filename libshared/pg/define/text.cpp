#include "pg/define/text.hpp"

#include <fmt/format.h>

#include "pg/parse/folding.hpp"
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

std::string Text::words(Part part) const { return folded(trimmed_text(part)); }

sql::ObjectIdentity Text::new_identity(sql::ObjectKind kind, std::string_view space, std::string_view name) const {
  if (space.empty()) return {kind, reading_.path ? creation_schema(*reading_.path) : "public", std::string{name}};
  const bool exists = find_namespace(schema(), space) != nullptr;
  if (!exists && space != "public" && space != "main")
    stop(SqlState::invalid_schema_name, fmt::format("schema \"{}\" does not exist", space));
  return {kind, std::string{exists ? space : "public"}, std::string{name}};
}

std::string Text::new_name(const sql::ObjectIdentity& identity) const {
  return reading_.state(unused_spelling(schema(), sql::stored_name_of(schema(), identity.place())), identity);
}

std::string Text::new_name(sql::ObjectKind kind, const Node& relation, bool conditional) const {
  (void)relation["catalogname"];
  const std::string_view name = relation["relname"].text();
  if (is_temporary(relation)) return temporary_name(name);
  const sql::ObjectIdentity identity = new_identity(kind, relation["schemaname"].text(), name);
  const std::string stored = sql::stored_name_of(schema(), identity.place());
  if (const auto found = !conditional ? sql::find_sequence(schema(), sql::quote_name(stored)) : std::nullopt;
      found && found->of_key() && sql::key_sequence_name(schema(), *found->table) == stored &&
      !reading_.strictness.allows(sql::Leniency::taken_name))
    stop(SqlState::duplicate_table, "relation \"" + std::string{name} + "\" already exists");
  // Earlier releases created "shop.item" in shop, and an empty namesake would hide it from its program.
  if (conditional && !relation["schemaname"] && place_of(schema(), name).name != name && schema().find_table(name) != nullptr &&
      existing("", name) == name && reading_.strictness.allows(sql::Leniency::inexact_name))
    return std::string{name};
  const bool exact = sql::unquote(at(token_at(behind_name(relation.offset())) - 1)) == name;
  const std::string same = sql::twin_or_same(schema(), stored);
  if ((exact && !conditional) || same == unused_spelling(schema(), stored)) return new_name(identity);
  return reading_.strictness.allows(sql::Leniency::inexact_name) ? reading_.state(same, identity) : new_name(identity);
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
