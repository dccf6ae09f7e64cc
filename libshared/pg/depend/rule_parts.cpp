#include "pg/depend/rule_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/depend/dependent.hpp"
#include "pg/depend/unbound.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/parts.hpp"
#include "pg/query/tree/declarations.hpp"
#include "pg/translate/binding.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::depend {

namespace {

WriteParts over_old_and_new(const std::string& relation, bool is_condition, size_t size) {
  return [&relation, is_condition, size](const Node& root, queries::Context context) {
    if (root.is("NotifyStmt")) return std::string{};
    const sql::Table* const stored = context.schema.find_table(relation);
    const sql::Table table =
        stored != nullptr
            ? *stored
            : queries::view_as_table(context.schema, relation, context.columns_of_view(*context.schema.find_view(relation)));
    queries::Site site{.rows = {bound_row(table, "new", context), bound_row(table, "old", context)}};
    for (queries::Source& row : site.rows) row.joined = true;
    context.stored = queries::Stored::exactly;
    (void)queries::translate_part(is_condition ? root["targetList"].at(0)["val"] : root, size, context, std::move(site));
    return std::string{};
  };
}

/// Adds the relation that an action changes, and its columns where they stand outside of expressions.
void add_changed_relation(sql::BoundText& action, const sql::Schema& schema) {
  const auto tree = Tree::of(action.source);
  if (!tree || !tree->root()["relation"]) return;
  const Node& root = tree->root();
  const Node& relation = root["relation"];
  const Node& upsert = root["onConflictClause"];
  const std::string_view space = relation["schemaname"] ? relation["schemaname"].text() : "public";
  const std::string name = sql::stored_name_of(schema, {space, relation["relname"].text()});
  action.references.push_back({sql::Reference::Kind::object, name, "", name, {relation.offset()}});
  for (const Node& result : root["returningList"])
    if (const Node& names = result["val"]["fields"];
        !relation["alias"] && names.at(1).is("A_Star") && names.at(0).text() == relation["relname"].text())
      action.references.back().offsets.push_back(result["val"].offset());
  const auto add_column = [&](std::string_view column, size_t offset) {
    action.references.push_back({sql::Reference::Kind::column, name, std::string{column}, std::string{column}, {offset}});
  };
  for (const Node* const list : {&root["cols"], &root["targetList"], &upsert["targetList"]})
    for (const Node& target : *list) add_column(target["name"].text(), target.offset());
  for (const Node* const column : nodes_with(upsert, "fields"))
    if (const Node& names = (*column)["fields"]; names.size() == 2 && names.at(0).text() == "excluded")
      add_column(names.back().text(), column->offset());
  if (!upsert["infer"]["indexElems"]) return;
  // The tree has no places for the keys of ON CONFLICT.
  const std::vector<Extent> places = SourceText{action.source}.list_at(upsert["infer"].offset());
  for (size_t i = 0; i < places.size(); ++i)
    if (const Node& key = upsert["infer"]["indexElems"].at(i); key["name"]) add_column(key["name"].text(), places[i].begin);
}

}  // namespace

SqlResult<std::vector<sql::BoundText>> bound_rule_parts(const sql::RuleSource& source, const std::string& relation,
                                                        Reading reading) {
  std::vector texts{source.condition.empty() ? "" : fmt::format("{}{}", expression_head, source.condition)};
  texts.insert(texts.end(), source.actions.begin(), source.actions.end());
  std::vector<sql::BoundText> parts;
  for (const std::string& text : texts) {
    reading.text = text;
    auto part = text.empty() ? sql::BoundText{} : bound_text(reading, over_old_and_new(relation, parts.empty(), text.size()));
    if (!part) return std::unexpected(part.error());
    add_changed_relation(*part, reading.schema);
    add_sequences(*part, reading.schema);
    parts.push_back(*std::move(part));
  }
  return parts;
}

bool has_star(const sql::BoundText& part) {
  const auto tree = Tree::of(part.source);
  return tree && std::ranges::any_of(nodes_with(tree->root(), "fields"),
                                     [](const Node* column) { return (*column)["fields"].back().is("A_Star"); });
}

bool cannot_name_target(const sql::BoundText& part, const std::string& relation, const std::string& new_name) {
  const auto tree = Tree::of(part.source);
  if (!tree || !tree->root()["relation"]) return false;
  const Node& target = tree->root()["relation"];
  const auto is_target = [&](const sql::Reference& use) {
    return sql::same_name(use.object, relation) && std::ranges::count(use.offsets, target.offset()) > 0;
  };
  if (std::ranges::none_of(part.references, is_target)) return false;
  std::vector<std::string_view> taken{"new", "old", "excluded"};
  for (const Node* const alias : nodes_with(tree->root(), "aliasname"))
    if (alias != &target["alias"]) taken.push_back((*alias)["aliasname"].text());
  for (const Node* const with : nodes_with(tree->root(), "ctename")) taken.push_back((*with)["ctename"].text());
  for (const Node* const source : nodes_with(tree->root(), "functions"))
    taken.push_back((*source)["functions"].at(0).at(0)["funcname"].back().text());
  return std::ranges::any_of(taken, [&](std::string_view name) { return sql::same_name(name, new_name); });
}

}  // namespace ddb::pg::depend
