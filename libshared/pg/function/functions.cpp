// Functions that PostgreSQL's clients call, as SQL functions of a session's connection.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <ranges>

#include "base/assert.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domains.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/query/lateral.hpp"
#include "pg/query/signatures.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/materialized.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/json.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/money.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/record.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/values.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

constexpr int64_t since_1970 = 946'684'800'000'000;  // 2000-01-01

/// Microseconds since 1970 to "2024-02-29 12:34:56.789+00".
void give_moment(const Call& call, int64_t unix_microseconds) {
  if (const auto text = timestamp_text(unix_microseconds - since_1970, true)) call.give(*text);
}
/// What a clock in the session's time zone shows now.
std::string local_now(const Call& call) {
  const int64_t now = call.beginning() - since_1970;
  return timestamp_text(call.environment().settings->zone().to_wall(now), false).value_or("");
}

void nothing(const Call&) {}  // NULL
void yes(const Call& call) { call.give(int64_t{1}); }
void no(const Call& call) { call.give(int64_t{0}); }

void version(const Call& call) { call.give(std::string{"PostgreSQL 15.0 (ddb), SQL by SQLite "} + sqlite3_libversion()); }
void current_database(const Call& call) { call.give(call.environment().database); }
std::vector<std::string> search_path(const Environment& environment, const sql::Schema& schema) {
  return path_of(environment.settings->get("search_path").value_or("public"), environment.user, schema);
}
/// The first one of those that exist.
void current_schema(const Call& call) {
  const auto path = search_path(call.environment(), *call.environment().schema());
  if (!path.empty()) call.give(path.front());
}
void current_schemas(const Call& call) {
  std::string out = call.integer(0) != 0 ? "{pg_catalog" : "{";
  for (const std::string& schema : search_path(call.environment(), *call.environment().schema()))
    out += (out.size() > 1 ? "," : "") + schema;
  call.give(out + "}");
}
/// As PostgreSQL: in the unit that leaves less than 10240 of it, rounded.
void size_words(const Call& call) {
  int64_t size = call.integer(0);
  static constexpr const char* units[] = {" bytes", " kB", " MB", " GB", " TB", " PB"};
  size_t unit = 0;
  for (; unit < 5 && std::abs(size) >= (unit == 0 ? 10'240 : 20'479); ++unit)
    size = unit == 0 ? size >> 9 : size >> 10;  // half of it counts
  call.give(std::to_string(unit == 0 ? size : (size + (size < 0 ? -1 : 1)) / 2) + units[unit]);
}
void notify(const Call& call) {
  call.environment().note_effect();
  const auto noted = call.environment().notify(call.text(0), call.text(1));
  noted ? call.give("") : call.fail(noted.error().error.message);
}
void current_user(const Call& call) { call.give(call.environment().user); }
void session_user(const Call& call) {
  call.give(call.environment().login.empty() ? call.environment().user : call.environment().login);
}
void backend_pid(const Call& call) { call.give(int64_t{call.environment().process}); }
void now(const Call& call) { give_moment(call, call.beginning()); }
void local_timestamp(const Call& call) { call.give(local_now(call)); }
void current_date(const Call& call) { call.give(local_now(call).substr(0, 10)); }
/// The moment of its beginning: no two of one session have the same, and later ones have more.
void transaction_number(const Call& call) { call.give(call.beginning()); }
void clock_timestamp(const Call& call) { give_moment(call, call.environment().unix_microseconds()); }

void current_setting(const Call& call) {
  const std::string name = call.text(0);
  if (const auto value = call.environment().settings->get(name)) return call.give(*value);
  if (call.integer(1) == 0) call.fail("unrecognized configuration parameter \"" + name + "\"");
}
void set_config(const Call& call) {
  call.environment().note_effect();
  const std::string value = call.text(1);
  if (auto set = call.environment().settings->set(call.text(0), value, call.integer(2) != 0); !set)
    return call.fail(set.error().error.message);
  call.give(value);
}

/// A cast that takes text as a parameter of that type does; other values stay.
void cast(const Call& call, uint32_t type) {
  if (call.null(0)) return;
  if (call.type(0) != SQLITE_TEXT) return call.give_value(call.view(0));
  const auto value = take_value(call.text(0), type, Format::text, call.environment().settings->zone());
  if (!value) return call.fail(value.error());
  call.give_value(codec::to_view(*value));
}
void to_bool(const Call& call) {
  if (!call.null(0) && call.type(0) == SQLITE_INTEGER) return call.give(int64_t{call.integer(0) != 0});
  cast(call, oid::boolean);
}
void to_bytea(const Call& call) { cast(call, oid::bytea); }
void to_uuid(const Call& call) { cast(call, oid::uuid); }
void to_inet(const Call& call) { cast(call, oid::inet); }
void to_cidr(const Call& call) { cast(call, oid::cidr); }
void to_macaddr(const Call& call) { cast(call, oid::macaddr); }
/// pg_as(text, the name of a type)
void to_named_type(const Call& call) {
  const auto type = std::ranges::find(types(), call.text(1), &Type::name);
  const auto value = take_value(call.text(0), type == types().end() ? oid::text : type->oid, Format::text);
  value ? call.give_value(codec::to_view(*value)) : call.fail(value.error());
}

