#include "pg/query/type_rules.hpp"

#include <algorithm>
#include <array>

#include "pg/query/signatures.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

struct Returns {
  std::string_view function;
  uint32_t type;
};

/// Those that SQLite has under other names or with other results than function_table.cpp says, for the reader of tokens.
constexpr Returns returns[]{
    Returns{"count", oid::int8},
    Returns{"pg_overlay", oid::text},
    Returns{"pg_format", oid::text},
    Returns{"pg_number_text", oid::text},
    Returns{"pg_overlaps", oid::boolean},
    Returns{"pg_percentile_cont", oid::float8},
    Returns{"corr", oid::float8},
    Returns{"covar_pop", oid::float8},
    Returns{"covar_samp", oid::float8},
    Returns{"regr_slope", oid::float8},
    Returns{"regr_intercept", oid::float8},
    Returns{"regr_r2", oid::float8},
    Returns{"regr_count", oid::int8},
    Returns{"regr_avgx", oid::float8},
    Returns{"regr_avgy", oid::float8},
    Returns{"pg_regexp_matches", oid::text_array},
    Returns{"pg_json_keys", oid::text_array},
    Returns{"pg_json_values", oid::jsonb_array},
    Returns{"pg_json_each_keys", oid::text_array},
    Returns{"pg_json_each_values", oid::json_array},
    Returns{"pg_json_value_texts", oid::text_array},
    Returns{"pg_json_elements", oid::json_array},
    Returns{"pg_jsonb_elements", oid::jsonb_array},
    Returns{"pg_json_element_texts", oid::text_array},
    Returns{"pg_json_path_rows", oid::jsonb_array},
    Returns{"pg_json_path_exists", oid::boolean},
    Returns{"pg_json_path_match", oid::boolean},
    Returns{"pg_json_remove", oid::jsonb},
    Returns{"width_bucket", oid::int4},
    Returns{"pg_typeof", oid::text},
    Returns{"length", oid::int4},
    Returns{"instr", oid::int8},
    Returns{"unicode", oid::int8},
    Returns{"changes", oid::int8},
    Returns{"total_changes", oid::int8},
    Returns{"last_insert_rowid", oid::int8},
    Returns{"row_number", oid::int8},
    Returns{"rank", oid::int8},
    Returns{"dense_rank", oid::int8},
    Returns{"ntile", oid::int4},
    Returns{"random", oid::int8},
    Returns{"avg", oid::float8},
    Returns{"total", oid::float8},
    Returns{"pg_real_sum", oid::float8},
    Returns{"pg_real_avg", oid::float8},
    Returns{"round", oid::float8},
    Returns{"sqrt", oid::float8},
    Returns{"percent_rank", oid::float8},
    Returns{"cume_dist", oid::float8},
    Returns{"julianday", oid::float8},
    Returns{"lower", oid::text},
    Returns{"upper", oid::text},
    Returns{"trim", oid::text},
    Returns{"ltrim", oid::text},
    Returns{"rtrim", oid::text},
    Returns{"substr", oid::text},
    Returns{"substring", oid::text},
    Returns{"printf", oid::text},
    Returns{"format", oid::text},
    Returns{"hex", oid::text},
    Returns{"quote", oid::text},
    Returns{"group_concat", oid::text},
    Returns{"typeof", oid::text},
    Returns{"char", oid::text},
    Returns{"date", oid::text},
    Returns{"time", oid::text},
    Returns{"datetime", oid::text},
    Returns{"strftime", oid::text},
    Returns{"current_user", oid::name},
    Returns{"session_user", oid::name},
    Returns{"pg_bool", oid::boolean},
    Returns{"pg_date", oid::date},
    Returns{"pg_timestamp", oid::timestamp},
    Returns{"pg_timestamptz", oid::timestamptz},
    Returns{"pg_bytea", oid::bytea},
    Returns{"array_agg", oid::text_array},
    Returns{"pg_subscripts", oid::int4_array},
    Returns{"pg_array", oid::text_array},
    Returns{"pg_array_of", oid::text_array},
    Returns{"pg_time", oid::time},
    Returns{"pg_interval", oid::interval},
    Returns{"pg_substring", oid::text},
    Returns{"pg_array_agg", oid::text_array},
    Returns{"pg_string_agg", oid::text},
    Returns{"pg_json_agg", oid::json},
    Returns{"pg_times", oid::interval},
    Returns{"pg_interval_divide", oid::interval},
    Returns{"pg_sum", oid::interval},
    Returns{"pg_avg", oid::interval},
    Returns{"pg_json_join", oid::jsonb},
    Returns{"pg_json_without", oid::jsonb},
    Returns{"pg_json_without_keys", oid::jsonb},
    Returns{"pg_network_within", oid::boolean},
    Returns{"pg_network_has", oid::boolean},
    Returns{"pg_json_contains", oid::boolean},
    Returns{"pg_json_within", oid::boolean},
    Returns{"pg_json_has_any", oid::boolean},
    Returns{"pg_json_has_all", oid::boolean},
    Returns{"pg_array_join", oid::text_array},
    Returns{"pg_array_contains", oid::boolean},
    Returns{"pg_array_within", oid::boolean},
    Returns{"pg_array_overlaps", oid::boolean},
    Returns{"pg_current_timestamp", oid::timestamptz},
    Returns{"pg_localtimestamp", oid::timestamp},
    Returns{"pg_current_date", oid::date},
    Returns{"pg_current_time", oid::timetz},
    Returns{"pg_localtime", oid::time},
    Returns{"to_char", oid::text},
    Returns{"pg_extract", oid::numeric},
    Returns{"date_part", oid::float8},
    Returns{"pg_left", oid::text},
    Returns{"pg_right", oid::text},
    Returns{"initcap", oid::text},
    Returns{"pg_btrim", oid::text},
    Returns{"pg_ltrim", oid::text},
    Returns{"pg_rtrim", oid::text},
    Returns{"pg_position", oid::int4},
    Returns{"bool_and", oid::boolean},
    Returns{"bool_or", oid::boolean},
    Returns{"every", oid::boolean},
    Returns{"pg_random", oid::float8},
    Returns{"regexp", oid::boolean},
    Returns{"to_hex", oid::text},
    Returns{"pg_lower", oid::text},
    Returns{"pg_upper", oid::text},
    Returns{"pg_like", oid::boolean},
    Returns{"pg_ilike", oid::boolean},
    Returns{"pg_json_text", oid::text},
    Returns{"pg_int2", oid::int2},
    Returns{"pg_int4", oid::int4},
    Returns{"pg_int8", oid::int8},
    Returns{"pg_float4", oid::float4},
    Returns{"pg_float8", oid::float8},
    Returns{"pg_numeric", oid::numeric},
    Returns{"to_regclass", oid::oid},
    Returns{"tsvector", oid::tsvector},
    Returns{"tsvector_concat", oid::tsvector},
    Returns{"tsquery", oid::tsquery},
    Returns{"tsquery_and", oid::tsquery},
    Returns{"tsquery_or", oid::tsquery},
    Returns{"tsquery_not", oid::tsquery},
    Returns{"regconfig", oid::regconfig},
    Returns{"ts_match_vq", oid::boolean},
    Returns{"ts_match_qv", oid::boolean},
    Returns{"tsvector_length", oid::int4},
    Returns{"ts_headline", oid::text},
    Returns{"similarity_dist", oid::float4},
    Returns{"similarity_op", oid::boolean},
};

}  // namespace

