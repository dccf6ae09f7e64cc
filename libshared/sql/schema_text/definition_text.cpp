#include "sql/schema_text/definition_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/type_orders.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

bool belongs_to_word(char c) {
  return is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z') || c == '_' || c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

/// True if the end of `left` and the start of `right` would be read as one word.
bool form_one_word(std::string_view left, std::string_view right) {
  return !left.empty() && !right.empty() && belongs_to_word(left.back()) && belongs_to_word(right.front());
}

bool adds_element(const ParsedStatement& s) { return s.is(0, "ALTER") && s.is(s.head.name.last, "ADD"); }
bool creates_table(const ParsedStatement& s) { return s.is(s.head.temporary ? 2 : 1, "TABLE") && s.is(0, "CREATE"); }

TokenSpan without_direction(const ParsedStatement& s, TokenSpan term) {
  return {term.first, term.last - (term.last > term.first + 1 && s.is_any(term.last - 1, {"ASC", "DESC"}) ? 1 : 0)};
}

/// The items within the parentheses that open at this token.
std::vector<TokenSpan> items_from(const ParsedStatement& s, size_t open) {
  DDB_ASSERT(s.symbol(open, "("));
  return split_row(s, {open + 1, skip_parentheses(s, open, s.tokens.size()) - 1});
}

size_t parent_token(const ParsedStatement& s, const TableDescriptor::ForeignKey& key) {
  return find_word(s, {key.body, key.tokens.last}, "REFERENCES") + 1;
}

TokenSpan default_clause(const TableDescriptor::Column& column) {
  return column.default_value.empty() ? TokenSpan{} : TokenSpan{column.default_value.first - 1, column.default_value.last};
}

TokenSpan first_not_null(const TableDescriptor::Column& column) {
  return column.not_nulls.empty() ? TokenSpan{} : column.not_nulls.front();
}

}  // namespace

/// Where the parts of a definition stand, and what has been put in their places.
class DefinitionText::Layout {
 public:
  /// `known`: the descriptor of the text, or nullptr.
  Layout(std::string_view create, const TableDescriptor* known)
      : s_{parse_statement(create)}, list_{adds_element(s_) ? s_.head.added : element_list(s_)}, edits_{create}, table_{known} {}

  const ParsedStatement& statement() const { return s_; }
  /// The columns and constraints of a table, or the keys of an index.
  TokenSpan list() const { return list_; }
  const std::vector<TokenSpan>& elements() {
    if (elements_.empty()) elements_ = split_row(s_, list_);
    return elements_;
  }
  const TableDescriptor& table() {
    if (table_ != nullptr) return *table_;
    if (creates_table(s_) || adds_element(s_)) decoded_ = TableDescriptor::decode(s_, list_);
    return *(table_ = &decoded_);
  }

  bool is_changed() const { return !edits_.empty(); }
  std::string print() { return edits_.apply(); }
  /// With the spaces and comments behind the span.
  std::string print(TokenSpan span) { return edits_.apply(begin_of(span.first), begin_of(span.last)); }

  /// `part` is a view into the text. The new one gets spaces where it would join its neighbours, as TRUE would in DEFAULT't'.
  void replace(std::string_view part, std::string sql) {
    const auto begin = static_cast<size_t>(part.data() - s_.text.data());
    DDB_ASSERT(begin <= s_.text.size() && part.size() <= s_.text.size() - begin);
    const std::string_view left = s_.text.substr(0, begin), right = s_.text.substr(begin + part.size());
    if (form_one_word(sql.empty() ? left : std::string_view{sql}, right)) sql += ' ';
    if (form_one_word(left, sql)) sql.insert(0, " ");
    edits_.replace(begin, begin + part.size(), std::move(sql));
  }
  void replace(TokenSpan span, std::string sql) { replace(s_.cut(span), std::move(sql)); }
  /// These also replace the spaces and comments on one side of the span, which may be empty.
  void replace_with_gap_before(TokenSpan span, std::string sql) {
    replace(between(end_of(span.first - 1), end_of(span.last - 1)), std::move(sql));
  }
  void replace_with_gap_behind(TokenSpan span, std::string sql) {
    replace(between(begin_of(span.first), begin_of(span.last)), std::move(sql));
  }
  void insert_before(size_t token, std::string sql) { replace(between(begin_of(token), begin_of(token)), std::move(sql)); }
  void insert_behind(size_t token, std::string sql) { replace(between(end_of(token), end_of(token)), std::move(sql)); }
  void rename(size_t token, std::string_view name) {
    if (token < s_.tokens.size()) replace(s_.at(token), quote_name(name));  // SQLite may not have seen the statement yet
  }
  void drop(TokenSpan span) {
    if (!span.empty()) replace_with_gap_before(span, "");
  }