std::string zoned_wall_time(const Call& call, int64_t moment) {
  constexpr int64_t day = 86'400'000'000;
  const Zone& zone = call.environment().settings->zone();
  return time_text((zone.to_wall(moment) % day + day) % day) + zone.offset(moment);
}
void current_time(const Call& call) { call.give(zoned_wall_time(call, call.beginning() - since_1970)); }
void local_time(const Call& call) { call.give(local_now(call).substr(11)); }

// Arrays.

void array(const Call& call) {
  Array out;
  for (int i = 0; i < call.count(); ++i) out.push_back(call.null(i) ? std::nullopt : std::optional{call.text(i)});
  call.give(array_text(out));
}
/// ARRAY[ARRAY[1, 2], ARRAY[3, 4]]
void array_of_arrays(const Call& call) {
  std::string out = "{";
  for (int i = 0; i < call.count(); ++i) out += (i == 0 ? "" : ",") + call.text(i);
  call.give(out + "}");
}
/// Quotes double at each level of ROW(ROW(...)): thirty levels would take gigabytes.
void record(const Call& call) {
  constexpr size_t longest = 64 << 20;
  RecordFields out;
  size_t bytes = 0;
  for (int i = 0; i < call.count(); ++i) {
    out.push_back(call.null(i) ? std::nullopt : std::optional{call.text(i)});
    if (bytes += out.back() ? out.back()->size() : 0; bytes > longest)
      return call.fail("requested length too large: the values of a record take more than 64 MB");
  }
  call.give(record_text(out));
}
/// In a dimension from 1; nullopt: there is none.
std::optional<int64_t> size_in_dimension(const Call& call) {
  const std::vector<size_t> sizes = sizes_of(call.text(0));
  if (call.integer(1) < 1 || call.integer(1) > std::ssize(sizes)) return std::nullopt;
  return sizes[static_cast<size_t>(call.integer(1) - 1)];
}
int64_t first_in_dimension(const Call& call) { return first_place(call.text(0), static_cast<size_t>(call.integer(1))); }
void subscripts(const Call& call) {
  const int64_t first = first_in_dimension(call);
  Array out;
  for (int64_t i = 0, size = size_in_dimension(call).value_or(0); i < size; ++i) out.emplace_back(std::to_string(first + i));
  if (call.integer(2) != 0) std::ranges::reverse(out);
  call.give(array_text(out));
}
/// ARRAY(SELECT ...), where no rows make an empty one.
void array_of_rows(const Call& call) { call.null(0) ? call.give("{}") : call.give_value(call.view(0)); }
/// NULL is among the elements of NULL, as far as = ANY goes: nobody knows.
void array_json_of(const Call& call) { call.give(call.null(0) ? "[null]" : array_json(array_of(call.text(0)))); }
void array_texts(const Call& call) { call.give(call.null(0) ? "[null]" : array_json(array_of(call.text(0)), true)); }
/// {k,0} to $."k"[0]
void json_path(const Call& call) {
  if (call.null(0)) return;
  std::string path = "$";
  for (const auto& element : array_of(call.text(0))) {
    if (!element) return;
    const bool index = !element->empty() && element->find_first_not_of("0123456789") == element->npos;
    path += index ? "[" + *element + "]" : ".\"" + *element + "\"";
  }
  call.give(path);
}
void array_element(const Call& call) {
  if (call.null(0)) return;
  const std::string text = call.text(0);
  const Array elements = array_of(text);
  const auto at = static_cast<size_t>(call.integer(1)) - (text.starts_with('{') ? 1 : 0);  // int2vector counts from 0
  if (elements.empty() && !text.starts_with('{') && at < text.size())
    return call.give(text.substr(at, 1));  // and a name's letters
  if (at < elements.size() && elements[at]) call.give(*elements[at]);
}
void array_length(const Call& call) {
  if (const auto size = size_in_dimension(call)) call.give(*size);
}
void array_lower(const Call& call) {
  if (size_in_dimension(call)) call.give(first_in_dimension(call));
}
void array_upper(const Call& call) {
  if (const auto size = size_in_dimension(call)) call.give(first_in_dimension(call) + *size - 1);
}
/// [1:2][1:3]
void array_dims(const Call& call) {
  const std::string text = call.text(0);
  std::string out;
  for (size_t dimension = 1; const size_t size : sizes_of(text)) {
    const int64_t first = first_place(text, dimension++);
    out += fmt::format("[{}:{}]", first, first + static_cast<int64_t>(size) - 1);
  }
  if (!out.empty()) call.give(out);
}
void array_dimensions(const Call& call) {
  if (const size_t count = sizes_of(call.text(0)).size(); count > 0) call.give(static_cast<int64_t>(count));
}
void array_to_string(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  std::string out;
  bool first = true;
  for (const auto& element : leaves_of(call.text(0))) {
    if (!element && call.null(2)) continue;
    out += (std::exchange(first, false) ? "" : call.text(1)) + (element ? *element : call.text(2));
  }
  call.give(out);
}

