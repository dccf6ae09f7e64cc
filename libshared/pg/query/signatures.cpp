#include "pg/query/signatures.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>

#include "base/assert.hpp"
#include "pg/query/comparisons.hpp"
#include "pg/query/records.hpp"
#include "pg/query/refusal.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

// Reading the table.

/// A capital letter makes one signature for each of its types.
struct Family {
  char letter;
  std::array<uint32_t, 3> types;
};
constexpr std::array families{Family{'I', {oid::int4, oid::int8, oid::int2}}, Family{'F', {oid::float8, oid::float4}},
                              Family{'M', {oid::timestamptz, oid::timestamp}}, Family{'J', {oid::jsonb, oid::json}}};

uint32_t type_in_table(std::string_view word, uint32_t of_family) {
  static constexpr std::pair<std::string_view, uint32_t> others[]{
      {"dynamic", dynamic},        {"plain", pseudo::plain},    {"shown", pseudo::shown},
      {"tojson", pseudo::in_json}, {"totext", pseudo::in_text}, {"anyvalue", pseudo::value},
      {"any", pseudo::any},        {"anyarray", pseudo::array}, {"anyelement", pseudo::element},
      {"anyrange", pseudo::range}, {"regclass", regclass},      {"jsonpath", jsonpath}};
  if (word.size() == 1) return of_family;
  if (word.ends_with("[]")) return array_type_of(type_in_table(word.substr(0, word.size() - 2), of_family)).oid;
  if (const auto type = std::ranges::find(types(), word, &Type::name); type != types().end()) return type->oid;
  const auto other = look_up(others, word);
  DDB_ASSERT(other.has_value());
  return *other;
}

/// Cuts the text before the separator off, and the separator.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(head.size() + separator.size(), text.size()));
  return head;
}

Signature read_signature(std::string_view line, Role role, uint32_t of_family) {
  Signature out{.name = take_until(line, "("), .role = role};
  for (std::string_view arguments = take_until(line, ") "); !arguments.empty();) {
    std::string_view word = take_until(arguments, ", ");
    out.variadic = word.ends_with("...");
    if (out.variadic) word.remove_suffix(3);
    if (word.ends_with('?')) word.remove_suffix(1);
    else ++out.required;
    out.takes.push_back(type_in_table(word, of_family));
  }
  for (std::string_view results = take_until(line, " = "); !results.empty();) {
    std::string_view word = take_until(results, ", ");
    const std::string_view name = word.contains(' ') ? take_until(word, " ") : std::string_view{};
    out.returns.emplace_back(name, type_in_table(word, of_family));
  }
  out.sql = line.empty() ? out.name : line;
  return out;
}

/// Adds a line for each of the names of `line`, and for each choice among its argument types.
void expand(std::string line, std::deque<std::string>& out) {
  const size_t open = line.find('('), bar = line.find('|', open);
  if (line.find(' ') < open) {
    for (std::string_view names{line.data(), open}; !names.empty();) {
      const std::string_view name = take_until(names, " ");
      std::string one = fmt::format("{}{}", name, line.substr(open));
      if (const size_t mark = one.find("$N"); mark != std::string::npos) one.replace(mark, 2, name);
      expand(std::move(one), out);
    }
  } else if (bar < line.find(')', open)) {
    const size_t begin = line.find_last_of("( ", bar) + 1, end = line.find_first_of(",)", bar);
    expand(line.substr(0, bar) + line.substr(end), out);
    expand(line.substr(0, begin) + line.substr(bar + 1), out);
  } else {
    out.push_back(std::move(line));
  }
}

/// `all_lines`: gets the texts that the signatures refer to.
std::vector<Signature> read_table(std::span<const TablePart> table, std::deque<std::string>& all_lines) {
  std::vector<Signature> out;
  for (const auto& [role, lines] : table) {
    size_t next = all_lines.size();
    for (const std::string_view line : lines) expand(std::string{line}, all_lines);
    while (next < all_lines.size()) {
      const std::string_view line = all_lines[next++];
      const std::string_view head = line.substr(0, line.find(" = "));
      const auto* const family = std::ranges::find_if(families, [&](const Family& one) { return head.contains(one.letter); });
      if (family == families.end()) out.push_back(read_signature(line, role, oid::unknown));
      for (size_t i = 0; family != families.end() && i < family->types.size() && family->types[i] != oid::unknown; ++i)
        out.push_back(read_signature(line, role, family->types[i]));
    }
  }
  std::ranges::stable_sort(out, {}, &Signature::name);
  return out;
}

