#include "pg/query/bind/user_calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/bodies.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

struct Choice {
  Callee callee;
  std::vector<Value> given;
  Polymorphs polymorphs;
};

/// The second argument of pg_call(). `more`: the fields of records.
std::string told_kinds(const Polymorphs& polymorphs, std::span<const NamedKind> more = {}) {
  std::vector<NamedKind> told{{"", polymorphs.front()}};
  for (size_t i = 1; i < polymorphs.size(); ++i)
    if (polymorphs[i].type != oid::unknown) told.push_back({fmt::format("$any{}", i), polymorphs[i]});
  told.insert(told.end(), more.begin(), more.end());
  return told.size() > 1 || polymorphs.front().type != oid::unknown ? kinds_text(told) : "";
}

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

/// How well an argument fits without a cast, by PostgreSQL's rules: higher is better.
std::optional<int> implicit_fit(uint32_t has, uint32_t wanted) {
  constexpr int exact = 10'000, preferred = 100;
  if (has == oid::unknown) return wanted == oid::text ? 6 : is_string(wanted) ? 4 : is_preferred(wanted) ? 2 : 0;
  if (has == wanted) return exact;
  if (is_implicit(has, wanted) || has == dynamic) return is_preferred(wanted) ? preferred : 0;
  return std::nullopt;
}

/// The sum of those for all arguments.
std::optional<int> fit_of(const Signature& built_in, std::span<const Value> given) {
  if (built_in.takes.size() != given.size() || built_in.is_refused()) return std::nullopt;
  int fit = 0;
  for (size_t i = 0; i < given.size(); ++i) {
    const auto one = implicit_fit(given[i].type(), built_in.takes[i]);
    if (!one) return std::nullopt;
    fit += *one;
  }
  return fit;
}

std::optional<int> fit_of(Binder& binder, const Callee& callee, const Node& call, std::span<const Value> given,
                          Polymorphs& polymorphs) {
  constexpr int loose = -1'000'000;
  const auto places = places_for(callee, call);
  if (!places) return std::nullopt;
  int fit = callee.variadic ? -1 : 0;
  for (size_t i = 0; i < places->size(); ++i) {
    const std::string& type = callee.arguments[i].type;
    const bool spreads = callee.variadic && i + 1 == places->size() && !call["func_variadic"];
    const Kind wanted = is_polymorphic(type) ? Kind{}
                        : spreads            ? element_kind(declared_kind(binder, with_type_bound(binder.context.schema, type)))
                                             : declared_kind(binder, with_type_bound(binder.context.schema, type));
    for (const size_t place : (*places)[i]) {
      const Value& value = given[place];
      const uint32_t has = value.type();
      if (has != oid::unknown && is_polymorphic(type)) {
        const bool of_array = is_polymorphic_array(type) && !spreads, of_range = type.ends_with("range");
        if (of_array   ? !is_array(has)
            : of_range ? !(type.ends_with("multirange") ? is_multirange(has) : is_range(has))
                       : (type.contains("nonarray") && is_array(has)) || (type == "anyenum" && !is_enumeration(has)))
          return std::nullopt;
        const uint32_t range = range_of_multirange(has);
        const Kind own = of_array ? element_kind(value.kind) : of_range ? Kind{.type = element_of_range(range)} : value.kind;
        if (of_range) polymorphs[polymorph_of(type, true)] = {.type = range};
        Kind& element = polymorphs[polymorph_of(type)];
        const auto shared = shared_type(element.type, own.type);
        if (!shared) return std::nullopt;
        if (*shared == own.type) element = {.type = own.type, .exact = own.type == oid::numeric, .fields = own.fields};
      } else if (const auto implicit = implicit_fit(has, wanted.type)) {
        fit += *implicit;
      } else if (is_assignable(has, wanted.type) || is_string(has)) {  // releases have cast these
        fit += loose;
      } else {
        return std::nullopt;
      }
    }
  }
  return fit;
}

