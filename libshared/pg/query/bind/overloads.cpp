#include "pg/query/bind/overloads.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

/// Releases have taken such arguments. For other types PostgreSQL may have a function of this name that means something else.
bool is_cast_loosely(uint32_t type, uint32_t wanted, const Signature& signature) {
  const std::string_view name = signature.name;
  if (type == dynamic || is_string(type)) return true;
  if (wanted == oid::text) {
    const bool is_word = is_number(type) || is_time(type) || is_enumeration(type) || type == oid::boolean || type == oid::uuid;
    const bool has_parts = is_json(type) || is_array(type) || type == oid::inet || type == oid::cidr;
    return is_word || (has_parts && (is_operator(name) ? name.starts_with('~') : !name.contains("ts")));  // not text search
  }
  if (type == oid::money) return wanted == oid::numeric;
  if (is_json(type)) return is_json(wanted) || wanted == oid::numeric;
  if (is_json(wanted)) return is_number(type) && !is_operator(name);
  if (is_integer(type)) return is_number(wanted) || wanted == oid::boolean;
  return is_number(type) && is_number(wanted) && (!is_integer(wanted) || signature.takes.front() == oid::text);
}

/// How well arguments fit a signature. Earlier counts weigh more.
struct Fit {
  std::array<int, 4>
      counts{};  // as if an unknown operand were the other's type; exact; converted to a preferred type; unknown ones
  Kind element;
  uint32_t range = oid::unknown;
  bool loosely = false;
  const Signature* signature = nullptr;

  /// False: it cannot have the type of those before it.
  bool binds(const Kind& kind) {
    const auto type = shared_type(element.type, kind.type);
    if (!type && loosely && (is_string(element.type) || is_string(kind.type))) return element = {.type = oid::text}, true;
    if (type && *type == kind.type && element.type != kind.type) element = kind;
    return type.has_value();
  }
  bool binds_range(uint32_t type) {
    if (range != oid::unknown && range != type) return false;
    range = type;
    return binds({.type = element_of_range(type)}) && element.type == element_of_range(type);
  }
  bool takes(const Value& given, uint32_t wanted) {
    const uint32_t type = given.type();
    const auto guessed = [&] { return counts[3] += wanted == oid::text ? 3 : is_preferred(wanted) ? 1 : 0, true; };
    if (type == oid::unknown) return guessed();
    switch (wanted) {
      case pseudo::plain: return is_plain(type);
      case dynamic:
      case pseudo::any:
      case pseudo::shown:
      case pseudo::in_json: return true;
      case pseudo::in_text: return !is_array(type);
      case pseudo::value: return binds(given.kind);
      case pseudo::element: return !is_array(type) && !(is_range(type) && range != oid::unknown) && binds(given.kind);
      case pseudo::array:
        return (loosely && (type == dynamic || is_string(type))) || (is_array(type) && binds(element_kind(given.kind)));
      case pseudo::range: return is_range(type) && binds_range(type);
      case pseudo::multirange: return is_multirange(type) && binds_range(range_of_multirange(type));
      default: break;
    }
    if (type == wanted) return ++counts[1], true;
    if (loosely && !is_implicit(type, wanted) && is_cast_loosely(type, wanted, *signature)) return guessed();
    counts[2] += is_preferred(wanted) && type_of(wanted).category == type_of(type).category ? 1 : 0;
    return is_implicit(type, wanted);
  }
};

std::optional<Fit> fit_of(const Signature& signature, std::span<const Value> given, bool loosely) {
  if (given.size() < signature.required || (given.size() > signature.takes.size() && !signature.variadic)) return std::nullopt;
  Fit fit{.element = {}, .loosely = loosely, .signature = &signature};
  for (size_t i = 0; i < given.size(); ++i)
    if (!fit.takes(given[i], signature.wanted_at(i))) return std::nullopt;
  const auto has_ranges = [](uint32_t type) { return type == pseudo::range || type == pseudo::multirange; };
  if (std::ranges::any_of(signature.takes, has_ranges) && fit.range == oid::unknown) return std::nullopt;
  const bool one_unknown = given.size() == 2 && (given[0].type() == oid::unknown) != (given[1].type() == oid::unknown);
  fit.counts[0] = is_operator(signature.name) && one_unknown && fit.counts[1] == 1 && signature.takes[0] == signature.takes[1];
  if (fit.element.type == oid::unknown) fit.element.type = oid::text;
  return fit;
}

/// "integer + text", "f(integer, text)"
std::string call_words(std::string_view name, std::span<const Value> given) {
  const std::string left = given.size() > 1 ? words_of(given[0].type()) + " " : "";
  if (is_operator(name) && !given.empty()) return fmt::format("{}{} {}", left, name, words_of(given.back().type()));
  std::string words;
  for (const Value& one : given) words += (words.empty() ? "" : ", ") + words_of(one.type());
  return fmt::format("{}({})", name, words);
}