// Choosing.

uint32_t wanted_at(const Signature& signature, size_t i) { return signature.takes[std::min(i, signature.takes.size() - 1)]; }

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
      case pseudo::range:
        if (!is_range(type) || (range != oid::unknown && range != type)) return false;
        range = type;
        return binds({.type = element_of_range(type)}) && element.type == element_of_range(type);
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
    if (!fit.takes(given[i], wanted_at(signature, i))) return std::nullopt;
  if (std::ranges::count(signature.takes, pseudo::range) > 0 && fit.range == oid::unknown) return std::nullopt;
  const bool one_unknown = given.size() == 2 && (given[0].type() == oid::unknown) != (given[1].type() == oid::unknown);
  fit.counts[0] = is_operator(signature.name) && one_unknown && fit.counts[1] == 1 && signature.takes[0] == signature.takes[1];
  if (fit.element.type == oid::unknown) fit.element.type = oid::text;
  return fit;
}

[[noreturn]] void no_such(std::string_view name, std::span<const Value> given, size_t offset) {
  const std::string left = given.size() > 1 ? words_of(given[0].type()) + " " : "";
  if (is_operator(name))
    stop("42883", fmt::format("operator does not exist: {}{} {}", left, name, words_of(given.back().type())), offset);
  std::string words;
  for (const Value& one : given) append(words, words_of(one.type()));
  stop("42883", fmt::format("function {}({}) does not exist", name, words), offset);
}

/// Extensions that ddb lacks give these operations a meaning for their types, which that for texts or numbers must not replace.
void check_not_of_extension(const Signature& chosen, const Value& argument, const sql::Schema& schema, size_t offset) {
  static constexpr std::array<std::string_view, 3> vectors{"vector", "halfvec", "sparsevec"};
  static constexpr std::array<std::string_view, 6> operations{"+", "-", "*", "||", "sum", "avg"};
  const bool of_trigrams = chosen.sql == "similarity_dist";
  if (argument.type() == oid::unknown || is_string(argument.type()) || (!of_trigrams && argument.type() != dynamic)) return;
  const auto table = schema.tables.find(argument.kind.table);
  const auto place = static_cast<size_t>(argument.kind.place - 1);
  const bool is_column = table != schema.tables.end() && place < table->second.columns.size();
  const std::string type = is_column ? sql::to_lower(table->second.columns[place].type) : words_of(argument.type());
  const bool is_vector = std::ranges::count(vectors, type.substr(0, type.find('('))) > 0;
  if (of_trigrams ? !type.empty() : is_vector && std::ranges::count(operations, chosen.name) > 0)
    unsupported(fmt::format("{} of type {}", chosen.name, type), offset,
                of_trigrams ? "for the distance of trigrams, cast it to text" : "compute it in the client");
}

/// "$1 + $2" and its like are operators to SQLite, too.
std::optional<Level> infix_level(std::string_view sql) {
  if (sql.size() > 8 || !sql.starts_with("$1 ") || !sql.ends_with(" $2")) return std::nullopt;
  const std::string_view symbol = sql.substr(3, sql.size() - 6);
  if (symbol == "||") return Level::concatenation;
  if (symbol == "&" || symbol == "|") return Level::bits;
  return symbol == "*" ? Level::products : symbol == "+" || symbol == "-" ? Level::sums : Level::order;
}