Kind kind_of(std::string_view declared, bool nullable) {
  const DeclaredType type = declared_type(declared);
  return {.type = checked_type(declared) == oid::unknown ? uint32_t{oid::unknown} : type.oid,
          .modifier = type.modifier,
          .nullable = nullable,
          .exact = type.exact,
          .collation = type.collation};
}

uint32_t type_of_function(std::string_view name) {
  const auto found = std::ranges::find(returns, name, &Returns::function);
  if (found != std::end(returns)) return found->type;
  const auto lines = queries::signatures_of(name);
  const uint32_t type = lines.empty() ? oid::unknown : lines.front().returns.front().second;
  const auto agrees = [&](const queries::Signature& line) {
    return line.role == queries::Role::scalar && line.sql == name && line.returns.front().second == type;
  };
  return type_of(type).oid == type && std::ranges::all_of(lines, agrees) ? type : oid::unknown;
}

bool takes_search_config(std::string_view function) {
  return function == "to_tsvector" || (function.ends_with("to_tsquery") && type_of_function(function) == oid::tsquery);
}

uint32_t type_of_word(std::string_view word) {
  static constexpr std::array<std::pair<std::string_view, uint32_t>, 11> words{{{"current_date", oid::date},
                                                                                {"user", oid::name},
                                                                                {"current_timestamp", oid::timestamptz},
                                                                                {"localtimestamp", oid::timestamp},
                                                                                {"current_time", oid::timetz},
                                                                                {"localtime", oid::time},
                                                                                {"current_user", oid::name},
                                                                                {"session_user", oid::name},
                                                                                {"current_role", oid::name},
                                                                                {"current_catalog", oid::name},
                                                                                {"current_schema", oid::name}}};
  const auto found = std::ranges::find_if(words, [&](const auto& one) { return sql::equal_nocase(one.first, word); });
  return found == words.end() ? oid::unknown : found->second;
}

