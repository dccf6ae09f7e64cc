#include "sql/schema_text/index_descriptor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

Uniqueness::Role decode_role(const ParsedStatement& create) {
  const auto has = [&](std::string_view mark) { return has_mark(create.text, mark); };
  if (!create.is(1, "UNIQUE") && has(deferred_mark))
    return has(immediate_mark) ? Uniqueness::Role::deferrable : Uniqueness::Role::deferred;
  if (has(constraint_mark)) return Uniqueness::Role::constraint;
  return has(no_constraint_mark) ? Uniqueness::Role::index : Uniqueness::Role::unstated;
}

/// [DEFERRABLE | DEFERRED] place 'symbol' [range], ...
std::optional<Exclusion> decode_exclusion(std::string_view words, const IndexDescriptor& index) {
  const ParsedStatement s = parse_statement(words);
  Exclusion out{
      .deferrable = s.is(0, "DEFERRABLE") || s.is(0, "DEFERRED"), .deferred = s.is(0, "DEFERRED"), .where = index.where};
  size_t at = out.deferrable ? 1 : 0;
  for (const std::string& expression : index.columns) {
    Exclusion::Key key{.symbol = s.name(at + 1), .range = s.is_name(at + 2) ? s.name(at + 2) : "", .expression = expression};
    const std::string_view place = s.at(at);
    const bool fits = std::from_chars(place.data(), place.data() + place.size(), key.place).ec == std::errc{};
    if (!fits || key.place >= index.columns.size() || std::ranges::count(out.keys, key.place, &Exclusion::Key::place) > 0)
      return std::nullopt;
    at += key.range.empty() ? 3 : 4;
    out.keys.push_back(std::move(key));
  }
  return out;
}

}  // namespace

std::string Uniqueness::encode() const {
  std::string out;
  const auto add = [&](std::string_view mark) { out.append(" ").append(mark); };
  if (equal_nulls) add(equal_nulls_mark);
  if (primary) add(primary_mark);
  if (role == Role::index) add(no_constraint_mark);
  if (role == Role::constraint) add(constraint_mark);
  if (role >= Role::deferrable) add(deferred_mark);
  if (role == Role::deferrable) add(immediate_mark);
  return out;
}

std::string Exclusion::Key::relating(const std::string& a, const std::string& b) const {
  if (range.empty()) return fmt::format("({}) {} {}", a, symbol == "=" ? "=" : "<>", b);
  return fmt::format("ranges_relate({}, {}, {}, {})", quote_text(range), a, quote_text(symbol), b);
}

std::string Exclusion::encode() const {
  std::string out = fmt::format(" {}{}", exclusion_begin, deferred ? "DEFERRED " : deferrable ? "DEFERRABLE " : "");
  for (const Key& key : keys) {
    out += fmt::format("{}{} {}", &key == keys.data() ? "" : ", ", key.place, quote_text(key.symbol));
    if (!key.range.empty()) out += " " + key.range;
  }
  return out.append(mark_end);
}

IndexDescriptor IndexDescriptor::decode(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  const TokenSpan keys = element_list(s);
  if (keys.empty()) return {};
  const std::string_view marks = gap_behind(s, keys.last - 1);
  IndexDescriptor out{.uniqueness = {decode_role(s), has_mark(create, equal_nulls_mark), has_mark(marks, primary_mark)},
                      .words = IndexWords::decode(marks),
                      .comment = comment_behind(s, keys.first - 1),
                      .uses = ExpressionUses::decode(s, keys.first)};
  for (TokenSpan key : split_row(s, keys)) {
    if (key.last > key.first + 1 && (s.is(key.last - 1, "ASC") || s.is(key.last - 1, "DESC"))) --key.last;
    out.columns.emplace_back(s.cut(key));
    out.offsets.push_back(key.empty() ? 0 : s.tokens[key.first].offset);
  }
  if (s.is(keys.last + 1, "WHERE")) out.where = s.cut({keys.last + 2, s.tokens.size()});
  if (!out.where.empty()) out.offsets.push_back(s.tokens[keys.last + 2].offset);
  if (const auto words = mark_text(marks, exclusion_begin); words && s.is(1, "INDEX"))
    out.exclusion = decode_exclusion(*words, out);
  return out;
}

const IndexDescriptor& descriptor_of(const Index& index) {
  return index.decoded.of(index.sql, [&] { return IndexDescriptor::decode(index.sql); });
}

std::string with_role(std::string create, Uniqueness::Role role) {
  const ParsedStatement s = parse_statement(create);
  return create.insert(s.tokens.at(element_list(s).last).offset, Uniqueness{role}.encode());
}

std::vector<KeyColumn> declared_keys(const Table& table, const Index& index) {
  std::vector<KeyColumn> out = index.columns;
  if (!descriptor_of(index).uniqueness.equal_nulls) return out;
  for (KeyColumn& key : out) {
    const std::string stored = key.expression;
    const ParsedStatement s = parse_statement(stored);
    if (!s.is(0, "ifnull")) continue;
    const size_t comma = skip_parentheses(s, 1, s.tokens.size()) - 3;
    const Column* const column = comma == 3 ? table.find_column(s.name(2)) : nullptr;
    key.expression = column != nullptr ? "" : stored.substr(s.tokens[2].offset, s.tokens[comma].offset - s.tokens[2].offset);
    if (column != nullptr) key.column = column->id;
  }
  return out;
}

}  // namespace ddb::sql
