#include "sql/rewrite/rewriter.hpp"

#include <algorithm>
#include <charconv>

#include "sql/bind/sources.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/rewrite/counter_changes.hpp"

namespace ddb::sql {

bool has_key_column(const Table& table) { return table.columns.size() + 2 <= columns_max; }

std::string rowid_name(const Table& table) {
  if (!table.has_rowid()) return {};
  if (table.rowid_alias != 0) return table.column(table.rowid_alias)->name;
  if (table.columns.size() >= columns_max) return {};
  for (const char* name : {"rowid", "_rowid_", "oid"}) {
    if (table.find_column(name) == nullptr) return name;
  }
  return {};
}

namespace {

size_t begin_of(const ParsedStatement& s, TokenSpan span) { return s.tokens[span.first].offset; }
size_t end_of(const ParsedStatement& s, TokenSpan span) { return s.tokens[span.last - 1].end(); }

/// FROM 'item' names a table, elsewhere 'item' is a text.
bool names_source(const ParsedStatement& s, size_t token) {
  const bool target = !s.head.dml.target.empty() && token == s.head.dml.target.last - 1;
  return target || std::ranges::count(sources_of(s), token, &SourceName::name) > 0;
}

}  // namespace

bool may_name_object(const ParsedStatement& s, size_t token) {
  const TokenKind kind = s.tokens[token].kind;
  return kind == TokenKind::word || kind == TokenKind::quoted || (kind == TokenKind::string && names_source(s, token));
}

std::optional<Token> internal_name(const ParsedStatement& s, const Schema& schema) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const Token& token = s.tokens[i];
    if (!s.is_name(i) || !s.at(i).contains('$') || !may_name_object(s, i)) continue;
    const std::string name = to_lower(s.name(i));
    for (const auto taken : {internal::rowid_function, internal::load_function, internal::find_function, internal::claim_function,
                             internal::keep_function, internal::encode_function, internal::raise_function, set_counter_function,
                             internal::live_function, internal::count_function, internal::act_function, internal::text_function,
                             internal::source_table, internal::schema_table, internal::sequence_table}) {
      if (quote_name(name) == taken) return token;
    }
    for (const auto begin : {internal::one_row_table, internal::totals_table, internal::beyond_table, internal::parents_prefix})
      if (name.starts_with(begin)) return token;
    const auto stem = std::string_view{name}.substr(0, name.size() - std::min(name.size(), internal::stage_suffix.size()));
    static_assert(internal::unindexed_suffix.size() == internal::stage_suffix.size());
    const bool suffix = name.ends_with(internal::stage_suffix) || name.ends_with(internal::unindexed_suffix);
    if (suffix && schema.find_table(stem) != nullptr) return token;
    if (name.ends_with(command_stage_name("")) || name == internal::volatile_function) return token;
  }
  return std::nullopt;
}

bool needs_claims(const DmlHead& head, const Table& table) {
  const OnConflict on = head.on_conflict;
  if (!head.upsert.empty() || (on != OnConflict::none && on != OnConflict::abort)) return true;
  if (on == OnConflict::abort || !may_name(table.sql, "CONFLICT")) return false;
  const ParsedStatement create = parse_statement(table.sql);  // UNIQUE ON CONFLICT REPLACE and the like
  for (size_t i = 0; i + 2 < create.tokens.size(); ++i) {
    if (create.is(i, "ON") && create.is(i + 1, "CONFLICT") && !create.is(i + 2, "ABORT")) return true;
  }
  return false;
}

