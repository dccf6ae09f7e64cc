#include "pg/translate/qualified_names.hpp"

#include <algorithm>
#include <functional>

#include "pg/parse/folding.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/query/bind/context.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/types.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

namespace {

/// Where a text names an object.
struct Mention {
  enum class Of : uint8_t { relation, type, function, literal, collation, column };
  Of kind;
  const Node& node;
  std::string_view space;  // empty: it says none
  std::string_view name;   // or the literal's text
};

/// Calls `visit` for each mention below a node. `parts`: of WITH, which hide relations there.
void find_mentions(const Node& node, std::vector<std::string_view>& parts, const std::function<void(const Mention&)>& visit) {
  const auto of_list = [&](Mention::Of kind, const Node& names) {
    visit({kind, node, names.at(names.size() - 2).text(), names.back().text()});
  };
  const auto of_literal = [&](const Node& value) {
    if (value["sval"]) visit({Mention::Of::literal, value, "", value["sval"].text()});
  };
  if (const Node& name = node["relname"]; name && (node["schemaname"] || std::ranges::count(parts, name.text()) == 0))
    visit({Mention::Of::relation, node, node["schemaname"].text(), name.text()});
  if (node.member() == "typeName" || node.member() == "argType") of_list(Mention::Of::type, node["names"]);
  if (node.is("ColumnRef") && node["fields"].size() == 3) visit({Mention::Of::column, node, node["fields"].at(0).text(), ""});
  if (node["typeName"]["names"].back().text() == "regclass") of_literal(node["arg"]);
  if (node["collname"]) of_list(Mention::Of::collation, node["collname"]);
  if (node.is("FuncCall")) {
    of_list(Mention::Of::function, node["funcname"]);
    if (queries::names_relation_first(node["funcname"].back().text())) of_literal(node["args"].at(0));
  }
  const size_t visible = parts.size();
  const Node& with = node["withClause"];
  for (size_t i = 0; with["recursive"] && i < with["ctes"].size(); ++i) parts.push_back(with["ctes"].at(i)["ctename"].text());
  for (const Node& part : with["ctes"]) find_mentions(part, parts, visit), parts.push_back(part["ctename"].text());
  for (const Node& child : node)
    if (child.member() != "withClause" && child.member() != "lockingClause") find_mentions(child, parts, visit);
  parts.resize(visible);
}

/// A text in either dialect with the changes that `change` makes for its mentions. nullopt: the grammar refuses it.
std::optional<std::string> with_mentions_changed(std::string_view text, const sql::Schema& schema,
                                                 const std::function<void(const Mention&, SourceEditor&)>& change) {
  Draft draft{text};
  const auto tree = draft.parsed(schema);
  if (!tree) return std::nullopt;
  SourceEditor editor{text, draft};
  std::vector<std::string_view> parts;
  find_mentions(tree->root(), parts, [&](const Mention& one) { change(one, editor); });
  return editor.text();
}

bool means_built_in(std::string_view name, const std::string& namesake, const TranslatedText& translated) {
  const auto sql = translated && queries::is_built_in(name) ? translated() : std::nullopt;
  return sql &&
         std::ranges::none_of(callees_in(*sql), [&](const std::string& one) { return sql::without_arguments(one) == namesake; });
}

/// A type of the user's gets its own spelling, and its schema unless `path` finds it.
void show_type(const Mention& one, const sql::Schema& schema, const std::vector<std::string>& path, SourceEditor& editor) {
  const std::string written = one.space.empty() ? std::string{one.name} : sql::stored_name_of(schema, {one.space, one.name}),
                    stored = sql::stored_spelling(schema, written);
  if (stored.empty() || (is_type(written) && !made_type(schema, stored))) return;
  // A built-in type comes before the row type of a table.
  if (one.space.empty() && schema.find_table(stored) != nullptr && checked_type(one.name) != oid::unknown) return;
  const Place place = place_of(schema, stored);
  const bool is_found = std::ranges::count(path, place.schema) > 0 && shown_name(schema, stored, path) == place.name;
  editor.replace_name(one.node, shown_place(place, !is_found));
}

}  // namespace

std::string qualified_names(std::string_view statement, const sql::Schema& schema, const std::vector<std::string>& path,
                            Spelling spelling, const TranslatedText& translated) {
  const queries::Context names{.schema = schema, .path = path};
  const auto qualify = [&](const Mention& one, SourceEditor& editor) {
    if (one.kind == Mention::Of::column) {
      if (find_namespace(schema, one.space) != nullptr) editor.remove_qualifiers(one.node);
    } else if (one.kind == Mention::Of::collation) {
      const auto* const found = one.space.empty() ? find_created_collation(schema, path, "", one.name) : nullptr;
      if (found != nullptr && found->identity.schema != "public")
        editor.qualify(one.node, sql::quote_name(found->identity.schema));
    } else if (one.kind == Mention::Of::literal) {
      if (const std::string stored = names.stored_text(one.name); stored != one.name) editor.replace_string(one.node, stored);
    } else if (editor.spells(one.node, one.space, one.name)) {
      const NameResolver resolver{schema, names.path};
      std::string stored =
          one.kind == Mention::Of::relation ? resolver.relation(one.space, one.name) : resolver.type(one.space, one.name);
      if (one.kind == Mention::Of::function && !made_type(schema, stored))
        stored = routine_name(one.node["funcname"], schema, path);
      const std::string_view space = place_of(schema, stored).schema;
      if (space == temporary_schema && one.kind == Mention::Of::relation && one.space.empty() && stored != one.name)
        editor.qualify(one.node, "pg_temp");
      if (stored == one.name || (space == "public" && !sql::is_twin(stored)) || space == temporary_schema) return;
      if (one.kind == Mention::Of::function && one.space.empty() && means_built_in(one.name, stored, translated)) return;
      if (one.kind == Mention::Of::type && schema.find_object(stored) == nullptr && schema.find_table(stored) == nullptr) return;
      std::string name = spelling == Spelling::stored ? sql::quote_name(stored) : shown_place(place_of(schema, stored), true);
      if (one.kind == Mention::Of::relation) editor.rename_relation(one.node, std::move(name), sql::quote_name(one.name));
      else editor.replace_name(one.node, std::move(name));
    }
  };
  return with_mentions_changed(statement, schema, qualify).value_or(std::string{statement});
}

