// Result types that a statement's text alone tells.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "pg/translate/prepared.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using sql::ParsedStatement;
using sql::TokenKind;
using sql::TokenSpan;

/// Operators whose results are true or false, outside parentheses and CASE.
bool is_predicate(const ParsedStatement& s, TokenSpan span) {
  static constexpr std::array<std::string_view, 8> symbols{"=", "==", "<", ">", "<=", ">=", "<>", "!="};
  static constexpr std::array<std::string_view, 11> words{"AND", "OR", "NOT", "IN", "IS", "LIKE", "GLOB", "REGEXP", "BETWEEN", "EXISTS", "ISNULL"};
  for (size_t i = span.first; i < span.last; ++i) {
    if (s.is(i, "CASE")) return false;
    if (s.symbol(i, "(")) {
      i = skip_parentheses(s, i, span.last) - 1;
      continue;
    }
    if (std::ranges::any_of(symbols, [&](auto symbol) { return s.symbol(i, symbol); })) return true;
    if (std::ranges::any_of(words, [&](auto word) { return s.is(i, word); })) return true;
  }
  return false;
}

/// Of a -> b and a ->> b, outside parentheses; unknown: it is none.
uint32_t type_of_json(const ParsedStatement& s, TokenSpan span) {
  uint32_t type = oid::unknown;
  for (size_t i = span.first; i < span.last; ++i) {
    if (s.symbol(i, "(")) i = skip_parentheses(s, i, span.last) - 1;
    else if (s.symbol(i, "->")) type = oid::json;
    else if (s.symbol(i, "->>")) type = oid::text;
  }
  return type;
}

/// Without AS alias, or an alias alone.
TokenSpan without_alias(const ParsedStatement& s, TokenSpan span) {
  if (span.last - span.first < 2) return span;
  const size_t last = span.last - 1;
  if (span.last - span.first > 2 && s.is(last - 1, "AS")) return {span.first, last - 1};
  const bool operand = (s.tokens[last - 1].kind != TokenKind::symbol || s.symbol(last - 1, ")")) && !s.is(last - 1, "NOT") && !s.is(last - 1, "COLLATE");
  return s.is_name(last) && operand && !s.is(last, "END") ? TokenSpan{span.first, last} : span;
}

uint32_t type_of_literal(const ParsedStatement& s, size_t token) {
  switch (s.tokens[token].kind) {
    case TokenKind::integer: {
      const std::string_view digits = s.at(token);
      int32_t value = 0;
      const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
      return error == std::errc{} && end == digits.end() ? oid::int4 : oid::int8;
    }
    case TokenKind::real: return oid::float8;
    case TokenKind::string: return oid::text;
    case TokenKind::blob: return oid::bytea;
    case TokenKind::word:
      if (s.is(token, "CURRENT_DATE")) return oid::date;
      return s.is(token, "TRUE") || s.is(token, "FALSE") ? oid::boolean : oid::unknown;
    default: return oid::unknown;
  }
}

/// A statement, and what its columns may be.
struct Text : ParsedStatement {
  Text(std::string_view sql, const sql::Schema& schema) : ParsedStatement{sql::parse_statement(sql)} {
    for (size_t i = 0; i < tokens.size(); ++i) {
      const sql::Table* table = is_name(i) && tokens[i].kind != TokenKind::string ? schema.find_table(name(i)) : nullptr;
      if (table == nullptr) continue;
      if (std::ranges::find(tables, table) == tables.end()) tables.push_back(table);
      const size_t alias = is(i + 1, "AS") ? i + 2 : i + 1;
      called.emplace(sql::to_lower(name(i)), table);
      if (alias < tokens.size() && is_name(alias)) called.emplace(sql::to_lower(name(alias)), table);
    }
  }
  /// Expressions of the definition of one table: `defined` has its columns, those that the text itself adds included.
  Text(std::string_view sql, const sql::Table& defined)
      : ParsedStatement{sql::parse_statement(sql)}, tables{&defined}, called{{sql::to_lower(defined.name), &defined}} {}
  /// Of a column that all tables which have it declare alike.
  uint32_t type_of_column(std::string_view column) const {
    uint32_t type = tables.empty() && column == "attname" ? oid::name : oid::unknown;  // of a catalog
    for (const sql::Table* table : tables) {
      const sql::Column* found = table->find_column(column);
      const uint32_t own = found == nullptr ? oid::unknown : declared_type(found->type).oid;
      if (found != nullptr && type != oid::unknown && own != type) return oid::unknown;
      type = found == nullptr ? type : own;
    }
    return type;
  }
  /// Of the column, qualified or not, whose name ends at this token; unknown: there is something else.
  uint32_t type_of_column_at(size_t i) const {
    if (i >= tokens.size() || !is_name(i) || tokens[i].kind == TokenKind::string || symbol(i + 1, "(")) return oid::unknown;
    if (i > 1 && symbol(i - 1, ".") && !tables.empty()) {
      const auto table = called.find(sql::to_lower(name(i - 2)));
      const sql::Column* column = table == called.end() ? nullptr : table->second->find_column(name(i));
      return column == nullptr ? oid::unknown : checked_type(column->type);
    }
    return tables.empty() && is(i, "OID") ? oid::oid : type_of_column(name(i));  // of a catalog
  }
  std::vector<const sql::Table*> tables;
  std::map<std::string, const sql::Table*> called;  // by their names and aliases
};

