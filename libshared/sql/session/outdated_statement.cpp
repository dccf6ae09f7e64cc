#include "sql/session/outdated_statement.hpp"

#include <algorithm>
#include <set>
#include <string>

#include "base/cause.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement_options.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::sql {

namespace {

bool has_changed(const SchemaObject& was, const Schema& now) {
  const SchemaObject* const is = now.find_object(was.name);
  return is == nullptr || is->sql != was.sql;
}

/// Whether the table is gone, or one of the `names`, in lower case, no longer means the same column of it.
bool has_changed(const Table& was, const std::set<std::string>& names, const Schema& now) {
  const Table* const is = now.find_table(was.name);
  return is == nullptr || std::ranges::any_of(was.columns, [&](const Column& column) {
           if (!names.contains(to_lower(column.name))) return false;
           const Column* const namesake = is->find_column(column.name);
           return namesake == nullptr || (is->id == was.id && namesake->id != column.id);
         });
}

}  // namespace

bool is_outdated(std::string_view sql, const StatementOptions& options, const Schema& before, const Schema& now) {
  if (&before == &now) return false;
  if (before.views.contains(options.partition) && has_changed(before.views.at(options.partition), now)) return true;
  std::set<std::string> names;
  if (options.view_paths)
    for (const ViewPath& path : options.view_paths->all)
      for (const ViewPath::Use& use : path.uses) names.insert(to_lower(use.view));
  for_each_name(sql, [&](std::string_view name) { names.insert(to_lower(name)); });
  const auto means_another = [&](const std::string& name) {
    // A partition is read through its view, so only its root's columns matter.
    if (const Table* const table = before.find_table(root_of(before, name))) return has_changed(*table, names, now);
    const SchemaObject* const object = before.find_object(name);
    return object != nullptr && has_changed(*object, now);
  };
  return std::ranges::any_of(names, means_another) || meets_new_type(sql, before, now);
}

SqlError outdated_statement() {
  return to_sql_error(Error{
      Code::conflict,
      "the definition of an object that the statement uses has changed",
      "restart the transaction",
      {}}.with(Cause::stale_plan));
}

bool is_outdated(const SqlError& error) { return error.error.code == Code::conflict && error.error.cause == Cause::stale_plan; }

}  // namespace ddb::sql
