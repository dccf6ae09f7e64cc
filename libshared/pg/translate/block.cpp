#include "pg/translate/block.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <initializer_list>

#include "pg/parse/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

constexpr int nested_max = 50;

struct Condition {
  std::string_view name;
  std::string_view sqlstate;
};
constexpr std::array conditions{
    Condition{"unique_violation", "23505"},
    Condition{"foreign_key_violation", "23503"},
    Condition{"not_null_violation", "23502"},
    Condition{"check_violation", "23514"},
    Condition{"exclusion_violation", "23P01"},
    Condition{"integrity_constraint_violation", "23000"},
    Condition{"duplicate_object", "42710"},
    Condition{"duplicate_table", "42P07"},
    Condition{"duplicate_column", "42701"},
    Condition{"duplicate_schema", "42P06"},
    Condition{"duplicate_function", "42723"},
    Condition{"duplicate_database", "42P04"},
    Condition{"duplicate_alias", "42712"},
    Condition{"undefined_object", "42704"},
    Condition{"undefined_table", "42P01"},
    Condition{"undefined_column", "42703"},
    Condition{"undefined_function", "42883"},
    Condition{"invalid_schema_name", "3F000"},
    Condition{"invalid_table_definition", "42P16"},
    Condition{"dependent_objects_still_exist", "2BP01"},
    Condition{"division_by_zero", "22012"},
    Condition{"numeric_value_out_of_range", "22003"},
    Condition{"invalid_text_representation", "22P02"},
    Condition{"string_data_right_truncation", "22001"},
    Condition{"invalid_parameter_value", "22023"},
    Condition{"datatype_mismatch", "42804"},
    Condition{"syntax_error", "42601"},
    Condition{"insufficient_privilege", "42501"},
    Condition{"feature_not_supported", "0A000"},
    Condition{"object_in_use", "55006"},
    Condition{"lock_not_available", "55P03"},
    Condition{"query_canceled", "57014"},
    Condition{"serialization_failure", "40001"},
    Condition{"deadlock_detected", "40P01"},
    Condition{"no_data_found", "P0002"},
    Condition{"too_many_rows", "P0003"},
    Condition{"raise_exception", "P0001"},
    Condition{"assert_failure", "P0004"},
};

class Reader {
 public:
  explicit Reader(std::string_view text) : text_{text}, tokens_{scan(text)} {}

  SqlResult<Block> read() {
    Block out = block();
    accept_symbol(";");
    expect(at_ == last());
    if (failed_) return std::unexpected(*std::move(failed_));
    return out;
  }

 private:
  size_t last() const { return tokens_.size() - 1; }
  std::string_view at(size_t i) const {
    return i < last() ? text_.substr(tokens_[i].offset, tokens_[i].size) : std::string_view{};
  }
  bool word(size_t i, std::string_view word) const {
    return i < last() && tokens_[i].kind == TokenKind::word && sql::equal_nocase(at(i), word);
  }
  bool word(std::string_view wanted) const { return word(at_, wanted); }
  bool symbol(std::string_view wanted) const { return at(at_) == wanted && tokens_[at_].kind != TokenKind::string; }
  bool is_name(size_t i) const {
    return i < last() && (tokens_[i].kind == TokenKind::word || tokens_[i].kind == TokenKind::quoted);
  }
  bool accept(std::string_view wanted) { return word(wanted) && ++at_ > 0; }
  bool accept_symbol(std::string_view wanted) { return symbol(wanted) && ++at_ > 0; }
  void expect(bool found) {
    if (found || failed_) return;
    failed_ = refuse("42601",
                     at_ < last() ? "syntax error at or near \"" + std::string{at(at_)} + "\"" : "syntax error at end of input",
                     "it is in a body of PL/pgSQL")
                  .error();
    at_ = last();
  }
  std::string name() {
    expect(is_name(at_));
    return at_ < last() ? sql::to_lower(sql::unquote(at(at_++))) : std::string{};
  }
  std::string cut(size_t first, size_t end) const {
    return first >= end ? std::string{}
                        : std::string{text_.substr(tokens_[first].offset, tokens_[end - 1].end() - tokens_[first].offset)};
  }