Value argument_for(Value value, uint32_t wanted, const Fit& fit, Conversions& conversions) {
  const auto typed = [&] {
    return value.type() == oid::unknown ? conversions.convert(std::move(value), oid::text) : std::move(value);
  };
  if (value.type() == oid::json && wanted == oid::numeric) value = conversions.convert(std::move(value), oid::jsonb);
  if (value.type() == oid::inet && wanted == oid::text) value = conversions.convert(std::move(value), dynamic);  // without /32
  if (is_integer(wanted) && (is_real(value.type()) || value.type() == oid::numeric))
    return called("CAST", as_number(std::move(value)), wanted, " AS INTEGER");  // left(s, 2.5)
  switch (wanted) {
    case pseudo::plain: return conversions.convert(std::move(value), dynamic);
    case pseudo::any: return conversions.resolved(std::move(value));
    case pseudo::shown: return as_shown(typed());
    case pseudo::in_text: return as_text(typed());
    case pseudo::in_json: return as_json(conversions, std::move(value));
    case pseudo::value: return conversions.resolved(conversions.convert(std::move(value), fit.element.type));
    case pseudo::element: return as_element(conversions.convert(std::move(value), fit.element.type));
    case pseudo::range: return conversions.convert(std::move(value), fit.range);
    case pseudo::array:
      value = Comparisons{conversions}.in_one_form(std::move(value));
      if (is_array(value.type()) && element_kind(value.kind).type == fit.element.type) return value;
      return conversions.convert(std::move(value), array_kind(fit.element).type);
    case oid::numeric: return as_digits(conversions.convert(std::move(value), wanted));
    case oid::bpchar: return with_spaces(conversions.convert(std::move(value), wanted));
    default: return conversions.convert(std::move(value), wanted);
  }
}

/// The SQL function compares elements of arrays, and equal ones of this type may have different texts: its twin takes the type.
bool compares_by_value(std::string_view sql, const Kind& element) {
  static constexpr std::array<std::string_view, 7> functions{"pg_array_contains", "pg_array_within", "pg_array_overlaps",
                                                             "array_remove",      "array_replace",   "array_position",
                                                             "array_positions"};
  return std::ranges::count(functions, sql) > 0 && has_several_texts({.type = element.type, .fields = element.fields});
}

/// Whether the result depends on the session's time zone or on the date, or the SQL has the number of a user's type, which a dump changes.
bool is_mutable(const Signature& signature, std::span<const Value> arguments) {
  const std::string_view name = signature.name;
  if (std::ranges::any_of(arguments, [](const Value& one) { return is_made_range(one.type()); })) return true;
  if (name == "age" && arguments.size() == 1) return true;
  const bool names_zone = name == "timezone" || (name == "date_trunc" && arguments.size() == 3) ||
                          (name == "make_timestamptz" && arguments.size() == 7);
  const bool of_moments = name == "isfinite" || name == "date_bin" || (name == "to_timestamp" && arguments.size() == 1) ||
                          (name == "-" && signature.returns.front().second == oid::interval);
  if (names_zone || of_moments) return false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const uint32_t wanted = wanted_at(signature, i);
    const bool is_shown = wanted == pseudo::shown || wanted == pseudo::in_text || wanted == pseudo::in_json;
    if (is_zoned(wanted) || (is_shown && is_zoned(arguments[i].type()))) return true;
  }
  return is_zoned(signature.returns.front().second);
}

}  // namespace

bool is_operator(std::string_view name) { return name.front() < 'a' || name.front() > 'z' ? name.front() != '_' : false; }

std::span<const Signature> signatures() {
  static std::deque<std::string> lines;
  static const std::vector<Signature> all = read_table(function_table(), lines);
  return all;
}

std::set<int> argument_counts(std::string_view sql_function) {
  static const auto all = [] {
    std::map<std::string_view, std::set<int>> out;
    for (const Signature& one : signatures()) {
      for (std::string_view calls = one.sql; !calls.empty();) {
        std::set<int>& counts = out[take_until(calls, "; ")];
        for (size_t count = one.required; count <= one.takes.size(); ++count)
          counts.insert(one.variadic ? -1 : static_cast<int>(count));
      }
    }
    return out;
  }();
  const auto found = all.find(sql_function);
  return found == all.end() ? std::set<int>{} : found->second;
}

std::span<const Signature> signatures_of(std::string_view name) {
  return std::ranges::equal_range(signatures(), name, {}, &Signature::name);
}

std::span<const Signature> sqlite_signatures_of(std::string_view name) {
  static std::deque<std::string> lines;
  static const std::vector<Signature> all = read_table(sqlite_function_table(), lines);
  return std::ranges::equal_range(all, name, {}, &Signature::name);
}

