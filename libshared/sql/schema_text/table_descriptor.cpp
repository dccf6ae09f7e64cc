#include "sql/schema_text/table_descriptor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

KeySequence key_sequence_in(std::string_view gap) {
  const auto text = [&](std::string_view begin) { return mark_text(gap, begin).value_or(""); };
  const auto number = [](std::string_view digits) {
    int64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  };
  if (gap.size() < mark_end.size()) return {};
  return {unescaped_from_mark(text(key_sequence_begin)), number(text(sequence_bytes_begin)), number(text(sequence_cache_begin)),
          unescaped_from_mark(text(key_sequence_comment_begin)), text(key_sequence_mode_begin) == "strict"};
}

/// Each mark with its text, which is empty if it is not needed.
std::array<std::pair<std::string_view, std::string>, 5> key_sequence_marks(const KeySequence& sequence) {
  const auto stated = [](int64_t number) { return number == 0 ? "" : std::to_string(number); };
  return {{{key_sequence_begin, sequence.name},
           {sequence_bytes_begin, stated(sequence.bytes)},
           {sequence_cache_begin, stated(sequence.cache)},
           {key_sequence_comment_begin, sequence.comment},
           {key_sequence_mode_begin, sequence.is_strict ? "strict" : ""}}};
}

/// Reads the elements of CREATE TABLE, each from left to right.
class TableDecoder {
 public:
  explicit TableDecoder(const ParsedStatement& s) : s_{s} {}

  TableDescriptor run(TokenSpan list) && {
    if (list.empty()) return {};
    out_.comment = comment_behind(s_, list.first - 1);
    out_.is_typed = has_mark(gap_behind(s_, list.first - 1), typed_mark);
    out_.ignores_keys = has_mark(gap_behind(s_, list.first - 1), foreign_keys_begin);
    out_.row_type = unescaped_from_mark(mark_text(gap_behind(s_, list.first - 1), row_type_begin).value_or(""));
    out_.is_populated = !has_mark(gap_behind(s_, list.first - 1), populated_begin);
    out_.uses = ExpressionUses::decode(s_, list.first);
    for (const TokenSpan element : split_row(s_, list))
      if (!element.empty()) read_element(element);
    for (TableDescriptor::ForeignKey& key : out_.foreign_keys)
      if (key.name.ends_with(partial_key_suffix)) key.condition = partition_of(key);
    return std::move(out_);
  }

 private:
  bool accept(std::string_view word) {
    const bool is_there = at_ < end_ && s_.is(at_, word);
    at_ += is_there ? 1 : 0;
    return is_there;
  }

  std::string take_name() { return at_ < end_ ? s_.name(at_++) : std::string{}; }

  /// With the parentheses; empty: none begin here.
  TokenSpan take_parentheses() {
    const size_t open = at_;
    if (at_ < end_ && s_.symbol(at_, "(")) at_ = skip_parentheses(s_, at_, end_);
    return {open, at_};
  }

  /// The items of a list, if one begins here.
  std::vector<TokenSpan> take_items() {
    const TokenSpan list = take_parentheses();
    return list.empty() ? std::vector<TokenSpan>{} : split_row(s_, {list.first + 1, list.last - 1});
  }

  std::vector<std::string> take_names() {
    std::vector<std::string> names;
    for (const TokenSpan item : take_items()) names.push_back(s_.name(item.first));
    return names;
  }

  TokenSpan take_conflict_clause() {
    const size_t first = at_;
    if (accept("ON") && accept("CONFLICT")) {
      out_.has_conflict_clause = true;
      out_.fails_on_conflict |= same_name(take_name(), "FAIL");
    }
    return {first, at_};
  }

  TokenSpan take_type() {
    const size_t first = at_;
    while (at_ < end_ && !s_.is_any(at_, {"CONSTRAINT", "PRIMARY", "NOT", "NULL", "UNIQUE", "CHECK", "DEFAULT", "COLLATE",
                                          "REFERENCES", "GENERATED", "AS"}))
      ++at_;
    return {first, at_};
  }

  TokenSpan take_default() {
    const size_t first = at_;
    if (at_ < end_ && s_.is_any(at_, {"-", "+"})) ++at_;
    if (take_parentheses().empty() && at_ < end_) ++at_;
    return {first, at_};
  }

