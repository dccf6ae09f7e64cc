// Recognizes statements by key. SQLite has accepted their texts, so whatever is not understood here only means the ordinary path.
#include <sqlite3.h>

#include <algorithm>
#include <charconv>

#include "sql/execute/by_key.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/token_cursor.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

/// Each function is false if the statement has no form of by_key.hpp.
class ByKey::Parser : TokenCursor {
 public:
  Parser(const ParsedStatement& s, std::string_view alias, ByKey& plan)
      : TokenCursor{s, {}},
        plan_{plan},
        table_{plan.table_},
        alias_{alias},
        edits_{s.text},
        own_parameters_{parameter_names(s).size()} {
    number_parameters(s, edits_);
  }

  bool select(TokenSpan results, TokenSpan where) {
    const size_t limit = find_word(s_, where, "LIMIT");
    if (!read_results(results) || !read_key({where.first, limit})) return false;
    if (limit == where.last) return true;
    // PostgreSQL's clients have ifnull(?1, -1). A NULL is left to SQLite anyway.
    const bool is_nullable =
        s_.is(limit + 1, "ifnull") && s_.symbol(limit + 4, ",") && skip_parentheses(s_, limit + 2, where.last) == where.last;
    enter(is_nullable ? TokenSpan{limit + 3, limit + 4} : TokenSpan{limit + 1, where.last});
    plan_.limit_ = operand();
    return plan_.limit_ && !more();
  }

  bool change(sqlite3* db) {
    const DmlHead& head = s_.head.dml;
    const StatementKind kind = s_.head.kind;
    if (kind != StatementKind::insert && !read_key(head.where)) return false;
    if (!head.returning.empty() && !read_results(head.returning)) return false;
    // SQLite 3.40 returns 2.0 as 2 there, and a statement is not to have two answers (BK1).
    if (std::ranges::any_of(plan_.results_, [&](size_t i) { return table_.columns[i].affinity == Affinity::real; })) return false;
    if (kind == StatementKind::erase) return true;
    expressions_.resize(table_.columns.size());
    if (kind == StatementKind::update ? !read_assignments(head.set) : !read_values(head) || !read_defaults(db)) return false;
    for (size_t i = 0; i < expressions_.size(); ++i)
      if (!expressions_[i].empty()) plan_.assigned_.push_back(i);
    std::ranges::stable_partition(plan_.assigned_, [&](size_t i) { return table_.columns[i].id != table_.rowid_alias; });
    std::string text;
    for (const size_t position : plan_.assigned_) text += (text.empty() ? "SELECT " : ", ") + expressions_[position];
    auto query = Query::prepare(db, text, true);
    if (!query) return false;
    plan_.expressions_ = *std::move(query);
    return true;
  }

 private:
  void enter(TokenSpan span) { at_ = span.first, last_ = span.last; }
  bool at_identifier() const { return more() && s_.is_identifier(at_); }
  bool at_constant() const { return word("NULL") || word("CURRENT_TIMESTAMP") || word("CURRENT_DATE") || word("CURRENT_TIME"); }
  bool at_qualifier() const { return at_identifier() && more(2) && s_.symbol(at_ + 1, ".") && same_name(s_.name(at_), alias_); }

  /// [alias.]name, as its position.
  std::optional<size_t> column() {
    if (at_qualifier()) at_ += 2;
    const Column* const found = at_identifier() && !at_constant() ? table_.find_column(s_.name(at_++)) : nullptr;
    if (found == nullptr || found->generated != Generated::no) return std::nullopt;
    return table_.position(found->id);
  }

  std::optional<Operand> operand() {
    if (!more()) return std::nullopt;
    const Token& token = s_.tokens[at_++];
    if (token.kind == TokenKind::parameter) {
      const std::string numbered = edits_.apply(token.offset, token.end());
      Operand out;
      const char* const end = numbered.data() + numbered.size();
      return std::from_chars(numbered.data() + 1, end, out.parameter).ptr == end ? std::optional{out} : std::nullopt;
    }
    auto value = literal(s_, {at_ - 1, at_}, [](std::string_view) { return 0.0; });
    if (!value || std::holds_alternative<double>(*value)) return std::nullopt;
    return Operand{.literal = *std::move(value)};
  }

  bool read_results(TokenSpan span) {
    enter(span);
    do {
      if (at_qualifier() && s_.symbol(at_ + 2, "*")) at_ += 2;
      if (accept_symbol("*")) {
        for (size_t i = 0; i < table_.columns.size(); ++i) plan_.results_.push_back(i);
        continue;
      }
      const auto position = column();
      if (!position) return false;
      plan_.results_.push_back(*position);
      if (accept("AS")) ++at_;
    } while (accept_symbol(","));
    return !more() && std::ranges::all_of(plan_.results_, [&](size_t i) { return table_.columns[i].generated == Generated::no; });
  }

  /// Each column of the key once, and nothing else.
  bool read_key(TokenSpan where) {
    const std::vector<KeyColumn>& parts = table_.key_columns();
    std::vector<std::optional<Operand>> operands(parts.size());
    enter(where);
    do {
      const auto position = column();
      if (!position || !accept_symbol("=")) return false;
      const Column& compared = table_.columns[*position];
      const auto part = std::ranges::find(parts, compared.id, &KeyColumn::column);
      if (part == parts.end() || part->collation != Collation::binary || compared.collation != Collation::binary)
        return false;  // BI4
      std::optional<Operand>& slot = operands[static_cast<size_t>(part - parts.begin())];
      if (slot) return false;
      slot = operand();
      if (!slot) return false;
    } while (accept("AND"));
    for (std::optional<Operand>& one : operands) {
      if (!one) return false;
      plan_.key_.push_back(*std::move(one));
    }
    return !more();
  }