  /// Drops a clause of the column, if it has one, and puts another behind its type.
  void restate(const TableDescriptor::Column& column, TokenSpan old, const std::string& clause) {
    if (!old.empty() && old.first == column.type.last) return replace_with_gap_before(old, " " + clause);
    drop(old);
    insert_behind(column.type.last - 1, " " + clause);
  }

  /// Constraints of the table need no commas between them, so an element keeps its comma until all of it is gone.
  void remove_constraint(TokenSpan constraint, bool keeps_gap) {
    if (s_.is(constraint.last, "ON") && s_.is(constraint.last + 1, "CONFLICT"))
      constraint.last += 3;  // SQLite ignores that of a CHECK
    keeps_gap ? replace(constraint, "") : drop(constraint);
    const TokenSpan element = *std::ranges::upper_bound(elements(), constraint.first, {}, &TokenSpan::last);
    const size_t removed = removed_tokens_[element.first] += constraint.last - constraint.first, comma = element.first - 1;
    if (removed < element.last - element.first || !s_.symbol(comma, ",")) return;
    keeps_gap ? edits_.replace(begin_of(comma), begin_of(comma + 1), "") : edits_.replace(end_of(comma - 1), end_of(comma), "");
  }

  /// The tokens of a view that ParsedStatement::cut() has returned.
  TokenSpan tokens_of(std::string_view part) const {
    const auto token_from = [&](const char* place) {
      const auto offset = static_cast<size_t>(place - s_.text.data());
      return static_cast<size_t>(std::ranges::lower_bound(s_.tokens, offset, {}, &Token::offset) - s_.tokens.begin());
    };
    return {token_from(part.data()), token_from(part.data() + part.size())};
  }
  std::string_view text_behind(size_t token) const { return s_.text.substr(end_of(token)); }

 private:
  size_t begin_of(size_t token) const { return token < s_.tokens.size() ? s_.tokens[token].offset : s_.tokens.back().end(); }
  size_t end_of(size_t token) const { return s_.tokens.at(token).end(); }
  std::string_view between(size_t begin, size_t end) const { return s_.text.substr(begin, end - begin); }

  ParsedStatement s_;
  TokenSpan list_;
  Edits edits_;
  const TableDescriptor* table_;
  TableDescriptor decoded_;
  std::vector<TokenSpan> elements_;
  std::map<size_t, size_t> removed_tokens_;  // by the first token of their element
};

DefinitionText::DefinitionText(std::string_view create) : layout_{std::make_unique<Layout>(create, nullptr)} {}
DefinitionText::DefinitionText(std::string_view create, const TableDescriptor& declared)
    : layout_{std::make_unique<Layout>(create, &declared)} {}
DefinitionText::DefinitionText(DefinitionText&& other) noexcept = default;
DefinitionText& DefinitionText::operator=(DefinitionText&& other) noexcept = default;
DefinitionText::~DefinitionText() = default;

const ParsedStatement& DefinitionText::statement() const { return layout().statement(); }
bool DefinitionText::is_changed() const { return layout().is_changed(); }
std::string DefinitionText::print() const { return layout().print(); }

