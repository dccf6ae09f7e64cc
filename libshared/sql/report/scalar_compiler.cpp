#include "sql/report/scalar_compiler.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "sql/fragment/fragment.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/report/replaced_names.hpp"

namespace ddb::sql::report {

namespace {

using batch::AggregateFunction;
using batch::Op;

constexpr size_t nesting_max = 40;       // the compiler recurses, on a fiber's stack
constexpr size_t operations_max = 1000;  // kernels repeat their operands, so nested calls can grow exponentially

struct InfixOperator {
  std::string_view word;
  Op op;
};
constexpr auto infix_operators = std::to_array<InfixOperator>({{"IS", Op::is},
                                                               {"=", Op::equal},
                                                               {"==", Op::equal},
                                                               {"<>", Op::not_equal},
                                                               {"!=", Op::not_equal},
                                                               {"<", Op::less},
                                                               {"<=", Op::less_equal},
                                                               {">", Op::greater},
                                                               {">=", Op::greater_equal},
                                                               {"+", Op::add},
                                                               {"-", Op::subtract},
                                                               {"*", Op::multiply},
                                                               {"/", Op::divide},
                                                               {"%", Op::remainder},
                                                               {"&", Op::bit_and},
                                                               {"|", Op::bit_or},
                                                               {"||", Op::concatenate}});

size_t count_operations(const Scalar& scalar) {
  size_t count = scalar.arguments.empty() ? 0 : 1;
  for (const Scalar& one : scalar.arguments) count += scalar.is(Op::in) && one.is_constant() ? 0 : count_operations(one);
  return count;
}

/// In the order of the text, with the items of a list and the outcomes of a CASE.
std::vector<const SyntaxNode*> operand_nodes(const SyntaxNode& node) {
  std::vector<const SyntaxNode*> nodes;
  for (const SyntaxNode* const child : node.children) {
    const bool is_list = node.is(NodeKind::in) && child == node.children.back() && child->is(NodeKind::row);
    if (is_list || child->is(NodeKind::outcome)) nodes.insert(nodes.end(), child->children.begin(), child->children.end());
    else if (!child->is(NodeKind::where)) nodes.push_back(child);
  }
  return nodes;
}

/// nullopt: kernels lack it, or an application has replaced it.
std::optional<Collation> native_collation(const std::string& name) {
  if (name.empty()) return Collation::binary;
  return is_replaced(name) ? std::nullopt : collation_named(name);
}

const std::string& collation_between(const Traits& left, const Traits& right) {
  return left.is_explicit || (!right.is_explicit && !left.collation.empty()) ? left.collation : right.collation;
}

/// Section 4.2 of SQLite's "Datatypes": the conversion of an operand that is compared with one of the `other` affinity.
Scalar converted_for(Scalar operand, std::optional<Affinity> other) {
  const std::optional<Affinity> own = operand.traits.affinity;
  const Form form = operand.traits.form;
  const bool has_no_digits = is_number(form) || form == Form::duration || (operand.value && is_moment(form));
  if (other >= Affinity::numeric && own < Affinity::numeric && !has_no_digits)
    return kernel_scalar(Op::numeric_affinity, {operand});
  if (other == Affinity::text && !own && !(operand.value && is_text(form))) return kernel_scalar(Op::to_text, {operand});
  return operand;
}

Scalar negated_if(bool negates, Scalar condition) {
  if (negates) return kernel_scalar(Op::logical_not, {condition});
  return condition;
}

/// True if SQLite computes the only input anyway. It then computes what follows in the same call.
bool continues_host_call(const std::vector<Scalar>& operands) {
  const auto varies = [](const Scalar& one) { return !one.is_constant(); };
  const auto input = std::ranges::find_if(operands, varies);
  if (input == operands.end()) return true;
  return input->kind == Scalar::Kind::host && input->traits.form < Form::duration &&
         std::none_of(input + 1, operands.end(), varies);
}

Scalar compile_arithmetic(const InfixOperator& infix, std::vector<Scalar> operands) {
  const auto is_unfit = [&](const Scalar& one) {
    const Form form = one.traits.form;
    if (one.kind == Scalar::Kind::host && form == Form::unknown) return true;
    return (is_text(form) && infix.op != Op::concatenate) || (form == Form::real && infix.op >= Op::remainder);
  };
  if (std::ranges::any_of(operands, is_unfit)) return as_total(host_operator(std::string{infix.word}, std::move(operands)));
  if (infix.op == Op::divide || infix.op == Op::remainder) operands[1] = unless_zero(operands[1]);
  if (infix.op == Op::concatenate)
    for (Scalar& one : operands) one = kernel_scalar(Op::to_text, {one});
  return as_total(kernel_scalar(infix.op, std::move(operands)));
}

Scalar compile_cast(const Scalar& operand, Affinity affinity) {
  const Form form = operand.traits.form;
  if (affinity == Affinity::text && (form == Form::integer || is_text(form))) return kernel_scalar(Op::to_text, {operand});
  if (affinity == Affinity::real && is_number(form)) return as_real(operand);
  if (affinity == Affinity::integer && is_number(form)) return kernel_scalar(Op::to_integer, {operand});
  constexpr std::array names{"BLOB", "TEXT", "NUMERIC", "INTEGER", "REAL"};
  constexpr std::array forms{Form::unknown, Form::text, Form::real, Form::integer, Form::real};
  const auto place = static_cast<size_t>(affinity);
  return {.kind = Scalar::Kind::host,
          .arguments = {operand},
          .sql = "CAST(",
          .suffix = fmt::format(" AS {})", names[place]),
          .traits = {.form = forms[place]}};
}

/// nullif(), min() and max() compare by the first collation among their arguments, and without affinities.
Scalar compile_comparing_call(const std::string& name, const std::vector<Scalar>& operands) {
  const auto first = std::ranges::find_if(operands, [](const Scalar& one) { return !one.traits.collation.empty(); });
  const std::string collation = first == operands.end() ? "binary" : first->traits.collation;
  const auto native = native_collation(collation);
  if (!native || operands.size() != 2) {
    Scalar host = host_call(name, operands);
    host.separator = collate_clause(collation) + ", ";
    return as_total(std::move(host));
  }
  const Op op = name == "nullif" ? Op::equal : name == "min" ? Op::greater_equal : Op::less;
  const Scalar test = kernel_scalar(op, operands, static_cast<int64_t>(*native));
  if (op == Op::equal) return kernel_scalar(Op::choose, {test, literal_scalar({}), operands[0]});
  return kernel_scalar(Op::choose, {test, operands[1], negated_if(true, test), operands[0], literal_scalar({})});
}

Scalar aggregate_result(const AggregateCall& call, const ScalarCompiler::AddAggregate& add) {
  const auto result = [&](Form form) { return column_scalar(add(call), {.form = form}); };
  switch (call.function) {
    case AggregateFunction::count_rows:
    case AggregateFunction::count: return result(Form::integer);
    case AggregateFunction::sum: return result(call.argument->traits.form == Form::integer ? Form::integer : Form::real);
    case AggregateFunction::total:
    case AggregateFunction::real_sum: return result(Form::real);
    case AggregateFunction::integer_sum:
    case AggregateFunction::decimal_sum: return result(Form::decimal);
    default: return result(call.argument->traits.form);
  }
}

bool has_subtype_reader(const ParsedStatement& s) {
  return std::ranges::any_of(s.tree().nodes(), [&](const SyntaxNode& node) {
    return node.is(NodeKind::call) &&
           s.is_any(node.token, {"json_array", "json_object", "json_insert", "json_replace", "json_set", "json_quote",
                                 "json_group_array", "json_group_object", "jsonb_array", "jsonb_object", "jsonb_insert",
                                 "jsonb_replace", "jsonb_set", "jsonb_group_array", "jsonb_group_object", "subtype"});
  });
}

}  // namespace

bool never_fails(std::string_view function) {
  static constexpr auto names = std::to_array<std::string_view>(
      {"avg",      "coalesce", "count",     "date", "datetime", "hex",    "ifnull", "iif",       "instr", "julianday",
       "length",   "lower",    "ltrim",     "max",  "min",      "nullif", "quote",  "replace",   "round", "rtrim",
       "strftime", "substr",   "substring", "time", "total",    "trim",   "typeof", "unixepoch", "upper"});
  return std::ranges::count(names, function) > 0;
}

ScalarCompiler::ScalarCompiler(optimize::Rewrite& rewrite, const FragmentContext* context)
    : s_{rewrite.s},
      functions_{rewrite.functions},
      constants_{rewrite.constants},
      context_{context},
      reads_subtypes_{has_subtype_reader(rewrite.s)} {
  // The plan holds until an application defines another function. A guard needs an expression that is no literal.
  if (context == nullptr)
    constants_.measure({"0 + 0"}, [](std::span<const ValueView>) {
      return optimize::Constants::Measure{.rank = static_cast<int>(count_replaced())};
    });
}

Compiled ScalarCompiler::compile(const SyntaxNode& expression, const Resolve& resolve) {
  if (depth_ == nesting_max) return std::unexpected("an expression is nested too deeply");
  ++depth_;
  auto resolved = resolve(expression);
  Compiled scalar = resolved ? Compiled{*std::move(resolved)} : compile_node(expression, resolve);
  --depth_;
  if (scalar && count_operations(*scalar) > operations_max) return std::unexpected("an expression is too large");
  return scalar;
}

std::expected<ScalarCompiler::Operands, std::string> ScalarCompiler::compile_operands(const SyntaxNode& node,
                                                                                      const Resolve& resolve) {
  Operands operands;
  for (const SyntaxNode* const child : operand_nodes(node)) {
    auto operand = compile(*child, resolve);
    if (!operand) return std::unexpected(operand.error());
    operands.push_back(*std::move(operand));
  }
  return operands;
}

Compiled ScalarCompiler::compile_node(const SyntaxNode& node, const Resolve& resolve) {
  if (node.is(NodeKind::literal)) return literal(node);
  if (node.is(NodeKind::column)) return std::unexpected(fmt::format("{} is not a column of its tables", s_.cut(node.span)));
  if (node.is(NodeKind::row)) return std::unexpected("it compares row values");
  if (node.is(NodeKind::subquery) || node.is(NodeKind::exists) || !node.is_expression())
    return std::unexpected("a subquery is neither constant nor a join");
  if (!is_stable(node)) return std::unexpected(fmt::format("{}() depends on more than its arguments", s_.name(node.token)));
  auto operands = compile_operands(node, resolve);
  if (!operands) return std::unexpected(operands.error());

  const bool is_plain = std::ranges::equal(*operands, operand_nodes(node), [&](const Scalar& operand, const SyntaxNode* child) {
    return operand.is_plain && operand.sql == s_.cut(child->span);
  });
  // "a LIKE b" is like(b, a).
  if (node.is(NodeKind::binary) && s_.is_any(node.token, {"LIKE", "GLOB", "REGEXP"})) std::swap((*operands)[0], (*operands)[1]);
  Traits traits = derive_traits(node, *operands);
  if (is_plain) return Scalar{.sql = std::string{s_.cut(node.span)}, .is_plain = true, .traits = std::move(traits)};
  Compiled scalar = combine(node, *std::move(operands));
  if (!scalar) return scalar;
  traits.form = scalar->traits.form;
  scalar->traits = std::move(traits);
  return scalar;
}

Traits ScalarCompiler::derive_traits(const SyntaxNode& node, const Operands& operands) const {
  const bool is_plus = node.is(NodeKind::unary) && s_.symbol(node.token, "+");
  if (!is_plus && !node.is(NodeKind::parentheses) && !node.is(NodeKind::cast) && !node.is(NodeKind::collate)) {
    const auto first = std::ranges::find_if(operands, [](const Scalar& one) { return one.traits.is_explicit; });
    return first == operands.end() ? Traits{} : Traits{.collation = first->traits.collation, .is_explicit = true};
  }
  Traits traits = operands[0].traits;
  if (is_plus) traits.affinity.reset();
  if (node.is(NodeKind::cast)) traits.affinity = cast_affinity(node), traits.form = Form::unknown;
  if (node.is(NodeKind::collate)) traits.collation = to_lower(s_.name(node.span.last - 1)), traits.is_explicit = true;
  return traits;
}

Affinity ScalarCompiler::cast_affinity(const SyntaxNode& cast) const {
  const TokenSpan type{cast[0].span.last + 1, cast.span.last - 1};
  return type.empty() ? Affinity::numeric : affinity_of_type(s_.cut(type));
}

Compiled ScalarCompiler::combine(const SyntaxNode& node, Operands operands) {
  switch (node.kind) {
    case NodeKind::call: return call(to_lower(s_.name(node.token)), std::move(operands));
    case NodeKind::cast: return as_total(compile_cast(operands[0], cast_affinity(node)));
    case NodeKind::cases: return cases(node, std::move(operands));
    case NodeKind::unary: return unary(node, operands[0]);
    case NodeKind::binary: return binary(node, std::move(operands));
    case NodeKind::in: return membership(node, std::move(operands));
    case NodeKind::null_test: return negated_if(!s_.is(node.token, "ISNULL"), kernel_scalar(Op::is_null, std::move(operands)));
    case NodeKind::conjunction: return kernel_scalar(Op::logical_and, std::move(operands));
    case NodeKind::disjunction: return kernel_scalar(Op::logical_or, std::move(operands));
    case NodeKind::between:
      return negated_if(node.is_negated(), kernel_scalar(Op::logical_and, {compare(Op::greater_equal, operands[0], operands[1]),
                                                                           compare(Op::less_equal, operands[0], operands[2])}));
    default: return std::move(operands[0]);  // parentheses and COLLATE
  }
}

/// SQLite reads floats itself, because it rounds in its own way.
Scalar ScalarCompiler::literal(const SyntaxNode& node) const {
  const std::string_view text = s_.at(node.token);
  const TokenKind kind = s_.tokens[node.token].kind;
  int64_t integer = 0;
  const auto read = std::from_chars(text.begin(), text.end(), integer);
  Scalar scalar;
  if (read.ec == std::errc{} && read.ptr == text.end()) scalar = integer_scalar(integer);
  else if (kind == TokenKind::string) scalar = literal_scalar(unquote(text));
  else if (s_.is(node.token, "NULL")) scalar = literal_scalar({});
  else if (kind == TokenKind::real) scalar.traits.form = Form::real;
  else if (kind == TokenKind::parameter && text.front() == '?') std::from_chars(text.begin() + 1, text.end(), scalar.argument);
  scalar.sql = text;
  scalar.is_plain = true;
  return scalar;
}

Scalar ScalarCompiler::unary(const SyntaxNode& node, const Scalar& operand) const {
  if (s_.symbol(node.token, "-")) return compile_arithmetic({"-", Op::subtract}, {integer_scalar(0), operand});
  if (s_.symbol(node.token, "~")) return {.kind = Scalar::Kind::host, .arguments = {operand}, .sql = "~"};
  return negated_if(s_.is(node.token, "NOT"), operand);
}

Compiled ScalarCompiler::binary(const SyntaxNode& node, Operands operands) {
  const std::string word = to_lower(s_.at(node.token));
  if (word == "is") return identity_test(node, operands);
  if (s_.tokens[node.token].kind == TokenKind::word) {
    Compiled match = call(word, std::move(operands));
    return match ? Compiled{negated_if(node.is_negated(), *std::move(match))} : match;
  }
  const auto* const infix = std::ranges::find(infix_operators, word, &InfixOperator::word);
  if (infix == infix_operators.end()) return host_operator(word, std::move(operands));
  if (infix->op <= Op::greater_equal) return compare(infix->op, operands[0], operands[1]);
  return compile_arithmetic(*infix, std::move(operands));
}

Scalar ScalarCompiler::identity_test(const SyntaxNode& node, const Operands& operands) {
  const bool negates = s_.is(node.token + 1, "NOT") != s_.is(node[1].span.first - 1, "FROM");
  const SyntaxNode& right = without_collation(node[1]);
  if (right.is(NodeKind::literal) && s_.is_any(right.token, {"TRUE", "FALSE"})) {
    const Scalar test = negated_if(s_.is(right.token, "FALSE"), operands[0]);
    return negated_if(negates, kernel_scalar(Op::choose, {test, integer_scalar(1), integer_scalar(0)}));
  }
  return negated_if(
      negates, operands[1].is_null() ? kernel_scalar(Op::is_null, {operands[0]}) : compare(Op::is, operands[0], operands[1]));
}

Scalar ScalarCompiler::compare(Op op, Scalar left, Scalar right) {
  const std::string name = collation_between(left.traits, right.traits);
  const auto left_affinity = left.traits.affinity, right_affinity = right.traits.affinity;
  Operands sides{converted_for(std::move(left), right_affinity), converted_for(std::move(right), left_affinity)};
  const CollationKernel foreign = collation_kernel(name);
  const auto native = foreign.equals_by_bytes && op <= Op::not_equal ? Collation::binary : native_collation(name);
  if (native) {
    for (Scalar& side : sides) side.traits.collation = to_lower(collation_name(*native));
    return kernel_scalar(op, std::move(sides), static_cast<int64_t>(*native));
  }
  const auto left_key = apply(foreign.key, sides[0]), right_key = apply(foreign.key, sides[1]);
  if (left_key && right_key) return kernel_scalar(op, {*left_key, *right_key});
  const std::string_view word = std::ranges::find(infix_operators, op, &InfixOperator::op)->word;
  return with_form(as_total(host_operator(fmt::format("{} {}", collate_clause(name), word), std::move(sides))), Form::integer);
}

Compiled ScalarCompiler::membership(const SyntaxNode& node, Operands operands) {
  const bool is_query = node[1].is(NodeKind::subquery);
  const Scalar& subject = operands[0];
  if (is_query && operands[1].kind != Scalar::Kind::constant) return std::unexpected("the subquery of IN depends on the row");
  if (is_query) operands[1].op = Op::in;
  if (operands.size() == 1) return integer_scalar(node.is_negated() ? 1 : 0);
  Operands tests;
  for (Scalar& item : std::span{operands}.subspan(1)) {
    // SQLite heeds the collation of an item only in some lists.
    if (!is_query && item.traits.is_explicit && !subject.traits.is_explicit) return std::unexpected("an item of IN has COLLATE");
    if (!is_query) item.traits = {.form = item.traits.form};
    const Scalar test = compare(Op::equal, subject, item);
    if (!test.is(Op::equal) || !item.is_constant()) tests.push_back(test);
    else if (!tests.empty() && tests.back().is(Op::in)) tests.back().arguments.push_back(test.arguments[1]);
    else tests.push_back(kernel_scalar(Op::in, test.arguments, test.argument));
  }
  if (is_query && (!tests[0].is(Op::in) || tests[0].arguments[1].kind == Scalar::Kind::host))
    return std::unexpected("IN compares by a collation that has no kernel");
  return negated_if(node.is_negated(), tests.size() == 1 ? tests[0] : kernel_scalar(Op::logical_or, tests));
}

Scalar ScalarCompiler::cases(const SyntaxNode& node, Operands operands) {
  if (!node[1].is(NodeKind::outcome)) {
    for (size_t i = 1; i + 1 < operands.size(); i += 2) operands[i] = compare(Op::equal, operands[0], operands[i]);
    operands.erase(operands.begin());
  }
  if (operands.size() % 2 == 0) operands.push_back(literal_scalar({}));
  return kernel_scalar(Op::choose, std::move(operands));
}

Compiled ScalarCompiler::call(const std::string& name, Operands operands) {
  if ((name == "nullif" || name == "min" || name == "max") && is_built_in(name)) return compile_comparing_call(name, operands);
  Scalar host = host_call(name, std::move(operands));
  host.is_total = never_fails(name) && is_built_in(name);
  KernelBody* const kernel = continues_host_call(host.arguments) && name != "likelihood" ? nullptr : kernel_of(name);
  return kernel == nullptr ? host : kernel({host, constants_}).value_or(host);
}

Compiled ScalarCompiler::compile_aggregate(const SyntaxNode& call, const Resolve& resolve, const AddAggregate& add) {
  const std::string name = to_lower(s_.name(call.token));
  const auto lacks_kernel = std::unexpected(fmt::format("{}() has no kernel", name));
  const bool compares = (name == "min" || name == "max") && is_built_in(name);
  KernelBody* const kernel = kernel_of(name);
  if ((kernel == nullptr && !compares) || operand_nodes(call).size() > 1) return lacks_kernel;
  const auto operands = compile_operands(call, resolve);
  if (!operands) return std::unexpected(operands.error());

  AggregateCall base{.distinct = s_.is(call.token + 2, "DISTINCT") && !compares};
  if (const SyntaxNode* const where = call.child(NodeKind::where)) {
    Compiled filter = compile((*where)[0], resolve);
    if (!filter) return filter;
    base.filter = *std::move(filter);
  }
  if (operands->empty()) return name == "count" ? Compiled{aggregate_result(base, add)} : lacks_kernel;
  if (base.distinct) {
    Compiled key = group_key(operands->front());
    if (!key) return key;
    base.collation = key->collation();
  }
  const auto primitive = [&](AggregateFunction function, const Scalar& term) {
    constexpr int first_compensating_version = 3'043'000;
    const bool is_of_sqlite = kernel == built_in_kernel(name);
    AggregateCall one = base;
    one.function = function;
    one.argument = term;
    one.compensated = function >= AggregateFunction::sum && function <= AggregateFunction::real_sum &&
                      sqlite3_libversion_number() >= first_compensating_version && is_of_sqlite;
    one.can_overflow = function == AggregateFunction::sum || (function == AggregateFunction::real_sum && !is_of_sqlite);
    return one;
  };
  const auto aggregate = [&](AggregateFunction function, const Scalar& term) {
    return aggregate_result(primitive(function, term), add);
  };

  Compiled result = lacks_kernel;
  if (compares)
    result = extreme(primitive(name == "min" ? AggregateFunction::min : AggregateFunction::max, operands->front()), add);
  else if (auto value = kernel({host_call(name, *operands), constants_, aggregate, base.distinct})) result = *std::move(value);
  if (result) result->traits.form = std::exchange(result->traits, derive_traits(call, *operands)).form;
  return result;
}

Compiled ScalarCompiler::extreme(AggregateCall call, const AddAggregate& add) {
  const Scalar term = *call.argument;
  if (const auto native = native_collation(term.traits.collation)) {
    call.collation = *native;
    return aggregate_result(call, add);
  }
  const CollationKernel foreign = collation_kernel(term.traits.collation);
  call.argument = apply(foreign.key, term);
  if (!call.argument || !apply(foreign.value, term))
    return std::unexpected(fmt::format("the collation {} has no kernel", term.traits.collation));
  return *apply(foreign.value, with_form(aggregate_result(call, add), term.traits.form));
}

Compiled ScalarCompiler::group_key(Scalar scalar) const {
  std::string& name = scalar.traits.collation;
  if (collation_kernel(name).equals_by_bytes) name = "binary";
  if (native_collation(name)) return scalar;
  return std::unexpected(fmt::format("the collation {} has no kernel", name));
}

Compiled ScalarCompiler::sort_key(Scalar scalar) {
  if (native_collation(scalar.traits.collation)) return scalar;
  if (auto key = apply(collation_kernel(scalar.traits.collation).key, scalar)) return *std::move(key);
  return std::unexpected(fmt::format("the collation {} has no kernel", scalar.traits.collation));
}

bool ScalarCompiler::is_stable(const SyntaxNode& node) {
  if (!node.is(NodeKind::call) && !node.is(NodeKind::binary)) return true;
  const std::string name = to_lower(s_.name(node.token));
  // Vectors lack the subtype by which one of SQLite's JSON functions knows the result of another.
  if (reads_subtypes_ && (name == "->" || name.contains("json"))) return false;
  if (node.is(NodeKind::binary)) return name != "match";
  // pg_hold() passes a value on to pg_held().
  if (is_routine_call(name) || name == "pg_hold" || name == "pg_held" || volatility_of(name) != Volatility::stable) return false;
  const optimize::FunctionKind kind = functions_.of_call(s_, node.token);
  if (kind != optimize::FunctionKind::other) return kind != optimize::FunctionKind::aggregate;
  return context_ != nullptr && context_->is_portable(name).value_or(false);
}

bool ScalarCompiler::is_built_in(const std::string& function) const {
  return !is_replaced(function) && (context_ == nullptr || !context_->is_portable(function).has_value());
}

KernelBody* ScalarCompiler::kernel_of(const std::string& function) const {
  if (KernelBody* const own = context_ == nullptr ? nullptr : context_->kernels().function(function)) return own;
  KernelBody* const kernel = built_in_kernel(function);
  return kernel != nullptr && is_built_in(function) ? kernel : nullptr;
}

CollationKernel ScalarCompiler::collation_kernel(const std::string& name) const {
  return context_ == nullptr ? CollationKernel{} : context_->kernels().collation(name);
}

std::optional<Scalar> ScalarCompiler::apply(KernelBody* kernel, const Scalar& operand) {
  return kernel == nullptr ? std::nullopt : kernel({Scalar{.arguments = {operand}}, constants_});
}

}  // namespace ddb::sql::report
