#include "pg/parse/respelling.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <ranges>

#include "base/cause.hpp"
#include "pg/parse/dialect_marks.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/source_cursor.hpp"
#include "pg/parse/token_map.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

class Respeller {
 public:
  explicit Respeller(std::string_view text) : text_{text}, tokens_{scan(text)}, edits_{text} {}

  sql::Edits of_tokens(const sql::Schema& schema) {
    limited_change();
    for (size_t i = 0; i + 1 < tokens_.size(); ++i) {
      if (tokens_[i].kind != TokenKind::word) {
        lexeme(i);
      } else if (is(i, " indexed ") && is(i + 1, " by ") && schema.find_table_of_index(tokens_.name(i + 2)) != nullptr) {
        replace(i, i + 3, ""), i += 2;  // ddb chooses its indexes itself
      } else if (is(i, " in ") && at(i + 2) != "." && at(i + 2) != "(" && schema.find_table(tokens_.name(i + 1)) != nullptr) {
        replace(i + 1, i + 2, fmt::format("(SELECT * FROM {})", sql::quote_name(tokens_.name(i + 1)))), ++i;
      } else if (at(i - 1) != "." && at(i + 1) != ".") {
        operator_word(i), clause_word(i);
      }
    }
    return std::move(edits_);
  }

  sql::Edits at_error(const SqlError& error) {
    const size_t i = tokens_.index_at(error.position ? error.position->offset : text_.size());
    if (error.error.cause == Cause::missing_alias) {
      edits_.insert(tokens_[tokens_.next_outside(i) - 1].end(), fmt::format(" AS pg_from{} ", i));
      return std::move(edits_);
    }
    if (error.error.cause == Cause::repeated_clause) second_clause(i);
    if (error.error.cause != Cause::syntax) return std::move(edits_);
    // The grammar may notice only some tokens later.
    for (const size_t word : {i, i - 1, i - 2, i - 3}) {
      if (tokens_[word].kind != TokenKind::word || !may_be_name(word)) continue;
      sql::Edits quoted{text_};
      quoted.replace(tokens_[word].offset, tokens_[word].end(), sql::quote_name(sql::to_lower(at(word))));
      const auto tree = Tree::of(quoted.apply());
      if (tree || (tree.error().position && tree.error().position->offset > tokens_[i].end() + 2)) return quoted;
    }
    return std::move(edits_);
  }

  sql::Edits for_sqlite() {
    for (size_t i = 0; i + 1 < tokens_.size(); ++i) {
      if (tokens_[i].form == Form::numbered) replace(i, i + 1, fmt::format("?{}", at(i).substr(1)));
      if (at(i + 1) != "." || at(i - 1) == ".") continue;
      if (const std::string space = tokens_.name(i); space == "public" || space == "pg_catalog") replace(i, i + 2, "");
      else if (space == "pg_temp") replace(i, i + 1, "temp");
    }
    return std::move(edits_);
  }

 private:
  /// Empty before the first token and behind the last.
  std::string_view at(size_t i) const { return tokens_.text(i); }
  /// `words`: in lower case, each between spaces.
  bool is(size_t i, std::string_view words) const {
    return tokens_[i].kind == TokenKind::word && at(i - 1) != "." && words.contains(fmt::format(" {} ", sql::to_lower(at(i))));
  }
  void replace(size_t first, size_t end, std::string text) {
    edits_.replace(tokens_[first].offset, tokens_[end - 1].end(), std::move(text));
  }
  /// The first comma or one of the words from token `i` on, or the end of the query.
  size_t next_of(size_t i, std::string_view words) const {
    while (i + 1 < tokens_.size() && at(i) != "," && at(i) != ")" && at(i) != ";" && !is(i, words)) i = tokens_.next_outside(i);
    return i;
  }
  bool ends_operand(size_t i) const {
    if (tokens_[i].kind == TokenKind::symbol) return at(i) == ")" || at(i) == "]";
    return tokens_[i].kind != TokenKind::end && tokens_[i].kind != TokenKind::illegal &&
           !is(i,
               " select distinct all where and or not when then else case on having by in is like ilike glob regexp match escape "
               "between"
               " returning set limit offset from join values as ");
  }
  bool may_be_name(size_t i) const {
    return sqlite3_keyword_check(at(i).data(), static_cast<int>(at(i).size())) == 0 ||
           is(i, " analyze asc column desc do end filter for full left like offset over right row window with without ");
  }

