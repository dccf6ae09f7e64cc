#include "pg/query/user_calls.hpp"

#include "pg/parse/scan.hpp"
#include "pg/query/comparisons.hpp"
#include "pg/query/records.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/definitions.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::queries {

namespace {

/// The second argument of pg_call(). `more`: the fields of records.
Value told_kinds(const Polymorphs& polymorphs, std::span<const NamedKind> more = {}, const std::string& mark = {}) {
  std::vector<NamedKind> told{{"", polymorphs.front()}};
  for (size_t i = 1; i < polymorphs.size(); ++i)
    if (polymorphs[i].type != oid::unknown) told.push_back({fmt::format("$any{}", i), polymorphs[i]});
  told.insert(told.end(), more.begin(), more.end());
  return text_constant(mark + (told.size() > 1 || polymorphs.front().type != oid::unknown ? kinds_text(told) : ""));
}

/// To its columns, and to those of the queries around it.
size_t references_in(const Scope& scope) { return scope.references + (scope.outer == nullptr ? 0 : references_in(*scope.outer)); }

bool is_aggregate(const Callee& callee) { return callee.aggregate.has_value(); }

/// Whether an expression has only what can stand in any other: no query, aggregate, window or function that returns rows.
bool is_plain_expression(const Node& node, const Context& context) {
  if (node.is("SubLink") || node["over"] || node["fields"].back().is("A_Star")) return false;
  if (node.is("FuncCall")) {
    const auto known = signatures_of(node["funcname"].back().text());
    if ((!known.empty() && known.front().role != Role::scalar) ||
        std::ranges::any_of(context.routines(node["funcname"]), [](const Callee& one) { return one.rows || one.aggregate; }))
      return false;
  }
  return std::ranges::all_of(node, [&](const Node& child) { return is_plain_expression(child, context); });
}

/// For each argument of the function the places of those of the call that it gets; nullopt: they are not its own.
std::optional<std::vector<std::vector<size_t>>> places_for(const Callee& callee, const Node& call) {
  const size_t count = callee.arguments.size();
  std::vector<std::vector<size_t>> places(count);
  for (size_t i = 0; i < call["args"].size(); ++i) {
    const std::string_view name = call["args"].at(i).is("NamedArgExpr") ? call["args"].at(i)["name"].text() : "";
    const auto named =
        std::ranges::find_if(callee.arguments, [&](const Callee::Column& one) { return sql::same_name(one.name, name); });
    const size_t place = !name.empty()     ? static_cast<size_t>(named - callee.arguments.begin())
                         : callee.variadic ? std::min(i, count - 1)
                                           : i;
    if (place >= count || (!name.empty() && !places[place].empty())) return std::nullopt;
    places[place].push_back(i);
  }
  for (size_t i = 0; i < count; ++i)
    if (places[i].empty() && callee.arguments[i].fallback.empty() && !(callee.variadic && i + 1 == count)) return std::nullopt;
  return places;
}

}  // namespace

UserCallWriter::UserCallWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      selects_{all.selects},
      changes_{all.changes},
      expressions_{all.expressions},
      aggregates_{all.aggregates},
      row_functions_{all.row_functions},
      variables_{all.variables},
      types_{all.types},
      call_plan_{all.call_plan},
      in_definition_{all.in_definition} {}

std::optional<Value> UserCallWriter::users_expression(const Node& node, Scope& scope) {
  if (variables_.current() != nullptr && (node.is("ColumnRef") || node.is("ParamRef"))) return variables_.variable(node, scope);
  if (node.is("TypeCast")) {
    const std::string domain = types_.domain_named(node["typeName"]);
    if (domain.empty()) return std::nullopt;
    node["typeName"].skip();
    return types_.in_domain(
        conversions_.cast(expressions_.expression(node["arg"], scope), types_.declared(node["typeName"]).kind), domain,
        node.offset());
  }
  if (!node.is("FuncCall")) return std::nullopt;
  if (const Node& target = node["args"].at(0); variables_.current() != nullptr && node["funcname"].back().text() == "pg_assign")
    return node.skip(), changes_.with_element(target["indirection"], expressions_.expression(target["arg"], scope),
                                              expressions_.expression(node["args"].at(1), scope), scope);
  if (const std::string domain = node["funcname"].back().text() == "pg_typeof" ? types_.domain_in(node["args"].at(0), scope) : "";
      !domain.empty())
    return Value{
        .sql = fmt::format("iif({0} IS NULL, {1}, {1})", operand(checked(expressions_.expression(node["args"].at(0), scope))),
                           sql::quote_text(domain)),
        .kind = {.type = oid::text, .nullable = false}};
  const auto candidates = context_.routines ? context_.routines(node["funcname"]) : std::vector<Callee>{};
  if (candidates.empty()) return std::nullopt;
  if (is_user_aggregate(node, scope, candidates)) return aggregates_.aggregate(node, scope);
  if (std::ranges::all_of(candidates, &Callee::rows) && signatures_of(node["funcname"].back().text()).empty())
    return row_functions_.row_function(node, scope);
  const auto call = user_call(node, scope);
  if (call && call->callee.rows) return row_functions_.row_function(node, scope);
  return call ? std::optional{call->value} : std::nullopt;
}