void DefinitionText::rename(std::string_view name) { layout().rename(statement().head.name.last - 1, name); }

void DefinitionText::make_permanent() {
  if (statement().head.temporary) layout().replace(statement().at(1), "");
}

void DefinitionText::make_unconditional() {
  const Head& head = statement().head;
  if (head.is_conditional && !head.name.empty()) layout().replace(TokenSpan{head.name.first - 3, head.name.first}, "");
}

std::vector<DefinitionText::KeyPart> DefinitionText::key_parts() const {
  const ParsedStatement& s = statement();
  std::vector<TokenSpan> terms;
  if (s.head.tag == "CREATE INDEX") terms = layout().elements();
  if (creates_table(s))
    for (const TableDescriptor::Key& key : layout().table().keys) terms.append_range(key.terms);
  std::vector<KeyPart> parts;
  for (const TokenSpan whole : terms) {
    if (whole.empty()) continue;
    const TokenSpan term = without_direction(s, whole);
    parts.push_back({s.cut(term), s.is(term.last - 2, "COLLATE") ? s.name(term.last - 1) : "",
                     unescaped_from_mark(mark_text(gap_behind(s, term.last - 1), key_order_begin).value_or(""))});
  }
  return parts;
}

void DefinitionText::hide_collation(const KeyPart& part) {
  DDB_ASSERT(!part.collation.empty());
  const size_t last = layout().tokens_of(part.sql).last;
  layout().replace(TokenSpan{last - 2, last}, fmt::format("{}{}{}", key_order_begin, escaped_for_mark(part.collation), mark_end));
}

void DefinitionText::restore_collation(const KeyPart& part) {
  DDB_ASSERT(!part.hidden_collation.empty());
  const std::string_view gap = gap_behind(statement(), layout().tokens_of(part.sql).last - 1);
  layout().replace(find_mark(gap, key_order_begin), "COLLATE " + quote_name(part.hidden_collation));
}

const TableDescriptor& TableText::declared() const { return layout().table(); }
std::string TableText::print(const Column& column) const { return layout().print(column.tokens); }

void TableText::add_column(std::string_view sql) {
  DDB_ASSERT(!declared().columns.empty());
  layout().insert_behind(declared().columns.back().tokens.last - 1, fmt::format(", {}", sql));
}

void TableText::set_options(std::string_view options) {
  layout().replace(layout().text_behind(layout().list().last), options.empty() ? "" : fmt::format(" {}", options));
}

void TableText::set_type(const Column& column, std::string_view type) {
  const ParsedStatement& s = statement();
  const std::string_view domain = find_domain_clause(s, column.name);
  // The mark may be all that separates the name from the type. An empty replacement then leaves a space.
  if (!domain.empty()) layout().replace(domain, "");
  if (column.type.empty()) layout().insert_behind(column.tokens.first, fmt::format(" {}", type));
  else layout().replace(column.type, std::string{type});
  const size_t order = column.collate_clause.first + 1;
  if (s.is(order, "decimal") || (s.is(column.type.first, "citext") && s.is(order, "NOCASE")))
    layout().drop(column.collate_clause);
}

void TableText::prevent_rowid(const Column& column) {
  if (!column.type.empty() && statement().is(column.type.first, "INTEGER"))
    layout().replace(statement().at(column.type.first), "INT");
}

void TableText::set_default(const Column& column, std::string_view value) {
  layout().restate(column, default_clause(column), fmt::format("DEFAULT {}", value));
}

void TableText::drop_default(const Column& column) { layout().drop(default_clause(column)); }

void TableText::set_not_null(const Column& column, std::string_view on_conflict) {
  layout().restate(column, first_not_null(column), on_conflict.empty() ? "NOT NULL" : fmt::format("NOT NULL {}", on_conflict));
}