TriggerHead parse_trigger(const ParsedStatement& s) {
  TriggerHead head;
  const size_t last = s.tokens.size();
  const size_t on = find_word(s, {0, last}, "ON");
  size_t verb = 0;
  while (verb < on && !s.is_any(verb, {"INSERT", "UPDATE", "DELETE"})) ++verb;
  head.event = s.is(verb, "INSERT") ? StatementKind::insert : s.is(verb, "UPDATE") ? StatementKind::update : StatementKind::erase;
  const bool has_timing = !s.is_any(verb - 2, {"TRIGGER", "EXISTS", "."});  // or that word is its name
  head.is_before = has_timing && s.is(verb - 1, "BEFORE");
  head.is_after = has_timing && s.is(verb - 1, "AFTER");
  if (s.is(verb - 2, "INSTEAD") && s.is(verb - 1, "OF")) head.instead_of = {verb - 2, verb};
  for (size_t i = verb + 2; i < on; i += 2) head.columns.push_back(s.name(i));
  size_t name_end = on + 2;
  if (name_end + 1 < last && s.symbol(name_end, ".")) name_end += 2;
  head.table = {on + 1, name_end};
  head.begin = find_word(s, {name_end, last}, "BEGIN");
  while (head.begin < last && s.is_any(head.begin - 1, {".", "IN", "COLLATE"}))  // a name in the condition
    head.begin = find_word(s, {head.begin + 1, last}, "BEGIN");
  const size_t when = find_word(s, {name_end, head.begin}, "WHEN");
  if (when < head.begin) head.when = {when + 1, head.begin};
  size_t first = head.begin + 1;
  for (size_t i = first; i < last; ++i) {
    if (s.tokens[i].kind != TokenKind::semicolon) continue;
    if (i > first) head.body.push_back({first, i});
    first = i + 1;
  }
  return head;
}

bool sets_new_values(const ParsedStatement& s, TokenSpan statement) {
  return s.is(statement.first, "SELECT") && s.is(statement.first + 1, internal::new_values_function) &&
         s.symbol(statement.first + 2, "(");
}

std::optional<codec::Value> literal(const ParsedStatement& s, TokenSpan part,
                                    const std::function<double(std::string_view)>& real) {
  bool negative = false;
  size_t i = part.first;
  const bool sign = i < part.last && (s.symbol(i, "-") || s.symbol(i, "+"));
  if (sign) negative = s.symbol(i++, "-");
  if (i + 1 != part.last) return std::nullopt;
  std::string_view text = s.at(i);
  const TokenKind kind = s.tokens[i].kind;
  if (kind == TokenKind::integer && !(text.size() > 1 && (text[1] | 0x20) == 'x')) {
    uint64_t magnitude = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), magnitude);
    const uint64_t limit = (uint64_t{1} << 63) - (negative ? 0 : 1);
    if (error == std::errc{} && magnitude <= limit) {
      return codec::Value{static_cast<int64_t>(negative ? -magnitude : magnitude)};
    }
  }
  if (kind == TokenKind::integer || kind == TokenKind::real) {
    if (text.size() > 1 && (text[1] | 0x20) == 'x') return std::nullopt;
    const double value = real(text);
    return codec::Value{negative ? -value : value};
  }
  if (sign) return std::nullopt;
  if (kind == TokenKind::string) return codec::Value{unquote(text)};
  if (kind == TokenKind::word && equal_nocase(text, "NULL")) return codec::Value{};
  if (kind != TokenKind::blob || text.size() % 2 == 0) return std::nullopt;
  codec::Blob blob;
  for (text = text.substr(2, text.size() - 3); !text.empty(); text.remove_prefix(2)) {
    uint8_t byte = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + 2, byte, 16);
    if (error != std::errc{} || end != text.data() + 2) return std::nullopt;
    blob.bytes += static_cast<char>(byte);
  }
  return codec::Value{std::move(blob)};
}

std::optional<LiteralInsert> lift_literals(const ParsedStatement& s, const std::function<double(std::string_view)>& real) {
  const DmlHead& head = s.head.dml;
  if (s.head.kind != StatementKind::insert || head.rows.empty()) return std::nullopt;
  if (!parameter_names(s).empty()) return std::nullopt;
  LiteralInsert out;
  for (const TokenSpan& row : head.rows) {
    if (row.empty()) return std::nullopt;
    const auto parts = split_row(s, row);
    if (out.columns == 0) out.columns = parts.size();
    if (parts.size() != out.columns) return std::nullopt;
    for (const TokenSpan& part : parts) {
      auto value = literal(s, part, real);
      if (!value) return std::nullopt;
      out.values.push_back(*std::move(value));
    }
  }
  out.text = s.text.substr(0, begin_of(s, head.rows.front()));
  for (size_t i = 1; i <= out.columns; ++i) out.text += (i == 1 ? "?" : ", ?") + std::to_string(i);
  out.text += s.text.substr(end_of(s, head.rows.back()), s.tail - end_of(s, head.rows.back()));
  return out;
}

}  // namespace ddb::sql