/// How well the arguments fit, by PostgreSQL's rules: higher is better.
std::optional<int> UserCallWriter::fit_of(const Callee& callee, const Node& call, std::span<const Value> given,
                                          Polymorphs& polymorphs) {
  constexpr int exact = 10'000, preferred = 100, loose = -1'000'000;
  const auto places = places_for(callee, call);
  if (!places) return std::nullopt;
  int fit = callee.variadic ? -1 : 0;
  for (size_t i = 0; i < places->size(); ++i) {
    const std::string& type = callee.arguments[i].type;
    const bool spreads = callee.variadic && i + 1 == places->size() && !call["func_variadic"];
    const Kind wanted = is_polymorphic(type) ? Kind{}
                        : spreads            ? element_kind(types_.declared(type).kind)
                                             : types_.declared(type).kind;
    for (const size_t place : (*places)[i]) {
      const Value& value = given[place];
      const uint32_t has = value.type();
      if (has == oid::unknown) {
        fit += wanted.type == oid::text ? 6 : is_string(wanted.type) ? 4 : is_preferred(wanted.type) ? 2 : 0;
      } else if (is_polymorphic(type)) {
        const bool of_array = is_polymorphic_array(type) && !spreads, of_range = type.ends_with("range");
        if (of_array   ? !is_array(has)
            : of_range ? !is_range(has)
                       : (type.contains("nonarray") && is_array(has)) || (type == "anyenum" && !is_enumeration(has)))
          return std::nullopt;
        const Kind own = of_array ? element_kind(value.kind) : of_range ? Kind{.type = element_of_range(has)} : value.kind;
        if (of_range) polymorphs[polymorph_of(type, true)] = {.type = has};
        Kind& element = polymorphs[polymorph_of(type)];
        const auto shared = shared_type(element.type, own.type);
        if (!shared) return std::nullopt;
        if (*shared == own.type) element = {.type = own.type, .exact = own.type == oid::numeric, .fields = own.fields};
      } else if (has == wanted.type) {
        fit += exact;
      } else if (is_implicit(has, wanted.type) || has == dynamic) {
        fit += is_preferred(wanted.type) ? preferred : 0;
      } else if (is_assignable(has, wanted.type) || is_string(has)) {  // releases have cast these
        fit += loose;
      } else {
        return std::nullopt;
      }
    }
  }
  return fit;
}

std::vector<Value> UserCallWriter::arguments_for(const Callee& callee, const Node& call, std::vector<Value> given,
                                                 const Polymorphs& polymorphs) {
  const auto places = *places_for(callee, call);
  std::vector<Value> out;
  for (size_t i = 0; i < places.size(); ++i) {
    const Callee::Column& argument = callee.arguments[i];
    const Declared type = types_.instantiated(argument.type, polymorphs);
    Value value = text_constant("{}", type.kind.type);
    if (places[i].empty() && !argument.fallback.empty()) {
      value = variables_.of_words(argument.fallback, {}, call.offset());
    } else if (callee.variadic && i + 1 == places.size() && !call["func_variadic"]) {
      std::string items;
      for (const size_t place : places[i])
        append(items, as_element(conversions_.convert(std::move(given[place]), element_kind(type.kind).type)).sql);
      if (!items.empty()) value = {.sql = fmt::format("pg_array({})", items), .kind = type.kind};
    } else {
      value = std::move(given[places[i].front()]);
    }
    value = checked(conversions_.convert(Comparisons{conversions_}.in_one_form(std::move(value)), type.kind.type));
    value = type.kind.type == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
    out.push_back(type.domain.empty() ? std::move(value) : types_.in_domain(std::move(value), type.domain, call.offset()));
  }
  return out;
}