  /// A column with its constraints, or constraints of the table, which need no commas between them.
  void read_element(TokenSpan element) {
    at_ = element.first;
    end_ = element.last;
    in_column_ = !is_table_constraint(s_, element);
    if (in_column_) read_column(element);
    while (at_ < end_) read_clause();
  }

  void read_column(TokenSpan element) {
    const std::string domain = unquote(mark_text(gap_behind(s_, at_), domain_begin).value_or(""));
    out_.columns.push_back({.name = take_name(), .comment = comment_behind(s_, element.first), .domain = domain});
    out_.columns.back().sequence = key_sequence_in(gap_behind(s_, element.first));
    out_.columns.back().tokens = element;
    out_.columns.back().type = take_type();
    const auto text = mark_text(s_.cut(element), expiry_begin);
    if (!text) return;
    if (auto rule = parse_expiry_rule(*text)) out_.expiry.emplace_back(*std::move(rule)).column = out_.columns.back().name;
  }

  void read_clause() {
    const size_t first = at_;
    const std::string name = accept("CONSTRAINT") ? take_name() : std::string{};
    const size_t body = at_;
    if (body == first + 2) out_.constraint_names.push_back(first + 1);
    TableDescriptor::Constraint* const read = read_constraint(name);
    if (read == nullptr) return read_other_clause(name, first);
    read->body = body;
    read->name = name;
    read->comment = comment_behind(s_, body);
    read->tokens = {first, at_};
    read->sql = s_.cut({body, at_});
    read->valid = !has_mark(read->sql, not_valid_mark);
    if (in_column_) read->columns = {out_.columns.back().name};
  }

  /// nullptr: none begins here.
  TableDescriptor::Constraint* read_constraint(const std::string& name) {
    if (accept("CHECK")) return &read_check(name);
    if (accept("UNIQUE")) return &read_key(false);
    if (accept("PRIMARY") && accept("KEY")) return &read_key(true);
    std::vector<std::string> columns = accept("FOREIGN") && accept("KEY") ? take_names() : std::vector<std::string>{};
    return accept("REFERENCES") ? &read_references(std::move(columns)) : nullptr;
  }

  void read_other_clause(const std::string& name, size_t first) {
    if (s_.is(at_, "NOT") && name == "int4") out_.rowid_type = "int4";
    if (s_.is(at_, "NOT") && name == "int2" && out_.rowid_type.empty()) out_.rowid_type = "int2";
    if (in_column_) read_attribute(out_.columns.back(), first);
    if (at_ == first && take_conflict_clause().empty() && take_parentheses().empty()) ++at_;
  }

  /// Takes nothing if none begins here.
  void read_attribute(TableDescriptor::Column& column, size_t first) {
    if (s_.is(at_ + 1, "NULL") && accept("NOT") && accept("NULL")) {
      column.not_nulls.push_back({first, take_conflict_clause().last});
    } else if (accept("DEFAULT")) {
      column.default_value = take_default();
    } else if (accept("COLLATE")) {
      column.collation = take_name();
      if (column.collate_clause.empty()) column.collate_clause = {at_ - 2, at_};
    } else if (accept("AS")) {
      const TokenSpan value = take_parentheses();
      column.generation = s_.cut(value);
      column.generation_tokens = {value.first + 1, value.last - 1};
      column.is_stored = accept("STORED");
    }
  }

  TableDescriptor::Check& read_check(const std::string& name) {
    TableDescriptor::Check& check = out_.checks.emplace_back();
    TokenSpan span = take_parentheses();
    check.condition = {span.first + 1, span.last - 1};
    check.has_exceptions = has_mark(gap_behind(s_, span.first), exceptions_mark);
    const auto key = PartitionColumns::decode(name, s_, span);
    if (key) out_.partition_key = key;
    check.partition = PartitionCheck::decode(name, s_, span);
    if (check.partition) check.has_exceptions = has_mark(gap_behind(s_, check.partition->tokens.first), exceptions_mark);
    check.serves_partitions = key || check.partition;
    while (span.first + 2 < span.last && s_.symbol(span.first + 1, "(") &&
           skip_parentheses(s_, span.first + 1, span.last) == span.last - 1)
      span = {span.first + 1, span.last - 1};
    check.expression = s_.cut(span);
    for (size_t i = span.first; i < span.last; ++i)
      if (s_.is_identifier(i) && !s_.symbol(i + 1, "(")) check.names.push_back(s_.name(i));
    return check;
  }