// Views of earlier releases call these.
void add_element(Array& all, const Call& call) { all.push_back(call.null(0) ? std::nullopt : std::optional{call.text(0)}); }
void give_elements(Array& all, const Call& call) {
  if (!all.empty()) call.give(array_text(all));
}
template <class Join>
void add_truth(std::optional<bool>& truth, const Call& call) {
  if (!call.null(0)) truth = Join{}(truth.value_or(call.real(0) != 0), call.real(0) != 0);
}
void give_truth(std::optional<bool>& truth, const Call& call) {
  if (truth) call.give(int64_t{*truth});
}

/// Lengths of time sort by their length; all else as it does anyway.
int compare_intervals(void*, int size_a, const void* a, int size_b, const void* b) {
  const std::string_view left{static_cast<const char*>(a), static_cast<size_t>(size_a)};
  const std::string_view right{static_cast<const char*>(b), static_cast<size_t>(size_b)};
  const auto x = interval_of(left);
  const auto y = x ? interval_of(right) : std::nullopt;
  if (!y) return left.compare(right);
  const long double difference = length_of(*x) - length_of(*y);
  return difference < 0 ? -1 : difference > 0 ? 1 : 0;
}

// Negative if the first element is the lower one.
/// A long double holds every integer that there is.
long double by_number(const std::string& a, const std::string& b) {
  return std::strtold(a.c_str(), nullptr) - std::strtold(b.c_str(), nullptr);
}
long double by_bytes(const std::string& a, const std::string& b) { return a.compare(b); }
/// A collation cannot fail, so where nothing is installed that knows other letters, only those of ASCII have a case.
long double by_lower_case(const std::string& a, const std::string& b) {
  try {
    return lower_letters(a).compare(lower_letters(b));
  } catch (const sql::MissingLibrary&) {
    return sql::to_lower(a).compare(sql::to_lower(b));
  }
}
long double by_moment(const std::string& a, const std::string& b) { return with_rank(a).compare(with_rank(b)); }
long double by_amount(const std::string& a, const std::string& b) {
  return static_cast<long double>(cents_of(a).value_or(0)) - cents_of(b).value_or(0);
}

/// Element by element, NULL behind all others; a shorter one comes before those that it begins.
template <auto compare>
int compare_arrays(void*, int size_a, const void* a, int size_b, const void* b) {
  const Array left = array_of({static_cast<const char*>(a), static_cast<size_t>(size_a)});
  const Array right = array_of({static_cast<const char*>(b), static_cast<size_t>(size_b)});
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    if (!left[i] || !right[i]) {
      if (left[i] || right[i]) return left[i] ? -1 : 1;
      continue;
    }
    const long double difference = compare(*left[i], *right[i]);
    if (difference != 0) return difference < 0 ? -1 : 1;
  }
  return left.size() < right.size() ? -1 : left.size() > right.size() ? 1 : 0;
}

int compare_without_case(void*, int size_a, const void* a, int size_b, const void* b) {
  return static_cast<int>(by_lower_case({static_cast<const char*>(a), static_cast<size_t>(size_a)},
                                        {static_cast<const char*>(b), static_cast<size_t>(size_b)}));
}

int compare_jsons(void*, int size_a, const void* a, int size_b, const void* b) {
  const auto order = compare_json({static_cast<const char*>(a), static_cast<size_t>(size_a)},
                                  {static_cast<const char*>(b), static_cast<size_t>(size_b)});
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}

// Catalogs.

bool looks_in_public(const Call& call) {
  const auto path = search_path(call.environment(), *call.environment().schema());
  return std::ranges::find(path, "public") != path.end();
}
void give_definition(const Call& call, const std::string& text) {
  const auto schema = call.environment().schema();
  call.give(shown_to(text, *schema, search_path(call.environment(), *schema)));
}

/// Of a type, which may be one that CREATE TYPE has made.
std::string shown_type_words(const Call& call, uint32_t type, int32_t modifier) {
  const auto schema = call.environment().schema();
  const auto made = made_type(*schema, type);
  const std::string stored = made ? made->name : domain_name(*schema, type);
  if (stored.empty()) return type_words(type, modifier);
  const Place place = place_of(*schema, stored);
  const std::string name = shown_identifier(place.name) + (made && made->array ? "[]" : "");
  const bool bare = place.schema == "public"
                        ? looks_in_public(call)
                        : shown_name(*schema, stored, search_path(call.environment(), *schema)) == place.name;
  return bare ? name : std::string{place.schema} + "." + name;
}