Resolved resolve(std::string_view name, std::vector<Value> arguments, Conversions& conversions, size_t offset) {
  const Signature* best = nullptr;
  Fit best_fit;
  const auto choose = [&](std::span<const Signature> signatures, bool loosely) {
    for (const Signature& signature : signatures) {
      auto fit = fit_of(signature, arguments, loosely);
      if (fit && (best == nullptr || fit->counts > best_fit.counts)) best = &signature, best_fit = *std::move(fit);
    }
    return best != nullptr;
  };
  if (!choose(signatures_of(name), false) && !choose(sqlite_signatures_of(name), false)) choose(signatures_of(name), true);
  if (best == nullptr) no_such(name, arguments, offset);
  for (const Value& argument : arguments) check_not_of_extension(*best, argument, conversions.schema(), offset);
  if (conversions.refuses_mutable() && is_mutable(*best, arguments)) conversions.note_mutable(offset);
  // One check of the result does for a chain of sums.
  const bool sums = infix_level(best->sql) >= Level::sums && is_integer(best->returns.front().second);
  for (size_t i = 0; i < arguments.size(); ++i) {
    arguments[i] = argument_for(std::move(arguments[i]), wanted_at(*best, i), best_fit, conversions);
    if (!sums) arguments[i] = checked(std::move(arguments[i]));
  }
  return {*best, std::move(arguments), std::move(best_fit.element), best_fit.range};
}

std::string Resolved::filled(std::string_view sql) const {
  if (compares_by_value(sql, element))
    return fmt::format("{}_as({}, {})", sql, listed(arguments),
                       element.fields ? sql::quote_text(order_of_field(element)) : std::to_string(element.type));
  if (!sql.contains('$') && !sql.contains('(')) return fmt::format("{}({})", sql, listed(arguments));
  std::string out;
  if (has_numeric_ends(range) && take_prefix(sql, "pg_range_end")) out = "pg_exact_range_end";
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] != '$') {
      out += sql[i];
    } else if (sql[++i] == '*') {
      out += listed(arguments);
    } else if (sql[i] == 'T') {
      out += std::to_string(range);
    } else {
      const Value& argument = arguments.at(static_cast<size_t>(sql[i] - '1'));
      const bool alone =
          (out.ends_with('(') || out.ends_with(", ")) && i + 1 < sql.size() && (sql[i + 1] == ',' || sql[i + 1] == ')');
      out += alone ? argument.sql : operand(argument);
    }
  }
  return out;
}

Kind Resolved::returned(size_t column) const {
  const uint32_t type = signature.returns.at(column).second;
  Kind kind{.type = type, .exact = type == oid::numeric};
  if (type == pseudo::array) kind = array_kind(element);
  if (type == pseudo::range) kind.type = range;
  if (type == pseudo::element) kind = {.type = element.type, .exact = element.type == oid::numeric, .fields = element.fields};
  if (type == pseudo::value) kind = arguments.front().kind, kind.nullable = true, kind.table = 0;
  for (const Value& argument : arguments)
    if (is_string(kind.type) && kind.collation.empty()) kind.collation = argument.kind.collation;
  return kind;
}

Value Resolved::result(std::string sql) const {
  if (signature.returns.front().second == pseudo::element) return of_element(std::move(sql), returned());
  return {.sql = std::move(sql), .kind = returned()};
}

Value Resolved::value() const {
  const auto level = infix_level(signature.sql);
  if (!level) {
    // The least integer has no positive counterpart.
    const bool negates = signature.name == "-" || signature.name == "@" || signature.name == "abs" || signature.name == "gcd" ||
                         signature.name == "lcm" ||
                         (signature.name == "/" && (arguments[1].form != Form::constant || arguments[1].said == "-1"));
    Value out = result(filled(signature.sql));
    out.unchecked = negates && is_integer(out.type()) && is_integer(arguments[0].type());
    return out;
  }
  const auto stronger = static_cast<Level>(static_cast<uint8_t>(*level) + 1);
  Value out = result(fmt::format("{}{}{}", operand(arguments[0], *level), signature.sql.substr(2, signature.sql.size() - 4),
                                 operand(arguments[1], stronger)));
  out.level = *level;
  out.unchecked = is_integer(out.type()) && *level >= Level::sums;
  out.kind.nullable = arguments[0].kind.nullable || arguments[1].kind.nullable;
  return out;
}

}  // namespace ddb::pg::queries