  /// UPDATE or DELETE with ORDER BY or LIMIT.
  void limited_change() {
    size_t i = 0;
    while (i + 1 < tokens_.size() && !is(i, " select values insert replace update delete ")) i = tokens_.next_outside(i);
    if (!is(i, " update delete ")) return;
    bool returns = false;
    for (; i + 1 < tokens_.size() && !is(i, " order limit "); i = tokens_.next_outside(i))
      returns = returns || is(i, " returning ");
    if (i + 1 == tokens_.size()) return;
    edits_.insert(tokens_[i - 1].end(), returns ? ", (SELECT " : " RETURNING (SELECT ");
    edits_.insert(tokens_[tokens_.size() - 2].end(), fmt::format(") AS {}", queries::sqlite_mark));
  }

  /// (SELECT ... LIMIT 3) LIMIT 1 reads the rows of the first. `i`: a token in the clause.
  void second_clause(size_t i) {
    while (i > 0 && !(at(i - 1) == ")" && is(i, " order limit offset fetch "))) --i;
    for (size_t open = i, depth = 0; open-- > 0;) {
      depth += at(open) == ")" ? 1 : at(open) == "(" ? SIZE_MAX : 0;
      if (depth > 0) continue;
      edits_.insert(tokens_[open].offset, " SELECT * FROM ");
      return edits_.insert(tokens_[i].offset, fmt::format(" AS pg_from{} ", i));
    }
  }

  void lexeme(size_t i) {
    const std::string_view word = at(i);
    const TokenKind kind = tokens_[i].kind;
    const bool subscript = word.starts_with('[') && (word == "[]" || sql::is_digit(word.back() == ']' ? word[1] : '0'));
    const bool is_name = (kind == TokenKind::quoted && word.front() != '"' && !subscript) ||
                         (word.starts_with('\'') && kind == TokenKind::string && is(i - 1, " as "));
    uint64_t number = 0;
    if (is_name) replace(i, i + 1, fmt::format(" {} ", sql::quote_name(sql::unquote(word))));
    else if (word == "==") replace(i, i + 1, " = ");
    else if ((word == "-" || word == "~") && tokens_[i - 1].end() == tokens_[i].offset && at(i - 2) != "-" &&
             std::ranges::count(std::array{"||", "!=", "%", "&"}, at(i - 1)) > 0)
      edits_.insert(tokens_[i].offset, " ");  // 'a'||-1 has two operators
    else if (kind == TokenKind::parameter) parameter(i);
    else if (kind == TokenKind::integer && sql::equal_nocase(word.substr(0, 2), "0x") &&
             std::from_chars(word.begin() + 2, word.end(), number, 16).ec == std::errc{})
      replace(i, i + 1, fmt::format("({})", static_cast<int64_t>(number)));
  }

  /// They get the numbers that SQLite would give them. Behind an operand, ? is an operator of jsonb and :n the end of a slice.
  void parameter(size_t i) {
    const std::string_view word = at(i);
    const bool in_operator = word.front() == '@' && (at(i - 1) == "<" || at(i - 1) == "@");
    if (ends_operand(i - 1) || in_operator || (word.front() == ':' && at(i - 1) == "[")) return;
    size_t number = parameters_ + 1;
    if (word.front() == '?' || tokens_[i].form == Form::numbered) std::from_chars(word.begin() + 1, word.end(), number);
    else number = named_.try_emplace(word, number).first->second;
    parameters_ = std::max(parameters_, number);
    if (tokens_[i].form != Form::numbered) replace(i, i + 1, fmt::format(" ${} ", number));
  }

  void operator_word(size_t i) {
    const bool negated = is(i + 1, " not ");
    const size_t right = negated ? i + 2 : i + 1;
    if (is(i, " is ") && !is(right, " null true false unknown distinct ")) {
      replace(i, right, negated ? "IS DISTINCT FROM " : "IS NOT DISTINCT FROM ");
    } else if (is(i, " not ") && is(i + 1, " null ") && ends_operand(i - 1)) {
      replace(i, i + 1, "IS NOT");
    } else if (is(i, " in ") && at(i + 1) == "(" && at(i + 2) == ")") {
      replace(i + 1, i + 2, "(SELECT NULL WHERE FALSE");
    } else if (ends_operand(is(i - 1, " not ") ? i - 2 : i - 1) && at(i + 1) != "," && at(i + 1) != ")") {
      for (const std::string_view word : queries::match_words)
        if (sql::equal_nocase(at(i), word)) replace(i, i + 1, fmt::format("BETWEEN {}.\"{}\" AND ", queries::sqlite_mark, word));
    }
  }