std::vector<Value> arguments_for(Binder& binder, const Choice& choice, const Node& call) {
  const auto places = *places_for(choice.callee, call);
  std::vector<Value> out;
  for (size_t i = 0; i < places.size(); ++i) {
    const Callee::Column& argument = choice.callee.arguments[i];
    const Kind type = instantiated(binder, argument.type, choice.polymorphs);
    Value value;
    if (places[i].empty() && !argument.fallback.empty()) {
      value = bind_words(binder, argument.fallback, {}, call.offset());
    } else if (places[i].empty() || (choice.callee.variadic && i + 1 == places.size() && !call["func_variadic"])) {
      std::vector<Value> items;
      for (const size_t place : places[i]) items.push_back(convert(binder, choice.given[place], element_kind(type).type));
      value = node(Op::array, type, std::move(items));
    } else {
      value = choice.given[places[i].front()];
      if (is_json(value.type()) && is_json(type.type) && value.type() != type.type &&
          !binder.context.strictness.allows(sql::Leniency::json_for_jsonb))
        stop("42883", fmt::format("function {} does not take {}", choice.callee.name, words_of(value.type())), call.offset());
    }
    out.push_back(constrained(binder, as_one_value(convert(binder, std::move(value), type.type)), type, call.offset()));
  }
  return out;
}

/// Returns the expression that is all of a function's body; nullptr: it has more.
const Node* sole_result(const Node& body, const Context& context) {
  const auto is_result = [](const Node& one) {
    return one.member() == "targetList" || one.member() == "limitOption" || one.member() == "op";
  };
  const Node& list = body["targetList"];
  const bool is_sole =
      body.is("SelectStmt") && list.size() == 1 && std::ranges::all_of(body, is_result) && is_plain_expression(list, context);
  return is_sole ? &list.at(0)["val"] : nullptr;
}

/// As PostgreSQL does: a function in SQL that is one plain expression. Where it is stored that would keep the body of today, which only an
/// index and a generated column need.
std::optional<Value> inlined(Binder& binder, const Callee& callee, const std::vector<Value>& given, const Kind& result,
                             size_t offset) {
  const bool is_fixed = binder.context.stored == Stored::immutably;
  if (callee.language != "sql" || callee.rows || callee.definer || (callee.restricted && !is_fixed) || !callee.settings.empty() ||
      callee.procedure || callee.returns == "void" || is_record(result.type) ||
      ((binder.context.view || binder.in_definition) && !is_fixed) ||
      std::ranges::count(binder.inlining, callee.stored_name()) > 0)
    return std::nullopt;
  if (std::ranges::any_of(given, [](const Value& one) { return one.varies() || is_record(one.type()); })) return std::nullopt;
  const auto tree = kept_tree(callee.body);
  const Node* const body = tree == nullptr ? nullptr : sole_result(tree->root(), binder.context);
  if (body == nullptr) return std::nullopt;
  std::vector<std::pair<std::string, Value>> named;
  std::vector<Value> lacking;
  for (size_t i = 0; i < given.size(); ++i) {
    const Value& argument = named.emplace_back(callee.arguments[i].name, as_argument(given[i])).second;
    if (callee.strict && argument.kind.nullable) lacking.push_back(null_test(as_atom(argument)));
  }
  GivenValues values{place_of(binder.context.schema, callee.name).name, std::move(named)};
  const auto definition = kept_tree(callee.definition);
  values.is_bound = definition != nullptr && definition->root().peek("sql_body");
  binder.inlining.push_back(callee.stored_name());
  std::optional<Value> value;
  try {
    Value computed = bind_with_values(binder, *body, values, offset);
    if (is_assignable(computed.type(), result.type) || computed.type() == dynamic)
      value = assigned(binder, std::move(computed), result);
  } catch (const Refusal&) {  // the call reports it, if it happens
    value.reset();
  }
  binder.inlining.pop_back();
  if (value) copy_collation(value->kind, result);
  if (!value || lacking.empty()) return value;
  return node(Op::choice, result, {disjunction(std::move(lacking)), null_value(result), *value});
}

/// True in an index or a generated column, and where an index may have the same call.
bool runs_without_session(const Binder& binder, const Callee& callee) {
  const auto is_indexed = [&](const auto& entry) {
    return std::ranges::any_of(entry.second.indexes, [&](const sql::Index& index) {
      return descriptor_of(index).uses.routines.contains(callee.stored_name());
    });
  };
  const bool finds_index = callee.volatility == 'i' && !callee.restricted && !binder.context.view && !binder.in_definition &&
                           std::ranges::any_of(binder.context.schema.tables, is_indexed);
  return binder.context.stored == Stored::immutably || finds_index;
}