  /// Up to one of these words, or a semicolon, which stays; outside parentheses and CASE.
  std::string text_until(std::initializer_list<std::string_view> ends = {}, bool comma = false) {
    const size_t first = at_;
    size_t open = 0, cases = 0;
    const auto is_end = [&] { return std::ranges::any_of(ends, [&](auto end) { return word(end); }) || (comma && symbol(",")); };
    for (; at_ < last() && tokens_[at_].kind != TokenKind::semicolon; ++at_) {
      if (open == 0 && cases == 0 && is_end()) break;
      if (symbol("(") || symbol("[")) ++open;
      else if (symbol(")") || symbol("]")) open -= open > 0 ? 1 : 0;
      else if (word("CASE")) ++cases;
      else if (cases > 0 && word("END")) --cases;
    }
    return cut(first, at_);
  }
  void end_statement() {
    expect(at_ < last() && tokens_[at_].kind == TokenKind::semicolon);
    at_ += at_ < last() ? 1 : 0;
  }

  std::string label() {
    if (!accept_symbol("<<")) return {};
    std::string out = name();
    expect(accept_symbol(">>"));
    return out;
  }

  Block block() {
    Block out{.label = label(), .variables = {}, .steps = {}, .handlers = {}};
    if (accept("DECLARE"))
      while (!failed_ && !word("BEGIN")) out.variables.push_back(variable());
    expect(accept("BEGIN"));
    out.steps = steps();
    if (accept("EXCEPTION"))
      while (!failed_ && accept("WHEN")) out.handlers.push_back(handler());
    expect(accept("END"));
    if (is_name(at_)) (void)name();  // its label
    return out;
  }

  /// name [CONSTANT] type [NOT NULL] [:= value]
  Block::Variable variable() {
    Block::Variable out{.name = name(), .type = {}, .value = {}};
    accept("CONSTANT");
    const size_t type = at_;
    while (at_ < last() && !symbol(":") && !symbol(":=") && !symbol("=") && !word("DEFAULT") && !word("NOT") &&
           tokens_[at_].kind != TokenKind::semicolon)
      ++at_;
    out.type = cut(type, at_);
    if (word(type, "RECORD") || sql::to_lower(out.type).ends_with("%rowtype")) out.type.clear();
    if (accept("NOT")) expect(accept("NULL"));
    if (accept_assignment() || accept("DEFAULT")) out.value = text_until();
    end_statement();
    return out;
  }
  bool accept_assignment() {
    if (symbol(":") && at(at_ + 1) == "=") return (at_ += 2) > 0;
    return accept_symbol(":=") || accept_symbol("=");
  }

  Block::Handler handler() {
    Block::Handler out;
    bool all = false;
    do {
      if (accept("SQLSTATE")) {
        expect(at_ < last() && tokens_[at_].kind == TokenKind::string);
        if (!failed_) out.states.push_back(literal(text_, tokens_[at_++]));
        continue;
      }
      const std::string condition = name();
      const std::string_view state = state_of(condition);
      all = all || condition == "others";
      if (state.empty() && condition != "others" && !failed_)
        failed_ = refuse("42704", "unrecognized exception condition \"" + condition + "\"").error();
      out.states.emplace_back(state);
    } while (!failed_ && accept("OR"));
    if (all) out.states.clear();
    expect(accept("THEN"));
    out.steps = steps();
    return out;
  }

  std::vector<BlockStep> steps() {
    std::vector<BlockStep> out;
    if (++nested_ > nested_max && !failed_) {
      failed_ = refuse("54001", "blocks of PL/pgSQL are nested too deeply", "at most " + std::to_string(nested_max) + " levels")
                    .error();
      at_ = last();
    }
    const auto ends = [&] {
      return word("END") || word("ELSE") || word("ELSIF") || word("ELSEIF") || word("WHEN") || word("EXCEPTION");
    };
    while (!failed_ && at_ < last() && !ends()) {
      if (word("NULL") && tokens_[at_ + 1].kind == TokenKind::semicolon) at_ += 2;
      else out.push_back(step());
    }
    --nested_;
    return out;
  }