void format_type(const Call& call) {
  if (!call.null(0))
    call.give(shown_type_words(call, static_cast<uint32_t>(call.integer(0)),
                               call.null(1) ? -1 : static_cast<int32_t>(call.integer(1))));
}
int64_t number_of_type(const sql::Schema& schema, std::string_view written) {
  const std::string name = unqualified(std::string{written});
  const std::string one = name.substr(0, name.find('['));
  const auto made = made_type(schema, one);
  const std::string bare = one.substr(0, one.find('('));
  const auto is_it = [&](const Type& known) { return bare == known.name || bare == known.words; };
  const auto known = std::ranges::find_if(types(), is_it);
  const bool bits = known != types().end() && is_bits(known->oid);  // which a declaration calls otherwise
  const uint32_t type = made ? made->type : bits ? known->oid : declared_type(one == "integer" ? "int4" : as_declared(one)).oid;
  return name.contains('[') ? array_type_of(type).oid : type;
}
/// {int,text} as {23,25}
std::string numbers_of_types(const sql::Schema& schema, std::string_view names) {
  Array out = array_of(names);
  for (auto& one : out)
    if (one && one->find_first_not_of("0123456789") != one->npos) one = std::to_string(number_of_type(schema, *one));
  return array_text(out);
}
/// A cast to an array, whose type is told.
void to_array(const Call& call) {
  if (call.null(0)) return;
  if (call.count() == 1) return call.give(plain_array(call.text(0)));
  cast(call, static_cast<uint32_t>(call.integer(1)));
}
std::vector<std::string> names_of_array_casts() {
  std::vector<std::string> out;
  for (const Type& type : types())
    if (type.element != oid::unknown) out.push_back("pg_" + std::string{type.name});
  return out;
}
void owner_name(const Call& call) { call.give(role_name(call.environment(), call.integer(0))); }
void encoding(const Call& call) { call.give("UTF8"); }

/// Where the last argument is true, without parentheses around the whole.
void expression(const Call& call) {
  if (call.null(0)) return;
  const std::string text = call.text(0);
  const sql::ParsedStatement s = sql::parse_statement(text);
  if (const auto length = text.starts_with('\'') && text.ends_with("'::interval")
                              ? interval_of(text.substr(1, text.rfind('\'') - 1))
                              : std::nullopt)
    if (call.environment().settings->get("IntervalStyle") == "iso_8601")
      return call.give("'" + iso_interval_text(*length) + "'::interval");
  const bool closed = call.integer(2) != 0 && s.symbol(0, "(") && sql::skip_parentheses(s, 0, s.tokens.size()) == s.tokens.size();
  give_definition(call, closed ? text.substr(1, text.size() - 2) : text);
}
Parentheses parentheses_for(bool pretty) { return pretty ? Parentheses::needed : Parentheses::all; }

