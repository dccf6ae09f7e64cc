#include "pg/query/query.hpp"

#include "pg/query/writer.hpp"

namespace ddb::pg::queries {

Writer::Writer(const Context& context, size_t size)
    : context_{context}, conversions_{context}, steps_left_{10'000 + 8 * size}, bytes_max_{(size_t{4} << 20) + 32 * size} {}

Writer::Descent::Descent(Writer& writer) : writer_{writer} {
  constexpr size_t depth_max = 200;  // SQLite's expressions may be no deeper
  if (writer.depth_ == depth_max || writer.steps_left_ == 0)
    stop(refuse("54001", "statement is too complex", "it has too many expressions or queries within each other").error());
  ++writer.depth_, --writer.steps_left_;
}

std::string Writer::new_alias(std::string_view wanted) {
  const std::string name = sql::to_lower(wanted);
  aliases_.insert(name);
  const size_t count = aliases_.count(name);
  return count == 1 ? sql_name(fmt::format("{}{}", context_.alias_prefix, wanted))
                    : new_alias(fmt::format("{}_{}", wanted, count));
}

Written Writer::statement(const Node& node) {
  const bool reads = node.is("SelectStmt");
  const bool calls = node.is("CallStmt");
  if (context_.routines && !context_.view && !context_.schema.views.empty()) plan_calls(node);
  calls_vary_ = (context_.view || !volatile_calls_.empty()) && has_varying_call(node, true);
  Select select = reads ? query(node, nullptr) : calls ? procedure_call(node) : change(node, nullptr);
  if (reads && variables_ != nullptr && variables_->rows_max > 0 && select.limit.empty() && !select.single &&
      select.shape == Select::Shape::plain)
    select.limit = fmt::format(" LIMIT {}", variables_->rows_max);
  if (reads && select.targets.empty() && select.shape == Select::Shape::plain)
    select.targets.push_back({std::string{no_columns}, text_constant("")});
  if (reads && select.targets.empty()) stop("0A000", "a combination of queries without columns is not supported", 0);
  if (reads) {
    edit(select, [&](Value value, size_t) {
      value = conversions_.resolved(std::move(value));
      // Clients of SQLite's dialect sort a view's numeric by this collation.
      if (context_.view)
        return value.kind.exact && value.kind.table == 0 ? ordered(std::move(value)) : without_collation(std::move(value));
      return is_object_number(value.type()) ? as_shown(std::move(value)) : value;
    });
  }
  if (const std::string_view clause = node.unread(); !clause.empty())  // TY2
    stop("0A000", fmt::format("this statement has a part that is not supported: {}", clause));
  Written out{.sql = select.text(context_.view),
              .parameters = conversions_.parameters(),
              .lock_mode = lock_mode_,
              .minds_locks = minds_locks_,
              .stars = std::move(stars_),
              .is_call = calls,
              .changing_with = changing_with(),
              .locked = std::move(locked_)};
  if (calls && select.body.empty()) return out;
  for (Target& target : select.targets) {
    if (target.value.type() == dynamic) target.value.kind.type = oid::unknown;
    out.columns.push_back({std::move(target.name), std::move(target.value.kind)});
  }
  out.locking = std::move(locking_);
  return out;
}

Value Writer::part(const Node& node, std::vector<Source> rows, const sql::Column* column) {
  Scope scope{.sources = std::move(rows)};
  in_definition_ = true;
  for (const Source& row : scope.sources)
    if (row.joined) (void)new_alias(row.name);
  if (node.type().ends_with("Stmt")) {
    Select select = node.is("SelectStmt") ? query(node, &scope) : change(node, &scope);
    for (Target& target : select.targets) target.name = "?column?";  // nobody sees them
    return {.sql = select.text(false)};
  }
  Value value = node ? expression(node, scope) : scope.column("", column->name, std::string_view::npos).value();
  if (!node && value.type() == oid::unknown) value.kind.type = oid::text;
  if (scope.aggregates > 0 || scope.window_calls > 0 || scope.row_calls > 0)
    stop("42803", "aggregate, window and set-returning functions are not allowed in a definition", node.offset());
  return column == nullptr ? checked(std::move(value))
                           : conversions_.stored(std::move(value), kind_of(column->type, true), *column);
}

Value write_part(const Node& node, size_t size, const Context& context, std::vector<Source> rows, const sql::Column* column) {
  return Writer{context, size}.part(node, std::move(rows), column);
}

Declared declared_type_of(std::string_view words, const Context& context) {
  return Writer{context, words.size()}.declared(words);
}

std::vector<Declared> signature_of(const Callee& callee, const Polymorphs& polymorphs, const Context& context) {
  Writer writer{context, callee.definition.size()};
  std::vector<Declared> out;
  for (const auto* const list : {&callee.arguments, &callee.columns})
    for (const Callee::Column& one : *list) out.push_back(writer.instantiated(one.type, polymorphs));
  out.push_back(writer.result_of(callee, polymorphs));
  return out;
}

std::string write_assignment(const Kind& from, const Declared& to, const Context& context) {
  return Writer{context, 0}.assigned({.sql = "?1", .kind = from}, to).sql;
}

std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context) {
  try {
    return Writer{context, size}.statement(statement);
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal));
  }
}

}  // namespace ddb::pg::queries
