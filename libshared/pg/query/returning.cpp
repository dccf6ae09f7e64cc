#include "pg/query/returning.hpp"

#include "pg/query/writers.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg::queries {

namespace {

/// Stands for a value that a column has only once the row is changed.
constexpr std::string_view not_known_yet = "pg_not_known_yet()";

bool is_set_by_trigger(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  return std::ranges::any_of(schema.triggers_of(table.name), [&](const sql::Trigger* trigger) {
    const bool is_program = trigger->sql.contains(" BEFORE UPDATE ") && trigger->sql.contains("pg_fires(") &&
                            std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) == 0;
    return is_program || trigger->sql.contains(fmt::format("set_new({}", sql::quote_text(column.name)));
  });
}

/// In RETURNING, SQLite 3.40 gives every column the affinity, collation and NOT NULL of the table's first one. A call has none of these.
/// Returns the columns' own SQL, by that of their calls.
std::map<std::string, std::string> shield_columns(Source& rows, const sql::Table& table) {
  std::map<std::string, std::string> bare;
  for (Column& column : rows.columns) {
    if (column.kind.place == 0) continue;
    const bool needs_own_collation =
        column_behind(column, table).collation != sql::Collation::binary && order_of(column.kind).empty();
    if (needs_own_collation) continue;
    std::string call = fmt::format("ifnull({}, NULL)", column.sql);
    bare.emplace(call, column.sql);
    column.sql = std::move(call);
    column.kind.is_copy = true;
  }
  return bare;
}

}  // namespace

ReturningWriter::ReturningWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      aliases_{all.aliases},
      selects_{all.selects},
      expressions_{all.expressions} {}

std::string ReturningWriter::returning(const Node& node, const sql::Table& table, const Assignments& changes, Scope& scope,
                                       Select& out) {
  ReturningClause state{.statement = node, .table = table, .scope = scope, .before = scope.sources};
  for (Column& known : state.before.front().columns) {
    if (!node.is("UpdateStmt") || !node["returningList"]) break;
    if (known.kind.place == 0) {  // a view computes it
      known.sql = not_known_yet;
      continue;
    }
    const sql::Column& column = column_behind(known, table);
    const std::string name = sql_name(column.name);
    const auto given = std::ranges::find(changes, name, &Assignments::value_type::first);
    const auto has_it = [&](const auto& one) { return one.first.starts_with('(') && one.first.contains(name); };
    if (given != changes.end()) known.sql = fmt::format("({})", given->second), known.kind.is_copy = true;
    if (column.generated != sql::Generated::no || (given != changes.end() && draws(given->second)) ||
        std::ranges::any_of(changes, has_it) || is_set_by_trigger(context_.schema, table, column))
      known.sql = not_known_yet;
  }
  for (Source& source : scope.sources) {
    source.star = scope.sources.size() == 1 && !source.is_view ? "*" : "";
    for (size_t place = 0; &source != scope.sources.data() && place < source.columns.size(); ++place) {
      source.columns[place].sql = state.keep(std::move(source.columns[place].sql));
      source.columns[place].kind.is_copy = true;
    }
  }
  const bool shields = node["returningList"] && !context_.is_stored() && context_.resolutions == nullptr;
  const auto bare = shields ? shield_columns(scope.sources.front(), table) : std::map<std::string, std::string>{};
  ReturningClause* const outer = std::exchange(clause_, &state);
  out.targets = selects_.targets(node["returningList"], scope);
  clause_ = outer;
  for (Target& target : out.targets) {
    if (const auto column = bare.find(target.value.sql); column != bare.end())
      target.column = target.value.sql = column->second, target.value.form = Form::column;
    target.value = conversions_.resolved(std::move(target.value));
    if (limits_.is_at_top() && has_object_numbers(target.value.type())) target.value = as_shown(std::move(target.value));
  }
  if (state.passes_new_rows) {
    Value& first = out.targets.front().value;
    first = {.sql = fmt::format("iif(pg_inserts({}), {}, NULL)", key_of_row(table, sql_name(table.name)), first.sql),
             .kind = first.kind};
  }
  std::string kept;
  for (size_t number = 0; number < state.kept.size(); ++number)
    if (std::ranges::any_of(out.targets, [&](const Target& target) { return target.value.sql.contains(state.read(number)); }))
      append(kept, fmt::format("{}, {}", number, state.kept[number]));
  return kept;
}