  bool read_assignments(TokenSpan set) {
    return std::ranges::all_of(split_row(s_, set), [&](TokenSpan part) {
      enter(part);
      const auto position = column();
      const auto is_it = [&](const KeyColumn& key) { return key.column == table_.columns[*position].id; };
      return position && std::ranges::none_of(table_.key_columns(), is_it) && accept_symbol("=") && read_expression(*position);
    });
  }

  bool read_values(const DmlHead& head) {
    const std::vector<TokenSpan> parts = split_row(s_, head.rows.front());
    if (head.rows.front().last + 1 != head.source.last) return false;
    if (parts.size() != (head.has_columns ? head.column_names.size() : table_.columns.size())) return false;
    for (size_t i = 0; i < parts.size(); ++i) {
      const Column* const named = head.has_columns ? table_.find_column(head.column_names[i]) : &table_.columns[i];
      enter(parts[i]);
      if (named == nullptr || !read_expression(table_.position(named->id))) return false;
    }
    return true;
  }

  /// From the stage, because sessions have their own words for them (SessionOptions::table_text).
  bool read_defaults(sqlite3* db) {
    const auto takes_default = [&](size_t i) {
      return expressions_[i].empty() && !table_.columns[i].default_sql.empty() && table_.columns[i].id != table_.rowid_alias;
    };
    size_t i = 0;
    while (i < expressions_.size() && !takes_default(i)) ++i;
    if (i == expressions_.size()) return true;
    constexpr int default_field = 4;
    const auto columns = Query::prepare(db, "PRAGMA main.table_info(" + quote_name(stage_name(table_.name)) + ")");
    for (i = 0; columns && i < expressions_.size() && columns->step() == SQLITE_ROW; ++i)
      if (takes_default(i)) expressions_[i] = "(" + columns->text(default_field) + ")";
    return i == expressions_.size();
  }

  /// The rest of the span. Columns become parameters, which have no affinity and no collation: so nothing in it may compare.
  bool read_expression(size_t position) {
    const size_t first = at_;
    if (!more() || !expressions_[position].empty()) return false;
    while (more()) {
      const size_t from = at_;
      if (pass_constant_or_call()) continue;
      const auto read = s_.head.kind == StatementKind::update && (at_qualifier() || !at_keyword()) ? column() : std::nullopt;
      if (!read) return false;
      plan_.read_.push_back(*read);
      edits_.replace(s_.tokens[from].offset, s_.tokens[at_ - 1].end(),
                     " ?" + std::to_string(own_parameters_ + plan_.read_.size()) + " ");
    }
    expressions_[position] = edits_.apply(s_.tokens[first].offset, s_.tokens[last_ - 1].end());
    return true;
  }

  bool at_keyword() const { return sqlite3_keyword_check(s_.at(at_).data(), static_cast<int>(s_.at(at_).size())) != 0; }

  /// Passes a token that means the same in any statement.
  bool pass_constant_or_call() {
    bool passes = true;
    if (s_.tokens[at_].kind == TokenKind::symbol) {
      passes = symbol("||") || (s_.at(at_).size() == 1 && std::string_view{"+-*/%(),"}.contains(s_.at(at_)));
    } else if (accept("AS")) {  // and the type of a CAST
      passes = at_name();
    } else if (at_identifier() && !at_constant() && !word("NOT") && !word("CAST")) {
      const std::string name = to_lower(s_.name(at_));
      const bool truth = (word("TRUE") || word("FALSE")) && table_.find_column(name) == nullptr;
      passes = truth || (s_.symbol(at_ + 1, "(") && !at_keyword() && name != "min" && name != "max" && name != "nullif");
    }
    at_ += passes ? 1 : 0;
    return passes;
  }

  ByKey& plan_;
  const Table& table_;
  const std::string_view alias_;
  Edits edits_;
  const size_t own_parameters_;
  std::vector<std::string> expressions_;  // by the position of their column; empty: it has none
};

std::unique_ptr<ByKey> ByKey::of(const ParsedStatement& s, const Schema& schema, sqlite3* db) {
  const TokenSpan all{0, s.tokens.size()};
  if (s.head.kind == StatementKind::select) {
    const size_t from = find_word(s, all, "FROM");
    const size_t where = find_word(s, all, "WHERE");
    const bool plain = where == from + 2 || where == from + 3 || (where == from + 4 && s.is(from + 2, "AS"));
    const bool named = s.is(0, "SELECT") && plain && s.is_identifier(from + 1) && s.is_identifier(where - 1) && where < all.last;
    const Table* const table = named ? schema.find_table(s.name(from + 1)) : nullptr;
    if (table == nullptr || table->text) return nullptr;
    auto plan = std::make_unique<ByKey>(*table);
    return Parser{s, s.name(where - 1), *plan}.select({1, from}, {where + 1, all.last}) ? std::move(plan) : nullptr;
  }
  const DmlHead& head = s.head.dml;
  const bool one_row = s.head.kind == StatementKind::insert
                           ? head.rows.size() == 1 && head.upsert.empty()
                           : (s.head.kind == StatementKind::update || s.head.kind == StatementKind::erase) && !head.where.empty();
  const bool plain = head.with.empty() && head.on_conflict == OnConflict::none && head.from.empty() && head.order_limit.empty() &&
                     head.indexed_clause.empty();
  const Table* const table = one_row && plain ? schema.find_table(head.table) : nullptr;
  if (table == nullptr || !has_plain_stage(*table, schema)) return nullptr;
  auto plan = std::make_unique<ByKey>(*table);
  return Parser{s, head.alias.empty() ? head.table : head.alias, *plan}.change(db) ? std::move(plan) : nullptr;
}

}  // namespace ddb::sql