/// Of a number, or of a call of a function that always returns one; unknown: neither.
uint32_t number_type(const ParsedStatement& s, size_t token, size_t last) {
  const bool call = s.is_name(token) && token + 1 < last && s.symbol(token + 1, "(");
  const uint32_t type = call ? type_of_function(sql::to_lower(s.name(token))) : type_of_literal(s, token);
  return is_integer(type) ? oid::int8 : type == oid::float8 ? type : oid::unknown;
}

bool is_arithmetic(const ParsedStatement& s, size_t token) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"+", "-", "*", "/", "%"}, [&](auto symbol) { return s.symbol(token, symbol); });
}

/// Of numbers and parameters that are added, multiplied and so on; unknown: there is something else, too.
uint32_t type_of_arithmetic(const ParsedStatement& s, TokenSpan span) {
  bool computes = false;
  uint32_t type = oid::unknown;
  for (size_t i = span.first; i < span.last; ++i) {
    if (is_arithmetic(s, i)) {
      computes = true;
    } else if (s.tokens[i].kind != TokenKind::parameter) {
      const uint32_t operand = number_type(s, i, span.last);
      if (operand == oid::unknown) return oid::unknown;
      type = type == oid::float8 ? type : operand;
      if (i + 1 < span.last && s.symbol(i + 1, "(")) i = skip_parentheses(s, i + 1, span.last) - 1;
    }
  }
  return computes ? type : oid::unknown;
}

/// Whether the column that ends at this token is but the last operand of a || b, a + b or a ->> b.
bool part_of_more(const ParsedStatement& s, size_t column) {
  const size_t start = column > 1 && s.symbol(column - 1, ".") ? column - 2 : column;
  return start > 0 && (is_arithmetic(s, start - 1) || s.symbol(start - 1, "||") || s.symbol(start - 1, "->") || s.symbol(start - 1, "->>"));
}

/// A parameter has the type of the number or column that it is added to or compared with, as in PostgreSQL.
uint32_t type_of_parameter(const Text& s, size_t token) {
  static constexpr std::array<std::string_view, 8> comparisons{"=", "==", "<", ">", "<=", ">=", "<>", "!="};
  const auto compares = [&](size_t i) { return std::ranges::any_of(comparisons, [&](auto symbol) { return s.symbol(i, symbol); }); };
  const auto beside = [&](size_t op, uint32_t column) {
    if (compares(op) && op < token && part_of_more(s, op - 1)) return oid::unknown;
    const bool number = is_integer(column) || column == oid::numeric || column == oid::float8 || column == oid::float4;
    return compares(op) || (is_arithmetic(s, op) && number) ? column : oid::unknown;
  };
  const size_t last = s.tokens.size();
  if (s.symbol(token + 1, "||")) return oid::unknown;
  if (token + 2 < last && (compares(token + 1) || is_arithmetic(s, token + 1))) {
    if (const uint32_t type = number_type(s, token + 2, last); type != oid::unknown) return type;
    if (const uint32_t type = beside(token + 1, s.type_of_column_at(s.symbol(token + 3, ".") ? token + 4 : token + 2)); type != oid::unknown) return type;
  }
  if (token < 2 || (!compares(token - 1) && !is_arithmetic(s, token - 1))) return oid::unknown;
  size_t operand = token - 2;
  if (const uint32_t type = beside(token - 1, s.type_of_column_at(operand)); type != oid::unknown) return type;
  for (size_t depth = 0; s.symbol(operand, ")") || depth > 0; --operand) {
    depth += s.symbol(operand, ")");
    depth -= s.symbol(operand, "(");
    if (operand == 0) return oid::unknown;
  }
  return number_type(s, operand, token);
}

