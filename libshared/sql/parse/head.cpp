#include "sql/parse/head.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/token_cursor.hpp"

namespace ddb::sql {

std::string_view ParsedStatement::cut(TokenSpan span) const {
  if (span.empty()) return {};
  const size_t begin = tokens[span.first].offset;
  return text.substr(begin, tokens[span.last - 1].end() - begin);
}

bool ParsedStatement::is(size_t token, std::string_view keyword) const {
  return token < tokens.size() && tokens[token].size == keyword.size() && tokens[token].kind == TokenKind::word && equal_nocase(at(token), keyword);
}

bool ParsedStatement::symbol(size_t token, std::string_view wanted) const {
  return token < tokens.size() && tokens[token].kind == TokenKind::symbol && at(token) == wanted;
}

bool ParsedStatement::is_name(size_t token) const {
  if (token >= tokens.size()) return false;
  const TokenKind kind = tokens[token].kind;
  return kind == TokenKind::word || kind == TokenKind::quoted || kind == TokenKind::string;
}

bool ParsedStatement::is_identifier(size_t token) const {
  return is_name(token) && tokens[token].kind != TokenKind::string;
}

bool ParsedStatement::is_any(size_t token, std::initializer_list<std::string_view> words) const {
  const std::string_view own = at(token);  // with its quotes, if it has any
  for (const std::string_view word : words)
    if (word.size() == own.size() && equal_nocase(word, own)) return true;
  return false;
}

bool ParsedStatement::contains(TokenSpan span, std::string_view word) const {
  for (size_t i = span.first; i < std::min(span.last, tokens.size()); ++i)
    if (tokens[i].size == word.size() && equal_nocase(at(i), word)) return true;
  return false;
}

const SyntaxTree& ParsedStatement::tree() const {
  if (!parsed_tree) parsed_tree = std::make_shared<SyntaxTree>(*this);
  return *parsed_tree;
}

bool begins_with_word(std::string_view text, std::string_view keyword) {
  const Token first = Lexer{text}.next();
  return equal_nocase(text.substr(first.offset, first.size), keyword);
}

size_t skip_parentheses(const ParsedStatement& statement, size_t open, size_t last) {
  size_t depth = 0;
  for (size_t i = open; i < last; ++i) {
    if (statement.symbol(i, "(")) ++depth;
    if (statement.symbol(i, ")") && --depth == 0) return i + 1;
  }
  return last;
}

size_t find_word(const ParsedStatement& statement, TokenSpan span, std::string_view keyword) {
  for (size_t i = span.first; i < span.last; ++i) {
    if (statement.is(i, keyword)) return i;
    if (statement.symbol(i, "(")) i = skip_parentheses(statement, i, span.last) - 1;
  }
  return span.last;
}

std::vector<TokenSpan> split_row(const ParsedStatement& s, TokenSpan row) {
  std::vector<TokenSpan> parts;
  size_t first = row.first;
  for (size_t i = row.first; i < row.last; ++i) {
    if (s.symbol(i, "(")) i = skip_parentheses(s, i, row.last) - 1;
    if (!s.symbol(i, ",")) continue;
    parts.push_back({first, i});
    first = i + 1;
  }
  parts.push_back({first, row.last});
  return parts;
}

namespace {

class HeadParser : TokenCursor {
 public:
  using TokenCursor::TokenCursor;

  Head parse() {
    if (!more()) return head_;
    head_.tag = upper();
    if (accept("EXPLAIN")) {
      head_.kind = StatementKind::explain;
      head_.explains_plan = accept("QUERY") && accept("PLAN");
      head_.explained = at_;
    } else if (word("SELECT") || word("VALUES")) {
      select();
    } else if (word("WITH")) {
      with();
    } else if (word("INSERT") || word("REPLACE") || word("UPDATE") || word("DELETE")) {
      dml();
    } else if (word("CREATE") || word("DROP") || word("ALTER")) {
      ddl();
    } else if (accept("PRAGMA")) {
      pragma();
    } else if (word("ANALYZE") || word("REINDEX")) {
      head_.kind = StatementKind::analyze;
    } else {
      transaction();
    }
    return std::move(head_);
  }

