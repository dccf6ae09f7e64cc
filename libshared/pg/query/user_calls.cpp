// Users' functions, their variables, and domains (callee.hpp).
#include "pg/parse/scan.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/writer.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/definitions.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::queries {

namespace {

/// Of a text that a definition holds. nullptr: the grammar refuses it.
std::shared_ptr<const Tree> kept_tree(const std::string& text) {
  return decoded(text, [&]() -> std::shared_ptr<const Tree> {
    auto tree = Tree::of(text);
    return tree ? std::make_shared<const Tree>(*std::move(tree)) : nullptr;
  });
}

/// What `write` refuses has no place in the statement: it reads another text.
template <class Write>
auto placed_at_call(size_t offset, const Write& write) {
  try {
    return write();
  } catch (Refusal& refusal) {
    refusal.error.position.reset();
    stop(std::move(refusal.error), offset);
  }
}

/// Values that are SQL already: the arguments of an inlined function, or the VALUE of a domain.
class GivenValues final : public Variables {
 public:
  GivenValues(std::string_view label, std::vector<std::pair<std::string, Value>> values)
      : label_{label}, values_{std::move(values)} {}

  std::optional<Value> find(std::span<const std::string> names, size_t) override {
    if (names.size() == 2 && sql::same_name(names.front(), label_)) names = names.subspan(1);
    for (size_t i = 0; names.size() == 1 && i < values_.size(); ++i)
      if (sql::same_name(names.front(), values_[i].first) || names.front() == fmt::format("${}", i + 1)) return values_[i].second;
    return std::nullopt;
  }