[[noreturn]] void refuse_call(std::string_view name, std::span<const Value> given, size_t offset) {
  unsupported(fmt::format("{} {}", is_operator(name) ? "operator" : "function", call_words(name, given)), offset);
}

[[noreturn]] void no_such(std::string_view name, std::span<const Value> given, size_t offset) {
  const bool has_shape = std::ranges::any_of(given, [](const Value& one) { return is_geometric(one.type()); });
  if (is_operator(name) || is_built_in(name) ? has_shape : is_missing_function(name)) refuse_call(name, given, offset);
  const std::string words = call_words(name, given);
  stop("42883", is_operator(name) ? "operator does not exist: " + words : "function " + words + " does not exist", offset);
}

/// Extensions that ddb lacks give these operations a meaning for their types, which that for texts or numbers must not replace.
void check_not_of_extension(const Signature& chosen, const Value& argument, const sql::Schema& schema, size_t offset) {
  static constexpr std::array<std::string_view, 3> vectors{"vector", "halfvec", "sparsevec"};
  static constexpr std::array<std::string_view, 6> operations{"+", "-", "*", "||", "sum", "avg"};
  const bool of_trigrams = chosen.sql == "similarity_dist";
  if (argument.type() == oid::unknown || is_string(argument.type()) || (!of_trigrams && argument.type() != dynamic)) return;
  const sql::Column* const column = stored_column(schema, argument.kind);
  const std::string type = column != nullptr ? sql::to_lower(column->type) : words_of(argument.type());
  const bool is_vector = std::ranges::count(vectors, type.substr(0, type.find('('))) > 0;
  if (of_trigrams ? !type.empty() : is_vector && std::ranges::count(operations, chosen.name) > 0)
    unsupported(fmt::format("{} of type {}", chosen.name, type), offset,
                of_trigrams ? "for the distance of trigrams, cast it to text" : "compute it in the client");
}

Value argument_for(Binder& binder, Value value, uint32_t wanted, const Fit& fit) {
  if (value.type() == oid::json && wanted == oid::numeric) value = convert(binder, std::move(value), oid::jsonb);
  if (value.type() == oid::inet && wanted == oid::text) value = convert(binder, std::move(value), dynamic);  // without /32
  if (is_integer(wanted) && (is_real(value.type()) || value.type() == oid::numeric))
    return with_affinity(convert(binder, std::move(value), dynamic), "INTEGER", wanted);  // TY3: left(s, 2.5)
  switch (wanted) {
    case pseudo::plain: return convert(binder, std::move(value), dynamic);
    case pseudo::any:
    case pseudo::in_json: return value.is_row() ? value : resolved(binder, value);
    case pseudo::shown:
    case pseudo::in_text: return value.type() == oid::unknown ? convert(binder, value, oid::text) : value;
    case pseudo::value:
    case pseudo::element: return convert(binder, std::move(value), fit.element.type);
    case pseudo::range: return convert(binder, std::move(value), fit.range);
    case pseudo::multirange: return convert(binder, std::move(value), multirange_of(fit.range));
    case pseudo::array:
      if (is_array(value.type()) && element_kind(value.kind).type == fit.element.type) return value;
      return convert(binder, std::move(value), array_kind(fit.element).type);
    default: return convert(binder, std::move(value), wanted);
  }
}

/// Whether the result depends on the session's time zone or on the date, or the SQL has the number of a user's type, which a dump changes.
bool is_mutable(const Signature& signature, std::span<const Value> arguments) {
  const std::string_view name = signature.name;
  if (std::ranges::any_of(arguments, [](const Value& one) { return is_made_range(one.type()); })) return true;
  if ((name == "age" && arguments.size() == 1) || name.ends_with("_tz")) return true;
  const bool names_zone = name == "timezone" || (name == "date_trunc" && arguments.size() == 3) ||
                          (name == "make_timestamptz" && arguments.size() == 7);
  const bool of_moments = name == "isfinite" || name == "date_bin" || (name == "to_timestamp" && arguments.size() == 1) ||
                          (name == "-" && signature.returns.front().second == oid::interval);
  if (names_zone || of_moments) return false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const uint32_t wanted = signature.wanted_at(i);
    const bool is_shown = wanted == pseudo::shown || wanted == pseudo::in_text || wanted == pseudo::in_json;
    if (is_zoned(wanted) || (is_shown && is_zoned(arguments[i].type()))) return true;
  }
  return is_zoned(signature.returns.front().second);
}

bool reads_clock(const Signature& signature, size_t arguments) {
  const uint32_t type = signature.returns.front().second;
  return (signature.takes.empty() && is_time(type)) || (signature.name == "age" && arguments == 1 && type == oid::interval);
}