 private:
  void select() {
    head_.kind = StatementKind::select;
    head_.tag = "SELECT";
  }

  /// Common table expressions: the verb is the first of these words outside parentheses.
  void with() {
    head_.dml.with.first = at_++;
    for (; at_ < last_; ++at_) {
      if (symbol("(")) at_ = skip_parentheses(s_, at_, last_) - 1;
      if (word("SELECT") || word("VALUES")) return select();
      const bool replace = word("REPLACE") && at_ + 1 < last_ && s_.is(at_ + 1, "INTO");
      if (replace || word("INSERT") || word("UPDATE") || word("DELETE")) break;
    }
    if (at_ >= last_) return select();  // SQLite words the error
    head_.dml.with.last = at_;
    dml();
  }

  void dml() {
    DmlHead& d = head_.dml;
    d.verb = at_++;
    if (s_.is(d.verb, "REPLACE")) d.on_conflict = OnConflict::replace;
    if (word("OR") && at_ + 1 < last_) {
      ++at_;
      d.on_conflict = conflict_word();
    }
    if (s_.is(d.verb, "UPDATE")) return update();
    if (s_.is(d.verb, "DELETE")) return erase();
    insert();
  }

  OnConflict conflict_word() {
    static constexpr std::array<std::pair<std::string_view, OnConflict>, 5> words{{
        {"REPLACE", OnConflict::replace},
        {"IGNORE", OnConflict::ignore},
        {"FAIL", OnConflict::fail},
        {"ROLLBACK", OnConflict::rollback},
        {"ABORT", OnConflict::abort},
    }};
    for (const auto& [text, on_conflict] : words) {
      if (accept(text)) return on_conflict;
    }
    return OnConflict::none;
  }

  /// [schema.]name [AS alias] [INDEXED BY name | NOT INDEXED]
  void target() {
    DmlHead& d = head_.dml;
    d.target = qualified_name(d.schema, d.table);
    if (word("AS") && at_ + 1 < last_) {
      d.alias_clause = {at_, at_ + 2};
      d.alias = s_.name(at_ + 1);
      at_ += 2;
    }
    const size_t indexed = at_;
    if (word("INDEXED") && at_ + 2 < last_) at_ += 3;
    if (word("NOT") && at_ + 1 < last_ && s_.is(at_ + 1, "INDEXED")) at_ += 2;
    d.indexed_clause = {indexed, at_};
  }

  TokenSpan qualified_name(std::string& schema, std::string& name) {
    const size_t first = at_;
    if (!at_name()) return {};
    name = s_.name(at_++);
    if (symbol(".") && at_ + 1 < last_ && s_.is_name(at_ + 1)) {
      schema = std::exchange(name, s_.name(at_ + 1));
      at_ += 2;
    }
    return {first, at_};
  }

  void insert() {
    DmlHead& d = head_.dml;
    head_.kind = StatementKind::insert;
    head_.tag = "INSERT";
    if (!accept("INTO")) return;
    target();
    if (symbol("(")) {
      const size_t close = skip_parentheses(s_, at_, last_);
      d.has_columns = true;
      d.columns = {at_ + 1, close - 1};
      for (size_t i = d.columns.first; i < d.columns.last; i += 2) d.column_names.push_back(s_.name(i));
      at_ = close;
    }
    if (word("DEFAULT")) {
      d.default_values = true;
      d.source = {at_, std::min(at_ + 2, last_)};
      at_ = d.source.last;
    }
    clauses_of_insert();
  }