uint32_t type_of_expression(const Text& s, TokenSpan span);

/// The end of the first argument.
size_t first_comma(const ParsedStatement& s, TokenSpan arguments) {
  size_t comma = arguments.first;
  while (comma < arguments.last && !s.symbol(comma, ",")) comma = s.symbol(comma, "(") ? skip_parentheses(s, comma, arguments.last) : comma + 1;
  return comma;
}

/// Of date_trunc('day', t), and of the sums of moments; t may be a column, of which the text tells nothing: a timestamp, most likely.
uint32_t type_of_moment(const Text& s, TokenSpan arguments, const std::string& function) {
  const size_t comma = first_comma(s, arguments);
  if (comma >= arguments.last) return oid::unknown;
  const uint32_t first = type_of_expression(s, {arguments.first, comma});
  const uint32_t second = type_of_expression(s, {comma + 1, arguments.last});
  const auto is_time = [](uint32_t type) { return type == oid::timestamp || type == oid::timestamptz; };
  if (function == "date_trunc") return is_time(second) ? second : oid::timestamp;
  if (first == oid::interval && second == oid::interval) return oid::interval;
  if (second == oid::interval) return is_time(first) ? first : oid::timestamp;
  if (function == "pg_minus" && (is_time(first) || is_time(second))) return oid::interval;
  return first == oid::date && is_integer(second) ? first : oid::unknown;
}

/// min(x), coalesce(x, 0) and their like return what x is, sums nearly so, and array_agg(x) an array of that.
uint32_t type_by_argument(const Text& s, TokenSpan arguments, std::string_view function) {
  static constexpr std::array<std::string_view, 14> same{"min", "max", "coalesce", "ifnull", "nullif", "greatest", "least", "lag", "lead",
                                                         "first_value", "last_value", "nth_value", "sum", "avg"};
  const bool sorted = function == "pg_array_agg";  // its first argument says how
  const bool array = sorted || function == "array_agg";
  if (!array && std::ranges::count(same, function) == 0) return oid::unknown;
  if (sorted) arguments.first = first_comma(s, arguments) + 1;
  if (s.is(arguments.first, "DISTINCT")) ++arguments.first;
  const uint32_t type = type_of_expression(s, {arguments.first, first_comma(s, arguments)});
  if (array) return type == oid::unknown ? type : array_type_of(type).oid;
  if (function == "avg") return type == oid::numeric ? type : oid::float8;
  return function == "sum" && is_integer(type) ? oid::int8 : type;
}