  BlockStep step() {
    const size_t begin = at_;
    const std::string label = this->label();
    if (word("DECLARE") || word("BEGIN")) {
      at_ = begin;
      BlockStep out{.kind = BlockStep::Kind::block};
      out.block = std::make_shared<Block>(block());
      end_statement();
      return out;
    }
    if (word("LOOP") || word("WHILE") || word("FOR") || word("FOREACH")) return loop(label);
    BlockStep out;
    if (accept("IF")) out = choice();
    else if (accept("CASE")) out = cases();
    else if (word("EXIT") || word("CONTINUE")) {
      out.kind = accept("EXIT") ? BlockStep::Kind::leave : (++at_, BlockStep::Kind::repeat);
      if (is_name(at_) && !word("WHEN")) out.label = name();
      if (accept("WHEN")) out.text = text_until();
    } else if (accept("RETURN")) {
      out = returned();
    } else if (accept("RAISE")) out = raise();
    else if (accept("PERFORM")) out.text = "SELECT " + text_until();
    else if (accept("EXECUTE")) {
      out.kind = BlockStep::Kind::execute;
      out.text = text_until({"INTO", "USING"});
      if (accept("INTO")) targets(out);
      if (accept("USING")) out.arguments = list();
      if (accept("INTO")) targets(out);
    } else if (accept("GET")) {
      if (!accept("CURRENT")) accept("STACKED");
      expect(accept("DIAGNOSTICS"));
      out.kind = BlockStep::Kind::diagnose;
      do {
        out.into.push_back(target());
        expect(accept_assignment());
        out.arguments.push_back(name());
      } while (!failed_ && accept_symbol(","));
    } else if (assigns()) {
      out.kind = BlockStep::Kind::assign;
      out.into.push_back(target());
      accept_assignment();
      out.text = text_until();
    } else {
      out = statement();
    }
    end_statement();
    return out;
  }

  /// Behind RETURN.
  BlockStep returned() {
    BlockStep out{.kind = BlockStep::Kind::finish};
    if (accept("NEXT")) {
      out.kind = BlockStep::Kind::give;
    } else if (accept("QUERY")) {
      out.kind = BlockStep::Kind::give_all;
      out.dynamic = accept("EXECUTE");
      if (out.dynamic) {
        out.text = text_until({"USING"});
        if (accept("USING")) out.arguments = list();
        return out;
      }
    }
    out.text = text_until();
    return out;
  }

  bool assigns() const {
    if (!is_name(at_)) return false;
    const size_t next = at(at_ + 1) == "." && is_name(at_ + 2) ? at_ + 3 : at_ + 1;
    return at(next) == ":=" || at(next) == "=" || (at(next) == ":" && at(next + 1) == "=");
  }
  std::string target() {
    std::string out = name();
    if (accept_symbol(".")) out += "." + name();
    return out;
  }
  void targets(BlockStep& out) {
    out.strict = accept("STRICT");
    do out.into.push_back(target());
    while (!failed_ && accept_symbol(","));
  }
  std::vector<std::string> list() {
    std::vector<std::string> out;
    do out.push_back(text_until({"INTO", "USING"}, true));
    while (!failed_ && accept_symbol(","));
    return out;
  }

  /// SQL, which may say INTO variables anywhere outside parentheses.
  BlockStep statement() {
    BlockStep out;
    const size_t first = at_;
    size_t open = 0;
    std::string before;
    for (; at_ < last() && tokens_[at_].kind != TokenKind::semicolon; ++at_) {
      if (symbol("(")) ++open;
      if (symbol(")")) open -= open > 0 ? 1 : 0;
      const bool into =
          open == 0 && at_ > first && word("INTO") && !word(at_ - 1, "INSERT") && !word(at_ - 1, "MERGE") && out.into.empty();
      if (!into) continue;
      before = cut(first, at_++) + " ";
      targets(out);
      const std::string behind = text_until();
      out.text = before + behind;
      return out;
    }
    out.text = cut(first, at_);
    expect(!out.text.empty());
    return out;
  }

  BlockStep choice() {
    BlockStep out{.kind = BlockStep::Kind::choose};
    do {
      std::string condition = text_until({"THEN"});
      expect(accept("THEN"));
      out.branches.push_back({std::move(condition), steps()});
    } while (!failed_ && (accept("ELSIF") || accept("ELSEIF")));
    if (accept("ELSE")) out.branches.push_back({{}, steps()});
    expect(accept("END") && accept("IF"));
    return out;
  }

  /// CASE x WHEN 1, 2 THEN ...; or CASE WHEN condition THEN ...
  BlockStep cases() {
    BlockStep out{.kind = BlockStep::Kind::choose};
    const std::string subject = word("WHEN") ? "" : text_until({"WHEN"});
    while (!failed_ && accept("WHEN")) {
      const std::string values = text_until({"THEN"});
      expect(accept("THEN"));
      std::string condition = values;
      if (!subject.empty()) condition = fmt::format("({}) IN ({})", subject, values);
      out.branches.push_back({std::move(condition), steps()});
    }
    if (accept("ELSE")) out.branches.push_back({{}, steps()});
    expect(accept("END") && accept("CASE"));
    return out;
  }