  /// The source up to ON CONFLICT, RETURNING or the end.
  void clauses_of_insert() {
    DmlHead& d = head_.dml;
    d.returning = behind("RETURNING");
    if (!d.default_values) d.source = {at_, d.returning.first == 0 ? last_ : d.returning.first - 1};
    for (size_t i = d.source.first; i + 1 < d.source.last; ++i) {
      if (s_.symbol(i, "(")) {
        i = skip_parentheses(s_, i, d.source.last) - 1;
      } else if (s_.is(i, "ON") && s_.is(i + 1, "CONFLICT") && starts_upsert(i + 2, d.source.last)) {
        d.upsert = {i, d.source.last};
        d.source.last = i;
      }
    }
    if (!d.source.empty() && s_.is(d.source.first, "VALUES")) rows();
  }
  bool starts_upsert(size_t i, size_t last) const { return i < last && (s_.symbol(i, "(") || s_.is(i, "DO")); }

  void rows() {
    DmlHead& d = head_.dml;
    for (size_t i = d.source.first + 1; i < d.source.last; ++i) {  // ( ... ) , ( ... )
      const size_t close = skip_parentheses(s_, i, d.source.last);
      const bool closed = s_.symbol(i, "(") && s_.symbol(close - 1, ")");
      const bool comma = close == d.source.last || s_.symbol(close, ",");
      if (!closed || !comma) return d.rows.clear();  // VALUES (...) UNION ...: a SELECT
      d.rows.push_back({i + 1, close - 1});
      i = close;
    }
  }

  void update() {
    DmlHead& d = head_.dml;
    head_.kind = StatementKind::update;
    head_.tag = "UPDATE";
    target();
    clauses({{"SET", &d.set}, {"FROM", &d.from}, {"WHERE", &d.where}});
  }

  void erase() {
    DmlHead& d = head_.dml;
    head_.kind = StatementKind::erase;
    head_.tag = "DELETE";
    if (!accept("FROM")) return;
    target();
    clauses({{"WHERE", &d.where}});
  }

  /// Cuts the rest at its clauses' keywords; each runs to the next one.
  void clauses(std::vector<std::pair<std::string_view, TokenSpan*>> wanted) {
    DmlHead& d = head_.dml;
    wanted.push_back({"RETURNING", &d.returning});
    wanted.push_back({"ORDER", &d.order_limit});
    wanted.push_back({"LIMIT", &d.order_limit});
    TokenSpan* open = nullptr;
    for (size_t i = at_; i < last_; ++i) {
      if (s_.symbol(i, "(")) {
        i = skip_parentheses(s_, i, last_) - 1;
        continue;
      }
      const auto clause = std::ranges::find_if(wanted, [&](const auto& w) { return s_.is(i, w.first); });
      const bool distinct_from = i > 0 && s_.is(i, "FROM") && s_.is(i - 1, "DISTINCT");
      if (clause == wanted.end() || distinct_from || open == &d.order_limit) continue;
      if (open != nullptr) open->last = i;
      open = clause->second;
      *open = {open == &d.order_limit ? i : i + 1, last_};
    }
  }

  TokenSpan behind(std::string_view keyword) {
    const size_t i = find_word(s_, {at_, last_}, keyword);
    return i == last_ ? TokenSpan{} : TokenSpan{i + 1, last_};
  }

  void ddl() {
    head_.kind = word("CREATE") ? StatementKind::create : word("DROP") ? StatementKind::drop : StatementKind::alter;
    const std::string verb = upper();
    ++at_;
    if (accept("TEMP") || accept("TEMPORARY")) head_.temporary = true;
    if (accept("UNIQUE")) {}
    if (accept("VIRTUAL")) {}
    head_.tag = more() ? verb + " " + upper() : verb;
    at_ += more() ? 1 : 0;
    const bool if_exists = accept("IF");
    if (if_exists) {
      accept("NOT");
      accept("EXISTS");
    }
    std::string schema;
    std::string name;
    const TokenSpan span = qualified_name(schema, name);
    if (!schema.empty()) head_.object.push_back(schema);
    head_.object.push_back(name);
    if (head_.tag == "CREATE TABLE" && accept("AS")) {
      head_.create_as = {if_exists, name, span, {at_, last_}};
    }
    head_.name = span;
    head_.is_conditional = if_exists;
    if (head_.tag == "CREATE INDEX" || head_.tag == "CREATE TRIGGER") {
      at_ = find_word(s_, {at_, last_}, "ON");
      if (accept("ON")) head_.on_table = qualified_name(schema, name);
    } else if (head_.tag == "ALTER TABLE" && accept("ADD")) {
      accept("COLUMN");
      head_.added = {at_, last_};
    }
  }

