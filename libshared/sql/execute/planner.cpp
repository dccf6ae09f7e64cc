#include "sql/execute/planner.hpp"

#include <algorithm>

#include "sql/bind/sources.hpp"
#include "sql/execute/change_planner.hpp"
#include "sql/execute/select_planner.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/decimal_results.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

namespace {

/// They may all be nested, and SQLite's code generator recurses.
constexpr size_t selects_max = 600;

struct SchemaTraits {
  explicit SchemaTraits(const Schema& schema) {
    for (const auto& [id, view] : schema.views) forms = forms | MisleadingForms::of(parse_statement(view.sql), schema);
    for (const auto& [id, trigger] : schema.triggers) forms = forms | MisleadingForms::of(parse_statement(trigger.sql), schema);
    for (const auto& [id, table] : schema.tables) decimals = decimals || std::ranges::any_of(table.columns, is_decimal_column);
  }
  MisleadingForms forms{false, false};
  bool decimals = false;
};

/// Returns a table or view that is read or changed under a schema's name, and is not there. SQLite finds a read table, as all that
/// modules give, under the name of any schema.
std::optional<SourceName> misplaced_name(const ParsedStatement& s, const DmlHead& change, const Schema& schema,
                                         const Temporary& temporary) {
  std::vector<SourceName> names = sources_of(s);
  if (!change.schema.empty()) names.push_back({change.target.first, change.target.last - 1});
  for (const SourceName& one : names) {
    if (one.schema == one.name || same_name(s.name(one.schema), "main")) continue;
    const std::string name = s.name(one.name);
    if (!same_name(s.name(one.schema), "temp") || (schema.find_table(name) != nullptr && !temporary.owns({}, name))) return one;
  }
  return std::nullopt;
}

}  // namespace

void Planner::use_schema(const Schema& stored) {
  const Schema& schema = temporary_.triggers().over(stored);
  cache_.clear();
  schema_ = &schema;
  const auto traits = schema.derived<SchemaTraits>();
  stored_forms_ = traits->forms;
  has_decimals_ = traits->decimals;
}

MisleadingForms Planner::forms_of(const ParsedStatement& s) {
  const MisleadingForms own = MisleadingForms::of(s, *schema_, temporary_names(temporary_)) | temporary_forms_;
  const MisleadingForms all = own | stored_forms_;
  if (s.head.kind == StatementKind::create) temporary_forms_ = own;
  const auto is_table = [&](const SourceName& source) { return schema_->find_view(s.name(source.name)) == nullptr; };
  const auto reads_only_tables = [&] {
    return s.head.kind == StatementKind::select && !temporary_.used() && std::ranges::all_of(sources_of(s), is_table);
  };
  return all == own || reads_only_tables() ? own : all;
}

SqlResult<Plan> Planner::make(const ParsedStatement& s, Author author) {
  const Head head = explained_head(s);
  if (auto error = refusal(s, head.dml, author)) return std::unexpected(*std::move(error));
  const PlanningContext context{db_, stages_, temporary_, programs_, options_, *schema_, has_decimals_, author};
  if (s.head.kind == StatementKind::select) return SelectPlanner{context, next_totals_}.plan(s);
  const ChangePlanner changes{context};
  if (s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter) return changes.of_temporary(s);
  const bool has_target = head.kind >= StatementKind::insert && head.kind <= StatementKind::erase && !head.dml.target.empty();
  return has_target ? changes.plan(s, head) : changes.of_unknown(s);
}

std::optional<SqlError> Planner::refusal(const ParsedStatement& s, const DmlHead& change, Author author) const {
  if (s.tail < s.text.size() && !is_blank(s.text.substr(s.tail)))
    return error_at(s, s.tail, {Code::usage, "more than one statement", "give one at a time", {}});
  if (const auto name = author == Author::client ? internal_name(s, *schema_) : std::nullopt) {
    const std::string text{s.text.substr(name->offset, name->size)};
    return error_at(s, name->offset, {Code::refused, "the name " + text + " is reserved", {}, {}});
  }
  if (count_selects(s) > selects_max)
    return to_sql_error(
        {SqlState::statement_too_complex, "a statement takes at most " + std::to_string(selects_max) + " SELECTs"});
  if (const auto lost = misplaced_name(s, change, *schema_, temporary_))
    return error_at(s, s.tokens[lost->schema].offset, no_such_table(s.name(lost->schema) + "." + s.name(lost->name)));
  return std::nullopt;
}

}  // namespace ddb::sql