void note_call(Binder& binder, const Node& call, const Callee& callee, std::span<const Value> given) {
  Resolutions& found = *binder.context.resolutions;
  found.objects.insert(found.calls[&call] = callee.stored_name());
  const auto places = places_for(callee, call).value();
  for (size_t i = 0; i < places.size(); ++i) {
    if (is_polymorphic(callee.arguments[i].type)) continue;
    const Kind kind = declared_kind(binder, with_type_bound(binder.context.schema, callee.arguments[i].type));
    const bool spreads = callee.variadic && i + 1 == places.size() && !call["func_variadic"];
    const uint32_t wanted = spreads ? element_kind(kind).type : kind.type;
    for (const size_t place : places[i]) {
      const uint32_t has = given[place].type();
      if (has != wanted && (has == oid::unknown || is_implicit(has, wanted))) found.casts[&call["args"].at(place)] = wanted;
    }
  }
}

/// pg_catalog is searched first, so its function also hides a user's that takes the same types. `fit`: of fit_of().
bool is_built_in_better(Binder& binder, std::string_view name, const Callee& callee, int fit, std::span<const Value> given) {
  // Earlier releases lack these, so a function of such a name that a user has defined must go on being called.
  static constexpr auto added_later = std::to_array<std::string_view>(
      {"crypt", "difference", "dmetaphone", "dmetaphone_alt", "gen_random_bytes", "gen_salt", "hmac", "levenshtein",
       "levenshtein_less_equal", "metaphone", "soundex", "uuid_generate_v1mc", "uuid_generate_v3", "uuid_generate_v5", "uuid_nil",
       "word_similarity"});
  if (std::ranges::count(added_later, name) > 0) return false;
  // PostgreSQL has these only in extensions, so a user's namesake stands in for them.
  static constexpr auto of_extensions = std::to_array<std::string_view>(
      {"digest", "hstore", "show_trgm", "similarity", "unaccent", "uuid_generate_v1", "uuid_generate_v4"});
  const bool hides = std::ranges::count(of_extensions, name) == 0;
  const auto declared = [&](const Callee::Column& one) {
    return is_polymorphic(one.type) ? oid::unknown : declared_kind(binder, with_type_bound(binder.context.schema, one.type)).type;
  };
  const auto is_better = [&](const Signature& one) {
    const bool takes_the_same = std::ranges::equal(one.takes, callee.arguments, {}, {}, declared);
    if (takes_the_same && one.takes.size() == given.size()) return hides;
    return std::ranges::equal(one.takes, given, {}, {}, &Value::type) || (hides && fit_of(one, given) > std::max(fit, 0));
  };
  return fit < -1 || std::ranges::any_of(signatures_of(name), is_better);
}

/// The functions that a call may mean. A DEFAULT, a CHECK or a RETURN body was stored with the schema of each function outside
/// public, so the caller's search path does not count for it. Only the namesakes of built-in functions were left to the path.
std::vector<Callee> candidates_for(const Binder& binder, const Node& names) {
  const Context& context = binder.context;
  if (!context.routines || !names) return {};
  const std::string_view name = names.back().text();
  if (binder.variables == nullptr || !binder.variables->is_bound || names.size() > 1 || context.path.empty() || is_built_in(name))
    return context.routines(names);
  const auto call = kept_tree(fmt::format("SELECT public.{}()", shown_identifier(name)));
  auto of_public = call ? context.routines(call->root()["targetList"].at(0)["val"]["funcname"]) : std::vector<Callee>{};
  return of_public.empty() ? context.routines(names) : of_public;
}

/// Whether a function outranks the best one of an earlier schema on the path. Being variadic is no disadvantage between schemas.
/// A stored text, such as a table's CHECK, has the functions of public without their schema, and goes on meaning them.
bool outranks_earlier(const Binder& binder, const Callee& earlier, int its_fit, int fit) {
  const bool is_stored = binder.context.is_stored() || (binder.variables != nullptr && binder.variables->is_bound);
  const bool is_bound = is_stored && its_fit >= -1 && place_of(binder.context.schema, earlier.stored_name()).schema == "public";
  return !is_bound && fit > its_fit + 1;
}

