#include "pg/translate/domain.hpp"

#include "pg/parse/folding.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/source_text.hpp"
#include "sql/parse/head.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

std::optional<Domain> Domain::of(const sql::SchemaObject& view) {
  const auto* const stored = sql::object_as<sql::DomainDescriptor>(view);
  return stored == nullptr ? std::nullopt : std::optional{Domain{view.name, stored->source, view.identity.name}};
}

std::optional<Domain> Domain::find(const sql::Schema& schema, std::string_view name) {
  const sql::SchemaObject* const view = schema.find_type(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::string Domain::as_array() const {
  return std::string{definition}.insert(sql::DomainDescriptor{definition}.base_type().size(), "[]");
}

std::string Domain::expression(const Clause& clause, std::string_view column) const {
  const std::string statement = "CREATE DOMAIN d AS t " + clause.text;
  const Tree tree = Tree::of(statement).value();  // the grammar has taken the clause within the definition
  const Node& said = tree.root()["constraints"].at(0)["raw_expr"];
  SourceEditor editor{statement};
  for (const Node* const one : nodes_with(said, "fields"))
    if ((*one)["fields"].at(0).text() == "value") editor.replace_first_name(*one, sql::quote_name(column));
  return editor.text_from(said);
}

std::vector<Domain::Clause> Domain::clauses() const {
  constexpr std::string_view head = "CREATE DOMAIN d AS ";
  const auto tree = Tree::of(std::string{head} + definition);
  if (!tree) return {};
  const Node& all = tree->root()["constraints"];
  const size_t collation = tree->root()["collClause"].offset();
  const std::string usual = own_name + "_check";
  std::vector<Clause> out;
  const SourceText source{definition};
  for (size_t i = 0; i < all.size(); ++i) {
    const size_t at = all.at(i).offset(), begin = at - head.size();
    const size_t end = std::min({all.at(i + 1).offset(), collation > at ? collation : SIZE_MAX, head.size() + definition.size()});
    Clause one{std::string{all.at(i)["contype"].text()}, std::string{all.at(i)["conname"].text()}, begin, begin,
               end - head.size()};
    if (!one.name.empty()) one.body = token_behind(definition, source.behind_name(token_behind(definition, begin)), 0);
    else if (one.kind == "CONSTR_CHECK") one.name = usual;
    for (int number = 1; !one.name.empty() && std::ranges::count(out, one.name, &Clause::name) > 0; ++number)
      one.name = usual + std::to_string(number);
    one.text = definition.substr(one.body, one.end - one.body);
    out.push_back(std::move(one));
  }
  return out;
}

std::string Domain::with_clauses(const std::vector<Clause>& wanted) const {
  std::string out;
  const auto add = [&](std::string_view part) {
    const std::string words = with_single_spaces(part);
    if (!words.empty()) out += (out.empty() ? "" : " ") + words;
  };
  size_t behind = 0;
  for (const Clause& one : clauses()) add(definition.substr(behind, one.begin - behind)), behind = one.end;
  add(definition.substr(behind));
  for (const Clause& one : wanted) add((one.name.empty() ? "" : "CONSTRAINT " + sql::quote_name(one.name) + " ") + one.text);
  return out;
}

}  // namespace ddb::pg
