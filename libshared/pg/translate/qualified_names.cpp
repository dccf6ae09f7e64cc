#include "pg/translate/qualified_names.hpp"

#include <algorithm>
#include <functional>
#include <map>

#include "pg/parse/folding.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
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
  if (node["collname"]) of_list(Mention::Of::collation, node["collname"]);  // its offset is that of COLLATE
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

/// The same with the place of each in `text`, which may be in either dialect. False: the grammar refuses it.
bool find_mentions(std::string_view text, const sql::Schema& schema, const std::function<void(const Mention&, size_t)>& visit) {
  Draft draft{text};
  const auto tree = draft.parsed(schema);
  std::vector<std::string_view> parts;
  std::vector<size_t> seen;  // some nodes are in the tree twice
  if (tree)
    find_mentions(tree->root(), parts, [&](const Mention& one) {
      const size_t offset = one.node.offset();
      if (offset == std::string_view::npos || std::ranges::count(seen, offset) > 0) return;
      seen.push_back(offset);
      visit(one, draft.original_offset(offset));
    });
  return tree.has_value();
}

/// Where the alias belongs of a relation whose name has the tokens from `first` to `last`. nullopt: it follows TABLE, and takes none.
std::optional<size_t> place_of_alias(const Tokens& tokens, size_t first, size_t last) {
  const bool is_enclosed = first > 1 && tokens.is(first - 1, "(") && tokens.is(first - 2, "ONLY");
  if (is_enclosed) --first;
  if (first > 0 && tokens.is(first - 1, "ONLY")) --first;
  if (first > 0 && tokens.is(first - 1, "TABLE")) return std::nullopt;
  return tokens[is_enclosed || tokens.is(last + 1, "*") ? last + 1 : last].end();
}

bool means_built_in(std::string_view name, const std::string& namesake, const TranslatedText& translated) {
  const auto sql = translated && queries::is_built_in(name) ? translated() : std::nullopt;
  return sql &&
         std::ranges::none_of(callees_in(*sql), [&](const std::string& one) { return sql::without_arguments(one) == namesake; });
}

/// A type of the user's gets its own spelling, and its schema unless `path` finds it.
void show_type(const Mention& one, size_t begin, std::string_view text, const sql::Schema& schema,
               const std::vector<std::string>& path, sql::Edits& edits) {
  const std::string written = one.space.empty() ? std::string{one.name} : sql::stored_name_of(schema, {one.space, one.name}),
                    stored = sql::stored_spelling(schema, written);
  if (stored.empty() || (is_type(written) && !made_type(schema, stored))) return;
  // A built-in type comes before the row type of a table.
  if (one.space.empty() && schema.find_table(stored) != nullptr && checked_type(one.name) != oid::unknown) return;
  const Place place = place_of(schema, stored);
  const bool is_found = std::ranges::count(path, place.schema) > 0 && shown_name(schema, stored, path) == place.name;
  edits.replace(begin, SourceText{text}.behind_name(begin), shown_place(place, !is_found));
}

}  // namespace

std::optional<sql::Edits> qualified_names(std::string_view statement, const sql::Schema& schema,
                                          const std::vector<std::string>& path, Spelling spelling,
                                          const TranslatedText& translated) {
  const queries::Context names{.schema = schema, .path = path};
  const SourceText source{statement};
  const Tokens& tokens = source.tokens();
  sql::Edits edits{statement};
  find_mentions(statement, schema, [&](const Mention& one, size_t offset) {
    const size_t first = tokens.index_at(offset);
    const size_t last = first + (one.space.empty() ? 0 : 2);
    if (one.kind == Mention::Of::column) {
      if (find_namespace(schema, one.space) != nullptr) edits.replace(offset, tokens[last].offset, "");
    } else if (one.kind == Mention::Of::collation) {
      const auto* const found = one.space.empty() ? find_created_collation(schema, path, "", one.name) : nullptr;
      if (found != nullptr && found->identity.schema != "public")
        edits.insert(tokens[first + 1].offset, sql::quote_name(found->identity.schema) + ".");
    } else if (one.kind == Mention::Of::literal) {
      if (const std::string stored = names.stored_text(one.name); stored != one.name)
        edits.replace(offset, tokens[first].end(), sql::quote_text(stored));
    } else if (sql::same_name(tokens.name(last), one.name)) {
      const NameResolver resolver{schema, names.path};
      std::string stored =
          one.kind == Mention::Of::relation ? resolver.relation(one.space, one.name) : resolver.type(one.space, one.name);
      if (one.kind == Mention::Of::function && !made_type(schema, stored))
        stored = routine_name(one.node["funcname"], schema, path);
      const std::string_view space = place_of(schema, stored).schema;
      if (space == temporary_schema && one.kind == Mention::Of::relation && one.space.empty() && stored != one.name)
        edits.insert(offset, std::string{temporary_prefix});
      if (stored == one.name || (space == "public" && !sql::is_twin(stored)) || space == temporary_schema) return;
      if (one.kind == Mention::Of::function && one.space.empty() && means_built_in(one.name, stored, translated)) return;
      if (one.kind == Mention::Of::type && schema.find_object(stored) == nullptr && schema.find_table(stored) == nullptr) return;
      const bool needs_alias = one.kind == Mention::Of::relation && !one.node["alias"];
      const std::optional<size_t> alias = needs_alias ? place_of_alias(tokens, first, last) : std::nullopt;
      const size_t end = tokens[last].end();
      std::string name = spelling == Spelling::stored ? sql::quote_name(stored) : shown_place(place_of(schema, stored), true);
      if (alias) name.append(statement.substr(end, *alias - end)).append(" AS " + sql::quote_name(one.name));
      edits.replace(offset, alias.value_or(end), std::move(name));
    }
  });
  return edits.empty() ? std::nullopt : std::optional{std::move(edits)};
}