/// As PostgreSQL does: a function in SQL that is one plain expression. Where it is stored that would keep the body of today, which only an
/// index and a generated column need.
std::optional<Value> UserCallWriter::inlined(const Callee& callee, const std::vector<Value>& given, const Declared& result,
                                             size_t offset) {
  const bool is_fixed = context_.stored == Stored::immutably;
  if (callee.language != "sql" || callee.rows || callee.definer || (callee.restricted && !is_fixed) || !callee.settings.empty() ||
      callee.procedure || callee.returns == "void" || is_record(result.kind.type) ||
      ((context_.view || in_definition_) && !is_fixed) || std::ranges::count(inlining_, callee.stored_name()) > 0)
    return std::nullopt;
  if (std::ranges::any_of(given, [](const Value& one) { return draws(one.sql) || is_record(one.type()); })) return std::nullopt;
  const auto tree = kept_tree(callee.body);
  if (tree == nullptr || !tree->root().is("SelectStmt")) return std::nullopt;
  const Node& list = tree->root()["targetList"];
  if (list.size() != 1 || !has_only(tree->root(), {"targetList", "limitOption", "op"}) || !is_plain_expression(list, context_))
    return std::nullopt;
  std::vector<std::pair<std::string, Value>> named;
  std::string lacking;
  for (size_t i = 0; i < given.size(); ++i) {
    named.emplace_back(callee.arguments[i].name, given[i]);
    if (callee.strict && given[i].kind.nullable) append(lacking, operand(given[i]) + " IS NULL", " OR ");
  }
  GivenValues values{std::string_view{callee.name}.substr(callee.name.find('.') + 1), std::move(named)};
  inlining_.push_back(callee.stored_name());
  std::optional<Value> value;
  try {
    value = variables_.with_values(list.at(0)["val"], values, offset);
    if (is_assignable(value->type(), result.kind.type) || value->type() == dynamic)
      value = types_.assigned(*std::move(value), result);
    else value.reset();
  } catch (const Refusal&) {  // the call reports it, if it happens
    value.reset();
  }
  inlining_.pop_back();
  if (value && !lacking.empty())
    value = Value{.sql = fmt::format("CASE WHEN {} THEN NULL ELSE {} END", lacking, value->sql), .kind = result.kind};
  if (value && (value->form == Form::null || value->form == Form::constant || value->form == Form::column))
    value->form = Form::computed;
  return value;
}

/// The beginning of a call that needs no session; empty: this one is not to be such.
std::string UserCallWriter::immutable_call(const Callee& callee, size_t offset) {
  std::string head = fmt::format("{}({}, ", immutable_call_function, sql::quote_text(callee.stored_name()));
  const auto is_indexed = [&](const auto& entry) {
    return std::ranges::any_of(entry.second.indexes, [&](const sql::Index& index) {
      return descriptor_of(index).uses.routines.contains(callee.stored_name());
    });
  };
  if (callee.volatility != 'i') conversions_.note_mutable(offset);
  const bool finds_index = callee.volatility == 'i' && !callee.restricted && !context_.view && !in_definition_ &&
                           std::ranges::any_of(context_.schema.tables, is_indexed);
  if (!conversions_.refuses_mutable() && !finds_index) return {};
  Array definitions;
  for (Callee& one : with_callees(callee)) definitions.emplace_back(std::move(one.definition));
  return head + sql::quote_text(array_text(definitions));
}

std::vector<Callee> UserCallWriter::with_callees(Callee callee) const {
  std::vector all{std::move(callee)};
  for (std::vector<std::string> bodies{all.front().body}; !bodies.empty();) {
    const std::string body = std::move(bodies.back());
    bodies.pop_back();
    const Tokens tokens = scan(body);
    for (size_t i = 0; i + 2 < tokens.size(); ++i) {
      if (!tokens.is(i + 1, "(")) continue;
      const auto call = kept_tree(fmt::format("SELECT {}()", tokens.cut(tokens.is(i - 1, ".") ? i - 2 : i, i + 1)));
      const Node* const names = call == nullptr ? nullptr : &call->root()["targetList"].at(0)["val"]["funcname"];
      for (Callee& other : names != nullptr && *names ? context_.routines(*names) : std::vector<Callee>{})
        if (std::ranges::count(all, other.definition, &Callee::definition) == 0)
          bodies.push_back(all.emplace_back(std::move(other)).body);
    }
  }
  return all;
}

