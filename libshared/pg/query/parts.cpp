#include "pg/query/parts.hpp"

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/statement.hpp"
#include "pg/query/print/printer.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/statement.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

StatementRewriter rewriter_after(const Binder& binder, size_t size) {
  const Context& context = binder.context;
  return StatementRewriter{{context.schema, context.zone, context.view, context.stored, binder.in_definition, context.strictness},
                           binder.aliases,
                           size};
}

Scope scope_of_rows(Binder& binder, std::vector<Source> rows) {
  for (const Source& row : rows)
    if (row.joined) (void)binder.aliases.add(row.name);
  return {.sources = std::move(rows)};
}

Value bind_at(Binder& binder, const Node& node, Site& site) {
  Scope scope = scope_of_rows(binder, std::move(site.rows));
  Value value = node ? binder.expression(node, scope) : scope.column("", site.column->name, std::string_view::npos).value();
  if (!node && value.type() == oid::unknown) value.kind.type = oid::text;
  if (value.has(Trait::aggregate) || value.has(Trait::window) || value.has(Trait::row_call))
    stop("42803", "aggregate, window and set-returning functions are not allowed in a definition", node.offset());
  return site.is_condition && value.form == Form::untyped ? as_literal_of(binder, std::move(value), oid::boolean) : value;
}

Value assigned_to(Binder& binder, Value value, const sql::Column* column) {
  return column == nullptr ? value : stored(binder, std::move(value), kind_of(column->type, true), *column);
}

Translation translate_step(Binder& binder, const Node& node, size_t size, std::vector<Source> rows) {
  Scope scope = scope_of_rows(binder, std::move(rows));
  Select bound = binder.query(node, &scope);
  Select rewritten = rewriter_after(binder, size).query(bound);
  for (Target& target : rewritten.targets) target = {"?column?", checked(target.value)};  // nobody sees their names
  return {scalar_query(std::move(bound), {}), scalar_query(std::move(rewritten), {})};
}

}  // namespace

void bind_part(const Node& node, size_t size, const Context& context, Site site) {
  StatementBinder binder{context, size, true};
  assigned_to(binder, bind_at(binder, node, site), site.column);
}

Translation translate_part(const Node& node, size_t size, const Context& context, Site site) {
  StatementBinder binder{context, size, true};
  if (node.type().ends_with("Stmt")) return translate_step(binder, node, size, std::move(site.rows));
  const Value bound = bind_at(binder, node, site), whole = assigned_to(binder, bound, site.column);
  StatementRewriter rewriter = rewriter_after(binder, size);
  return {bound, checked(site.is_condition || context.is_loose() ? rewriter.condition(whole) : rewriter.value(whole))};
}

Select translate_query(const Node& node, size_t size, const Context& context) {
  StatementBinder binder{context, size, false};
  const Select bound = binder.query(node, nullptr);
  if (any_node(bound, [](const Value& one) { return one.op == Op::parameter; })) stop("42P02", "it has parameters");
  if (const std::string_view clause = node.unread(); !clause.empty()) unsupported(std::string{clause}, node.offset());  // TY2
  return rewriter_after(binder, size).query(bound);
}

Kind declared_type_of(std::string_view words, const Context& context) {
  StatementBinder binder{context, words.size(), false};
  return declared_kind(binder, words);
}

std::vector<Kind> signature_of(const Callee& callee, const Polymorphs& polymorphs, const Context& context) {
  StatementBinder binder{context, callee.definition.size(), false};
  std::vector<Kind> out;
  for (const auto* const list : {&callee.arguments, &callee.columns})
    for (const Callee::Column& one : *list) out.push_back(instantiated(binder, one.type, polymorphs));
  out.push_back(result_of(binder, callee, polymorphs));
  return out;
}

Value translate_assignment(const Kind& from, const Kind& to, const Context& context) {
  StatementBinder binder{context, 0, false};
  Value given = parameter_value(1, from);
  given.form = Form::computed;  // it has its type already
  const Value bound = assigned(binder, std::move(given), to);
  return checked(rewriter_after(binder, 0).value(bound));
}

std::string assigned_column(const std::string& value, const sql::Column& from, const sql::Column& to) try {
  if (from.type == to.type) return value;
  const sql::Schema none;
  const Context context{none};
  StatementBinder binder{context, 0, true};
  const Value bound = assigned_to(binder, completed({.op = Op::stored, .kind = kind_of(from.type, true), .literal = value}), &to);
  return print(rewriter_after(binder, 0).value(bound));
} catch (const Refusal&) {
  return value;
}

}  // namespace ddb::pg::queries