/// Of equal fits the first one counts.
std::optional<Fit> best_fit(std::span<const Signature> signatures, std::span<const Value> given, bool loosely) {
  std::optional<Fit> best;
  for (const Signature& signature : signatures)
    if (auto fit = fit_of(signature, given, loosely); fit && (!best || fit->counts > best->counts)) best = std::move(fit);
  return best;
}

/// Of a fit that PostgreSQL would not find: false if it takes a leniency that ddb.strict forbids.
bool is_allowed(const Binder& binder, const Fit& fit, std::span<const Value> given) {
  const std::string_view name = fit.signature->name;
  const bool is_arithmetic = name.size() == 1 && std::string_view{"+-*/%^"}.contains(name);
  for (size_t i = 0; i < given.size(); ++i) {
    const uint32_t type = given[i].type(), wanted = fit.signature->wanted_at(i);
    if (is_json(type) && is_json(wanted) && type != wanted)
      return binder.context.strictness.allows(sql::Leniency::json_for_jsonb);
    if (is_arithmetic && is_string(type) && !is_string(wanted))
      return binder.context.strictness.allows(sql::Leniency::text_in_arithmetic);
  }
  return true;
}

Value function_node(Binder& binder, const Fit& fit, std::vector<Value> arguments, size_t offset) {
  const Signature& signature = *fit.signature;
  const bool lacks_multirange = signature.returns.front().second == pseudo::multirange && is_made_range(fit.range);
  if (signature.is_refused() || lacks_multirange) refuse_call(signature.name, arguments, offset);
  Effects own{.volatility = sql::volatility_of(signature.name)};
  if (sql::writes_sequence(signature.name)) own |= Trait::write;
  if (reads_clock(signature, arguments.size())) own |= Trait::clock;
  if (is_mutable(signature, arguments)) own |= Trait::session;
  if (own.has(Trait::session) && !signature.is_implied) note_mutable(binder, offset);
  for (size_t i = 0; i < arguments.size(); ++i)
    arguments[i] = argument_for(binder, std::move(arguments[i]), signature.wanted_at(i), fit);
  Kind kind = returned_kind(signature, arguments);
  const std::string_view name = signature.name;
  if (name == "||" || (is_integer(kind.type) && (name == "+" || name == "-" || name == "*")))
    kind.nullable = std::ranges::any_of(arguments, [](const Value& one) { return one.kind.nullable; });
  return completed({.op = Op::function,
                    .kind = std::move(kind),
                    .operands = std::move(arguments),
                    .signature = &signature,
                    .own = own,
                    .offset = offset});
}

}  // namespace

Value resolve(Binder& binder, std::string_view name, std::vector<Value> arguments, size_t offset) {
  // These take any type and spell it, and the name that a regclass column stores may mean another relation under this path.
  static constexpr std::array<std::string_view, 4> spellers{"||", "concat", "concat_ws", "format"};
  const auto spells = [&] {
    const bool appends = name == "||" && std::ranges::any_of(arguments, [](const Value& one) { return is_array(one.type()); });
    return !appends && std::ranges::count(spellers, name) > 0;
  };
  for (Value& argument : arguments)
    if (is_relation_column(binder, argument) && follows_path(binder.context) && spells())
      argument = convert(binder, std::move(argument), oid::text);
  auto fit = best_fit(signatures_of(name), arguments, false);
  const bool is_exact = fit.has_value();
  if (!fit) fit = best_fit(sqlite_signatures_of(name), arguments, false);
  if (!fit) fit = best_fit(signatures_of(name), arguments, true);
  if (!fit || (!is_exact && !is_allowed(binder, *fit, arguments))) no_such(name, arguments, offset);
  for (const Value& argument : arguments) check_not_of_extension(*fit->signature, argument, binder.context.schema, offset);
  return function_node(binder, *fit, std::move(arguments), offset);
}

Value resolve_implied(Binder& binder, std::string_view name, const Operands& arguments, size_t offset) {
  const auto fit = best_fit(implied_signatures_of(name), arguments, false);
  if (!fit) no_such(name, arguments, offset);
  return function_node(binder, *fit, arguments.copy(), offset);
}

const Signature& convert_for(Binder& binder, std::span<const Signature> candidates, std::vector<Value>& arguments,
                             size_t offset) {
  auto fit = best_fit(candidates, arguments, false);
  const bool is_exact = fit.has_value();
  if (!fit) fit = best_fit(candidates, arguments, true);
  if (!fit || (!is_exact && !is_allowed(binder, *fit, arguments))) no_such(candidates.front().name, arguments, offset);
  for (size_t i = 0; i < arguments.size(); ++i)
    arguments[i] = argument_for(binder, std::move(arguments[i]), fit->signature->wanted_at(i), *fit);
  return *fit->signature;
}

}  // namespace ddb::pg::queries
