#include "pg/query/statement.hpp"

#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

StatementWriter::StatementWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      aliases_{all.aliases},
      queries_{all.queries},
      selects_{all.selects},
      sources_{all.sources},
      changes_{all.changes},
      locks_{all.locks},
      expressions_{all.expressions},
      user_calls_{all.user_calls},
      call_plan_{all.call_plan},
      volatility_{all.volatility},
      with_{all.with} {}

Written StatementWriter::statement(const Node& node) {
  const bool reads = node.is("SelectStmt");
  const bool calls = node.is("CallStmt");
  if (context_.routines && !context_.view && !context_.schema.views.empty()) call_plan_.plan_calls(node);
  if (context_.view || call_plan_.has_volatile_calls()) volatility_.examine(node);
  Select select = reads   ? queries_.query(node, nullptr)
                  : calls ? user_calls_.procedure_call(node)
                          : changes_.change(node, nullptr);
  if (reads && context_.variables != nullptr && context_.variables->rows_max > 0 && select.limit.empty() && !select.single &&
      select.shape == Select::Shape::plain)
    select.limit = fmt::format(" LIMIT {}", context_.variables->rows_max);
  if (reads && select.targets.empty() && select.shape == Select::Shape::plain)
    select.targets.push_back({std::string{no_columns}, text_constant("")});
  if (reads && select.targets.empty()) stop("0A000", "a combination of queries without columns is not supported", 0);
  if (reads) {
    sources_.edit(select, [&](Value value, size_t) {
      value = conversions_.resolved(std::move(value));
      // Clients of SQLite's dialect sort a view's numeric by this collation.
      if (context_.view)
        return value.kind.exact && value.kind.table == 0 ? ordered(std::move(value)) : without_collation(std::move(value));
      return has_object_numbers(value.type()) ? as_shown(std::move(value)) : value;
    });
  }
  if (const std::string_view clause = node.unread(); !clause.empty())  // TY2
    stop("0A000", fmt::format("this statement has a part that is not supported: {}", clause));
  Written out{.sql = select.text(context_.view),
              .parameters = conversions_.parameters(),
              .stars = selects_.take_stars(),
              .is_call = calls,
              .modifying_ctes = with_.modifying_ctes()};
  locks_.add_locks_to(out);
  if (calls && select.body.empty()) return out;
  for (Target& target : select.targets) {
    if (target.value.type() == dynamic) target.value.kind.type = oid::unknown;
    out.columns.push_back({std::move(target.name), std::move(target.value.kind)});
  }
  return out;
}

Value StatementWriter::part(const Node& node, std::vector<Source> rows, const sql::Column* column) {
  Scope scope{.sources = std::move(rows)};
  for (const Source& row : scope.sources)
    if (row.joined) (void)aliases_.add(row.name);
  if (node.type().ends_with("Stmt")) {
    Select select = node.is("SelectStmt") ? queries_.query(node, &scope) : changes_.change(node, &scope);
    for (Target& target : select.targets) target.name = "?column?";  // nobody sees them
    return {.sql = select.text(false)};
  }
  Value value = node ? expressions_.expression(node, scope) : scope.column("", column->name, std::string_view::npos).value();
  if (!node && value.type() == oid::unknown) value.kind.type = oid::text;
  if (scope.aggregates > 0 || scope.window_calls > 0 || scope.row_calls > 0)
    stop("42803", "aggregate, window and set-returning functions are not allowed in a definition", node.offset());
  return column == nullptr ? checked(std::move(value))
                           : conversions_.stored(std::move(value), kind_of(column->type, true), *column);
}

}  // namespace ddb::pg::queries