/// nullopt: no function of a user's has this name, or one of PostgreSQL's fits better.
std::optional<UserCallWriter::Choice> UserCallWriter::choose(const Node& node, Scope& scope, bool procedure) {
  const Node& names = node["funcname"];
  std::vector<Callee> candidates = context_.routines && names ? context_.routines(names) : std::vector<Callee>{};
  if (candidates.empty()) return std::nullopt;
  (void)node["funcformat"], (void)node["func_variadic"];
  std::vector<Value> given;
  std::string types;
  for (const Node& argument : node["args"]) {
    (void)argument["argnumber"];
    given.push_back(expressions_.expression(argument.is("NamedArgExpr") ? argument["arg"] : argument, scope));
    append(types, words_of(given.back().type()));
  }
  Callee* best = nullptr;
  int best_fit = 0;
  bool ties = false;
  Polymorphs polymorphs;
  for (Callee& callee : candidates) {
    Polymorphs own;
    const auto fit = fit_of(callee, node, given, own);
    if (!fit || (best != nullptr && *fit < best_fit)) continue;
    ties = best != nullptr && *fit == best_fit;
    best = &callee, best_fit = *fit, polymorphs = std::move(own);
  }
  const auto builtin = names.size() == 1 && !procedure ? signatures_of(names.back().text()) : std::span<const Signature>{};
  const auto is_exact = [&](const Signature& one) { return std::ranges::equal(one.takes, given, {}, {}, &Value::type); };
  // Earlier releases lack these, so a function of such a name that a user has defined must go on being called.
  static constexpr std::array<std::string_view, 4> of_pgcrypto{"crypt", "gen_random_bytes", "gen_salt", "hmac"};
  const bool builtin_fits_better =
      std::ranges::count(of_pgcrypto, names.back().text()) == 0 && (best_fit < -1 || std::ranges::any_of(builtin, is_exact));
  if (!builtin.empty() && (best == nullptr || builtin_fits_better)) return std::nullopt;
  const std::string called = fmt::format("{}({})", candidates.front().name, types);
  if (best == nullptr)
    stop("42883", fmt::format("{} {} does not exist", procedure ? "procedure" : "function", called), node.offset());
  if (ties)
    stop(refuse("42725", "function " + called + " is not unique", "add casts to the arguments: their types tell it").error(),
         node.offset());
  if (best->procedure != procedure)
    stop("42809", called + (procedure ? " is not a procedure" : " is a procedure"), node.offset());
  if (best->returns == "trigger") stop("0A000", "trigger functions can only be called as triggers", node.offset());
  if (context_.resolutions != nullptr && inlining_.empty()) note_call(node, *best, given);
  return Choice{std::move(*best), std::move(given), std::move(polymorphs)};
}

void UserCallWriter::note_call(const Node& call, const Callee& callee, std::span<const Value> given) {
  Resolutions& found = *context_.resolutions;
  found.objects.insert(found.calls[&call] = callee.stored_name());
  const auto places = places_for(callee, call).value();
  for (size_t i = 0; i < places.size(); ++i) {
    if (is_polymorphic(callee.arguments[i].type)) continue;
    const Kind kind = types_.declared(callee.arguments[i].type).kind;
    const bool spreads = callee.variadic && i + 1 == places.size() && !call["func_variadic"];
    const uint32_t wanted = spreads ? element_kind(kind).type : kind.type;
    for (const size_t place : places[i]) {
      const uint32_t has = given[place].type();
      if (has != wanted && (has == oid::unknown || is_implicit(has, wanted))) found.casts[&call["args"].at(place)] = wanted;
    }
  }
}

