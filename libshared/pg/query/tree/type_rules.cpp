#include "pg/query/tree/type_rules.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/object_descriptor.hpp"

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
                    .collation = type.collation,
                    .ascii_case = !type.ascii_collation.empty()};
    found = known.emplace(declared, kind).first;
  }
  Kind out = found->second;
  return out.nullable = nullable, out;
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
  const bool by_bytes =
      kind.collation.empty() || (sql::LanguageName::parse(kind.collation) && !sorts_by_language(kind.collation));
  if (!by_bytes) return queries::is_array(kind.type) ? kind.collation + "[]" : kind.collation;
  const uint32_t type = kind.type;
  if (type == oid::interval) return "pg_interval";
  if (type == oid::timetz) return "pg_timetz";
  if (type == oid::citext) return "pg_citext";
  if (is_range(type)) return is_text(element_of_range(type)) ? "pg_text_range" : "pg_range";
  if (is_multirange(type)) return "pg_multirange";
  if (type == oid::inet || type == oid::cidr) return "pg_networks";
  if (is_enumeration(type)) return enumeration_collation(type);
  if (type_of(type).category != 'A') return {};
  const uint32_t element = type_of(type).element;
  if (element == oid::citext) return "pg_citexts";
  if (is_moment(element)) return "pg_moments";
  if (element == oid::money) return "pg_amounts";
  if (is_number(element)) return "pg_numbers";
  const std::string of_element = element == oid::jsonb ? "pg_json" : collation_of({.type = element});
  return of_element.empty() ? "pg_texts" : "pg_record[]" + of_element;
}

}  // namespace ddb::pg