std::string shown_definition(std::string_view sql, const sql::Schema& schema) {
  std::string plain = with_double_quotes(sql);
  if (!plain.contains('"')) return plain;
  for (const std::string_view head : {"", "SELECT "}) {
    const std::string statement = std::string{head} + plain;
    Draft draft{statement};
    const auto tree = draft.parsed(schema);
    if (!tree) continue;
    std::map<size_t, std::string_view> objects;  // by their offsets
    for (const std::string_view member : {"relname", "names", "funcname", "fields"})
      for (const Node* const node : nodes_with(tree->root(), member)) {
        const Node& names = (*node)[member];
        const std::string_view name = member == "relname" ? names.text() : names.at(0).text();
        const bool exists = member == "funcname" || schema.find_table(name) != nullptr || schema.find_object(name) != nullptr;
        const bool is_unqualified = member == "fields" ? names.size() == 2 : names.size() < 2 && !(*node)["schemaname"];
        if (exists && is_unqualified && place_of(schema, name).name != name)
          objects[draft.original_offset(node->offset())] = name;
      }
    sql::Edits edits{statement};
    for (const auto& [offset, name] : objects) {
      const Place place = place_of(schema, name);
      const bool is_found = place.schema == "public" && place_of(schema, place.name).schema == "public";
      edits.replace(offset, offset + first_token(std::string_view{statement}.substr(offset)).end(),
                    shown_place(place, !is_found));
    }
    return edits.apply().substr(head.size());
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
  sql::Edits edits{definition};
  for (const std::string_view head : {"", "SELECT ", "ALTER TABLE public.t ADD "}) {
    const auto visit = [&](const Mention& one, size_t offset) {
      const bool keeps_schema = one.node.member() == "relation" && !one.space.empty();  // as that of an index or a trigger
      if (offset < head.size() || keeps_schema) return;
      const size_t begin = offset - head.size();
      if (one.kind == Mention::Of::function) {
        if (const Place place = place_of(schema, one.name); one.space.empty() && place.name != one.name)  // a stored name
          return edits.replace(begin, begin + first_token(definition.substr(begin)).end(), shown_place(place, true));
        static constexpr std::array<std::string_view, 5> of_pgcrypto{"crypt", "digest", "gen_random_bytes", "gen_salt", "hmac"};
        const bool is_users =
            queries::signatures_of(one.name).empty() && !routines_named(one.node["funcname"], schema, std::nullopt).empty();
        if ((is_users || std::ranges::count(of_pgcrypto, one.name) > 0) && one.space.empty() && !has_public)
          edits.insert(begin, "public.");
        return;
      }
      if (one.kind == Mention::Of::collation) {
        if (one.space.empty() && !has_public && find_created_collation(schema, {}, "", one.name) != nullptr)
          edits.insert(token_behind(definition, begin), "public.");
        return;
      }
      if (one.kind == Mention::Of::type) return show_type(one, begin, definition, schema, path, edits);
      if (one.kind == Mention::Of::relation && !one.space.empty() && one.space != "public" &&
          shown_name(schema, sql::stored_name_of(schema, {one.space, one.name}), path) == one.name)
        edits.replace(begin, token_behind(definition, begin, 2), "");
      if (one.kind == Mention::Of::literal && !WrittenName::of(one.name).schema.empty()) return;
      if (const std::string name = sql::unquote(one.name);
          one.kind == Mention::Of::literal && name != one.name && place_of(schema, name).name != name)
        return edits.replace(begin, begin + first_token(definition.substr(begin)).end(),
                             sql::quote_text(shown_place(place_of(schema, name), true)));
      if (!one.space.empty() || has_public) return;
      const bool is_literal = one.kind == Mention::Of::literal;
      if (is_literal ? definition[begin] == '\'' && lies_there(sql::unquote(one.name)) : lies_there(std::string{one.name}))
        edits.insert(begin + (is_literal ? 1 : 0), "public.");
    };
    if (find_mentions(std::string{head}.append(definition), schema, visit)) break;
  }
  return edits.apply();
}

std::string with_relation_bound(std::string_view query, std::string_view name, const sql::Schema& schema,
                                std::string_view stored) {
  const bool is_stored = !sql::stored_spelling(schema, stored).empty();
  if (!is_stored && find_system_relation(name) == nullptr) return std::string{query};
  sql::Edits edits{query};
  find_mentions(query, schema, [&](const Mention& one, size_t offset) {
    if (one.kind == Mention::Of::relation && one.space.empty() && one.name == name)
      edits.insert(offset, is_stored ? sql::quote_name(place_of(schema, stored).schema) + "." : "pg_catalog.");
  });
  return edits.apply();
}

}  // namespace ddb::pg