/// True also where one of PostgreSQL's aggregates may fit better.
bool UserCallWriter::is_user_aggregate(const Node& call, Scope& scope, std::span<const Callee> candidates) {
  if (std::ranges::none_of(candidates, is_aggregate)) return false;
  const auto builtin = signatures_of(call["funcname"].back().text());
  if (std::ranges::all_of(candidates, is_aggregate) && (builtin.empty() || builtin.front().role == Role::aggregate)) return true;
  const bool in_aggregate = std::exchange(scope.in_aggregate, scope.in_aggregate || !call["over"]);
  std::optional<Choice> choice;
  try {
    choice = choose(call, scope, false);
  } catch (const Refusal&) {  // such as an aggregate among the arguments of a plain function
    choice.reset();
  }
  scope.in_aggregate = in_aggregate;
  return choice && choice->callee.aggregate;
}

/// The final function is a part of the statement, and gets the state that pg_call_agg() returns.
std::optional<Value> UserCallWriter::user_aggregate(const Node& call, Scope& scope) {
  const auto candidates = context_.routines ? context_.routines(call["funcname"]) : std::vector<Callee>{};
  auto choice = std::ranges::any_of(candidates, is_aggregate) ? choose(call, scope, false) : std::nullopt;
  if (!choice || !choice->callee.aggregate) return std::nullopt;
  const auto& [callee, given, polymorphs] = *choice;
  const Callee::Aggregate& aggregate = *callee.aggregate;
  if (call["agg_within_group"] || (given.empty() && !call["agg_star"]))
    stop("42809", fmt::format("aggregate {} cannot be called so", callee.stored_name()), call.offset());
  if (call["over"] && (call["agg_order"] || call["agg_distinct"]))
    unsupported("DISTINCT or ORDER BY in a window function", call.offset());
  const Declared state = types_.instantiated(aggregate.state, polymorphs);
  std::vector<Value> arguments = arguments_for(callee, call, given, polymorphs);
  std::vector<SortKey> keys = selects_.sort_keys(call["agg_order"], scope, nullptr);
  for (size_t i = 0; call["agg_distinct"] && i < arguments.size(); ++i) keys.push_back({arguments[i]});

  const auto tree = kept_tree(callee.body);
  const Node& step = tree->root()["targetList"].at(0)["val"]["funcname"];
  const auto steps = step ? context_.routines(step) : std::vector<Callee>{};
  const auto is_strict = [&](const Callee& one) { return one.strict && one.arguments.size() == arguments.size() + 1; };
  const bool takes_nulls =
      aggregate.step.starts_with("array_") || aggregate.step.starts_with("concat") || aggregate.step == "format";
  const bool strict = steps.empty() ? !takes_nulls : std::ranges::any_of(steps, is_strict);
  const std::string initial =
      aggregate.initial ? types_.assigned(variables_.of_words(sql::quote_text(*aggregate.initial), {}, call.offset()), state).sql
                        : "NULL";
  std::string list =
      fmt::format("{}, {}, {}, {}, {}", sql::quote_text(callee.stored_name()), told_kinds(polymorphs).sql, initial,
                  aggregates_.sorted_as(
                      fmt::format("{}{}{}", strict ? "s" : "", call["over"] ? "w" : "", call["agg_distinct"] ? "D" : ""), keys),
                  arguments.size());
  for (const Value& argument : arguments) append(list, argument.sql);
  for (const SortKey& key : keys) append(list, conversions_.resolved(key.value).sql);
  const std::string rows = aggregates_.filter_and_window(call, scope);
  Value out{.sql = fmt::format("pg_call_agg({}){}", list, rows), .kind = state.kind};
  if (aggregate.initial) out.sql = fmt::format("iif(count(*){} = 0, {}, {})", rows, initial, out.sql);
  if (aggregate.final.empty()) return out;
  std::vector finals{std::move(out)};
  for (size_t i = 0; aggregate.final_extra && i < arguments.size(); ++i)
    finals.push_back({.sql = "NULL", .kind = variable_kind(arguments[i].kind)});
  const std::string words = aggregate_part(aggregate.final, finals.size());
  return variables_.of_words(words, std::move(finals), call.offset());
}