  BlockStep loop(const std::string& label) {
    BlockStep out{.kind = BlockStep::Kind::loop};
    out.label = label;
    std::string condition;
    if (accept("WHILE")) condition = text_until({"LOOP"});
    else if (accept("FOREACH")) {
      out.kind = BlockStep::Kind::elements;
      out.into.push_back(name());
      expect(accept("IN") && accept("ARRAY"));
      out.text = text_until({"LOOP"});
    } else if (accept("FOR")) {
      do out.into.push_back(target());
      while (!failed_ && accept_symbol(","));
      expect(accept("IN"));
      out.reverse = accept("REVERSE");
      out.dynamic = accept("EXECUTE");
      const size_t first = at_;
      const std::string from = text_until({"LOOP", "USING"});
      if (accept("USING")) out.arguments = list();
      const size_t dots = word(first, "SELECT") || out.dynamic ? from.npos : from.find("..");
      out.kind = dots == from.npos ? BlockStep::Kind::rows : BlockStep::Kind::count;
      out.text = from.substr(0, dots);
      if (dots != from.npos) {
        const std::string to = from.substr(dots + 2);
        const size_t by = sql::to_lower(to).find(" by ");
        out.arguments = {to.substr(0, by), by == to.npos ? "1" : to.substr(by + 4)};
      }
    }
    expect(accept("LOOP"));
    out.branches.push_back({std::move(condition), steps()});
    expect(accept("END") && accept("LOOP"));
    if (is_name(at_)) (void)name();
    end_statement();
    return out;
  }

  /// RAISE [level] ['format' [, values]] [USING name = value, ...], or with a condition in place of the format
  BlockStep raise() {
    BlockStep out{.kind = BlockStep::Kind::raise};
    static constexpr std::array<std::string_view, 6> levels{"DEBUG", "LOG", "INFO", "NOTICE", "WARNING", "EXCEPTION"};
    const auto* const level = std::ranges::find_if(levels, [&](auto one) { return word(one); });
    if (tokens_[at_].kind == TokenKind::semicolon) return out;
    out.level = level == levels.end() ? "exception" : sql::to_lower(*level);
    if (level != levels.end()) ++at_;
    if (tokens_[at_].kind == TokenKind::string) {
      out.text = literal(text_, tokens_[at_++]);
      while (!failed_ && accept_symbol(",")) out.arguments.push_back(text_until({"USING"}, true));
    } else if (accept("SQLSTATE")) {
      out.sqlstate = at_ < last() ? literal(text_, tokens_[at_++]) : "";
      out.text = out.sqlstate;
    } else if (!word("USING")) {
      out.text = name();
      out.sqlstate = state_of(out.text);
    }
    if (!accept("USING")) return out;
    do {
      const std::string option = name();
      expect(accept_assignment());
      std::string value = text_until({}, true);
      if (option == "message") out.text = "%", out.arguments = {std::move(value)};
      else if (option == "hint") out.hint = std::move(value);
      else if (option == "detail") out.detail = std::move(value);
      else if (option == "errcode") {
        const std::string code = sql::unquote(value);
        const std::string_view state = state_of(sql::to_lower(code));
        out.sqlstate = state.empty() ? code : std::string{state};
      }
    } while (!failed_ && accept_symbol(","));
    return out;
  }

  std::string_view text_;
  Tokens tokens_;
  size_t at_ = 0;
  int nested_ = 0;
  std::optional<SqlError> failed_;
};

}  // namespace

std::string_view state_of(std::string_view condition) {
  const auto* const found = std::ranges::find(conditions, condition, &Condition::name);
  return found == conditions.end() ? std::string_view{} : found->sqlstate;
}

SqlResult<std::shared_ptr<const Block>> block_of(std::string_view body) {
  constexpr std::string_view option = "#variable_conflict";
  const size_t first = sql::Lexer{body}.next().offset;
  std::string said = "error";
  if (sql::equal_nocase(body.substr(first, option.size()), option)) {
    const sql::Token word = sql::Lexer{body, first + option.size()}.next();
    said = sql::to_lower(body.substr(word.offset, word.size));
    body.remove_prefix(word.end());
  }
  auto block = Reader{body}.read();
  if (!block) return std::unexpected(block.error());
  if (said == "use_variable") block->conflicts = Block::Conflicts::use_variable;
  else if (said == "use_column") block->conflicts = Block::Conflicts::use_column;
  else if (said != "error") return refuse("42601", "syntax error at or near \"" + said + "\"");
  return std::make_shared<const Block>(*std::move(block));
}