  void clause_word(size_t i) {
    constexpr std::string_view behind_from =
        " where group having window order limit offset union intersect except returning for ";
    if (is(i, " not ") && is(i + 1, " indexed ")) {
      replace(i, i + 2, fmt::format("TABLESAMPLE {}(0)", queries::sqlite_mark));
    } else if (const size_t comma = is(i, " limit ") ? next_of(i, behind_from.substr(behind_from.find(" offset"))) : i;
               at(comma) == ",") {
      replace(i, i + 1, "OFFSET"), replace(comma, comma + 1, " LIMIT ");
    } else if (is(i, " join ") && !is(i - 1, " cross natural ") && !is(i - 2, " natural ") && !is(i - 3, " natural ")) {
      const size_t end = next_of(i + 1, fmt::format(" on using join inner left right full cross natural{}", behind_from));
      if (!is(end, " on using ")) edits_.insert(tokens_[end].offset, " ON TRUE ");
    } else if (is(i, " replace ") && is(i + 1, " into ") && !is(i - 1, " or ")) {
      replace(i, i + 2, "INSERT INTO \"OR REPLACE\".");
    } else if (is(i, " insert update ") && is(i + 1, " or ")) {
      const bool inserts = is(i + 3, " into ");
      for (const std::string_view mark : queries::conflict_marks)
        if (sql::equal_nocase(mark.substr(3), at(i + 2)))
          replace(i + 1, inserts ? i + 4 : i + 3, fmt::format("{}\"{}\".", inserts ? "INTO " : "", mark));
    }
  }

  std::string_view text_;
  Tokens tokens_;
  sql::Edits edits_;
  size_t parameters_ = 0;  // the highest number so far
  std::map<std::string_view, size_t> named_;
};

/// SET ddb.as_of_system_time = -10s, and SET NAMES utf8. `cursor`: behind SET.
void quote_setting(const SourceText& source, SourceCursor cursor, std::string& out) {
  if (cursor.token() + 2 != source.tokens().last() || !cursor.is({"NAMES"})) cursor.take_until({"=", "TO"});
  cursor.take();
  const std::string_view said = source.trimmed_text({cursor.offset(), source.end()});
  if (!said.empty() && said.find_first_of("'\"`$( \n") == std::string_view::npos)
    out.replace(cursor.offset(), said.size(), sql::quote_text(said));
}

std::string with_stand_ins(const SourceText& source) {
  std::string out{source.statement()};
  for (const Token& token : source.tokens())
    if (token.kind == TokenKind::quoted) out[token.offset] = out[token.end() - 1] = '"';
  const auto put = [&](Extent part, std::string stand_in) {
    if (part.begin + stand_in.size() > part.end) return;
    stand_in.resize(part.end - part.begin, ' ');
    out.replace(part.begin, stand_in.size(), stand_in);
  };
  const auto put_within = [&](Extent part, const char* stand_in) {
    if (!part.empty() && out[part.begin] == '(') put({part.begin + 1, part.end - 1}, stand_in);
  };
  const CommandLayout head = CommandLayout::of(source);
  SourceCursor first{source}, rest{source, head.object.end};
  if (first.accept({"BEGIN"})) {
    if (first.is({"DEFERRED", "IMMEDIATE", "EXCLUSIVE"})) put(first.take(), "");
  } else if (first.accept({"REINDEX"})) {
    if (source.tokens().is_any(source.tokens().last() - 1, {"DATABASE", "SYSTEM"})) out += " here";  // as PostgreSQL 16 has it
  } else if (first.accept({"PREPARE", "DECLARE"})) {
    put(head.query, "SELECT");
  } else if (first.accept({"COPY"})) {
    put_within(first.take(), "SELECT");
  } else if (first.accept({"EXECUTE"})) {
    put_within(rest.take(), "1");
  } else if (first.accept({"SET"})) {
    quote_setting(source, first, out);
  } else if (first.accept({"ALTER"})) {
    if (rest.accept_all({"IN", "DATABASE"})) rest.take_name();
    if (first.is({"DATABASE", "ROLE", "USER"}) && rest.accept({"SET"})) quote_setting(source, rest, out);
  } else if (head.kind == "rule") {
    const RuleLayout rule = RuleLayout::of(source);
    put(rule.condition, "1"), put(rule.action, "SELECT");
  } else if (head.kind == "trigger") {
    put_within(TriggerLayout::of(source).condition, "1");
  } else if (head.kind == "domain") {
    for (rest.take_until({"CHECK"}); rest.accept({"CHECK"}); rest.take_until({"CHECK"})) put_within(rest.take(), "1");
  }
  return out;
}

}  // namespace