namespace ddb::pg::queries {

bool is_array(uint32_t type) { return type != oid::unknown && type_of(type).category == 'A'; }

bool has_object_numbers(uint32_t type) { return is_object_number(type) || is_object_number(type_of(type).element); }

/// An array of anonymous records is one of texts that knows their fields.
Kind element_kind(const Kind& array) {
  const uint32_t type = array.fields && array.type == oid::text_array ? oid::record : type_of(array.type).element;
  return {.type = type,
          .exact = type == oid::numeric,
          .collation = array.collation,
          .explicit_collation = array.explicit_collation,
          .ascii_case = array.ascii_case,
          .fields = array.fields,
          .domain = array.domain};
}

/// It has no domain: nothing checks the elements that an expression puts together.
Kind array_kind(const Kind& element) {
  return {.type = is_array(element.type) ? element.type : array_type_in_expression(element.type).oid,
          .collation = element.collation,
          .explicit_collation = element.explicit_collation,
          .ascii_case = element.ascii_case,
          .fields = element.fields};
}

Kind record_kind(std::vector<NamedKind> fields, bool nullable) {
  return {.type = oid::record, .nullable = nullable, .fields = std::make_shared<const std::vector<NamedKind>>(std::move(fields))};
}

std::string words_of(uint32_t type) {
  switch (type) {
    case dynamic:
    case oid::unknown: return "unknown";
    case regclass: return "regclass";
    case regnamespace: return "regnamespace";
    case regrole: return "regrole";
    default: return std::string{type_of(type).words};
  }
}

std::shared_ptr<const std::vector<NamedKind>> record_fields(const sql::Schema& schema, const Kind& kind,
                                                            std::vector<uint32_t> outer) {
  if (kind.fields) return kind.fields;
  const uint32_t type = is_composite_array(kind.type) ? type_of(kind.type).element : kind.type;
  const auto composite = is_composite(type) ? Composite::find(schema, type) : std::nullopt;
  if (!composite) return nullptr;
  std::vector<NamedKind> out;
  if (std::ranges::count(outer, type) > 0)
    return std::make_shared<const std::vector<NamedKind>>();  // a table has a column of its own type
  outer.push_back(type);
  for (const auto& [name, written] : composite->attributes) {
    const DeclaredType declared = type_written(schema, written);
    out.push_back({name,
                   {.type = declared.oid == oid::unknown ? oid::text : declared.oid,
                    .modifier = declared.modifier,
                    .domain = declared.domain}});
    if (const sql::Table* const table = schema.collations.empty() ? nullptr : schema.find_table(composite->name))
      copy_collation(out.back().kind, kind_of(table->find_column(name)->type, true));
    out.back().kind.fields = record_fields(schema, out.back().kind, outer);
  }
  return std::make_shared<const std::vector<NamedKind>>(std::move(out));
}

const sql::Column* stored_column(const sql::Schema& schema, const Kind& kind) {
  const auto table = schema.tables.find(kind.table);
  const auto place = static_cast<size_t>(kind.place) - 1;
  return table == schema.tables.end() || place >= table->second.columns.size() ? nullptr : &table->second.columns[place];
}

bool is_implicit(uint32_t from, uint32_t to) {
  // Numbers convert implicitly to those after them.
  static constexpr std::array widening{oid::int2, oid::int4, oid::int8, oid::numeric, oid::float4, oid::float8};
  if (from == to || from == oid::unknown) return true;
  if (is_array(from) || is_array(to))
    return is_array(from) && is_array(to) && is_implicit(type_of(from).element, type_of(to).element);
  if (const auto* const narrower = std::ranges::find(widening, from); narrower != widening.end())
    return std::find(narrower, widening.end(), to) != widening.end() ||
           (is_integer(from) && (to == oid::oid || is_object_number(to)));
  if (from == oid::oid || is_object_number(from) || from == regproc)
    return to == oid::oid || to == oid::int8 || (from == oid::oid && is_object_number(to)) ||
           (from == regproc && to == oid::text);
  if (is_string(from))
    return (is_string(to) && to != oid::character && to != oid::citext) || to == regclass || to == oid::regconfig;
  switch (to) {
    case oid::timestamp: return from == oid::date;
    case oid::timestamptz: return from == oid::date || from == oid::timestamp;
    case oid::interval:
    case oid::timetz: return from == oid::time;
    case oid::inet: return from == oid::cidr;
    default:
      return (is_bits(from) && is_bits(to)) || (is_record(from) && is_record(to) && (from == oid::record || to == oid::record));
  }
}

bool is_preferred(uint32_t type) {
  return type == oid::text || type == oid::float8 || type == oid::timestamptz || type == oid::interval || type == oid::boolean ||
         type == oid::inet || type == oid::oid;
}

std::optional<uint32_t> shared_type(uint32_t a, uint32_t b) {
  if (a == b || b == oid::unknown) return a;
  if (a == dynamic || b == dynamic) return dynamic;
  if (a == oid::unknown || (a == oid::record && is_composite(b))) return b;
  if (is_string(a) != is_string(b) && a != regproc && b != regproc) return std::nullopt;
  if (is_implicit(b, a)) return a;
  return is_implicit(a, b) ? std::optional{b} : std::nullopt;
}

bool is_read_by_cast(uint32_t type) { return has_object_numbers(type) || is_bits(type) || type == jsonpath || type == regproc; }

bool is_collatable(uint32_t type) {
  return is_string(type) || (!is_number(type) && type != oid::boolean && is_string(type_of(type).element));
}

void copy_collation(Kind& result, const Kind& from) {
  result.collation = from.collation;
  result.explicit_collation = from.explicit_collation;
  result.ascii_case = from.ascii_case;
}

void derive_collation(Kind& result, const Kind& operand) {
  if (result.explicit_collation || (!operand.explicit_collation && !result.collation.empty())) return;
  if (operand.explicit_collation || operand.ascii_case || !operand.collation.empty()) copy_collation(result, operand);
  else if (operand.type == oid::name) result.ascii_case = true;  // the type has the collation "C"
}

void set_collation(Kind& kind, std::string_view order) {
  kind.ascii_case = has_ascii_case(order);
  kind.collation = kind.ascii_case ? "" : order;
}

std::string chosen_collation(const Kind& kind) { return kind.ascii_case && kind.collation.empty() ? "C" : kind.collation; }

Kind with_locale(const sql::Schema& schema, Kind kind) {
  const auto* const locale = schema.collations.empty() ? nullptr : default_collation(schema);
  if (locale == nullptr || !sorts_by_language(locale->order) || kind.ascii_case || !kind.collation.empty()) return kind;
  const uint32_t type = is_array(kind.type) ? type_of(kind.type).element : kind.type;
  if (const auto known = record_fields(schema, kind)) {
    std::vector<NamedKind> fields = *known;
    for (NamedKind& field : fields) field.kind = with_locale(schema, std::move(field.kind));
    kind.fields = record_kind(std::move(fields)).fields;
  } else if (type == oid::jsonb) {
    kind.collation = "pg_record{}" + locale->order;
  } else if (is_string(type) && type != oid::name && type != oid::character) {
    sql::LanguageName language = sql::LanguageName::parse(locale->order).value();
    language.folds_case = type == oid::citext;
    kind.collation = language.text();
  }
  return kind;
}

std::string text_order(const sql::Schema& schema, const Kind& kind) {
  const bool is_plain_text = kind.type == oid::text || kind.type == oid::varchar || kind.type == oid::bpchar;
  return is_plain_text ? collation_of(with_locale(schema, kind)) : "";
}

}  // namespace ddb::pg::queries