std::string with_variables(std::string_view text, const VariableText& value) {
  const Tokens tokens = scan(text);
  const size_t last = tokens.size() - 1;
  const auto at = [&](size_t i) { return i < last ? text.substr(tokens[i].offset, tokens[i].size) : std::string_view{}; };
  const auto word = [&](size_t i, std::string_view wanted) {
    return i < last && tokens[i].kind == TokenKind::word && sql::equal_nocase(at(i), wanted);
  };
  static constexpr std::array<std::string_view, 7> definitions{"CREATE", "ALTER",   "DROP",    "GRANT",
                                                               "REVOKE", "COMMENT", "TRUNCATE"};
  if (std::ranges::any_of(definitions, [&](auto verb) { return word(0, verb); })) return std::string{text};
  static constexpr std::array<std::string_view, 7> before_others{"AS", "FROM", "JOIN", "INTO", "UPDATE", "TABLE", "ONLY"};
  std::string out;
  size_t behind = 0;
  bool sets = false;       // in UPDATE's SET: names before = are columns
  size_t names_until = 0;  // in a list of columns
  for (size_t i = 0; i < last; ++i) {
    if (word(i, "SET")) sets = true;
    if (word(i, "WHERE") || word(i, "FROM") || word(i, "RETURNING")) sets = false;
    const bool list = at(i) == "(" && ((i > 1 && word(i - 2, "INTO")) || (i > 0 && word(i - 1, "CONFLICT")));
    if (list)
      while (names_until < last && (names_until < i || at(names_until) != ")")) ++names_until;
    if (tokens[i].form == Form::numbered) {
      if (const auto said = value(std::string{at(i)}, {}, tokens[i].offset)) {
        out.append(text.substr(behind, tokens[i].offset - behind)).append(*said);
        behind = tokens[i].end();
      }
      continue;
    }
    const bool name = tokens[i].kind == TokenKind::word || tokens[i].kind == TokenKind::quoted;
    const bool compared = i > 1 && word(i - 1, "FROM") && word(i - 2, "DISTINCT");
    const bool other = i > 0 && !compared &&
                       (at(i - 1) == "." || std::ranges::any_of(before_others, [&](auto one) { return word(i - 1, one); }));
    if (!name || other || i < names_until || at(i + 1) == "(") continue;
    if (sets && at(i + 1) == "=" && (word(i - 1, "SET") || at(i - 1) == ",")) continue;
    // row_to_json(NEW): of an object with what it has
    const bool alone = i > 1 && at(i - 1) == "(" && at(i + 1) == ")" && sql::to_lower(at(i - 2)).contains("json");
    if (const auto members = alone ? value(sql::to_lower(sql::unquote(at(i))), "{}", tokens[i].offset) : std::nullopt) {
      out.append(text.substr(behind, tokens[i - 2].offset - behind));
      out.append("(SELECT ").append(at(i - 2)).append("(pg_row) FROM (SELECT ").append(*members).append(") AS pg_row)");
      behind = tokens[i + 1].end();
      continue;
    }
    const bool negated = word(i + 2, "NOT");
    const size_t null = i + (negated ? 3 : 2);
    const bool tested = word(i + 1, "IS") && word(null, "NULL");
    if (const auto truth =
            tested ? value(sql::to_lower(sql::unquote(at(i))), negated ? "!" : "?", tokens[i].offset) : std::nullopt) {
      out.append(text.substr(behind, tokens[i].offset - behind)).append(*truth);
      behind = tokens[i = null].end();
      continue;
    }
    const bool field = at(i + 1) == "." && i + 2 < last;
    const auto said = value(sql::to_lower(sql::unquote(at(i))), field ? sql::to_lower(sql::unquote(at(i + 2))) : std::string{},
                            tokens[i].offset);
    if (!said) continue;
    out.append(text.substr(behind, tokens[i].offset - behind)).append(*said);
    if (field) i += 2;
    behind = tokens[i].end();
  }
  return out.append(text.substr(behind));
}

}  // namespace ddb::pg
