#include "pg/execute/temporary_views.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "pg/translate/binding.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::pg {

namespace {

/// Returns the name that the column of a stored table or partition has now; any other keeps its own.
std::string present_column_name(const sql::Reference& use, const sql::Schema& then, const sql::Schema& now) {
  const sql::Table* const was = then.find_table(sql::root_of(then, use.object));
  const sql::Table* const is = now.find_table(sql::root_of(now, use.object));
  if (was == nullptr || is == nullptr || was->id != is->id || was->id >= sql::temporary_ids) return use.part;
  const sql::Column* const before = was->find_column(use.part);
  const sql::Column* const after = before != nullptr ? is->column(before->id) : nullptr;
  return after != nullptr && after->name != before->name ? after->name : use.part;
}

/// A use without a column's name is one of whole rows.
bool has_renamed_column(const sql::Reference& use, const sql::Schema& then, const sql::Schema& now) {
  const sql::Table* const was = then.find_table(sql::root_of(then, use.object));
  return use.part.empty() && was != nullptr && std::ranges::any_of(was->columns, [&](const sql::Column& column) {
           return present_column_name({.object = use.object, .part = column.name}, then, now) != column.name;
         });
}

/// True if the column of a stored table or partition has been dropped, though another may have its name now.
bool is_dropped_column(const sql::Reference& use, const sql::Schema& then, const sql::Schema& now) {
  const sql::Table* const was = then.find_table(sql::root_of(then, use.object));
  const sql::Column* const column = was != nullptr && was->id < sql::temporary_ids ? was->find_column(use.part) : nullptr;
  const auto is = column != nullptr ? now.tables.find(was->id) : now.tables.end();
  return is != now.tables.end() && is->second.column(column->id) == nullptr;
}

/// One temporary view may read another.
bool may_use_temporary_view(std::string_view statement, const sql::Schema& schema) {
  const auto is_view = [&](const sql::PossibleName& possible) {
    const std::string stored = std::string{sql::temporary_prefix} + possible.name;
    return std::ranges::any_of(schema.temporary_views,
                               [&](const auto& view) { return sql::equal_nocase(view.second.name, stored); });
  };
  return sql::parse_statement(statement).head.kind != sql::StatementKind::drop &&
         std::ranges::any_of(sql::possible_names(statement), is_view);
}

/// Returns the CREATE TEMP VIEW that means in `now` what `create` has meant in `then`; nullopt: it needs no other, or there is none.
std::optional<std::string> with_present_columns(std::string_view view, std::string_view create, const sql::Schema& then,
                                                const sql::Schema& now, const Zone& zone) {
  const sql::ViewText stored = sql::view_in(create);
  auto text = stored.is_bound() ? stored : adopted_view(stored, {.text = "", .schema = then, .zone = zone});
  if (!text) return std::nullopt;
  bool is_renamed = false;
  for (sql::Reference& use : text->query.references) {
    if (use.kind != sql::Reference::Kind::column && use.kind != sql::Reference::Kind::alias) continue;
    if (is_dropped_column(use, then, now))  // the view must fail, whatever gets the name later
      return fmt::format("CREATE TEMP VIEW {} AS SELECT {}.{}", sql::quote_name(view), sql::quote_name(use.object),
                         sql::quote_name(use.part + " (dropped)"));
    const std::string name = present_column_name(use, then, now);
    is_renamed |= std::exchange(use.part, name) != name || has_renamed_column(use, then, now);
  }
  if (!is_renamed) return std::nullopt;
  const std::vector<std::string> callees = callees_of(text->query, now);
  text->query = {printed_text(text->query, now)};
  auto made = bound_view(*std::move(text), {.text = "", .schema = now, .zone = zone, .callees = &callees});
  if (!made) return std::nullopt;
  if (!stored.is_bound()) made->query.references.clear(), made->results.clear();  // it reads temporary relations
  std::string sql = printed_view(*made);
  return sql.insert(sql.find(' '), " TEMP");
}

}  // namespace

SqlResult<void> follow_renamed_columns(SchemaView& schemas, sql::Session& session, const Zone& zone, std::string_view next) {
  for (const auto& [name, script, written_for] : schemas.lagging_views()) {
    sql::StatementSplitter splitter;
    splitter.feed(script);
    std::vector<std::string> statements;  // the view, and then its triggers
    for (std::string_view one; splitter.next(one);) {
      const sql::ParsedStatement s = sql::parse_statement(one);
      if (!s.head.object.empty()) statements.emplace_back(s.cut(s.all()));
    }
    const auto create = statements.empty()
                            ? std::nullopt
                            : with_present_columns(name, statements.front(), *written_for, *schemas.with_temporaries(), zone);
    if (!create) {
      schemas.confirm_view(script);
      continue;
    }
    if (!session.may_define(*create) || !session.execute("DROP VIEW temp." + sql::quote_name(name))) {
      if (!may_use_temporary_view(next, *schemas.with_temporaries())) continue;
      return sql::refuse(
          Error{SqlState::insufficient_privilege,
                "a column of view " + name + " was renamed or dropped, and this role may not create the view again",
                "use a role with the right TEMPORARY, or drop the view"});
    }
    statements.front() = *create;
    for (const std::string& statement : statements)
      if (const auto done = session.execute(statement); !done) return schemas.doubt_temporaries(), std::unexpected(done.error());
    schemas.doubt_temporaries();
  }
  return {};
}

}  // namespace ddb::pg