 private:
  std::string label_;
  std::vector<std::pair<std::string, Value>> values_;
};

bool is_column_in(const Scope& scope, std::string_view table, std::string_view name) {
  const auto visible = std::span{scope.sources}.subspan(scope.first_visible);
  const auto has_it = [&](const Source& source) {
    const bool has_name = std::ranges::any_of(source.columns, [&](const Column& one) { return sql::same_name(one.name, name); });
    return table.empty() ? has_name && !source.joined : sql::same_name(source.name, table) && (has_name || name.empty());
  };
  return std::ranges::any_of(visible, has_it) || (scope.outer != nullptr && is_column_in(*scope.outer, table, name));
}

bool is_polymorphic_array(std::string_view type) { return type == "anyarray" || type == "anycompatiblearray"; }

/// In Polymorphs, of its element or of the range itself.
size_t polymorph_of(std::string_view type, bool range = false) {
  return (type.starts_with("anycompatible") ? 1 : 0) + (range ? 2 : 0);
}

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

std::string Callee::stored_name() const {
  std::string types;
  for (const Column& argument : arguments) append(types, argument.type);
  return fmt::format("{}({})", name, types);
}

bool is_polymorphic(std::string_view type) {
  return is_polymorphic_array(type) || type == "anyelement" || type == "anynonarray" || type == "anyenum" ||
         type == "anycompatible" || type == "anycompatiblenonarray" || type == "anyrange" || type == "anycompatiblerange";
}

std::string aggregate_part(const std::string& function, size_t arguments) {
  const auto ends_with = [&](std::string_view ending) {  // behind the name of a type
    const std::string_view type = std::string_view{function}.substr(0, function.size() - ending.size());
    return arguments == 2 && function.ends_with(ending) && std::ranges::count(types(), type, &Type::name) > 0;
  };
  if (ends_with("pl") || ends_with("_add")) return "$1 + $2";
  if (ends_with("mul") || ends_with("_mul")) return "$1 * $2";
  if (ends_with("cat") || ends_with("_concat")) return "$1 || $2";
  if (ends_with("larger") || ends_with("_larger")) return "greatest($1, $2)";
  if (ends_with("smaller") || ends_with("_smaller")) return "least($1, $2)";
  std::string list;
  for (size_t i = 1; i <= arguments; ++i) append(list, fmt::format("${}", i));
  return fmt::format("{}{}({})", function.contains('.') ? "" : "public.", sql::quote_name(function), list);
}

Kind variable_kind(Kind kind) {
  if (kind.type == oid::unknown) kind.type = dynamic;
  kind.nullable = true, kind.table = 0, kind.place = 0, kind.is_copy = false;
  return kind;
}

std::string kinds_text(std::span<const NamedKind> kinds) {
  Array out;
  for (const auto& [name, kind] : kinds)
    out.insert(out.end(), {name, std::to_string(kind.type), std::to_string(kind.modifier),
                           kind.fields && !is_composite(kind.type) ? std::optional{kinds_text(*kind.fields)} : std::nullopt});
  return array_text(out);
}

std::vector<NamedKind> kinds_of(std::string_view text) {
  const Array all = array_of(text);
  std::vector<NamedKind> out;
  for (size_t i = 0; i + 3 < all.size(); i += 4) {
    const auto number = [&](size_t place) { return std::strtoll(all[place].value_or("").c_str(), nullptr, 10); };
    Kind kind{.type = static_cast<uint32_t>(number(i + 1)), .modifier = static_cast<int32_t>(number(i + 2))};
    kind.exact = kind.type == oid::numeric;
    if (all[i + 3]) kind.fields = std::make_shared<const std::vector<NamedKind>>(kinds_of(*all[i + 3]));
    out.push_back({all[i].value_or(""), std::move(kind)});
  }
  return out;
}

/// nullopt: it is none of this file's.
std::optional<Value> Writer::users_expression(const Node& node, Scope& scope) {
  if (variables_ != nullptr && (node.is("ColumnRef") || node.is("ParamRef"))) return variable(node, scope);
  if (node.is("TypeCast")) {
    const std::string domain = domain_named(node["typeName"]);
    if (domain.empty()) return std::nullopt;
    node["typeName"].skip();
    return in_domain(conversions_.cast(expression(node["arg"], scope), declared(node["typeName"]).kind), domain, node.offset());
  }
  if (!node.is("FuncCall")) return std::nullopt;
  if (const Node& target = node["args"].at(0); variables_ != nullptr && node["funcname"].back().text() == "pg_assign")
    return node.skip(),
           with_element(target["indirection"], expression(target["arg"], scope), expression(node["args"].at(1), scope), scope);
  if (const std::string domain = node["funcname"].back().text() == "pg_typeof" ? domain_in(node["args"].at(0), scope) : "";
      !domain.empty())
    return Value{.sql = fmt::format("iif({0} IS NULL, {1}, {1})", operand(checked(expression(node["args"].at(0), scope))),
                                    sql::quote_text(domain)),
                 .kind = {.type = oid::text, .nullable = false}};
  const auto candidates = context_.routines ? context_.routines(node["funcname"]) : std::vector<Callee>{};
  if (candidates.empty()) return std::nullopt;
  if (is_user_aggregate(node, scope, candidates)) return aggregate(node, scope);
  if (std::ranges::all_of(candidates, &Callee::rows) && signatures_of(node["funcname"].back().text()).empty())
    return row_function(node, scope);
  const auto call = user_call(node, scope);
  if (call && call->callee.rows) return row_function(node, scope);
  return call ? std::optional{call->value} : std::nullopt;
}

std::optional<Value> Writer::variable(const Node& node, Scope& scope) {
  std::vector<std::string> names;
  if (node.is("ParamRef")) names.push_back(fmt::format("${}", node["number"].number()));
  for (const Node& name : node["fields"])
    if (!name.is("A_Star")) names.emplace_back(name.text());
  const size_t count = names.size();
  const bool star = node["fields"].back().is("A_Star");
  const bool is_column = count > 0 && (star ? is_column_in(scope, names.back(), "")
                                            : is_column_in(scope, count > 1 ? names[count - 2] : "", names.back()));
  if (count == 0 || (is_column && variables_->conflicts == Conflicts::use_column)) return std::nullopt;
  std::optional<Value> value;
  try {
    value = variables_->find(names, node.offset());
  } catch (const Refusal&) {
    if (!is_column) throw;
  }
  if (!value && node.is("ParamRef")) stop("42P02", "there is no parameter " + names.front(), node.offset());
  if (!value || !is_column || variables_->conflicts == Conflicts::use_variable) return value;
  SqlError error = refuse("42702", fmt::format("column reference \"{}\" is ambiguous", fmt::join(names, "."))).error();
  error.error.detail = "It could refer to either a PL/pgSQL variable or a table column.";
  stop(std::move(error), node.offset());
}

std::string Writer::domain_named(const Node& type) const {
  const Node& names = type["names"];
  if (!context_.domain || type["arrayBounds"] || names.at(0).text() == "pg_catalog") return {};
  std::string name = context_.stored_name(names.at(names.size() - 2).text(), names.back().text());
  return context_.domain(name).empty() ? std::string{} : name;
}

/// The domain that an expression has; empty: it has another type. Operators and functions return the type below.
std::string Writer::domain_in(const Node& node, Scope& scope) {
  if (node.is("TypeCast")) return domain_named(node["typeName"]);
  if (node.is("CoalesceExpr")) {
    std::string first = domain_in(node["args"].at(0), scope);
    return std::ranges::all_of(node["args"], [&](const Node& one) { return domain_in(one, scope) == first; }) ? first : "";
  }
  const Kind kind = node.is("ColumnRef") ? expression(node, scope).kind : Kind{};
  const auto table = context_.schema.tables.find(kind.table);
  if (table == context_.schema.tables.end() || kind.place < 1) return {};
  return descriptor_of(table->second).column(table->second.columns.at(static_cast<size_t>(kind.place) - 1).name).domain;
}

Declared Writer::declared(const Node& type) {
  const Descent descent{*this};
  if (std::string domain = domain_named(type); !domain.empty()) {
    const auto tree = kept_tree("CREATE DOMAIN d AS " + context_.domain(domain));
    if (tree == nullptr) unsupported("domain " + domain + " here", type.offset());
    return {declared(tree->root()["typeName"]).kind, std::move(domain)};
  }
  const Node& names = type["names"];
  const std::string_view name = names.back().text();
  const std::string stored = context_.stored_name(names.at(names.size() - 2).text(), name);
  if (name == "record") return {{.type = oid::record}};
  if (name == "void" || name == "refcursor" || name == "cstring")
    return {{.type = type["arrayBounds"] ? oid::text_array : oid::text}};
  const sql::View* const view =
      context_.columns_of_view && !made_type(context_.schema, stored) ? context_.schema.find_view(stored) : nullptr;
  if (view != nullptr && !type["arrayBounds"] && type_of_cast(name) == oid::unknown) {
    std::vector<NamedKind> fields = context_.columns_of_view(*view);
    for (NamedKind& field : fields) field.kind = variable_kind(field.kind), field.kind.exact = field.kind.type == oid::numeric;
    return {record_kind(std::move(fields))};
  }
  Kind kind = conversions_.named(type);
  kind.exact = kind.type == oid::numeric;
  return {std::move(kind)};
}

Declared Writer::declared(std::string_view words) {
  const Tokens tokens = scan(words);
  if (const size_t count = tokens.last(); count > 2 && tokens.is(count - 2, "%")) {
    if (!tokens.is(count - 1, "TYPE")) return declared(words.substr(0, tokens[count - 2].offset));
    if (count < 5) stop("42601", fmt::format("invalid type name \"{}\"", words));
    const Kind row = declared(words.substr(0, tokens[count - 4].offset)).kind;
    return {variable_kind(conversions_.field({.sql = "", .kind = row}, tokens.name(count - 3)).kind)};
  }
  const auto tree = kept_tree(fmt::format("SELECT NULL::{}", words));
  const Node* const type = tree == nullptr ? nullptr : &tree->root()["targetList"].at(0)["val"]["typeName"];
  if (type == nullptr || !*type) stop("42601", fmt::format("invalid type name \"{}\"", words));
  return placed_at_call(std::string_view::npos, [&] { return declared(*type); });
}

Value Writer::with_values(const Node& node, Variables& values, size_t offset) {
  Variables* const outer = std::exchange(variables_, &values);
  const std::unique_ptr<Writer, std::function<void(Writer*)>> restore{this, [&](Writer*) { variables_ = outer; }};
  Scope scope;
  return placed_at_call(offset, [&] { return expression(node, scope); });
}

Value Writer::of_words(const std::string& words, std::vector<Value> values, size_t offset) {
  const auto tree = kept_tree("SELECT " + words);
  if (tree == nullptr) unsupported(words + " in the definition of this function", offset);
  std::vector<std::pair<std::string, Value>> numbered;
  for (Value& value : values) numbered.emplace_back("", std::move(value));
  GivenValues given{"", std::move(numbered)};
  return with_values(tree->root()["targetList"].at(0)["val"], given, offset);
}

/// `value` has the type below the domain.
Value Writer::in_domain(Value value, const std::string& domain, size_t offset) {
  const Descent descent{*this};
  const auto tree = kept_tree("CREATE DOMAIN d AS " + context_.domain(domain));
  if (context_.resolutions != nullptr) context_.resolutions->objects.insert(domain);
  if (const std::string below = domain_named(tree->root()["typeName"]); !below.empty())
    value = in_domain(std::move(value), below, offset);
  value = conversions_.resolved(std::move(value));
  const bool once = draws(value.sql) && !in_definition_;
  const Value one = once ? Value{.sql = "one.given", .kind = value.kind} : value;
  GivenValues values{"", {{"value", one}}};
  std::vector<Value> checks;
  bool filled = false;
  for (const Node& constraint : tree->root()["constraints"]) {
    filled = filled || constraint["contype"].text() == "CONSTR_NOTNULL";
    if (constraint["contype"].text() == "CONSTR_CHECK")
      checks.push_back(conversions_.condition(with_values(constraint["raw_expr"], values, offset)));
  }
  if (checks.empty() && !filled) return value;
  Value out{.sql = fmt::format("pg_domain({}, {}, {}{})", one.sql, connected(checks, Level::ands).sql, sql::quote_text(domain),
                               filled ? ", 1" : ""),
            .kind = variable_kind(value.kind)};
  if (once) out.sql = fmt::format("(WITH one AS MATERIALIZED (SELECT {} AS given) SELECT {} FROM one)", value.sql, out.sql);
  return out;
}

/// As PL/pgSQL assigns: by an assignment cast, or else by way of text.
Value Writer::assigned(Value value, const Declared& type) {
  const uint32_t from = value.type(), to = type.kind.type;
  if (to == dynamic) return as_number(conversions_.resolved(std::move(value)));
  const bool by_cast =
      is_assignable(from, to) || from == dynamic || is_implicit(from, to) || (is_integer(from) && is_object_number(to));
  if (!by_cast && !is_string(from)) value = called("CAST", as_shown(std::move(value)), oid::text, " AS text");
  if (from == dynamic || !by_cast || is_record(from) || is_object_number(to) || (is_string(from) && is_enumeration(to)))
    value = conversions_.convert(std::move(value), to);
  const bool keeps =
      value.type() == to && (is_record(to) || is_object_number(to) || (to == oid::bpchar && type.kind.modifier < 0));
  value = keeps
              ? checked(with_spaces(std::move(value)))
              : conversions_.stored(std::move(value), type.kind, {.name = "value", .type = {}, .default_sql = {}, .missing = {}});
  value.kind = type.kind;
  return type.domain.empty() ? value : in_domain(std::move(value), type.domain, std::string_view::npos);
}

/// How well the arguments fit, by PostgreSQL's rules: higher is better.
std::optional<int> Writer::fit_of(const Callee& callee, const Node& call, std::span<const Value> given, Polymorphs& polymorphs) {
  constexpr int exact = 10'000, preferred = 100, loose = -1'000'000;
  const auto places = places_for(callee, call);
  if (!places) return std::nullopt;
  int fit = callee.variadic ? -1 : 0;
  for (size_t i = 0; i < places->size(); ++i) {
    const std::string& type = callee.arguments[i].type;
    const bool spreads = callee.variadic && i + 1 == places->size() && !call["func_variadic"];
    const Kind wanted = is_polymorphic(type) ? Kind{} : spreads ? element_kind(declared(type).kind) : declared(type).kind;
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

Declared Writer::instantiated(const std::string& type, const Polymorphs& polymorphs) {
  if (!is_polymorphic(type)) {
    Declared out = declared(type);
    if (out.domain.empty()) out.kind.modifier = -1;  // PostgreSQL ignores it in a function's signature
    return out;
  }
  Kind element = polymorphs[polymorph_of(type, type.ends_with("range"))];
  if (element.type == oid::unknown && type.starts_with("anycompatible") && !type.ends_with("range")) element.type = oid::text;
  if (element.type == oid::unknown) stop("42804", "could not determine polymorphic type because input has type unknown");
  return {is_polymorphic_array(type) ? array_kind(element) : element};
}

Declared Writer::result_of(const Callee& callee, const Polymorphs& polymorphs) {
  if (callee.columns.empty()) return instantiated(callee.returns, polymorphs);
  if (callee.columns.size() == 1 && !callee.procedure) return instantiated(callee.columns.front().type, polymorphs);
  std::vector<NamedKind> fields;
  for (const Callee::Column& column : callee.columns)
    fields.push_back({column.name.empty() ? fmt::format("column{}", fields.size() + 1) : column.name,
                      instantiated(column.type, polymorphs).kind});
  return {record_kind(std::move(fields))};
}

std::vector<Value> Writer::arguments_for(const Callee& callee, const Node& call, std::vector<Value> given,
                                         const Polymorphs& polymorphs) {
  const auto places = *places_for(callee, call);
  std::vector<Value> out;
  for (size_t i = 0; i < places.size(); ++i) {
    const Callee::Column& argument = callee.arguments[i];
    const Declared type = instantiated(argument.type, polymorphs);
    Value value = text_constant("{}", type.kind.type);
    if (places[i].empty() && !argument.fallback.empty()) {
      value = of_words(argument.fallback, {}, call.offset());
    } else if (callee.variadic && i + 1 == places.size() && !call["func_variadic"]) {
      std::string items;
      for (const size_t place : places[i])
        append(items, as_element(conversions_.convert(std::move(given[place]), element_kind(type.kind).type)).sql);
      if (!items.empty()) value = {.sql = fmt::format("pg_array({})", items), .kind = type.kind};
    } else {
      value = std::move(given[places[i].front()]);
    }
    value = checked(conversions_.convert(conversions_.in_one_form(std::move(value)), type.kind.type));
    value = type.kind.type == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
    out.push_back(type.domain.empty() ? std::move(value) : in_domain(std::move(value), type.domain, call.offset()));
  }
  return out;
}

/// As PostgreSQL does: a function in SQL that is one plain expression. Where it is stored that would keep the body of today, which only an
/// index and a generated column need.
std::optional<Value> Writer::inlined(const Callee& callee, const std::vector<Value>& given, const Declared& result,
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
    value = with_values(list.at(0)["val"], values, offset);
    if (is_assignable(value->type(), result.kind.type) || value->type() == dynamic) value = assigned(*std::move(value), result);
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
std::string Writer::immutable_call(const Callee& callee, size_t offset) {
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

/// It, and all that it may call.
std::vector<Callee> Writer::with_callees(Callee callee) const {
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
std::optional<Writer::Choice> Writer::choose(const Node& node, Scope& scope, bool procedure) {
  const Node& names = node["funcname"];
  std::vector<Callee> candidates = context_.routines && names ? context_.routines(names) : std::vector<Callee>{};
  if (candidates.empty()) return std::nullopt;
  (void)node["funcformat"], (void)node["func_variadic"];
  std::vector<Value> given;
  std::string types;
  for (const Node& argument : node["args"]) {
    (void)argument["argnumber"];
    given.push_back(expression(argument.is("NamedArgExpr") ? argument["arg"] : argument, scope));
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

void Writer::note_call(const Node& call, const Callee& callee, std::span<const Value> given) {
  Resolutions& found = *context_.resolutions;
  found.objects.insert(found.calls[&call] = callee.stored_name());
  const auto places = places_for(callee, call).value();
  for (size_t i = 0; i < places.size(); ++i) {
    if (is_polymorphic(callee.arguments[i].type)) continue;
    const Kind kind = declared(callee.arguments[i].type).kind;
    const bool spreads = callee.variadic && i + 1 == places.size() && !call["func_variadic"];
    const uint32_t wanted = spreads ? element_kind(kind).type : kind.type;
    for (const size_t place : places[i]) {
      const uint32_t has = given[place].type();
      if (has != wanted && (has == oid::unknown || is_implicit(has, wanted))) found.casts[&call["args"].at(place)] = wanted;
    }
  }
}

/// True also where one of PostgreSQL's aggregates may fit better.
bool Writer::is_user_aggregate(const Node& call, Scope& scope, std::span<const Callee> candidates) {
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
std::optional<Value> Writer::user_aggregate(const Node& call, Scope& scope) {
  const auto candidates = context_.routines ? context_.routines(call["funcname"]) : std::vector<Callee>{};
  auto choice = std::ranges::any_of(candidates, is_aggregate) ? choose(call, scope, false) : std::nullopt;
  if (!choice || !choice->callee.aggregate) return std::nullopt;
  const auto& [callee, given, polymorphs] = *choice;
  const Callee::Aggregate& aggregate = *callee.aggregate;
  if (call["agg_within_group"] || (given.empty() && !call["agg_star"]))
    stop("42809", fmt::format("aggregate {} cannot be called so", callee.stored_name()), call.offset());
  if (call["over"] && (call["agg_order"] || call["agg_distinct"]))
    unsupported("DISTINCT or ORDER BY in a window function", call.offset());
  const Declared state = instantiated(aggregate.state, polymorphs);
  std::vector<Value> arguments = arguments_for(callee, call, given, polymorphs);
  std::vector<SortKey> keys = sort_keys(call["agg_order"], scope, nullptr);
  for (size_t i = 0; call["agg_distinct"] && i < arguments.size(); ++i) keys.push_back({arguments[i]});

  const auto tree = kept_tree(callee.body);
  const Node& step = tree->root()["targetList"].at(0)["val"]["funcname"];
  const auto steps = step ? context_.routines(step) : std::vector<Callee>{};
  const auto is_strict = [&](const Callee& one) { return one.strict && one.arguments.size() == arguments.size() + 1; };
  const bool takes_nulls =
      aggregate.step.starts_with("array_") || aggregate.step.starts_with("concat") || aggregate.step == "format";
  const bool strict = steps.empty() ? !takes_nulls : std::ranges::any_of(steps, is_strict);
  const std::string initial =
      aggregate.initial ? assigned(of_words(sql::quote_text(*aggregate.initial), {}, call.offset()), state).sql : "NULL";
  std::string list = fmt::format(
      "{}, {}, {}, {}, {}", sql::quote_text(callee.stored_name()), told_kinds(polymorphs).sql, initial,
      sorted_as(fmt::format("{}{}{}", strict ? "s" : "", call["over"] ? "w" : "", call["agg_distinct"] ? "D" : ""), keys),
      arguments.size());
  for (const Value& argument : arguments) append(list, argument.sql);
  for (const SortKey& key : keys) append(list, conversions_.resolved(key.value).sql);
  const std::string rows = filter_and_window(call, scope);
  Value out{.sql = fmt::format("pg_call_agg({}){}", list, rows), .kind = state.kind};
  if (aggregate.initial) out.sql = fmt::format("iif(count(*){} = 0, {}, {})", rows, initial, out.sql);
  if (aggregate.final.empty()) return out;
  std::vector finals{std::move(out)};
  for (size_t i = 0; aggregate.final_extra && i < arguments.size(); ++i)
    finals.push_back({.sql = "NULL", .kind = variable_kind(arguments[i].kind)});
  const std::string words = aggregate_part(aggregate.final, finals.size());
  return of_words(words, std::move(finals), call.offset());
}

/// nullopt: as of choose(). `columns`: the call's column definition list.
std::optional<Writer::UserCall> Writer::user_call(const Node& node, Scope& scope, const Node* columns, bool procedure) {
  if (!node["funcname"] || node["agg_star"] || node["over"] || node["agg_order"] || node["agg_distinct"] || node["agg_filter"])
    return std::nullopt;
  const size_t references = references_in(scope);
  auto choice = choose(node, scope, procedure);
  if (!choice) return std::nullopt;
  auto& [callee, given, polymorphs] = *choice;
  if (callee.aggregate) stop("42803", "aggregate functions are not allowed here", node.offset());
  Declared result = result_of(callee, polymorphs);
  const bool is_open = result.kind.type == oid::record && !result.kind.fields, defined = columns != nullptr && *columns;
  if (columns != nullptr && is_open != defined)
    stop("42601",
         fmt::format("a column definition list is {} for functions returning \"record\"", is_open ? "required" : "only allowed"),
         node.offset());
  std::vector<NamedKind> told;
  for (size_t i = 0; defined && i < columns->size(); ++i)
    told.push_back({std::string{columns->at(i)["colname"].text()}, declared(columns->at(i)["typeName"]).kind});
  if (defined) columns->skip(), result.kind.fields = std::make_shared<const std::vector<NamedKind>>(told);
  given = arguments_for(callee, node, std::move(given), polymorphs);
  if (auto value = inlined(callee, given, result, node.offset())) return UserCall{std::move(callee), *std::move(value)};
  std::string head = immutable_call(callee, node.offset());
  if (head.empty())
    head = fmt::format("{}({}", callee.volatility == 'v' ? sql::call_function : sql::stable_call_function,
                       sql::quote_text(callee.stored_name()));
  for (size_t i = 0; i < given.size(); ++i)  // only the call knows the fields of an anonymous record
    if (given[i].type() == oid::record && given[i].kind.fields) told.push_back({fmt::format("${}", i + 1), given[i].kind});
  given.insert(given.begin(), told_kinds(polymorphs, told, mark_of(node, callee, references_in(scope) == references)));
  return UserCall{std::move(callee), {.sql = fmt::format("{}, {})", head, listed(given)), .kind = std::move(result.kind)}};
}

/// Its value is an array if it returns rows.
std::optional<Writer::Rows> Writer::user_rows(const Node& call, Scope& scope, const Node* columns) {
  const size_t references = scope.references;
  const auto found = call.is("FuncCall") ? user_call(call, scope, columns) : std::nullopt;
  if (!found) return std::nullopt;
  const auto& [callee, value] = *found;
  const std::string name = callee.columns.size() == 1 ? callee.columns.front().name : "";
  const bool is_free = scope.references == references;
  const auto once_of = [&](const std::string& sql) {
    return is_free && columns != nullptr ? once_in_from(call, sql) : "(SELECT " + sql + ")";
  };
  const std::string once = once_of(callee.rows ? value.sql : as_element(value).sql);
  if (callee.rows) return Rows{.columns = {{name, value.kind}}, .arrays = {columns != nullptr ? once : value.sql}};
  return Rows{
      .columns = {{name, value.kind}},
      .arrays = {fmt::format("pg_array({})", once)},
      .series = is_free ? fmt::format("(SELECT {} AS value)", ahead_.contains(&call) ? once_of(value.sql) : value.sql) : ""};
}

/// CALL: its OUT arguments are one row.
Select Writer::procedure_call(const Node& node) {
  Scope scope;
  const Node& call = node["funccall"];
  const auto found = user_call(call, scope, nullptr, true);
  if (!found) stop("42883", fmt::format("procedure {} does not exist", call["funcname"].back().text()), call.offset());
  if (found->callee.columns.empty()) return {.targets = {{"", found->value}}};
  Select out{.body = fmt::format(" FROM (SELECT {} AS value) AS pg_called", found->value.sql)};
  for (const NamedKind& field : *found->value.kind.fields)
    out.targets.push_back(
        {field.name, conversions_.field({.sql = "pg_called.value", .kind = found->value.kind}, out.targets.size())});
  const auto places = *places_for(found->callee, call);
  for (size_t i = 0; variables_ != nullptr && i < places.size(); ++i) {
    if (found->callee.modes[i] != 'o' && found->callee.modes[i] != 'b') continue;
    const Node* const given = places[i].empty() ? nullptr : &call["args"].at(places[i].front());
    std::string name;
    for (const Node& part : given == nullptr ? call["fields"] : (given->is("NamedArgExpr") ? (*given)["arg"] : *given)["fields"])
      append(name, part.text(), ".");
    variables_->outputs.push_back(std::move(name));
  }
  return out;
}

}  // namespace ddb::pg::queries