/// nullopt: no function of a user's has this name, or one of PostgreSQL's fits better.
std::optional<Choice> choose(Binder& binder, const Node& node, Scope& scope, bool procedure) {
  const Node& names = node["funcname"];
  std::vector<Callee> candidates = candidates_for(binder, names);
  if (!candidates.empty() &&
      (node["agg_star"] || node["over"] || node["agg_order"] || node["agg_distinct"] || node["agg_filter"]))
    std::erase_if(candidates, [](const Callee& one) { return !one.aggregate; });
  if (candidates.empty()) return std::nullopt;
  (void)node["funcformat"], (void)node["func_variadic"];
  std::vector<Value> given;
  std::string types;
  for (const Node& argument : node["args"]) {
    (void)argument["argnumber"];
    given.push_back(binder.expression(argument.is("NamedArgExpr") ? argument["arg"] : argument, scope));
    types += (types.empty() ? "" : ", ") + words_of(given.back().type());
  }
  Callee* best = nullptr;
  int best_fit = 0;
  bool ties = false;
  Polymorphs polymorphs;
  for (Callee& callee : candidates) {
    Polymorphs own;
    const auto fit = fit_of(binder, callee, node, given, own);
    if (!fit || (best != nullptr && *fit < best_fit)) continue;
    if (best != nullptr && best->name != callee.name && !outranks_earlier(binder, *best, best_fit, *fit)) continue;
    ties = best != nullptr && *fit == best_fit;
    best = &callee, best_fit = *fit, polymorphs = std::move(own);
  }
  const bool has_builtin = names.size() == 1 && !procedure && is_built_in(names.back().text());
  if (has_builtin && (best == nullptr || is_built_in_better(binder, names.back().text(), *best, best_fit, given)))
    return std::nullopt;
  const std::string called = fmt::format("{}({})", candidates.front().name, types);
  if (best == nullptr)
    stop("42883", fmt::format("{} {} does not exist", procedure ? "procedure" : "function", called), node.offset());
  if (ties)
    stop(refuse("42725", "function " + called + " is not unique", "add casts to the arguments: their types tell it").error(),
         node.offset());
  if (best->procedure != procedure)
    stop("42809", called + (procedure ? " is not a procedure" : " is a procedure"), node.offset());
  if (best->returns == "trigger") stop("0A000", "trigger functions can only be called as triggers", node.offset());
  // The source of a definition is stored with the first schema on the path that has the name.
  const Context& context = binder.context;
  if (best->name != candidates.front().name && (context.view || context.is_stored() || context.resolutions != nullptr))
    unsupported(fmt::format("in a definition, a call of {} that passes over its namesake in another schema", names.back().text()),
                node.offset(), "write the function's schema");
  if (binder.context.resolutions != nullptr && binder.inlining.empty()) note_call(binder, node, *best, given);
  return Choice{std::move(*best), std::move(given), std::move(polymorphs)};
}

UserCall call_node(Callee callee, Kind kind, std::string told, std::vector<Value> arguments, size_t offset) {
  Effects own;
  if (callee.volatility == 'v' && !callee.aggregate) own.volatility = Volatility::effects, own |= Trait::volatile_call;
  if (callee.volatility != 'i') own |= Trait::session;
  const auto kept = std::make_shared<const Callee>(std::move(callee));
  return {kept, completed({.op = Op::user_call,
                           .kind = std::move(kind),
                           .literal = std::move(told),
                           .operands = std::move(arguments),
                           .callee = kept,
                           .own = own,
                           .offset = offset})};
}

UserCall user_aggregate(Binder& binder, const Node& call, Choice choice) {
  auto& [callee, given, polymorphs] = choice;
  const Callee::Aggregate& aggregate = *callee.aggregate;
  if (call["agg_within_group"] || (given.empty() && !call["agg_star"]))
    stop("42809", fmt::format("aggregate {} cannot be called so", callee.stored_name()), call.offset());
  if (call["over"] && (call["agg_order"] || call["agg_distinct"]))
    unsupported("DISTINCT or ORDER BY in a window function", call.offset());
  const Kind state = instantiated(binder, aggregate.state, polymorphs);
  std::vector<Value> arguments = arguments_for(binder, choice, call);
  const auto tree = kept_tree(callee.body);
  const Node& step = tree->root()["targetList"].at(0)["val"]["funcname"];
  const auto steps = step ? binder.context.routines(step) : std::vector<Callee>{};
  const auto is_strict = [&](const Callee& one) { return one.strict && one.arguments.size() == arguments.size() + 1; };
  static constexpr std::array lenient{"array_append", "array_prepend", "array_cat", "array_remove", "array_replace",
                                      "concat",       "concat_ws",     "format",    "int2_sum",     "int4_sum"};
  const bool takes_nulls = std::ranges::count(lenient, aggregate.step) > 0;
  callee.strict = steps.empty() ? !takes_nulls : std::ranges::any_of(steps, is_strict);
  arguments.push_back(aggregate.initial ? assigned(binder, untyped_constant(*aggregate.initial), state) : null_value());
  return call_node(std::move(callee), state, told_kinds(polymorphs), std::move(arguments), call.offset());
}