  void pragma() {
    head_.kind = StatementKind::pragma;
    qualified_name(head_.pragma.schema, head_.pragma.name);
    head_.pragma.name = to_lower(head_.pragma.name);
    const bool is_enclosed = accept_symbol("(");
    head_.pragma.assigns = is_enclosed || accept_symbol("=") || accept_symbol("==");
    const bool is_whole = !head_.pragma.assigns || (pragma_value() && (!is_enclosed || accept_symbol(")")));
    if (!is_whole || more()) head_.pragma.stray = at_;
  }
  bool pragma_value() {
    const bool negative = accept_symbol("-");
    const bool is_signed = negative || accept_symbol("+");
    if (!more() || word("NULL") || (is_signed && at_name())) return false;
    const TokenKind kind = s_.tokens[at_].kind;
    if (kind == TokenKind::parameter || kind == TokenKind::symbol || kind == TokenKind::blob) return false;
    head_.pragma.value = (negative ? "-" : "") + s_.name(at_++);
    return true;
  }

  void transaction() {
    if (accept("BEGIN")) {
      head_.kind = StatementKind::begin;
    } else if (accept("COMMIT") || accept("END")) {
      head_.kind = StatementKind::commit;
      head_.tag = "COMMIT";
    } else if (accept("SAVEPOINT")) {
      head_.kind = StatementKind::savepoint;
      savepoint_name();
    } else if (accept("RELEASE")) {
      head_.kind = StatementKind::release;
      accept("SAVEPOINT");
      savepoint_name();
    } else if (accept("ROLLBACK")) {
      head_.kind = StatementKind::rollback;
      const size_t to = find_word(s_, {at_, last_}, "TO");
      if (to == last_) return;
      head_.kind = StatementKind::rollback_to;
      at_ = to + 1;
      if (word("SAVEPOINT") && at_ + 1 < last_) ++at_;
      savepoint_name();
    } else {
      head_.kind = StatementKind::other;
    }
  }
  void savepoint_name() {
    if (at_name()) head_.transaction.savepoint = s_.name(at_);
  }

  Head head_;
};

}  // namespace

Head parse_head(const ParsedStatement& statement, TokenSpan span) { return HeadParser{statement, span}.parse(); }

Head explained_head(const ParsedStatement& s) {
  return s.head.kind == StatementKind::explain ? parse_head(s, {s.head.explained, s.tokens.size()}) : s.head;
}

ParsedStatement parse_statement(std::string_view text) {
  ParsedStatement statement{.text = text, .tokens = tokenize(text), .tail = text.size(), .head = {}};
  auto& tokens = statement.tokens;
  const bool trigger = [&] {  // its body holds semicolons: it ends where the text does
    if (!statement.is(0, "CREATE")) return false;
    const size_t word = statement.is(1, "TEMP") || statement.is(1, "TEMPORARY") ? 2 : 1;
    return word < tokens.size() && statement.is(word, "TRIGGER");
  }();
  size_t count = tokens.size() - 1;
  if (trigger) {
    while (count > 0 && tokens[count - 1].kind == TokenKind::semicolon) --count;
  } else {
    const auto end = std::ranges::find(tokens, TokenKind::semicolon, &Token::kind);
    if (end != tokens.end()) {
      count = static_cast<size_t>(end - tokens.begin());
      statement.tail = end->end();
    }
  }
  tokens.resize(count);
  statement.head = parse_head(statement, {0, count});
  return statement;
}

}  // namespace ddb::sql