uint32_t type_of_cast(std::string_view name) {
  if (name == "integer") return oid::int4;
  if (name == "real") return oid::float4;
  return checked_type(name);
}

const Type& array_type_named(std::string_view name) {
  const uint32_t element = type_of_cast(name);
  return array_type_of(element == oid::unknown ? declared_type(name).oid : element);
}

bool is_type(std::string_view name) {
  static constexpr std::array<std::string_view, 8> other{"integer", "int",  "decimal", "dec",
                                                         "float",   "real", "char",    "double precision"};
  return std::ranges::any_of(types(),
                             [&](const Type& type) { return (type.name == name || type.words == name) && !is_bits(type.oid); }) ||
         std::ranges::count(other, name) > 0;
}

bool is_assignable(uint32_t from, uint32_t to) {
  if (from == to || from == oid::unknown || to == oid::unknown || is_text(to)) return true;
  const auto number = [](uint32_t type) { return is_integer(type) || is_real(type) || type == oid::numeric; };
  const auto json = [](uint32_t type) { return type == oid::json || type == oid::jsonb; };
  const auto network = [](uint32_t type) { return type == oid::inet || type == oid::cidr; };
  const auto moment = [](uint32_t type) { return type == oid::timestamp || type == oid::timestamptz; };
  if (is_text(from) || from == oid::boolean || to == oid::boolean) return false;
  if (is_search(from) || is_search(to)) return false;
  if (is_bits(from) || is_bits(to)) return is_bits(from) && is_bits(to);
  if (number(from) || number(to)) return number(from) && number(to);
  if (json(from) || json(to)) return json(from) && json(to);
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
  const bool number = is_integer(to) || is_real(to) || to == oid::numeric;
  return is_text(from) || (from == oid::boolean && number) || (is_integer(from) && to == oid::boolean);
}

uint32_t common_type(uint32_t a, uint32_t b) {
  if (a == b || b == oid::unknown) return a;
  if (a == oid::unknown) return b;
  const auto is_number = [](uint32_t type) { return is_integer(type) || is_real(type) || type == oid::numeric; };
  if (is_number(a) && is_number(b)) {
    for (const uint32_t wider : {oid::float8, oid::float4, oid::numeric, oid::int8, oid::int4})
      if (a == wider || b == wider) return wider;
  }
  if (is_text(a) && is_text(b)) return a == oid::varchar || a == oid::bpchar || a == oid::name ? a : uint32_t{oid::text};
  for (const uint32_t wider : {oid::timestamptz, oid::timestamp})
    if (a == wider || b == wider) return wider;
  return a;
}

std::string time_cast(uint32_t from, uint32_t to) {
  const bool to_stamp = to == oid::timestamp || to == oid::timestamptz;
  const bool narrower = (from == oid::date && to_stamp) || (from == oid::timestamp && to == oid::timestamptz);
  return narrower ? "pg_" + std::string{type_of(to).name} : "";
}

const char* name_function(std::string_view type) {
  return type == "regclass" ? "pg_relation" : type == "regtype" ? "pg_type_words" : nullptr;
}

std::string collation_of(const Kind& kind) {
  if (!kind.collation.empty()) return sql::quote_name(kind.collation);
  const uint32_t type = kind.type;
  if (type == oid::interval) return "pg_interval";
  if (type == oid::citext) return "pg_citext";
  if (is_range(type)) return is_text(element_of_range(type)) ? "pg_text_range" : "pg_range";
  if (type == oid::inet || type == oid::cidr) return "pg_networks";
  if (is_enumeration(type)) return enumeration_collation(type);
  if (type_of(type).category != 'A') return {};
  const uint32_t element = type_of(type).element;
  return is_integer(element) || is_real(element) || element == oid::numeric ? "pg_numbers" : "pg_texts";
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