uint32_t type_of_expression(const Text& s, TokenSpan span) {
  while (!span.empty() && s.symbol(span.first, "(") && skip_parentheses(s, span.first, span.last) == without_alias(s, span).last) span = {span.first + 1, without_alias(s, span).last - 1};
  span = without_alias(s, span);
  if (span.last - span.first > 2 && s.is(span.last - 2, "COLLATE")) span.last -= 2;
  if (span.empty() || s.is(span.first, "WITH") || s.is(span.first, "VALUES")) return oid::unknown;
  if (s.is(span.first, "SELECT")) return type_of_expression(s, {span.first + 1, sql::find_word(s, span, "FROM")});
  const bool name = s.is_name(span.last - 1) && s.tokens[span.last - 1].kind != TokenKind::string;
  const bool qualified = span.last - span.first == 3 && s.symbol(span.first + 1, ".");
  if (span.last - span.first == 1 || qualified) {
    const uint32_t type = type_of_literal(s, span.last - 1);
    return type == oid::unknown && name ? s.type_of_column(s.name(span.last - 1)) : type;
  }
  if (span.last - span.first == 2 && s.symbol(span.first, "-")) return type_of_literal(s, span.first + 1);
  if (is_predicate(s, span)) return oid::boolean;
  if (const uint32_t number = type_of_arithmetic(s, span); number != oid::unknown) return number;
  if (const uint32_t json = type_of_json(s, span); json != oid::unknown) return json;
  if (!s.symbol(span.first + 1, "(")) return oid::unknown;
  size_t end = skip_parentheses(s, span.first + 1, span.last);
  if (s.is(span.first, "CAST") && end == span.last) {
    const size_t as = find_word(s, {span.first + 2, span.last - 1}, "AS");
    if (as + 1 >= span.last) return oid::unknown;
    return s.is(as + 1, "REAL") ? oid::float8 : declared_type(s.cut({as + 1, span.last - 1})).oid;
  }
  if (end + 1 < span.last && s.is(end, "FILTER")) end = skip_parentheses(s, end + 1, span.last);
  if (end + 1 < span.last && s.is(end, "OVER")) end = s.symbol(end + 1, "(") ? skip_parentheses(s, end + 1, span.last) : end + 2;
  if (end != span.last) return oid::unknown;
  const std::string function = sql::to_lower(s.name(span.first));
  const bool moment = function == "date_trunc" || function == "pg_plus" || function == "pg_minus";
  if (moment) return type_of_moment(s, {span.first + 2, end - 1}, function);
  if (function == "pg_timezone") {
    return type_of_expression(s, {span.first + 2, first_comma(s, {span.first + 2, end - 1})}) == oid::timestamp ? oid::timestamptz : oid::timestamp;
  }
  if (const uint32_t type = type_by_argument(s, {span.first + 2, skip_parentheses(s, span.first + 1, span.last) - 1}, function); type != oid::unknown) return type;
  if (function.starts_with("pg__")) return declared_type(function.substr(3)).oid;  // a cast to an array
  return type_of_function(function);
}

/// As PostgreSQL names a column without AS: a column's own name, a function's, that of what is cast, CASE, else ?column?.
std::string name_of_expression(const ParsedStatement& s, TokenSpan span, const std::string& by_sqlite) {
  if (span.empty()) return by_sqlite;
  if (span.last - span.first == 1) return s.is_name(span.first) && s.tokens[span.first].kind != TokenKind::string ? by_sqlite : "?column?";
  if (s.is(span.first, "CASE")) return "case";
  if (span.last - span.first == 3 && s.symbol(span.first + 1, ".")) return by_sqlite;
  if (!s.symbol(span.first + 1, "(") || !s.is_name(span.first)) return "?column?";
  if (s.is(span.first, "CAST")) {
    const size_t close = skip_parentheses(s, span.first + 1, span.last);
    const size_t as = find_word(s, {span.first + 2, close - 1}, "AS");
    if (close != span.last || as >= span.last) return "?column?";
    if (as + 1 >= close) return "?column?";
    const std::string inner = name_of_expression(s, {span.first + 2, as}, s.name(as - 1));
    return inner == "?column?" ? std::string{type_of(declared_type(s.cut({as + 1, close - 1})).oid).name} : inner;
  }
  if (is_predicate(s, {span.first + 1, span.last})) return "?column?";
  const std::string function = sql::to_lower(s.name(span.first));
  if (function == "pg_array_of") return "array";
  if (function.starts_with("pg__")) return function.substr(4);  // a cast to an array
  if (function == "pg_plus" || function == "pg_minus" || function == "pg_times") return "?column?";
  return function.starts_with("pg_") && !function.starts_with("pg_get") && function != "pg_backend_pid" ? function.substr(3) : function;
}

