#include "pg/query/tree/signatures.hpp"

#include <fmt/format.h>

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <unordered_map>

#include "base/assert.hpp"

namespace ddb::pg::queries {

namespace {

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
      {"anyrange", pseudo::range}, {"regclass", regclass},      {"anymultirange", pseudo::multirange},
      {"regrole", regrole},        {"regproc", regproc},        {"regnamespace", regnamespace}};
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
  if (line.find(' ') < open || line.contains("$N")) {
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

}  // namespace

bool is_operator(std::string_view name) { return name.find_first_not_of("+-*/<>=~!@#%^&|`?") == name.npos; }

bool is_built_in(std::string_view name) {
  static constexpr auto others = std::to_array<std::string_view>(
      {"array_to_json", "daterange", "enum_first", "enum_last", "enum_range", "int4range", "int8range", "json_build_object",
       "jsonb_build_object", "numrange", "pg_typeof", "row_to_json", "to_json", "to_jsonb", "tsrange", "tstzrange"});
  return !signatures_of(name).empty() || std::ranges::count(others, name) > 0;
}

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
  // The binder asks several times for each call.
  static const auto by_name = [] {
    std::unordered_map<std::string_view, std::span<const Signature>> out;
    for (const auto alike : std::views::chunk_by(signatures(), [](auto& a, auto& b) { return a.name == b.name; }))
      out.emplace(alike.front().name, alike);
    return out;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? std::span<const Signature>{} : found->second;
}

std::span<const Signature> sqlite_signatures_of(std::string_view name) {
  static std::deque<std::string> lines;
  static const std::vector<Signature> all = read_table(sqlite_function_table(), lines);
  return std::ranges::equal_range(all, name, {}, &Signature::name);
}

std::span<const Signature> implied_signatures_of(std::string_view name) {
  static std::deque<std::string> lines;
  static const std::vector<Signature> all = [] {
    std::vector<Signature> read = read_table(implied_function_table(), lines);
    for (Signature& one : read) one.is_implied = true;
    return read;
  }();
  return std::ranges::equal_range(all, name, {}, &Signature::name);
}

std::span<const Signature> operator_signatures_of(std::string_view name) {
  static const std::vector<Signature> all = [] {
    std::vector<Signature> out;
    for (std::string_view line : operator_function_table()) {
      Signature one{};
      for (std::string_view words = take_until(line, ": "); !words.empty(); ++one.required)
        one.takes.push_back(type_in_table(take_until(words, " "), oid::unknown));
      while (!line.empty()) one.name = take_until(line, " "), one.sql = take_until(line, ", "), out.push_back(one);
    }
    std::ranges::stable_sort(out, {}, &Signature::name);
    return out;
  }();
  return std::ranges::equal_range(all, name, {}, &Signature::name);
}

}  // namespace ddb::pg::queries

namespace ddb::pg {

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

}  // namespace ddb::pg