SqlResult<Tree> respelled_tree(std::string_view statement) {
  const std::string text = with_stand_ins(SourceText{statement});
  if (text == statement) return refuse("42601", "syntax error");
  return Tree::of(text);
}

static SqlResult<Tree> tree_in_any_spelling(std::string_view text) {
  auto tree = Tree::of(text);
  auto other = tree ? SqlResult<Tree>{std::unexpect} : respelled_tree(text);
  return other ? std::move(other) : std::move(tree);
}

/// The grammar stops at such a word, or behind it.
SqlResult<Tree> tree_of_stored_command(std::string& text) {
  const auto reach = [](const SqlResult<Tree>& tree) {
    return tree ? SIZE_MAX : tree.error().position.value_or(sql::Position{}).offset;
  };
  auto tree = tree_in_any_spelling(text);
  for (size_t back = 0; !tree && back < 2; ++back) {
    const Tokens tokens = scan(text);
    const Token& word = tokens[tokens.index_at(reach(tree)) - back];
    if (word.kind != TokenKind::word) continue;
    std::string quoted = std::string{text}.insert(word.end(), "\"").insert(word.offset, "\"");
    auto again = tree_in_any_spelling(quoted);
    if (reach(again) > reach(tree) + 2) text = std::move(quoted), tree = std::move(again), back = SIZE_MAX;
  }
  return tree;
}

std::string in_standard_spelling(const SourceText& source) {
  std::string text = map_tokens(source.statement(), source.tokens(), [](const Token& token, std::string_view spelling) {
    if (spelling == "==") return Respelled{"= "};
    return token.kind == TokenKind::quoted && !spelling.starts_with('"') ? sql::quote_name(sql::unquote(spelling)) : Respelled{};
  });
  return text == source.statement() ? std::string{} : text;
}

std::string respelled_tokens(std::string_view statement, const sql::Schema& schema) {
  return Respeller{statement}.of_tokens(schema).apply();
}

bool Draft::respell_tokens(const sql::Schema& schema) { return edit(Respeller{text_}.of_tokens(schema)); }

bool Draft::respell_at(const SqlError& error) { return edit(Respeller{text_}.at_error(error)); }

bool Draft::edit(sql::Edits edits) {
  constexpr size_t step_bytes = 1000;  // what a short text costs
  if (edits.empty()) return false;
  text_ = edited_ = steps_.emplace_back(std::move(edits)).apply();
  bytes_left_ -= std::min(bytes_left_, std::max(text_.size(), step_bytes));
  return true;
}

SqlResult<Tree> Draft::parsed(const sql::Schema& schema) {
  auto tree = Tree::of(text_);
  if (!tree && respell_tokens(schema)) tree = Tree::of(text_);
  while (!tree && !is_exhausted() && respell_at(tree.error())) tree = Tree::of(text_);
  return tree;
}

size_t Draft::original_offset(size_t offset) const {
  for (const sql::Edits& step : std::views::reverse(steps_)) offset = step.original_offset(offset);
  return offset;
}

std::unexpected<SqlError> Draft::placed(SqlError error) const {
  if (error.position) error.position->offset = original_offset(error.position->offset);
  return std::unexpected(std::move(error));
}

SqlResult<std::string> in_sqlite(std::string_view statement) {
  const std::string plain = with_plain_strings(statement);
  std::string sql = Respeller{plain}.for_sqlite().apply();
  if (!quote_as_names(sql)) return refuse("0A000", "a quoted name with both ` and ] in it is not supported");
  return sql;
}

size_t place_in(std::string_view statement, std::string_view sql, size_t offset) {
  if (statement.size() == sql.size() || offset >= sql.size()) return std::min(offset, statement.size());
  const sql::Token wanted = sql::Lexer{sql, offset}.next();
  const std::string name = sql::unquote(sql.substr(wanted.offset, wanted.size));
  for (const Token& token : scan(statement))
    if (sql::same_name(sql::unquote(statement.substr(token.offset, token.size)), name)) return token.offset;
  return 0;
}

}  // namespace ddb::pg