/// The expressions of RETURNING, or of the first SELECT outside parentheses; none: it has a star, or is another statement.
std::vector<TokenSpan> result_expressions(const ParsedStatement& s) {
  const bool changes = !s.head.dml.returning.empty();
  if (s.head.kind != sql::StatementKind::select && !changes) return {};
  const TokenSpan all{0, s.tokens.size()};
  size_t begin = changes ? s.head.dml.returning.first : find_word(s, all, "SELECT") + 1;
  if (begin > all.last) return {};
  if (begin < all.last && (s.is(begin, "DISTINCT") || s.is(begin, "ALL"))) ++begin;
  std::vector<TokenSpan> out;
  for (size_t i = begin; i <= all.last; ++i) {
    const bool compares = i > begin && s.is(i, "FROM") && s.is(i - 1, "DISTINCT");  // a IS DISTINCT FROM b
    const bool end = i == all.last || (s.is(i, "FROM") && !compares) || s.is(i, "WHERE") || s.is(i, "UNION") || s.is(i, "EXCEPT") || s.is(i, "INTERSECT") ||
                     s.is(i, "ORDER") || s.is(i, "LIMIT") || s.is(i, "GROUP") || s.is(i, "WINDOW");
    if (!end && s.symbol(i, "(")) {
      i = skip_parentheses(s, i, all.last) - 1;
      continue;
    }
    if (!end && !s.symbol(i, ",")) continue;
    const bool star = i > begin && s.symbol(i - 1, "*");
    if (star) return {};
    out.push_back({begin, i});
    begin = i + 1;
    if (end) return out;
  }
  return out;
}

/// The values of an INSERT have the types of their columns.
template <typename Give>
void give_to_rows(const ParsedStatement& s, const sql::Schema& schema, const Give& give) {
  const sql::DmlHead& dml = s.head.dml;
  const sql::Table* table = dml.rows.empty() ? nullptr : schema.find_table(dml.table);
  if (table == nullptr) return;
  std::vector<uint32_t> types;
  for (const auto& name : dml.column_names) types.push_back(table->find_column(name) == nullptr ? oid::unknown : checked_type(table->find_column(name)->type));
  for (const sql::Column& column : table->columns)
    if (!dml.has_columns && column.generated == sql::Generated::no) types.push_back(checked_type(column.type));
  for (const TokenSpan& row : dml.rows) {
    for (size_t i = row.first, column = 0; i < row.last && column < types.size(); ++i) {
      const bool alone = (i == row.first || s.symbol(i - 1, ",")) && (i + 1 == row.last || s.symbol(i + 1, ","));
      if (alone) give(i, [&] { return types[column]; }, true);
      column += s.symbol(i, ",");
      if (s.symbol(i, "(")) i = skip_parentheses(s, i, row.last) - 1;
    }
  }
}

/// Calls give(token, type, stored) for operands that stand alone: type() is what they are compared with or stored in wants of them.
template <typename Give>
void each_operand(const Text& s, const sql::Schema& schema, const Give& give) {
  give_to_rows(s, schema, give);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const auto column = [&] { return i == 0 ? oid::unknown : s.type_of_column_at(s.is(i - 1, "NOT") && i > 1 ? i - 2 : i - 1); };
    give(i, [&] { return type_of_parameter(s, i); }, i >= s.head.dml.set.first && i < s.head.dml.set.last);
    if (s.is(i, "LIMIT") || s.is(i, "OFFSET")) {
      for (const size_t amount : {i + 1, i + 3}) give(amount, [] { return oid::int8; }, false);
    } else if (s.is(i, "BETWEEN")) {
      for (const size_t bound : {i + 1, i + 3}) give(bound, column, false);
    } else if (s.is(i, "IN") && s.is(i + 7, "pg_array_json")) {  // a = ANY ($1)
      give(i + 9, [&] { return column() == oid::unknown ? oid::unknown : array_type_of(column()).oid; }, false);
    } else if (s.is(i, "IN")) {
      for (size_t one = i + 2; s.symbol(one - 1, "(") || s.symbol(one - 1, ","); one += 2) give(one, column, false);
    }
  }
}

/// As SQLite writes it.
std::string literal_text(const codec::Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  if (const auto* number = std::get_if<int64_t>(&value)) return std::to_string(*number);
  std::string out = "x'";
  for (const char byte : std::get<codec::Blob>(value).bytes) fmt::format_to(std::back_inserter(out), "{:02x}", static_cast<uint8_t>(byte));
  return out + "'";
}

}  // namespace