std::string shown_definition(std::string_view sql, const sql::Schema& schema) {
  std::string plain = with_double_quotes(sql);
  if (!plain.contains('"')) return plain;
  for (const std::string_view head : {"", "SELECT "}) {
    const std::string statement = std::string{head} + plain;
    Draft draft{statement};
    const auto tree = draft.parsed(schema);
    if (!tree) continue;
    SourceEditor editor{statement, draft};
    for (const std::string_view member : {"relname", "names", "funcname", "fields"})
      for (const Node* const node : nodes_with(tree->root(), member)) {
        const Node& names = (*node)[member];
        const std::string_view name = member == "relname" ? names.text() : names.at(0).text();
        const bool exists = member == "funcname" || schema.find_table(name) != nullptr || schema.find_object(name) != nullptr;
        const bool is_unqualified = member == "fields" ? names.size() == 2 : names.size() < 2 && !(*node)["schemaname"];
        const Place place = place_of(schema, name);
        if (!exists || !is_unqualified || place.name == name) continue;
        const bool is_found = place.schema == "public" && place_of(schema, place.name).schema == "public";
        editor.replace_first_name(*node, shown_place(place, !is_found));
      }
    return editor.text().substr(head.size());
  }
  return plain;
}

std::string shown_to(std::string_view definition, const sql::Schema& schema, const std::vector<std::string>& path) {
  const bool has_public = std::ranges::count(path, "public") > 0;
  if (has_public && path.size() == 1 && !definition.contains('"')) return std::string{definition};
  const auto lies_there = [&](const std::string& name) {
    const bool known = schema.find_table(name) != nullptr || schema.find_object(name) != nullptr ||
                       sql::find_sequence(schema, sql::quote_name(name));
    return known && place_of(schema, name).schema == "public";
  };
  const auto show = [&](const Mention& one, SourceEditor& editor) {
    if (one.node.member() == "relation" && !one.space.empty()) return;  // that of an index or a trigger keeps its schema
    if (one.kind == Mention::Of::function) {
      if (const Place place = place_of(schema, one.name); one.space.empty() && place.name != one.name)  // a stored name
        return editor.replace_name(one.node, shown_place(place, true));
      static constexpr std::array<std::string_view, 5> of_pgcrypto{"crypt", "digest", "gen_random_bytes", "gen_salt", "hmac"};
      const bool is_users =
          queries::signatures_of(one.name).empty() && !routines_named(one.node["funcname"], schema, std::nullopt).empty();
      const bool is_constructor = queries::signatures_of(one.name).empty() &&
                                  schema.find_type(one.name) != nullptr;  // only that of a range has its type's name
      if ((is_users || is_constructor || std::ranges::count(of_pgcrypto, one.name) > 0) && one.space.empty() && !has_public)
        editor.qualify(one.node, "public");
    } else if (one.kind == Mention::Of::collation) {
      if (one.space.empty() && !has_public && find_created_collation(schema, {}, "", one.name) != nullptr)
        editor.qualify(one.node, "public");
    } else if (one.kind == Mention::Of::type) {
      show_type(one, schema, path, editor);
    } else if (one.kind == Mention::Of::literal && WrittenName::of(one.name).schema.empty()) {
      const std::string name = sql::unquote(one.name);
      if (const Place place = place_of(schema, name); name != one.name && place.name != name)
        editor.replace_string(one.node, shown_place(place, true));
      else if (!has_public && lies_there(name)) editor.replace_string(one.node, "public." + std::string{one.name});
    } else if (one.kind == Mention::Of::relation && one.space.empty()) {
      if (!has_public && lies_there(std::string{one.name})) editor.qualify(one.node, "public");
    } else if (one.kind == Mention::Of::relation && one.space != "public") {
      if (shown_name(schema, sql::stored_name_of(schema, {one.space, one.name}), path) == one.name)
        editor.remove_qualifiers(one.node);
    }
  };
  for (const std::string_view head : {"", "SELECT ", "ALTER TABLE public.t ADD "})
    if (const auto shown = with_mentions_changed(std::string{head}.append(definition), schema, show))
      return shown->substr(head.size());
  return std::string{definition};
}

std::string with_relation_bound(std::string_view query, std::string_view name, const sql::Schema& schema,
                                std::string_view stored) {
  const bool is_stored = !sql::stored_spelling(schema, stored).empty();
  if (!is_stored && find_system_relation(name) == nullptr) return std::string{query};
  const auto bind = [&](const Mention& one, SourceEditor& editor) {
    if (one.kind == Mention::Of::relation && one.space.empty() && one.name == name)
      editor.qualify(one.node, is_stored ? sql::quote_name(place_of(schema, stored).schema) : "pg_catalog");
  };
  return with_mentions_changed(query, schema, bind).value_or(std::string{query});
}

}  // namespace ddb::pg