  TableDescriptor::Key& read_key(bool primary) {
    TableDescriptor::Key& key = out_.keys.emplace_back();
    key.primary = primary;
    key.terms = take_items();
    for (const TokenSpan term : key.terms) key.columns.push_back(s_.name(term.first));
    if (!key.columns.empty()) key.words = IndexWords::decode(gap_behind(s_, at_ - 2));
    if (!accept("ASC")) accept("DESC");
    key.conflict_clause = take_conflict_clause();
    key.replaces = !key.conflict_clause.empty() && s_.is(at_ - 1, "REPLACE");
    accept("AUTOINCREMENT");
    return key;
  }

  /// parent [(columns)] [ON DELETE|UPDATE action] [MATCH name] [[NOT] DEFERRABLE [INITIALLY DEFERRED|IMMEDIATE]]
  TableDescriptor::ForeignKey& read_references(std::vector<std::string> columns) {
    TableDescriptor::ForeignKey& key = out_.foreign_keys.emplace_back();
    key.columns = std::move(columns);
    key.parent = take_name();
    key.parent_columns = take_names();
    while (at_ < end_) {
      if (accept("ON")) {
        for (const std::string& place : list_in_mark(gap_behind(s_, at_ - 2), set_columns_begin))
          std::from_chars(place.data(), place.data() + place.size(), key.set_on_delete.emplace_back());
        std::erase_if(key.set_on_delete, [&](size_t place) { return place >= std::max<size_t>(key.columns.size(), 1); });
        const std::string event = to_lower(take_name());
        const KeyAction action = take_action();
        if (event == "delete") key.on_delete = action;
        if (event == "update") key.on_update = action;
      } else if (accept("MATCH")) {
        key.says_full = same_name(take_name(), "FULL");
        key.full = key.says_full && has_mark(gap_behind(s_, at_ - 2), full_match_mark);
      } else if (s_.is(s_.is(at_, "NOT") ? at_ + 1 : at_, "DEFERRABLE")) {
        if (key.deferral.first == 0) key.deferral.first = at_;
        key.deferrable = !accept("NOT");
        accept("DEFERRABLE");
        key.deferred = accept("INITIALLY") && same_name(take_name(), "DEFERRED") && key.deferrable;
      } else {
        break;
      }
    }
    key.deferral = {key.deferral.first == 0 ? at_ : key.deferral.first, at_};
    return key;
  }

  KeyAction take_action() {
    if (accept("CASCADE")) return KeyAction::cascade;
    if (accept("RESTRICT")) return KeyAction::restrict_;
    if (accept("SET")) return same_name(take_name(), "NULL") ? KeyAction::set_null : KeyAction::set_default;
    if (accept("NO")) accept("ACTION");
    return KeyAction::no_action;
  }

  std::string partition_of(const TableDescriptor::ForeignKey& key) const {
    const std::string name = key.name.substr(0, key.name.size() - partial_key_suffix.size());
    const auto check = std::ranges::find(out_.checks, name, &TableDescriptor::Check::name);
    if (check == out_.checks.end()) return {};
    const size_t open = check->condition.first;
    return s_.symbol(open, "(") ? std::string{s_.cut({open, skip_parentheses(s_, open, check->tokens.last)})} : "";
  }

  const ParsedStatement& s_;
  size_t at_ = 0;
  size_t end_ = 0;  // of the element
  bool in_column_ = false;
  TableDescriptor out_;
};

}  // namespace

TableDescriptor TableDescriptor::decode(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  return decode(s, element_list(s));
}

TableDescriptor TableDescriptor::decode(const ParsedStatement& s, TokenSpan elements) { return TableDecoder{s}.run(elements); }

const TableDescriptor::Column& TableDescriptor::column(std::string_view name) const {
  static const Column none;
  const auto found = std::ranges::find_if(columns, [&](const Column& one) { return same_name(one.name, name); });
  return found == columns.end() ? none : *found;
}

const TableDescriptor::Key& TableDescriptor::primary_key() const {
  static const Key none;
  const auto found = std::ranges::find_if(keys, &Key::primary);
  return found == keys.end() ? none : *found;
}

const TableDescriptor& descriptor_of(const Table& table) {
  return table.decoded.of(table.sql, [&] { return table.text ? TableDescriptor{} : TableDescriptor::decode(table.sql); });
}