std::string ReturningClause::read(size_t number) const {
  return fmt::format("pg_kept(pg_record({}), {})", key_of_row(table, sql_name(table.name)), number);
}

Value ReturningClause::was_updated() const {
  return formatted(oid::oid, "pg_kept(pg_record({}), -1, 0)", key_of_row(table, sql_name(table.name)));
}

std::string ReturningClause::keep(std::string sql) {
  kept.push_back(std::move(sql));
  return read(kept.size() - 1);
}

/// Also by way of views, and of foreign keys that follow a DELETE.
bool ReturningWriter::reads_changed_rows(const sql::Table* table, const sql::View* view, size_t depth) const {
  constexpr size_t depth_max = 4;  // beyond it, it is taken to
  if (clause_ == nullptr) return false;
  if (table != nullptr)
    return table == &clause_->table || (clause_->statement.is("DeleteStmt") && sql::to_lower(table->sql).contains("on delete"));
  if (view == nullptr || depth == depth_max) return view != nullptr;
  const sql::ParsedStatement s = sql::parse_statement(view->sql);
  std::set<std::string> names;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_identifier(i) && !sql::same_name(s.name(i), view->name)) names.insert(s.name(i));
  return std::ranges::any_of(names, [&](const std::string& name) {
    return reads_changed_rows(context_.schema.find_table(name), context_.schema.find_view(name), depth + 1);
  });
}

std::string ReturningWriter::as_before_change(const sql::Table* table, const sql::View* view, std::string stored, size_t offset) {
  if (!reads_changed_rows(table, view)) return stored;
  const Node& statement = clause_->statement;
  ++clause_->rereads;
  if (!statement.is("InsertStmt")) return stored;
  if (table == nullptr || statement["onConflictClause"]["action"].text() == "ONCONFLICT_UPDATE")
    unsupported(table == nullptr ? "reading a view of the changed table in RETURNING of an INSERT"
                                 : "reading the changed table in RETURNING of ON CONFLICT DO UPDATE",
                offset, "read it in a part of WITH that comes before the change");
  clause_->passes_new_rows = true;
  const std::string alias = aliases_.add("pg_before");
  return fmt::format("(SELECT * FROM {} AS {} WHERE NOT pg_inserted({}))", stored, alias, key_of_row(*table, alias));
}

Value ReturningWriter::returned_subquery(const Node& node, Scope& scope) {
  ReturningClause& state = *clause_;
  const size_t rereads = state.rereads;
  const bool within = std::exchange(state.in_subquery, true);
  Value value = expressions_.any_expression(node, scope);
  if (!within && state.rereads > rereads && !state.statement.is("InsertStmt")) {
    std::swap(scope.sources, state.before);
    value = without_collation(checked(expressions_.any_expression(node, scope)));
    std::swap(scope.sources, state.before);
    if (value.sql.contains(not_known_yet))
      unsupported("reading the changed table in RETURNING by a column that a trigger, a generation or a volatile function sets",
                  node.offset(), "read it in a statement of its own");
    value = {.sql = state.keep(std::move(value.sql)), .kind = value.kind};
  }
  state.in_subquery = within;
  return value;
}

void ReturningWriter::note_tables_of_part(std::span<const sql::Table* const> tables, size_t offset) {
  if (std::ranges::none_of(tables, [&](const sql::Table* one) { return reads_changed_rows(one, nullptr); })) return;
  if (clause_->statement.is("InsertStmt"))
    unsupported("RETURNING of an INSERT from a part of WITH that reads the changed table", offset, "read the table there");
  ++clause_->rereads;
}

}  // namespace ddb::pg::queries