/// nullopt: as of choose(). `columns`: the call's column definition list.
std::optional<UserCallWriter::UserCall> UserCallWriter::user_call(const Node& node, Scope& scope, const Node* columns,
                                                                  bool procedure) {
  if (!node["funcname"] || node["agg_star"] || node["over"] || node["agg_order"] || node["agg_distinct"] || node["agg_filter"])
    return std::nullopt;
  const size_t references = references_in(scope);
  auto choice = choose(node, scope, procedure);
  if (!choice) return std::nullopt;
  auto& [callee, given, polymorphs] = *choice;
  if (callee.aggregate) stop("42803", "aggregate functions are not allowed here", node.offset());
  Declared result = types_.result_of(callee, polymorphs);
  const bool is_open = result.kind.type == oid::record && !result.kind.fields, defined = columns != nullptr && *columns;
  if (columns != nullptr && is_open != defined)
    stop("42601",
         fmt::format("a column definition list is {} for functions returning \"record\"", is_open ? "required" : "only allowed"),
         node.offset());
  std::vector<NamedKind> told;
  for (size_t i = 0; defined && i < columns->size(); ++i)
    told.push_back({std::string{columns->at(i)["colname"].text()}, types_.declared(columns->at(i)["typeName"]).kind});
  if (defined) columns->skip(), result.kind.fields = std::make_shared<const std::vector<NamedKind>>(told);
  given = arguments_for(callee, node, std::move(given), polymorphs);
  if (auto value = inlined(callee, given, result, node.offset())) return UserCall{std::move(callee), *std::move(value)};
  std::string head = immutable_call(callee, node.offset());
  if (head.empty())
    head = fmt::format("{}({}", callee.volatility == 'v' ? sql::call_function : sql::stable_call_function,
                       sql::quote_text(callee.stored_name()));
  for (size_t i = 0; i < given.size(); ++i)  // only the call knows the fields of an anonymous record
    if (given[i].type() == oid::record && given[i].kind.fields) told.push_back({fmt::format("${}", i + 1), given[i].kind});
  given.insert(given.begin(), told_kinds(polymorphs, told, call_plan_.mark_of(node, callee, references_in(scope) == references)));
  return UserCall{std::move(callee), {.sql = fmt::format("{}, {})", head, listed(given)), .kind = std::move(result.kind)}};
}

std::optional<Rows> UserCallWriter::user_rows(const Node& call, Scope& scope, const Node* columns) {
  const size_t references = scope.references;
  const auto found = call.is("FuncCall") ? user_call(call, scope, columns) : std::nullopt;
  if (!found) return std::nullopt;
  const auto& [callee, value] = *found;
  const std::string name = callee.columns.size() == 1 ? callee.columns.front().name : "";
  const bool is_free = scope.references == references;
  const auto once_of = [&](const std::string& sql) {
    return is_free && columns != nullptr ? call_plan_.once_in_from(call, sql) : "(SELECT " + sql + ")";
  };
  const std::string once = once_of(callee.rows ? value.sql : as_element(value).sql);
  if (callee.rows) return Rows{.columns = {{name, value.kind}}, .arrays = {columns != nullptr ? once : value.sql}};
  return Rows{
      .columns = {{name, value.kind}},
      .arrays = {fmt::format("pg_array({})", once)},
      .series = is_free ? fmt::format("(SELECT {} AS value)", call_plan_.runs_ahead(call) ? once_of(value.sql) : value.sql) : ""};
}

Select UserCallWriter::procedure_call(const Node& node) {
  Scope scope;
  const Node& call = node["funccall"];
  const auto found = user_call(call, scope, nullptr, true);
  if (!found) stop("42883", fmt::format("procedure {} does not exist", call["funcname"].back().text()), call.offset());
  if (found->callee.columns.empty()) return {.targets = {{"", found->value}}};
  Select out{.body = fmt::format(" FROM (SELECT {} AS value) AS pg_called", found->value.sql)};
  for (const NamedKind& field : *found->value.kind.fields)
    out.targets.push_back(
        {field.name, record_field(context_.schema, {.sql = "pg_called.value", .kind = found->value.kind}, out.targets.size())});
  const auto places = *places_for(found->callee, call);
  for (size_t i = 0; variables_.current() != nullptr && i < places.size(); ++i) {
    if (found->callee.modes[i] != 'o' && found->callee.modes[i] != 'b') continue;
    const Node* const given = places[i].empty() ? nullptr : &call["args"].at(places[i].front());
    std::string name;
    for (const Node& part : given == nullptr ? call["fields"] : (given->is("NamedArgExpr") ? (*given)["arg"] : *given)["fields"])
      append(name, part.text(), ".");
    variables_.current()->outputs.push_back(std::move(name));
  }
  return out;
}

}  // namespace ddb::pg::queries