void TableText::append_not_null(const Column& column) { layout().insert_behind(column.tokens.last - 1, " NOT NULL"); }
void TableText::drop_not_null(const Column& column) { layout().drop(first_not_null(column)); }

bool TableText::drop_named_not_null(std::string_view name) {
  const ParsedStatement& s = statement();
  for (const Column& column : declared().columns)
    for (const TokenSpan clause : column.not_nulls)
      if (s.is(clause.first, "CONSTRAINT") && same_name(s.name(clause.first + 1), name)) return layout().drop(clause), true;
  return false;
}

void TableText::make_stored(const Column& column) {
  const size_t word = column.generation_tokens.last + 1;
  layout().replace_with_gap_before({word, word + (statement().is(word, "VIRTUAL") ? 1 : 0)}, " STORED");
}

std::vector<TableText::Clause> TableText::clauses() const {
  const ParsedStatement& s = statement();
  const std::vector<Column>& columns = declared().columns;
  const auto column_at = [&](size_t token) {
    const auto found = std::ranges::upper_bound(columns, token, {}, [](const Column& one) { return one.tokens.last; });
    return found == columns.end() ? nullptr : &*found;
  };
  std::vector<Clause> all;
  const auto add_collation = [&](size_t i) {
    all.push_back({Clause::Kind::collation, column_at(i), s.cut({i, i + 2}), s.at(i + 1)});
  };
  for (const Column& column : columns) {
    for (const Clause& one : {default_of(column), generation_of(column)})
      if (!one.sql.empty()) all.push_back(one);
    const TokenSpan span = column.tokens;
    for (size_t i = find_word(s, span, "COLLATE"); i + 1 < span.last; i = find_word(s, {i + 2, span.last}, "COLLATE"))
      add_collation(i);
  }
  for (const TableDescriptor::Check& check : declared().checks)
    all.push_back({Clause::Kind::check, column_at(check.body), s.cut({check.body, check.tokens.last}),
                   s.cut({check.body + 1, check.tokens.last})});
  for (const TableDescriptor::Key& key : declared().keys)
    for (const TokenSpan term : key.terms)  // which may be in parentheses
      for (size_t i = term.first; i + 1 < term.last; ++i)
        if (s.is(i, "COLLATE")) add_collation(i);
  std::ranges::sort(all, {}, [](const Clause& one) { return one.sql.data(); });
  return all;
}

TableText::Clause TableText::default_of(const Column& column) const {
  return {Clause::Kind::default_value, &column, statement().cut(default_clause(column)), statement().cut(column.default_value)};
}

/// [GENERATED ALWAYS] AS (value) [STORED | VIRTUAL]
TableText::Clause TableText::generation_of(const Column& column) const {
  if (column.generation.empty()) return {Clause::Kind::generation, &column};
  const ParsedStatement& s = statement();
  const TokenSpan value{column.generation_tokens.first - 1, column.generation_tokens.last + 1};
  const bool says_always = value.first >= column.type.last + 3 && s.is(value.first - 2, "ALWAYS");
  const TokenSpan whole{value.first - (says_always ? 3 : 1), value.last + (s.is_any(value.last, {"STORED", "VIRTUAL"}) ? 1 : 0)};
  return {Clause::Kind::generation, &column, s.cut(whole), s.cut(value)};
}

void TableText::set_value(const Clause& clause, std::string_view value) {
  DDB_ASSERT(!clause.sql.empty());
  layout().replace(clause.value, std::string{value});
}

void TableText::replace(const Clause& clause, std::string_view sql) {
  DDB_ASSERT(!clause.sql.empty());
  layout().replace(clause.sql, std::string{sql});
}

void TableText::add_constraint(std::string_view sql) { layout().insert_before(layout().list().last, fmt::format(", {}", sql)); }
void TableText::drop_constraint(const Constraint& constraint) { layout().remove_constraint(constraint.tokens, false); }
void TableText::omit_constraint(const Constraint& constraint) { layout().remove_constraint(constraint.tokens, true); }