void index_definition(const Call& call) {
  const auto schema = call.environment().schema();
  const auto index = find_index(*schema, call.integer(0));
  if (!index) return;
  const auto position = static_cast<size_t>(call.integer(1));
  if (position == 0) return call.give(index_text(*index, parentheses_for(call.integer(2) != 0)));
  if (position > index->columns.size()) return call.give("");
  IndexView ascending = *index;  // a column alone is shown without its order
  ascending.columns[position - 1].descending = false;
  call.give(index_column(ascending, position));
}
/// Of ascending and descending keys NULLs come first and last here.
void index_property(const Call& call) {
  const auto schema = call.environment().schema();
  const auto index = find_index(*schema, call.integer(0));
  const auto position = static_cast<size_t>(call.integer(1)) - 1;
  if (!index || position >= index->columns.size()) return;
  const std::string property = call.text(2);
  const bool down = index->columns[position].descending;
  if (property == "asc" || property == "nulls_first") call.give(int64_t{!down});
  if (property == "desc" || property == "nulls_last") call.give(int64_t{down});
}
void constraint_definition(const Call& call) {
  const auto schema = call.environment().schema();
  if (const auto index = find_index(*schema, call.integer(0))) return call.give(constraint_text(*index));
  for (const auto& one : constraints_of(*schema, parentheses_for(call.integer(1) != 0)))
    if (one.oid == call.integer(0)) return give_definition(call, one.text);
  for (const DomainView& domain : domains_in(*schema))
    for (const DomainView::Check& check : domain.checks)
      if (check.oid == call.integer(0)) return call.give(check.text);
}
void view_definition(const Call& call) {
  const auto schema = call.environment().schema();
  for (const auto& [id, view] : schema->views) {
    if (oid_of(id) == call.integer(0))
      return give_definition(call, view_query(view, *schema, call.environment().settings->zone()));
  }
  const auto name = relation_name(*schema, call.integer(0));
  if (const sql::View* const query = name ? find_query(*schema, *name) : nullptr)
    give_definition(call, view_query(*query, *schema, call.environment().settings->zone()));
}
/// By a name that may have its schema, or else is looked for.
std::optional<int64_t> find_relation(const Environment& environment, const sql::Schema& schema, std::string_view name) {
  const std::string bare = unqualified(std::string{name});
  if (name.contains("public.")) return relation_number(schema, name);
  for (const std::string& one : search_path(environment, schema))
    if (const auto found = one == "public"
                               ? std::nullopt
                               : relation_number(schema, stored_name(one, name.ends_with('"') ? '"' + bare + '"' : bare)))
      return found;
  return relation_number(schema, name);
}
std::optional<std::string> shown_relation(const Call& call, const sql::Schema& schema, int64_t number) {
  const auto name = relation_name(schema, number);
  if (!name) return std::nullopt;
  const bool bare = shown_name(schema, *name, search_path(call.environment(), schema)) == place_of(schema, *name).name;
  return shown_place(place_of(schema, *name), !bare);
}
void is_visible(const Call& call) {
  if (const SystemRelation* const system = find_system_relation(call.integer(0)))
    return call.give(int64_t{system->schema == "pg_catalog"});
  const auto schema = call.environment().schema();
  const auto name = relation_name(*schema, call.integer(0));
  call.give(
      int64_t{!name || shown_name(*schema, *name, search_path(call.environment(), *schema)) == place_of(*schema, *name).name});
}
/// The same of a type or a function, which is a view to SQL; PostgreSQL's own are always seen.
void is_visible_object(const Call& call) {
  const auto schema = call.environment().schema();
  const auto type = static_cast<uint32_t>(call.integer(0));
  const auto made = made_type(*schema, type);
  const auto routine = made ? std::nullopt : find_routine(*schema, call.integer(0));
  const std::string name = made ? made->name : routine ? routine->name : domain_name(*schema, type);
  call.give(int64_t{name.empty() ||
                    shown_name(*schema, name, search_path(call.environment(), *schema)) == place_of(*schema, name).name});
}
void function_number(const Call& call) { call.give(call.integer(0) != 0 ? call.integer(0) : type_function_number(call.text(0))); }
/// A relation's name for its number, and its number for its name.
void regclass(const Call& call) {
  if (call.null(0)) return;
  const auto schema = call.environment().schema();
  const std::string text = call.text(0);
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc{} && end == text.data() + text.size()) {
    const auto name = shown_relation(call, *schema, number);
    if (call.type(0) == SQLITE_INTEGER) return call.give(name.value_or(text));
    return call.give(number);
  }
  const auto found = find_relation(call.environment(), *schema, text);
  if (!found) return call.fail("relation \"" + text + "\" does not exist");
  call.give(*found);
}
/// The same of a schema.
std::vector<std::pair<std::string_view, int64_t>> namespaces_of(const sql::Schema& schema) {
  std::vector<std::pair<std::string_view, int64_t>> out{{"pg_catalog", 11}, {"public", 2200}, {"information_schema", 13'000}};
  for (const auto& [id, view] : schema.views)
    if (const auto name = namespace_of(view); !name.empty()) out.emplace_back(name, oid_of(id));
  return out;
}
/// nullopt: the call has failed.
std::optional<int64_t> namespace_number(const Call& call, const std::string& said) {
  const auto schema = call.environment().schema();
  const std::string wanted = said.starts_with('"') ? sql::unquote(said) : said;
  for (const auto& [name, oid] : namespaces_of(*schema))
    if (name == wanted) return oid;
  return call.fail("schema \"" + wanted + "\" does not exist"), std::nullopt;
}
/// pg_regnamespace(name) is its number, and the other way round.
void regnamespace(const Call& call) {
  const auto schema = call.environment().schema();
  if (call.type(0) != SQLITE_INTEGER) {
    if (const auto number = namespace_number(call, call.text(0))) call.give(*number);
    return;
  }
  for (const auto& [name, oid] : namespaces_of(*schema))
    if (oid == call.integer(0)) return call.give(name);
}
void regnamespaces(const Call& call) {
  Array all = array_of(call.text(0));
  for (std::optional<std::string>& one : all) {
    const auto number = one ? namespace_number(call, *one) : std::nullopt;
    if (one && !number) return;
    if (one) one = std::to_string(*number);
  }
  call.give(array_text(all));
}
void routine_arguments(const Call& call) {
  if (const auto routine = find_routine(*call.environment().schema(), call.integer(0))) call.give(routine->shown);
}
/// Those that tell it from others of its name.
void routine_identity(const Call& call) {
  if (const auto routine = find_routine(*call.environment().schema(), call.integer(0)))
    call.give(shown_columns(routine->arguments));
}
void routine_result(const Call& call) {
  const auto routine = find_routine(*call.environment().schema(), call.integer(0));
  if (!routine || routine->procedure) return;
  call.give(!routine->table ? (routine->rows ? "SETOF " : "") + shown_columns({{"", routine->returns}})
                            : "TABLE(" + shown_columns(routine->columns) + ")");
}
void routine_definition(const Call& call) {
  if (const auto routine = find_routine(*call.environment().schema(), call.integer(0))) call.give(routine->definition);
}
void trigger_definition(const Call& call) {
  constexpr std::string_view action = "EXECUTE FUNCTION ";
  std::string text = trigger_text_of(*call.environment().schema(), call.integer(0), parentheses_for(call.integer(1) != 0));
  if (text.empty()) return;
  const size_t function = text.find(action) + action.size();
  if (!looks_in_public(call) && text.find('.', function) > text.find('(', function)) text.insert(function, "public.");
  call.give(text);
}
/// RAISE EXCEPTION: a text, and its SQLSTATE.
void raise_error(const Call& call) {
  call.environment().raised = call.count() > 1 ? call.text(1) : "P0001";
  call.fail(call.text(0));
}
/// What an array holds, with spaces between: 23 25.
void vector(const Call& call) {
  std::string out;
  const std::string text = call.text(0);
  if (!text.starts_with('{')) return call.give(text);
  for (const auto& element : array_of(text)) out += (out.empty() ? "" : " ") + element.value_or("");
  call.give(out);
}
void relation(const Call& call) {
  const auto schema = call.environment().schema();
  call.give(shown_relation(call, *schema, call.integer(0)).value_or(call.text(0) == "0" ? "-" : call.text(0)));
}
void regclass_or_null(const Call& call) {
  const auto schema = call.environment().schema();
  const auto found = call.null(0) ? std::nullopt : find_relation(call.environment(), *schema, call.text(0));
  if (found) call.give(*found);
}
void serial_sequence(const Call& call) {
  const auto schema = call.environment().schema();
  const auto table = call.null(0) ? std::nullopt : find_relation(call.environment(), *schema, call.text(0));
  if (!table) return call.null(0) ? void() : call.fail("relation \"" + call.text(0) + "\" does not exist");
  for (const SequenceView& one : sequences_in(*schema)) {
    if (one.table == nullptr || oid_of(one.table->id) != *table ||
        !sql::same_name(one.table->columns[one.position - 1].name, call.text(1)))
      continue;
    return call.give(shown_place(place_of(*schema, one.name), true));
  }
}
/// obj_description(oid, catalog), and col_description(oid, position).
template <bool column>
void comment(const Call& call) {
  if (call.null(0) || (call.count() > 1 && call.null(1)) || (!column && call.count() > 1 && call.text(1) != "pg_class")) return;
  const auto schema = call.environment().schema();
  const int64_t position = column ? call.integer(1) : 0;
  for (const auto& [id, table] : schema->tables) {
    if (oid_of(id) != call.integer(0) || position < (column ? 1 : 0) || position > static_cast<int64_t>(table.columns.size()))
      continue;
    if (const std::string said = description(table, static_cast<size_t>(position)); !said.empty()) call.give(said);
  }
  if (const auto index = column ? std::nullopt : find_index(*schema, call.integer(0)); index && !index->comment.empty())
    call.give(index->comment);
}
void regtype(const Call& call) {
  if (call.null(0)) return;
  if (call.type(0) == SQLITE_INTEGER) return call.give(shown_type_words(call, static_cast<uint32_t>(call.integer(0)), -1));
  const std::string text = call.text(0);
  text.starts_with('{') ? call.give(numbers_of_types(*call.environment().schema(), text))
                        : call.give(number_of_type(*call.environment().schema(), text));
}
void give_type_words(const Call& call) {
  call.type(0) == SQLITE_INTEGER ? call.give(shown_type_words(call, static_cast<uint32_t>(call.integer(0)), -1))
                                 : call.give(call.text(0));
}

// Advisory locks.

/// 42, or 4,2 of two numbers, which are others than those of one.
std::string lock_name(const Call& call) {
  return std::to_string(call.integer(0)) + (call.count() > 1 ? "," + std::to_string(call.integer(1)) : "");
}
template <bool until_commit>
void lock_now(const Call& call) {
  if (!until_commit) call.environment().note_effect();  // these are counted
  const auto taken = call.environment().locks->take(lock_name(call), until_commit);
  taken ? call.give(int64_t{*taken}) : call.fail(taken.error().message);
}
template <bool until_commit>
void lock_when_free(const Call& call) {
  if (!until_commit) call.environment().note_effect();
  const auto taken =
      call.environment().locks->wait_for(lock_name(call), until_commit, call.environment().settings->lock_timeout());
  taken ? call.give("") : call.fail(taken.error().message);
}
void unlock(const Call& call) {
  call.environment().note_effect();
  const auto given = call.environment().locks->give_back(lock_name(call));
  given ? call.give(int64_t{*given}) : call.fail(given.error().message);
}
void unlock_all(const Call& call) {
  call.environment().note_effect();
  const auto given = call.environment().locks->give_all_back();
  given ? call.give("") : call.fail(given.error().message);
}

void sleep(const Call& call) {
  const double seconds = std::clamp(call.real(0), 0.0, 1e9);
  const auto slept =
      call.environment().locks->sleep(std::chrono::duration_cast<Duration>(std::chrono::duration<double>{seconds}));
  slept ? call.give("") : call.fail(slept.error().message);
}

// Of intervals.
struct IntervalSum {
  Interval sum;
  int64_t count;
};
template <bool away>
void interval_step(IntervalSum& total, const Call& call) {
  if (call.null(0)) return;
  const auto interval = interval_of(call.text(0));
  const auto added = interval && away ? times(*interval, -1) : interval;
  const auto sum = added ? plus(total.sum, *added) : std::nullopt;
  if (!sum) return call.fail("no interval, or too long a sum: \"" + call.text(0) + "\"");
  total = {*sum, total.count + (away ? -1 : 1)};
}
template <bool average>
void interval_value(IntervalSum& total, const Call& call) {
  if (total.count == 0) return;
  const auto result = average ? times(total.sum, 1.0 / static_cast<double>(total.count)) : total.sum;
  if (result) call.give(interval_text(*result));
}

constexpr std::array own_aggregates{
    AggregateOf<Array>::make<add_element, give_elements>("array_agg"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_and<>>, give_truth>("bool_and"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_and<>>, give_truth>("every"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_or<>>, give_truth>("bool_or"),
    AggregateOf<IntervalSum>::make<interval_step<false>, interval_value<false>, interval_step<true>>("pg_sum"),
    AggregateOf<IntervalSum>::make<interval_step<false>, interval_value<true>, interval_step<true>>("pg_avg"),
};

constexpr std::array of_values{
    Function{"pg_bool", 1, entry<to_bool>}.steadily(),
    Function{"pg_bytea", 1, entry<to_bytea>}.steadily(),
    Function{"pg_uuid", 1, entry<to_uuid>}.steadily(),
    Function{"pg_inet", 1, entry<to_inet>}.steadily(),
    Function{"pg_cidr", 1, entry<to_cidr>}.steadily(),
    Function{"pg_macaddr", 1, entry<to_macaddr>}.steadily(),
    Function{"pg_as", 2, strict<to_named_type>}.steadily(),
    Function{"pg_vector", 1, strict<vector>}.steadily(),
    Function{"pg_array", -1, entry<array>},
    Function{"pg_arrays", -1, entry<array_of_arrays>},
    Function{"pg_record", -1, entry<record>},
    Function{"array_dims", strict<array_dims>},
    Function{"pg_subscripts", strict<subscripts>},
    Function{"pg_array_of", 1, entry<array_of_rows>},
    Function{"pg_array_json", 1, entry<array_json_of>},
    Function{"pg_array_texts", 1, entry<array_texts>},
    Function{"pg_path", 1, entry<json_path>},
    Function{"pg_element", 2, entry<array_element>},
    Function{"array_ndims", strict<array_dimensions>},
    Function{"array_length", entry<array_length>},
    Function{"array_upper", strict<array_upper>},
    Function{"array_lower", strict<array_lower>},
    Function{"array_to_string", entry<array_to_string>},
    Function{"pg_size_pretty", strict<size_words>},
    Function{"pg__range", 2, entry<to_array>},
};

constexpr std::array of_the_clock{
    Function{"now", entry<now>},
    Function{"transaction_timestamp", entry<now>},
    Function{"statement_timestamp", entry<now>},
    Function{"pg_current_timestamp", 0, entry<now>},
    Function{"pg_localtimestamp", 0, entry<local_timestamp>},
    Function{"pg_current_date", 0, entry<current_date>},
    Function{"pg_current_time", 0, entry<current_time>},
    Function{"pg_localtime", 0, entry<local_time>},
    Function{"clock_timestamp", entry<clock_timestamp>},
};

constexpr std::array of_the_session{
    Function{"version", entry<version>},
    Function{"current_database", entry<current_database>},
    Function{"current_catalog", 0, entry<current_database>},
    Function{"current_schema", entry<current_schema>},
    Function{"current_schemas", entry<current_schemas>},
    Function{"current_user", 0, entry<current_user>},
    Function{"session_user", 0, entry<session_user>},
    Function{"current_role", 0, entry<current_user>},
    Function{"pg_backend_pid", entry<backend_pid>},
    Function{"pg_is_in_recovery", entry<no>},
    Function{"current_setting", entry<current_setting>},
    Function{"set_config", entry<set_config>},
    Function{"raise_error", -1, entry<raise_error>},
    Function{"pg_regclass", 1, entry<regclass>}.steadily(),
    Function{"pg_regnamespace", 1, strict<regnamespace>}.steadily(),
    Function{"pg_regnamespaces", 1, strict<regnamespaces>}.steadily(),
    Function{"pg_relation", 1, strict<relation>}.steadily(),
    Function{"pg_type_words", 1, strict<give_type_words>}.steadily(),
    Function{"pg_regtype", 1, entry<regtype>}.steadily(),
    Function{"to_regclass", entry<regclass_or_null>}.steadily(),
    Function{"format_type", entry<format_type>}.steadily(),
    Function{"pg_get_userbyid", entry<owner_name>},
    Function{"pg_encoding_to_char", entry<encoding>},
    Function{"pg_table_is_visible", entry<is_visible>},
    Function{"pg_type_is_visible", strict<is_visible_object>},
    Function{"pg_function_is_visible", strict<is_visible_object>},
    Function{"pg_relation_is_publishable", entry<no>},
    Function{"has_schema_privilege", entry<yes>},
    Function{"has_database_privilege", entry<yes>},
    Function{"pg_get_expr", entry<expression>},
    Function{"pg_get_indexdef", entry<index_definition>},
    Function{"pg_index_column_has_property", entry<index_property>},
    Function{"pg_get_constraintdef", entry<constraint_definition>},
    Function{"pg_get_viewdef", entry<view_definition>},
    Function{"pg_get_serial_sequence", entry<serial_sequence>},
    Function{"pg_get_statisticsobjdef_columns", entry<nothing>},
    Function{"pg_get_function_result", entry<routine_result>},
    Function{"pg_get_function_arguments", entry<routine_arguments>},
    Function{"pg_get_function_identity_arguments", entry<routine_identity>},
    Function{"pg_get_functiondef", entry<routine_definition>},
    Function{"pg_get_function_sqlbody", entry<nothing>},
    Function{"pg_get_triggerdef", entry<trigger_definition>},
    Function{"pg_get_ruledef", entry<nothing>},
    Function{"pg_partition_ancestors", 1, entry<nothing>},
    Function{"pg_notify", entry<notify>},
    Function{"pg_tablespace_location", entry<nothing>},
    Function{"pg_advisory_lock", strict<lock_when_free<false>>},
    Function{"pg_advisory_xact_lock", strict<lock_when_free<true>>},
    Function{"pg_try_advisory_lock", strict<lock_now<false>>},
    Function{"pg_try_advisory_xact_lock", strict<lock_now<true>>},
    Function{"pg_advisory_unlock", strict<unlock>},
    Function{"pg_advisory_unlock_all", entry<unlock_all>},
    Function{"pg_sleep", strict<sleep>},
    Function{"txid_current", entry<transaction_number>},
    Function{"pg_current_xact_id", entry<transaction_number>},
    Function{"inet_server_addr", entry<nothing>},
    Function{"inet_client_addr", entry<nothing>},
    Function{"pg_postmaster_start_time", entry<now>},
    Function{"has_parameter_privilege", entry<yes>},
    Function{"obj_description", entry<comment<false>>},
    Function{"col_description", entry<comment<true>>},
    Function{"shobj_description", entry<nothing>},
    Function{"pg_function_number", 1, strict<function_number>},
};

}  // namespace

std::span<const Function> scalar_functions() {
  static const std::vector<Function> all = [] {
    std::vector<Function> out;
    const auto add = [&](Needs needs, std::initializer_list<std::span<const Function>> groups) {
      for (Function one : groups | std::views::join) {
        const std::set<int> counts =
            one.arguments == Function::as_in_table ? queries::argument_counts(one.name) : std::set{one.arguments};
        DDB_ASSERT(!counts.empty());  // it lacks its line in the table
        one.needs = std::max(one.needs, needs);
        for (const int count : counts) one.arguments = count, out.push_back(one);
      }
    };
    add(Needs::nothing, {text_functions(),          time_functions(),
                         pattern_functions(),       array_functions(),
                         made_json_functions(),     json_path_functions(),
                         json_operator_functions(), format_functions(),
                         byte_functions(),          bit_functions(),
                         numeric_functions(),       real_functions(),
                         answer_functions(),        range_functions(),
                         composite_functions(),     search_functions(),
                         query_functions(),         hstore_functions(),
                         ltree_functions(),         money_functions(),
                         geometry_functions(),      of_values});
    add(Needs::moment, {of_the_clock});
    add(Needs::session, {client_functions(), enumeration_functions(), catalog_functions(), of_the_session});
    static const std::vector<std::string> casts = names_of_array_casts();
    for (const std::string& name : casts) out.emplace_back(name.c_str(), -1, entry<to_array>);
    return out;
  }();
  return all;
}

bool is_steady_cast(std::string_view function) {
  return function.starts_with("pg_") &&
         std::ranges::any_of(scalar_functions(), [&](const Function& one) { return one.steady && one.name == function; });
}

int add_function(sqlite3* db, const Function& function, Environment* environment, void (*forget)(void*)) {
  // SQLITE_RESULT_SUBTYPE, which older headers lack. Without it, SQLite 3.45 may refuse a result that is marked as JSON.
  const int marks_json = std::string_view{function.name}.contains("json") ? 0x1000000 : 0;
  const int flags = SQLITE_UTF8 | marks_json | (function.steady || function.needs == Needs::nothing ? SQLITE_DETERMINISTIC : 0) |
                    (function.needs == Needs::session ? 0 : SQLITE_INNOCUOUS);
  return sqlite3_create_function_v2(db, function.name, function.arguments, flags, environment, function.entry, nullptr, nullptr,
                                    forget);
}

Result<void> add_functions(sqlite3* db, Environment* environment) {
  for (const Function& one : scalar_functions())
    if (add_function(db, one, environment) != SQLITE_OK) return std::unexpected(sql::sqlite_error(db));
  if (add_enumerations(db, environment) != SQLITE_OK || add_aggregates_and_orders(db) != SQLITE_OK)
    return std::unexpected(sql::sqlite_error(db));
  return {};
}

int add_aggregates_and_orders(sqlite3* db) {
  int rc = add_rows_aggregate(db) | add_numeric_collations(db) | add_range_collation(db);
  for (const auto group :
       {std::span<const Aggregate>{own_aggregates}, sorted_aggregates(), json_aggregates(), numeric_aggregates(),
        real_aggregates(), statistics_aggregates(), money_aggregates(), query_aggregates()})
    for (const Aggregate& one : group)
      if (rc == SQLITE_OK)
        rc = sqlite3_create_window_function(db, one.name, one.arguments, SQLITE_UTF8, nullptr, one.step, one.final, one.value,
                                            one.inverse, nullptr);
  for (const auto& [name, compare] : {std::pair{"pg_interval", &compare_intervals},
                                      {"pg_citext", compare_without_case},
                                      {"pg_json", compare_jsons},
                                      {"pg_numbers", compare_arrays<by_number>},
                                      {"pg_moments", compare_arrays<by_moment>},
                                      {"pg_amounts", compare_arrays<by_amount>},
                                      {"pg_citexts", compare_arrays<by_lower_case>},
                                      {"pg_texts", compare_arrays<by_bytes>}})
    if (rc == SQLITE_OK) rc = sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, compare, nullptr);
  return rc;
}

}  // namespace ddb::pg