void complete_parameters(std::string_view text, std::span<uint32_t> types, const sql::Schema& schema) {
  if (std::ranges::find(types, oid::unknown) == types.end()) return;
  const Text s{text, schema};
  each_operand(s, schema, [&](size_t i, auto type, bool) {
    size_t number = 0;
    const std::string_view name = i < s.tokens.size() && s.tokens[i].kind == TokenKind::parameter ? s.at(i) : std::string_view{};
    if (name.size() < 2 || std::from_chars(name.begin() + 1, name.end(), number).ec != std::errc{}) return;
    if (number > 0 && number <= types.size() && types[number - 1] == oid::unknown) types[number - 1] = type();
  });
}

namespace {

/// `offset`: of this text in that of `edits`. In a definition a truth is one to whoever is shown it, and no number.
SqlResult<void> type_literals(const Text& s, size_t offset, const sql::Schema& schema, const Zone& zone, sql::Edits& edits) {
  const bool defines = s.head.kind < sql::StatementKind::select || s.head.kind > sql::StatementKind::erase;
  std::vector<bool> done(s.tokens.size());
  std::optional<SqlError> wrong;
  each_operand(s, schema, [&](size_t i, auto type, bool stored) {
    if (wrong || i >= s.tokens.size() || s.tokens[i].kind != TokenKind::string || done[i]) return;
    const uint32_t wanted = type();
    done[i] = wanted != oid::unknown;
    const std::string written = s.name(i);
    const auto value = take_value(written, wanted, Format::text, zone);
    const bool number = wanted == oid::numeric || wanted == oid::float4 || wanted == oid::float8 || is_integer(wanted);
    const bool asks_session = wanted == oid::timetz && time_number(written);
    const auto replace = [&](std::string with) { edits.replace(offset + s.tokens[i].offset, offset + s.tokens[i].end(), std::move(with)); };
    if (asks_session || (!value && is_time(wanted) && is_named_moment(written))) {  // each run has another
      replace("pg_" + std::string{type_of(wanted).name} + "(" + sql::quote_text(written) + ")");
    } else if (!value && stored) {
      wrong = value.error();
      wrong->position = sql::Position{.offset = offset + s.tokens[i].offset};
    } else if (const auto* real = value ? std::get_if<double>(&*value) : nullptr; real != nullptr && std::isinf(*real)) {
      replace(*real > 0 ? "9e999" : "-9e999");  // which affinity would leave a text
    } else if (value && defines && wanted == oid::boolean) {
      replace(*value == codec::Value{int64_t{1}} ? "TRUE" : "FALSE");
    } else if (value && (!number || wanted == oid::float8 || wanted == oid::float4) && std::holds_alternative<std::string>(*value) && *value != codec::Value{written}) {
      replace(literal_text(*value));
    } else if (value && !number && *value != codec::Value{written}) {  // affinity makes numbers
      replace(literal_text(*value));
    }
  });
  return wrong ? std::unexpected(*std::move(wrong)) : SqlResult<void>{};
}

}  // namespace

SqlResult<sql::Edits> typed_literals(std::string_view text, const sql::Schema& schema, const Zone& zone) {
  sql::Edits edits{text};
  if (!text.contains('\'')) return edits;
  const size_t query = query_offset(sql::parse_statement(text));  // of a view
  const size_t begin = query == text.npos ? 0 : query;
  const Text s{text.substr(begin), schema};
  const bool whole = !s.tables.empty() && s.head.kind >= sql::StatementKind::select && s.head.kind <= sql::StatementKind::erase;
  if (!whole) return edits;
  const auto typed = type_literals(s, begin, schema, zone, edits);
  if (!typed) return std::unexpected(typed.error());
  return edits;
}

std::vector<StaticColumn> static_columns(std::string_view text, std::span<const sql::ColumnInfo> columns, const sql::Schema& schema) {
  std::vector<StaticColumn> out;
  for (const auto& column : columns) out.push_back({declared_type(column.declared_type).oid, column.name});
  if (std::ranges::find(out, oid::unknown, &StaticColumn::type) == out.end()) return out;
  const Text s{text, schema};
  const auto expressions = result_expressions(s);
  if (expressions.size() != columns.size()) return out;
  for (size_t i = 0; i < out.size(); ++i) {
    if (out[i].type != oid::unknown) continue;
    out[i].type = type_of_expression(s, expressions[i]);
    if (without_alias(s, expressions[i]).last == expressions[i].last) out[i].name = name_of_expression(s, expressions[i], out[i].name);
  }
  return out;
}

}  // namespace ddb::pg
