#include "pg/execute/modifying_ctes.hpp"

#include <algorithm>

#include "pg/query/tree/build.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/firing_triggers.hpp"

namespace ddb::pg {

namespace {

/// The relation that a part changes.
class ChangedRelation {
 public:
  /// `name`: empty for a part that is a query.
  ChangedRelation(const sql::Schema& schema, const std::string& name)
      : schema_{schema}, table_{schema.find_table(name)}, is_none_{name.empty()} {}

  bool is_view() const { return !is_none_ && table_ == nullptr; }
  bool is_stored() const { return !is_none_ && !is_temporary(); }
  /// Whether a snapshot hides the changes of its rows.
  bool has_versions() const { return !is_temporary() && (table_ == nullptr || !table_->text); }
  /// Whether the queries of the part that changes it read the snapshot.
  bool lets_part_read_snapshot() const {
    const auto is_program = [](const sql::Trigger& trigger) { return trigger_command(trigger).has_value(); };
    return is_none_ || (table_ != nullptr && sql::allows_snapshot(schema_, *table_, {}, is_program));
  }

 private:
  bool is_temporary() const { return table_ != nullptr && table_->id >= temporary_ids; }

  const sql::Schema& schema_;
  const sql::Table* table_;
  bool is_none_;
};

sql::StatementPtr all_rows_of(const queries::WithPart& part) {
  queries::Select query = queries::select_of({queries::star_value()});
  query.from.push_back({.shape = queries::From::Shape::common, .name = part.id});
  return print_statement(query);
}

}  // namespace

SqlResult<sql::StatementPtr> after_changes(const queries::Written& statement, const sql::Schema& schema, const RunPart& run) {
  std::vector<ChangedRelation> targets;
  for (const queries::WithPart& part : statement.modifying_ctes) targets.emplace_back(schema, part.changed);
  targets.emplace_back(schema, statement.head->changed);
  std::vector<queries::PrintedPart> parts = statement.parts;
  for (size_t i = 0; i < parts.size(); ++i) {
    const queries::WithPart& part = statement.modifying_ctes[i];
    if (!part.runs_first) continue;
    const auto later = std::span{targets}.subspan(i + 1);
    auto rows = run(part.changed.empty() ? print_behind(std::span{parts}.first(i + 1), all_rows_of(part))
                                         : print_behind(std::span{parts}.first(i), parts[i].body.parsed()),
                    std::ranges::any_of(later, &ChangedRelation::is_stored) ? sql::NextPart::change : sql::NextPart::query);
    if (!rows) return std::unexpected(rows.error());
    const bool is_hidden = targets[i].has_versions() && std::ranges::all_of(later, &ChangedRelation::lets_part_read_snapshot);
    // SQLite does not count the rows of a view.
    if (part.is_read_later && !is_hidden && (rows->changes > 0 || targets[i].is_view()))
      return refuse("0A000", "reading " + part.changed + " beside a part of WITH that changes it is not supported",
                    "read it in a part before that one");
    parts[i].body = {}, parts[i].rows = std::move(rows->rows), parts[i].columns = rows->columns.size();
  }
  const sql::StatementPtr rest = print_behind(parts, statement.rest.parsed());
  return statement.as_of.empty() ? rest : sql::parse_owned(std::string{rest->text} + statement.as_of);
}

}  // namespace ddb::pg
