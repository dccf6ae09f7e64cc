#include "pg/query/type_rules.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "pg/query/signatures.hpp"
#include "pg/query/value.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

using queries::is_json, queries::is_number;

Kind kind_of(std::string_view declared, bool nullable) {
  // Each statement asks for every column of its tables.
  constexpr size_t known_max = 1000;
  thread_local std::map<std::string, Kind, std::less<>> known;
  auto found = known.find(declared);
  if (found == known.end()) {
    if (known.size() == known_max) known.clear();
    const DeclaredType type = declared_type(declared);
    const Kind kind{.type = checked_type(declared) == oid::unknown ? uint32_t{oid::unknown} : type.oid,
                    .modifier = type.modifier,
                    .exact = type.exact,
                    .collation = type.collation};
    found = known.emplace(declared, kind).first;
  }
  Kind out = found->second;
  return out.nullable = nullable, out;
}

uint32_t type_of_function(std::string_view name) {
  // Casts, and those of text search, which stored expressions call.
  const std::string_view cast = name.starts_with("pg_") ? name.substr(3) : name;
  const auto named = std::ranges::find(types(), cast, &Type::name);
  if (named != types().end() && (cast != name || is_search(named->oid) || named->oid == oid::regconfig)) return named->oid;
  std::optional<uint32_t> type;
  for (const auto lines : {queries::sqlite_signatures_of(name), queries::signatures()}) {
    for (const queries::Signature& line : lines)
      if (const uint32_t own = line.returns.front().second; line.sql == name)
        type = type.value_or(own) == own ? own : oid::unknown;
    if (type) return type_of(*type).oid == *type ? *type : oid::unknown;
  }
  return oid::unknown;
}

bool takes_search_config(std::string_view function) {
  return function == "to_tsvector" || (function.ends_with("to_tsquery") && type_of_function(function) == oid::tsquery);
}

uint32_t type_of_word(std::string_view word) {
  static constexpr std::pair<std::string_view, uint32_t> words[]{
      {"current_date", oid::date},        {"user", oid::name},           {"current_timestamp", oid::timestamptz},
      {"localtimestamp", oid::timestamp}, {"current_time", oid::timetz}, {"localtime", oid::time},
      {"current_user", oid::name},        {"session_user", oid::name},   {"current_role", oid::name},
      {"current_catalog", oid::name},     {"current_schema", oid::name}};
  return look_up(words, sql::to_lower(word)).value_or(oid::unknown);
}

uint32_t type_of_cast(std::string_view name) {
  if (name == "integer") return oid::int4;
  if (name == "real") return oid::float4;
  return checked_type(as_declared(name));
}

const Type& array_type_named(std::string_view name) {
  const uint32_t element = name == "bit" ? oid::bit : name == "varbit" ? oid::varbit : type_of_cast(name);
  if (element != oid::unknown) return array_type_of(element);
  const uint32_t by_affinity = declared_type(name).oid;  // numeric, if the name says nothing
  return array_type_of(by_affinity == oid::numeric && name != "dec" ? oid::text : by_affinity);
}

bool is_type(std::string_view name) {
  static constexpr std::array<std::string_view, 8> other{"integer", "int",  "decimal", "dec",
                                                         "float",   "real", "char",    "double precision"};
  const auto is_it = [&](const Type& type) {
    return (type.name == name || type.words == name) && !is_bits(type.oid) && !is_renamed(type.oid);
  };
  return std::ranges::any_of(types(), is_it) || std::ranges::count(other, name) > 0;
}

bool is_assignable(uint32_t from, uint32_t to) {
  if (from == to || from == oid::unknown || to == oid::unknown || is_text(to)) return true;
  const auto network = [](uint32_t type) { return type == oid::inet || type == oid::cidr; };
  const auto moment = [](uint32_t type) { return type == oid::timestamp || type == oid::timestamptz; };
  if (is_text(from) || from == oid::boolean || to == oid::boolean) return false;
  if (is_search(from) || is_search(to)) return false;
  if (is_bits(from) || is_bits(to)) return is_bits(from) && is_bits(to);
  if (from == oid::money || to == oid::money) return to == oid::numeric || from == oid::numeric || is_integer(from);
  if (to == oid::oid && queries::is_object_number(from)) return true;
  if (is_renamed(from) || is_renamed(to)) return false;
  if (is_number(from) || is_number(to)) return is_number(from) && is_number(to);
  if (is_json(from) || is_json(to)) return is_json(from) && is_json(to);
  if (network(from) || network(to)) return network(from) && network(to);
  if (type_of(from).category == 'A' && type_of(to).category == 'A')
    return is_assignable(type_of(from).element, type_of(to).element);
  switch (to) {
    case oid::date: return moment(from);
    case oid::timestamp:
    case oid::timestamptz: return from == oid::date || moment(from);
    case oid::time: return moment(from) || from == oid::timetz || from == oid::interval;
    case oid::timetz: return from == oid::timestamptz || from == oid::time;
    case oid::interval: return from == oid::time;
    default:
      return !is_time(from) && from != oid::uuid && from != oid::bytea && to != oid::uuid && to != oid::bytea &&
             type_of(from).category != 'A' && type_of(to).category != 'A';
  }
}

bool is_convertible(uint32_t from, uint32_t to) {
  return is_text(from) || (from == oid::boolean && is_number(to)) || (is_integer(from) && to == oid::boolean);
}

std::string collation_of(const Kind& kind) {
  if (!kind.collation.empty()) return sql::quote_name(kind.collation);
  const uint32_t type = kind.type;
  if (type == oid::interval) return "pg_interval";
  if (type == oid::timetz) return "pg_timetz";
  if (type == oid::citext) return "pg_citext";
  if (is_range(type)) return is_text(element_of_range(type)) ? "pg_text_range" : "pg_range";
  if (type == oid::inet || type == oid::cidr) return "pg_networks";
  if (is_enumeration(type)) return enumeration_collation(type);
  if (type_of(type).category != 'A') return {};
  const uint32_t element = type_of(type).element;
  if (element == oid::citext) return "pg_citexts";
  if (is_moment(element)) return "pg_moments";
  if (element == oid::money) return "pg_amounts";
  if (is_number(element)) return "pg_numbers";
  const std::string of_element = element == oid::jsonb ? "pg_json" : collation_of({.type = element});
  return of_element.empty() ? "pg_texts" : sql::quote_name("pg_record[]" + of_element);
}

std::string like_start(std::string_view pattern) {
  return std::string{pattern.substr(0, std::min(pattern.find_first_of("%_\\"), pattern.size()))};
}

std::string behind(std::string start) {
  while (!start.empty() && static_cast<unsigned char>(start.back()) >= 0x7f) start.pop_back();
  if (start.empty()) return "\xf4\x8f\xbf\xbf";  // the last character there is
  ++start.back();
  return start;
}

}  // namespace ddb::pg