std::vector<ExpiryRule> expiry_rules(const Table& table) { return descriptor_of(table).expiry; }

/// This form has no escapes.
std::string domain_clause(std::string_view domain) {
  return domain.contains("*/") ? "" : fmt::format("{}{}{} ", domain_begin, quote_name(domain), mark_end);
}

std::string with_domain(std::string_view create, std::string_view column, std::string_view domain) {
  const ParsedStatement s = parse_statement(create);
  return std::string{create}.insert(s.tokens.at(column_definition(s, column).first + 1).offset, domain_clause(domain));
}

std::string with_second_not_null(std::string_view create, std::string_view column) {
  const ParsedStatement s = parse_statement(create);
  return std::string{create}.insert(s.tokens.at(column_definition(s, column).last - 1).end(), " NOT NULL");
}

std::string_view find_domain_clause(const ParsedStatement& create, std::string_view column) {
  const std::string_view gap = gap_behind(create, column_definition(create, column).first), mark = find_mark(gap, domain_begin);
  if (mark.empty()) return {};
  const std::string_view rest = gap.substr(static_cast<size_t>(mark.data() - gap.data()));
  return rest.substr(0, rest.find_first_not_of(' ', mark.size()));
}

std::string key_sequence_clause(const KeySequence& sequence) {
  std::string out;
  for (const auto& [begin, text] : key_sequence_marks(sequence))
    if (!text.empty()) out += fmt::format("{}{}{} ", begin, escaped_for_mark(text), mark_end);
  return out;
}

std::string with_key_sequence(std::string_view create, std::string_view column, const KeySequence& sequence) {
  std::string out{create};
  for (const auto& [begin, text] : key_sequence_marks(sequence)) {
    const ParsedStatement s = parse_statement(out);
    out = with_mark_behind(s, column_definition(s, column).first, begin, text);
  }
  return out;
}

std::string rowid_type_clause(std::string_view type) { return fmt::format(" CONSTRAINT {} NOT NULL", type); }

std::string with_ignored_keys(std::string_view create, bool ignores) {
  const ParsedStatement s = parse_statement(create);
  const size_t open = element_list(s).first - 1;
  if (ignores) return with_mark_behind(s, open, foreign_keys_begin, "ignored");
  const std::string_view mark = find_mark(gap_behind(s, open), foreign_keys_begin);
  if (mark.empty()) return std::string{create};
  const auto begin = static_cast<size_t>(mark.data() - create.data());
  return std::string{create}.erase(begin, create.find_first_not_of(' ', begin + mark.size()) - begin);
}

std::string set_on_delete_clause(const std::vector<size_t>& places) {
  std::vector<std::string> texts;
  for (const size_t place : places) texts.push_back(std::to_string(place));
  return list_mark(set_columns_begin, texts);
}

std::string full_match_clause() { return fmt::format(" MATCH {} FULL", full_match_mark); }

std::string with_validity(std::string constraint, bool valid) {
  const ParsedStatement s = parse_statement(constraint);
  const size_t open = element_list(s).first - 1;
  return constraint.replace(s.tokens.at(open).end(), gap_behind(s, open).size(), valid ? "" : fmt::format("{} ", not_valid_mark));
}

std::string with_exceptions(std::string_view sql) {
  const std::string_view mark = find_mark(sql, not_valid_mark);
  return mark.empty() ? "" : std::string{sql}.insert(static_cast<size_t>(mark.data() - sql.data()), exceptions_mark);
}

bool has_check_exceptions(const Table& table) {
  return std::ranges::any_of(descriptor_of(table).checks, &TableDescriptor::Check::has_exceptions);
}

std::string with_row_type(std::string_view create, std::string_view type) {
  const ParsedStatement s = parse_statement(create);
  return with_mark_behind(s, element_list(s).first - 1, row_type_begin, type);
}

std::string with_population(std::string_view create, bool is_populated) {
  const ParsedStatement s = parse_statement(create);
  return with_mark_behind(s, element_list(s).first - 1, populated_begin, is_populated ? "" : "no");
}

TableDescriptor::ForeignKey decode_foreign_key(std::string_view text) {
  const TableDescriptor table = TableDescriptor::decode(fmt::format("(FOREIGN KEY {})", text));
  return table.foreign_keys.empty() ? TableDescriptor::ForeignKey{} : table.foreign_keys.front();
}

}  // namespace ddb::sql