UserCall user_function(Binder& binder, const Node& node, Choice choice, const Node* columns) {
  Callee& callee = choice.callee;
  Kind result = result_of(binder, callee, choice.polymorphs);
  const bool is_open = result.type == oid::record && !result.fields, defined = columns != nullptr && *columns;
  if (columns != nullptr && is_open != defined)
    stop("42601",
         fmt::format("a column definition list is {} for functions returning \"record\"", is_open ? "required" : "only allowed"),
         node.offset());
  std::vector<NamedKind> told;
  for (size_t i = 0; defined && i < columns->size(); ++i)
    told.push_back({std::string{columns->at(i)["colname"].text()}, declared_kind(binder, columns->at(i)["typeName"])});
  if (defined) columns->skip(), result.fields = std::make_shared<const std::vector<NamedKind>>(told);
  std::vector<Value> given = arguments_for(binder, choice, node);
  for (const Value& argument : given)
    if (is_collatable(result.type)) derive_collation(result, argument.kind);
  if (auto value = inlined(binder, callee, given, result, node.offset()))
    return {std::make_shared<const Callee>(std::move(callee)), *std::move(value)};
  if (callee.volatility != 'i') note_mutable(binder, node.offset());
  if (runs_without_session(binder, callee))
    for (Callee& one : with_callees(binder.context, callee)) {
      callee.closure.push_back(std::move(one.definition));
      std::ranges::move(type_definitions(binder.context.schema, one), std::back_inserter(callee.closure));
    }
  for (size_t i = 0; i < given.size(); ++i)  // only the call knows the fields of an anonymous record
    if (given[i].type() == oid::record && given[i].kind.fields) told.push_back({fmt::format("${}", i + 1), given[i].kind});
  return call_node(std::move(callee), std::move(result), told_kinds(choice.polymorphs, told), std::move(given), node.offset());
}

}  // namespace

std::optional<UserCall> bind_user_call(Binder& binder, const Node& call, Scope& scope, const Node* columns) {
  auto choice = choose(binder, call, scope, false);
  if (!choice) return std::nullopt;
  if (!choice->callee.aggregate) return user_function(binder, call, *std::move(choice), columns);
  if (columns != nullptr) stop("42803", "aggregate functions are not allowed here", call.offset());
  return user_aggregate(binder, call, *std::move(choice));
}

Value finished(Binder& binder, const UserCall& aggregate, Value state) {
  const Callee::Aggregate& definition = *aggregate.callee->aggregate;
  if (definition.final.empty()) return state;
  std::vector finals{std::move(state)};
  for (size_t i = 0; definition.final_extra && i + 1 < aggregate.value.operands.size(); ++i)
    finals.push_back(null_value(variable_kind(aggregate.value.operands[i].kind)));
  const std::string words = aggregate_part(definition.final, finals.size());
  return bind_words(binder, words, std::move(finals), aggregate.value.offset);
}

Select bind_procedure_call(Binder& binder, const Node& node) {
  Scope scope;
  const Node& call = node["funccall"];
  auto choice = choose(binder, call, scope, true);
  if (!choice) stop("42883", fmt::format("procedure {} does not exist", call["funcname"].back().text()), call.offset());
  const auto [callee, value] = user_function(binder, call, *std::move(choice), nullptr);
  if (callee->columns.empty()) return select_of({value});
  const Value results = column_value(binder.aliases.add("pg_called"), "value", value.kind, 0);
  Select out{.from = {subquery_source({.targets = {{results.name, value}}, .single = true}, results.source)}};
  for (const NamedKind& field : *value.kind.fields)
    out.targets.push_back({field.name, record_field(binder.context.schema, results, out.targets.size())});
  const auto places = *places_for(*callee, call);
  for (size_t i = 0; binder.variables != nullptr && i < places.size(); ++i) {
    if (callee->modes[i] != 'o' && callee->modes[i] != 'b') continue;
    const Node* const given = places[i].empty() ? nullptr : &call["args"].at(places[i].front());
    std::string name;
    for (const Node& part : given == nullptr ? call["fields"] : (given->is("NamedArgExpr") ? (*given)["arg"] : *given)["fields"])
      name += fmt::format("{}{}", name.empty() ? "" : ".", part.text());
    binder.variables->outputs.push_back(std::move(name));
  }
  return out;
}

}  // namespace ddb::pg::queries
