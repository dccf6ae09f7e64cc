#include "pg/translate/view_source.hpp"

#include <algorithm>

#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/list_text.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/schema_text/flat_comments.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"

namespace ddb::pg {

SqlResult<StoredQuery> stored_query(const std::string& query, Reading reading, bool of_view) {
  if (const Token first = first_token(query); of_view && sql::equal_nocase(query.substr(first.offset, first.size), "TABLE"))
    return stored_query("SELECT * FROM" + query.substr(first.end()), std::move(reading), true);
  reading.text = query;
  if (!of_view)
    return read_query(reading).transform(
        [&](queries::Written written) { return StoredQuery{query, std::move(written.sql), std::move(written.columns)}; });
  auto view = read_view_query(reading);
  if (!view) return std::unexpected(std::move(view.error()));
  auto& [written, source] = *view;
  const auto translated = [&] { return std::optional{written.sql}; };
  if (reading.path) source = qualified_names(source, reading.schema, *reading.path, Spelling::stored, translated);
  return StoredQuery{std::move(source), std::move(written.sql), std::move(written.columns)};
}

std::string view_body(const StoredQuery& query, const Reading& reading) {
  const sql::ViewText plain{.query = {query.source}, .sql = query.sql};
  const bool binds = !query.columns.empty() && !names_temporary(query.sql, reading.schema);
  return printed_body(binds ? bound_view(plain, reading).value_or(plain) : plain);
}

SqlResult<sql::ViewText> bound_view(sql::ViewText view, Reading reading, std::string_view earlier) {
  reading.text = view.query.source;
  reading.path.reset();
  const auto write = [&](const Node& root, queries::Context context) {
    context.view = true;
    auto written = queries::write_statement(root, reading.text.size(), context);
    if (!written) queries::stop(std::move(written.error().error));
    view.results.clear();
    for (const auto& [name, kind] : written->columns) view.results.push_back({name, kind.type, kind.modifier, kind.exact});
    return view.sql = std::move(written->sql);
  };
  auto bound = bound_text(reading, write, earlier);
  if (!bound) return std::unexpected(std::move(bound.error()));
  view.query = *std::move(bound);
  return view;
}

std::optional<sql::ViewText> adopted_view(const sql::ViewText& view, Reading reading) {
  const std::vector<std::string> callees = callees_in(view.sql);
  reading.callees = &callees;
  const std::string source = view.query.source.empty() ? sql::with_flat_comments(view.sql) : view.query.source;
  const auto again = stored_query(source, reading, true);
  if (!again || !sql::still_means(view, again->sql, reading.schema, lists_all_columns(view.query.source))) return std::nullopt;
  auto bound = bound_view({view.name, view.columns, {again->source}, {}, {}, view.options}, reading, view.sql);
  return bound ? std::optional{*std::move(bound)} : std::nullopt;
}

std::optional<std::string> present_source(const sql::ViewText& view, const sql::Schema& schema, const Zone& zone) {
  if (view.is_bound()) return printed_text(view.query, schema);
  if (view.query.source.empty()) return std::nullopt;
  const auto again = stored_query(view.query.source, {.text = "", .schema = schema, .zone = zone}, true);
  return again && sql::still_means(view, again->sql, schema, lists_all_columns(view.query.source))
             ? std::optional{view.query.source}
             : std::nullopt;
}

std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone) {
  const sql::ViewText text = as_view(view);
  const auto source = present_source(text, schema, zone);
  const bool renames = source && !text.columns.empty() && !lists_all_columns(*source);  // so that it stays updatable
  const auto named = renames ? with_result_names(*source, text.columns) : std::nullopt;
  const std::string body = shown_definition(named ? *named : source.value_or(sql::with_flat_comments(text.sql)), schema);
  if (named || text.columns.empty()) return " " + body + ";";
  std::string columns;
  for (const std::string& column : text.columns) append(columns, shown_identifier(column));
  return " WITH named(" + columns + ") AS (" + body + ") SELECT * FROM named;";
}

std::vector<std::string> column_names_of(const sql::View& view, const Reading& reading) {
  std::vector<std::string> out;
  (void)reading.with_context([&](const queries::Context& context) {
    for (NamedKind& column : context.columns_of_view(view)) out.push_back(std::move(column.name));
  });
  return out;
}

bool lists_all_columns(std::string_view query) {
  const auto tree = Draft{query}.parsed({});
  if (!tree)
    return std::ranges::count(sql::parse_statement(query).tree().nodes(), sql::NodeKind::star, &sql::SyntaxNode::kind) > 0;
  const auto is_star = [](const Node& value) {
    return value["fields"].back().is("A_Star") || value["indirection"].back().is("A_Star");
  };
  return std::ranges::any_of(nodes_with(tree->root(), "val"), [&](const Node* result) { return is_star((*result)["val"]); });
}

}  // namespace ddb::pg