void TableText::rename_constraint(const Constraint& constraint, std::string_view name) {
  if (constraint.body > constraint.tokens.first) layout().rename(constraint.body - 1, name);
  else layout().insert_before(constraint.body, fmt::format("CONSTRAINT {} ", quote_name(name)));
}

void TableText::omit_name(const Constraint& constraint) {
  if (constraint.body > constraint.tokens.first) layout().replace(TokenSpan{constraint.tokens.first, constraint.body}, "");
}

void TableText::set_condition(const TableDescriptor::Check& check, std::string_view condition) {
  layout().replace_with_gap_behind(check.condition, std::string{condition});
}

void TableText::enclose_condition(const TableDescriptor::Check& check, std::string_view before, std::string_view behind) {
  layout().insert_behind(check.condition.first - 1, std::string{before});
  layout().insert_before(check.condition.last, std::string{behind});
}

void TableText::set_deferral(const TableDescriptor::ForeignKey& key, bool deferrable, bool deferred) {
  layout().replace_with_gap_before(key.deferral, deferred ? " DEFERRABLE INITIALLY DEFERRED" : deferrable ? " DEFERRABLE" : "");
}

void TableText::demote_primary_key() {
  const size_t body = declared().primary_key().body;
  layout().replace(TokenSpan{body, body + (statement().is_any(body + 2, {"ASC", "DESC"}) ? 3 : 2)}, "UNIQUE");
}

void TableText::set_key_order(std::string_view column, std::string_view order) {
  const ParsedStatement& s = statement();
  const std::string ordered = quote_name(column) + (order.empty() ? "" : " COLLATE " + quote_name(order));
  for (const TableDescriptor::Key& key : declared().keys) {
    if (key.terms.empty() && !order.empty() && !key.columns.empty() && same_name(key.columns.front(), column)) {
      omit_constraint(key);
      add_constraint(fmt::format("{}{} ({}){}{}", key.name.empty() ? "" : "CONSTRAINT " + quote_name(key.name) + " ",
                                 key.primary ? "PRIMARY KEY" : "UNIQUE", ordered, key.conflict_clause.empty() ? "" : " ",
                                 s.cut(key.conflict_clause)));
    }
    for (const TokenSpan term : key.terms) {
      if (term.empty() || !same_name(s.name(term.first), column)) continue;
      const bool is_collated = term.first + 2 < term.last && s.is(term.first + 1, "COLLATE");
      const bool has_order = is_collated && find_type_order(s.name(term.first + 2)) != nullptr;
      if (has_order || !order.empty()) layout().replace(TokenSpan{term.first, term.first + (is_collated ? 3 : 1)}, ordered);
    }
  }
}

void TableText::rename_column(const Constraint& key, size_t place, std::string_view name) {
  const size_t open = key.body + (statement().is(key.body, "UNIQUE") ? 1 : 2);
  layout().rename(items_from(statement(), open).at(place).first, name);
}

void TableText::rename_parent(const TableDescriptor::ForeignKey& key, std::string_view name) {
  layout().rename(parent_token(statement(), key), name);
}

void TableText::rename_parent_column(const TableDescriptor::ForeignKey& key, size_t place, std::string_view name) {
  layout().rename(items_from(statement(), parent_token(statement(), key) + 1).at(place).first, name);
}

void IndexText::set_expression(size_t place, std::string_view sql) {
  layout().replace(without_direction(statement(), layout().elements().at(place)), std::string{sql});
}

void IndexText::set_key(size_t place, std::string_view sql) { layout().replace(layout().elements().at(place), std::string{sql}); }

void IndexText::set_where(std::string_view condition) {
  const size_t keyword = layout().list().last + 1;
  DDB_ASSERT(statement().is(keyword, "WHERE"));
  layout().replace(TokenSpan{keyword + 1, statement().tokens.size()}, std::string{condition});
}

}  // namespace ddb::sql
