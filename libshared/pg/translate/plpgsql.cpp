#include "pg/translate/plpgsql.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "pg/parse/scan.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

std::string both(const std::string& a, const std::string& b) {
  return a.empty() ? b : b.empty() ? a : "(" + a + ") AND (" + b + ")";
}
std::string not_true(const std::string& condition) { return "(" + condition + ") IS NOT TRUE"; }

std::string to_upper(std::string_view text) {
  std::string out{text};
  std::ranges::transform(out, out.begin(), [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  return out;
}

/// 'INSERT' = 'UPDATE', 'INSERT' IN ('INSERT', 'UPDATE'): of TG_OP, mostly. nullopt: something else.
std::optional<bool> constant(std::string_view condition) {
  const Tokens tokens = scan(condition);
  std::vector<std::string> texts;
  std::string form;
  for (const Token& token : tokens) {
    if (token.kind == TokenKind::end) break;
    const std::string_view text = condition.substr(token.offset, token.size);
    if (token.kind == TokenKind::string) texts.push_back(literal(condition, token)), form += 's';
    else if (text == "=" || text == "(" || text == ")" || text == ",") form += text;
    else if (text == "<>" || text == "!=") form += '!';
    else if (sql::equal_nocase(text, "IN")) form += 'i';
    else return std::nullopt;
  }
  const auto without = [&](std::string_view inside) {  // parentheses around it
    const std::string whole = "(" + std::string{inside} + ")";
    for (size_t at = form.find(whole); at != form.npos; at = form.find(whole, at + 1))
      if (at == 0 || form[at - 1] != 'i') form.replace(at, whole.size(), inside);
  };
  for (const std::string_view inside : {"s", "s=s", "s!s"}) without(inside);
  if (form == "s=s") return texts[0] == texts[1];
  if (form == "s!s") return texts[0] != texts[1];
  if (form.starts_with("si(")) return std::find(texts.begin() + 1, texts.end(), texts[0]) != texts.end();
  return std::nullopt;
}

class Program {
 public:
  Program(const Routine& routine, const TriggerRun* run)
      : routine_{routine}, run_{run}, text_{routine.body}, tokens_{scan(text_)} {}

  /// A parameter, by its name and its number.
  void define(const std::string& name, const std::string& value) { variables_[sql::to_lower(name)] = value; }

  SqlResult<void> read() {
    if (accept("DECLARE"))
      if (auto declared = declarations(); !declared) return declared;
    if (!accept("BEGIN")) return unknown();
    if (auto done = block(""); !done) return done;
    return accept("END") ? SqlResult<void>{} : unknown();
  }

  /// CASE WHEN ... THEN ... END
  std::string result() const {
    if (results_.empty()) return "NULL";
    if (results_.front().first.empty()) return results_.front().second;
    std::string out = "CASE";
    for (const auto& [condition, value] : results_) {
      if (condition.empty()) out.append(" ELSE ");
      else out.append(" WHEN ").append(condition).append(" THEN ");
      out += value;
    }
    return out + " END";
  }

  SqlResult<std::vector<std::string>> statements() const {
    for (const std::string& one : others_)
      for (const auto& [column, value] : fresh_)
        if (speaks_of(one, column))
          return refuse("0A000", "a trigger that sets NEW." + column + " and uses it in another statement is not supported",
                        "make the other statement's trigger an AFTER one");
    std::vector<std::string> out = raises_;
    std::string set;
    for (const auto& [column, value] : fresh_)
      set += (set.empty() ? "SELECT " : ", ") + ("set_new(" + sql::quote_text(column)) + ", " + value + ")";
    if (!set.empty()) out.push_back(set);
    std::ranges::copy(others_, std::back_inserter(out));
    return out;
  }

  /// A text with what its names stand for now.
  std::string said(std::string_view text) const {
    const Tokens tokens = scan(text);
    std::string out;
    size_t behind = 0;
    const auto at = [&](size_t i) {
      return i < tokens.size() ? text.substr(tokens[i].offset, tokens[i].size) : std::string_view{};
    };
    const auto put = [&](size_t first, size_t last, const std::string& value) {
      out += std::string{text.substr(behind, tokens[first].offset - behind)} + value;
      behind = tokens[last].end();
    };
    for (size_t i = 0; i < tokens.size(); ++i) {
      const bool name = tokens[i].kind == TokenKind::word || tokens[i].kind == TokenKind::quoted;
      if (tokens[i].form == Form::numbered && variables_.contains(std::string{at(i)})) {
        put(i, i, variables_.at(std::string{at(i)}));
        continue;
      }
      if (!name || (i > 0 && at(i - 1) == ".")) continue;
      const std::string word = sql::to_lower(sql::unquote(at(i)));
      const bool row = run_ != nullptr && (word == "new" || word == "old");
      const bool missing = row && run_->operation == (word == "old" ? "INSERT" : "DELETE");
      if (missing && at(i + 1) == "." && at(i + 2) != "*") {
        put(i, i + 2, "NULL");
        i += 2;
      } else if (row && at(i + 1) == "." && at(i + 2) != "*") {
        const auto set = fresh_.find(sql::to_lower(sql::unquote(at(i + 2))));
        if (word == "new" && set != fresh_.end()) put(i, i + 2, "(" + set->second + ")");
        i += 2;
      } else if (row) {
        const size_t end = at(i + 1) == "." ? i + 2 : i;
        if (sql::equal_nocase(at(end + 1), "IS") && sql::equal_nocase(at(end + 2), "DISTINCT")) {
          put(i, end + (at(end + 5) == "." ? 6 : 4), run_->operation == "UPDATE" ? differs() : "TRUE");
          i = end + 4;
        } else if (i > 1 && at(i - 1) == "(" && at(end + 1) == ")" &&
                   sql::to_lower(at(i - 2)).contains("json")) {  // row_to_json(NEW)
          put(i - 2, end + 1, missing ? "NULL" : as_json(word));
          i = end + 1;
        }
      } else if ((word == "now" || word == "clock_timestamp" || word == "transaction_timestamp" ||
                  word == "statement_timestamp") &&
                 at(i + 1) == "(" && at(i + 2) == ")" && run_ != nullptr) {
        put(i, i + 2, "CURRENT_TIMESTAMP");
        i += 2;
      } else if (run_ != nullptr && word == "tg_argv" && at(i + 1) == "[") {
        const size_t number = static_cast<size_t>(std::atoi(std::string{at(i + 2)}.c_str()));
        put(i, i + 3, number < run_->trigger.arguments.size() ? sql::quote_text(run_->trigger.arguments[number]) : "NULL");
        i += 3;
      } else if (const auto found = variables_.find(word); found != variables_.end() && at(i + 1) != "(" && at(i + 1) != ".") {
        put(i, i, "(" + found->second + ")");
      }
    }
    return out + std::string{text.substr(behind)};
  }

 private:
  // Tokens.
  std::string_view at(size_t i) const { return std::string_view{text_}.substr(tokens_[i].offset, tokens_[i].size); }
  bool more() const { return tokens_[at_].kind != TokenKind::end; }
  bool is(size_t i, std::string_view word) const {
    return i < tokens_.size() && tokens_[i].kind == TokenKind::word && sql::equal_nocase(at(i), word);
  }
  bool accept(std::string_view word) { return is(at_, word) && ++at_ > 0; }
  bool accept_semicolon() { return tokens_[at_].kind == TokenKind::semicolon && ++at_ > 0; }
  std::unexpected<SqlError> unknown() const {
    return refuse(
        "0A000",
        "PL/pgSQL's " + (more() ? to_upper(at(at_)) : std::string{"end here"}) + " is not supported in function " + routine_.name,
        "assignments, IF, RETURN, RAISE, SELECT INTO and statements that change rows are");
  }

  /// The raw text up to a semicolon, or a word outside parentheses.
  std::string_view until(std::string_view word) {
    const size_t first = at_;
    int depth = 0;
    int cases = 0;
    for (; more() && tokens_[at_].kind != TokenKind::semicolon; ++at_) {
      depth += at(at_) == "(" ? 1 : at(at_) == ")" ? -1 : 0;
      cases += is(at_, "CASE") ? 1 : is(at_, "END") ? -1 : 0;
      if (depth == 0 && cases == 0 && !word.empty() && is(at_, word)) break;
    }
    return first == at_ ? std::string_view{}
                        : std::string_view{text_}.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset);
  }

  SqlResult<void> declarations() {
    while (more() && !is(at_, "BEGIN")) {
      const std::string name = sql::to_lower(sql::unquote(at(at_++)));
      std::string value = "NULL";
      while (more() && tokens_[at_].kind != TokenKind::semicolon) {
        const bool assigns = at(at_) == "=" || is(at_, "DEFAULT");
        ++at_;
        if (assigns) value = said(until(""));
      }
      variables_[name] = value;
      if (!accept_semicolon()) return unknown();
    }
    return {};
  }

  /// Statements up to END, ELSE or ELSIF. `condition`: when they are reached.
  SqlResult<void> block(const std::string& condition) {
    if (depth_ == depth_max) return refuse("54001", "blocks of PL/pgSQL are nested too deeply");
    ++depth_;
    auto done = statements_of_block(condition);
    --depth_;
    return done;
  }
  SqlResult<void> statements_of_block(const std::string& condition) {
    while (more() && !is(at_, "END") && !is(at_, "ELSE") && !is(at_, "ELSIF") && !is(at_, "ELSEIF")) {
      live_ = live_ && returned_ != "true";
      if (auto done = statement(both(condition, returned_.empty() ? "" : not_true(returned_))); !done) return done;
      if (!accept_semicolon()) return unknown();
    }
    return {};
  }

  SqlResult<void> statement(const std::string& condition) {
    if (accept("NULL")) return {};
    if (accept("IF")) return branches(condition);
    if (accept("RETURN")) return returns(condition);
    if (accept("RAISE")) return raise(condition);
    if (accept("BEGIN")) {
      if (auto done = block(condition); !done) return done;
      return accept("END") ? SqlResult<void>{} : unknown();
    }
    if (is(at_, "INSERT") || is(at_, "UPDATE") || is(at_, "DELETE")) return change(condition);
    if (accept("PERFORM")) return note("SELECT 1 FROM (SELECT " + said(until("")) + ")", condition), SqlResult<void>{};
    if (accept("SELECT")) return select_into(condition);
    const bool of_new = is(at_, "NEW") && at(at_ + 1) == ".";
    const size_t target = of_new ? at_ + 2 : at_;
    const size_t assigns = target + 1;
    const bool equals = at(assigns) == "=" || at(assigns) == ":";
    if (!equals || (tokens_[target].kind != TokenKind::word && tokens_[target].kind != TokenKind::quoted)) return unknown();
    const std::string name = sql::to_lower(sql::unquote(at(target)));
    if (!of_new && !variables_.contains(name)) return unknown();
    at_ = assigns + (at(assigns) == ":" ? 2 : 1);
    const std::string raw = said(until(""));
    if (!live_) return {};
    const auto value = of_new ? taken(name, raw) : raw;
    if (!value) return std::unexpected(value.error());
    std::string& now = of_new ? fresh_.try_emplace(name, "NEW." + sql::quote_name(name)).first->second : variables_[name];
    now = condition.empty() ? *value : "CASE WHEN " + condition + " THEN " + *value + " ELSE " + now + " END";
    if (now.size() > text_bytes_max) return refuse("54001", "function " + routine_.name + " is too complex");
    return {};
  }

  /// A literal as its column takes it: '2020-01-01' is midnight there.
  SqlResult<std::string> taken(const std::string& column, const std::string& value) const {
    const Tokens tokens = scan(value);
    const sql::Column* const target = run_ == nullptr ? nullptr : run_->table.find_column(column);
    if (target == nullptr || tokens.size() != 2 || tokens[0].kind != TokenKind::string) return value;
    const auto read = take_value(literal(value, tokens[0]), declared_type(target->type).oid, Format::text);
    if (!read) return std::unexpected(read.error());
    const auto* const text = std::get_if<std::string>(&*read);
    return text == nullptr ? value : sql::quote_text(*text);
  }

  /// Behind IF.
  SqlResult<void> branches(const std::string& condition) {
    const bool live = live_;
    std::string others;  // none of the branches before was taken
    bool taken = false;  // one was for certain
    for (bool last = false; !last;) {
      const std::string test = last ? "" : said(until("THEN"));
      if (!accept("THEN")) return unknown();
      const auto known = constant(test);
      live_ = live && !taken && known.value_or(true);
      if (auto done = block(both(condition, both(others, known ? "" : test))); !done) return done;
      taken = taken || (known && *known);
      if (!known && !taken) others = both(others, not_true(test));
      if (accept("ELSIF") || accept("ELSEIF")) continue;
      if (accept("ELSE")) {
        live_ = live && !taken;
        if (auto done = block(both(condition, others)); !done) return done;
      }
      last = true;
    }
    live_ = live;
    return accept("END") && accept("IF") ? SqlResult<void>{} : unknown();
  }

  SqlResult<void> returns(const std::string& condition) {
    const std::string value{until("")};
    if (!live_) return {};
    if (run_ == nullptr) {
      results_.emplace_back(condition, value.empty() ? "NULL" : "(" + said(value) + ")");
    } else if (run_->trigger.timing == "BEFORE") {  // what others return is ignored
      std::string row = sql::to_lower(value);
      std::erase_if(row, [](char c) { return c <= ' '; });
      const bool deletes = run_->operation == "DELETE";
      const std::string_view missing = deletes ? "new" : run_->operation == "INSERT" ? "old" : "null";
      if (row == "null" || row == missing) note("SELECT RAISE(IGNORE)", condition);
      else if (row != (deletes ? "old" : "new") && row != "coalesce(new,old)")
        return refuse("0A000", "a trigger that returns another row runs as a program");
    }
    returned_ = condition.empty() ? "true" : returned_.empty() ? condition : "(" + returned_ + ") OR (" + condition + ")";
    return {};
  }

  /// [EXCEPTION] 'no % here', name [USING ...]
  SqlResult<void> raise(const std::string& condition) {
    static constexpr std::array<std::string_view, 5> lower{"NOTICE", "INFO", "WARNING", "DEBUG", "LOG"};
    const bool quiet = std::ranges::any_of(lower, [&](auto level) { return accept(level); });
    if (!quiet) accept("EXCEPTION");
    const bool formats = tokens_[at_].kind == TokenKind::string;
    const std::string format = formats ? literal(text_, tokens_[at_++]) : "";
    std::vector<std::string> values;
    while (at(at_) == ",") {
      ++at_;
      const size_t first = at_;
      int depth = 0;
      for (; more() && tokens_[at_].kind != TokenKind::semicolon && !is(at_, "USING") && (depth > 0 || at(at_) != ","); ++at_)
        depth += at(at_) == "(" ? 1 : at(at_) == ")" ? -1 : 0;
      values.push_back(
          said(std::string_view{text_}.substr(tokens_[first].offset, tokens_[at_ - 1].end() - tokens_[first].offset)));
    }
    const std::string_view options = until("");
    if (quiet || !live_) return {};
    std::string message = "'";
    size_t next = 0;
    for (size_t i = 0; i < format.size(); ++i) {
      if (format[i] == '%' && format.substr(i, 2) != "%%" && next < values.size())
        message += "' || coalesce(CAST(" + values[next++] + " AS text), '<NULL>') || '";
      else message += format[i] == '\'' ? "''" : std::string(1, format[i]), i += format.substr(i, 2) == "%%" ? 1 : 0;
    }
    const size_t state = to_upper(options).find("ERRCODE");
    const size_t quote = state == options.npos ? state : options.find('\'', state);
    const std::string call = "raise_error(" + message + "', " +
                             sql::quote_text(quote == options.npos ? "P0001" : std::string{options.substr(quote + 1, 5)}) + ")";
    if (run_ == nullptr) return results_.emplace_back(condition, call), SqlResult<void>{};
    if (auto ordered = check_order(condition, "", call); !ordered) return ordered;
    const bool early = run_->trigger.timing == "BEFORE" && run_->operation != "DELETE";  // of the row as it was given
    const std::string where = condition.empty() ? "" : " WHERE " + condition;
    if (early)
      raises_.push_back("SELECT set_new(" + sql::quote_text(run_->table.columns.front().name) + ", " + call + ")" + where);
    else others_.push_back("SELECT " + call + where);
    return {};
  }

  void note(const std::string& text, const std::string& condition) {
    if (live_) others_.push_back(text + (condition.empty() ? "" : " WHERE " + condition));
  }

  /// A query that was run before rows were changed would be run after that.
  SqlResult<void> check_order(const std::string& condition, const std::string& raw, const std::string& text) const {
    const auto queries = [](const std::string& of) {
      size_t count = 0;
      const std::string upper = to_upper(of);
      for (size_t at = upper.find("SELECT"); at != upper.npos; at = upper.find("SELECT", at + 1)) ++count;
      return count;
    };
    if (changes_ == 0 || (queries(condition) == 0 && queries(text) == queries(raw))) return {};
    return refuse("0A000", "a query whose answer function " + routine_.name + " uses after it has changed rows is not supported",
                  "INSERT ... ON CONFLICT DO UPDATE looks and writes in one statement");
  }

  SqlResult<void> change(const std::string& condition) {
    const bool inserts = is(at_, "INSERT");
    const std::string raw{until("")};
    const std::string text = said(raw);
    if (!live_) return {};
    if (auto ordered = check_order(condition, raw, text); !ordered) return ordered;
    ++changes_;
    if (run_ == nullptr) return refuse("0A000", "a function that changes rows is not supported", "a trigger's function may");
    const Tokens tokens = scan(text);
    const auto is_word = [&](size_t i, std::string_view word) {
      return tokens[i].kind == TokenKind::word &&
             sql::equal_nocase(std::string_view{text}.substr(tokens[i].offset, tokens[i].size), word);
    };
    size_t depth = 0, where = 0, values = 0, conflict = 0;
    for (size_t i = 0; i < tokens.size(); ++i) {
      if (is_word(i, "RETURNING")) return refuse("0A000", "a trigger with RETURNING runs as a program");
      const std::string_view one = std::string_view{text}.substr(tokens[i].offset, tokens[i].size);
      if (one == "(") ++depth;
      if (one == ")") --depth;
      if (depth == 0 && is_word(i, "WHERE")) where = tokens[i].end();
      if (depth == 0 && (is_word(i, "VALUES") || is_word(i, "SELECT")) && values == 0) values = tokens[i].offset;
      if (depth == 0 && is_word(i, "ON") && inserts && conflict == 0) conflict = tokens[i].offset;
    }
    if (condition.empty()) others_.push_back(text);
    else if (!inserts)
      others_.push_back(where == 0 ? text + " WHERE " + condition
                                   : text.substr(0, where) + " (" + text.substr(where) + ") AND (" + condition + ")");
    else if (conflict == 0)
      others_.push_back(text.substr(0, values) + "SELECT * FROM (" + text.substr(values) + ") AS pg_given WHERE " + condition);
    else
      others_.push_back(text.substr(0, values) + "SELECT * FROM (" + text.substr(values, conflict - values) +
                        ") AS pg_given WHERE " + condition + " " + text.substr(conflict));
    return {};
  }

  /// count(*) INTO n FROM t WHERE ...: n is that query from now on.
  SqlResult<void> select_into(const std::string& condition) {
    const std::string list{until("INTO")};
    if (!accept("INTO")) return unknown();
    accept("STRICT");
    const std::string name = sql::to_lower(sql::unquote(at(at_++)));
    if (!variables_.contains(name) || at(at_) == ",") return unknown();
    const std::string value = "(SELECT " + said(list) + " " + said(until("")) + " LIMIT 1)";
    if (live_)
      variables_[name] =
          condition.empty() ? value : "CASE WHEN " + condition + " THEN " + value + " ELSE " + variables_[name] + " END";
    return {};
  }

  std::string differs() const {
    std::string out;
    for (const sql::Column& column : run_->table.columns) {
      const std::string name = "." + sql::quote_name(column.name);
      out.append(out.empty() ? "(OLD" : " OR OLD").append(name).append(" IS DISTINCT FROM NEW").append(name);
    }
    return out + ")";
  }
  std::string as_json(const std::string& row) const {
    std::string out = "json_object(";
    for (const sql::Column& column : run_->table.columns)
      out += (out.ends_with('(') ? "" : ", ") + sql::quote_text(column.name) + ", " + row + "." + sql::quote_name(column.name);
    return out + ")";
  }
  static bool speaks_of(const std::string& text, const std::string& column) {
    const std::string lower = sql::to_lower(text);
    return lower.contains("new." + column) || lower.contains("new.\"" + column + "\"");
  }

  static constexpr size_t depth_max = 200;                   // of blocks
  static constexpr size_t text_bytes_max = size_t{1} << 18;  // a variable may stand in others several times

  const Routine& routine_;
  const TriggerRun* const run_;  // nullptr: the function of an expression
  const std::string text_;
  const Tokens tokens_;
  size_t at_ = 0;
  size_t depth_ = 0;
  bool live_ = true;  // what is read may be run
  std::map<std::string, std::string> variables_;
  std::map<std::string, std::string> fresh_;  // columns of NEW that were set
  std::string returned_;                      // when it has been left
  std::vector<std::pair<std::string, std::string>> results_;
  std::vector<std::string> raises_, others_;
  size_t changes_ = 0;  // among others_
};

}  // namespace

namespace {

/// 'two' is a value of the argument's type, or none.
std::string argument_value(const std::string& argument, const std::string& type) {
  const Tokens tokens = scan(argument);
  const bool literal = tokens.size() == 2 && (tokens[0].kind == TokenKind::string || tokens[0].kind == TokenKind::parameter);
  const bool told = !sql::to_lower(type).starts_with("any") && !is_text(declared_type(type).oid);
  return literal && told ? argument + "::" + type : argument;
}

}  // namespace

SqlResult<std::string> routine_value(const Routine& routine, const std::vector<std::string>& arguments) {
  if (routine.minds_settings())
    return refuse("0A000", "function " + routine.name + " has settings of its own, and cannot be called here");
  Program program{routine, nullptr};
  std::string filled;  // the condition under which a STRICT one is called
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string given = argument_value(arguments[i], routine.arguments[i].type);
    if (routine.strict) filled += (filled.empty() ? "(" : " AND (") + given + ") IS NOT NULL";
    if (!routine.arguments[i].name.empty() && !routine.numbered) program.define(routine.arguments[i].name, given);
    program.define("$" + std::to_string(i + 1), "(" + given + ")");
  }
  if (routine.language == "sql") {
    const std::string text = program.said(routine.body);
    const std::vector<std::string_view> parts = split(text);
    const std::string_view sole = parts.size() == 1 ? parts.front() : std::string_view{};
    if (!sql::equal_nocase(sole.substr(0, 6), "SELECT") && !sql::equal_nocase(sole.substr(0, 4), "WITH"))
      return refuse("0A000", "function " + routine.name + " is not a single SELECT, and cannot be called");
    std::string query = "(" + std::string{sole} + ")";
    if (filled.empty()) return query;
    if (!routine.rows && type_of_cast(routine.returns) != oid::unknown)
      return "(SELECT CASE WHEN " + filled + " THEN " + query + " END)";
    return "(SELECT * FROM " + query + " AS pg_strict WHERE " + filled + ")";
  }
  if (auto read = program.read(); !read) return std::unexpected(read.error());
  return filled.empty() ? program.result() : "CASE WHEN " + filled + " THEN " + program.result() + " END";
}

bool is_program(const Routine& routine) {
  static constexpr std::array<std::string_view, 4> words{"FOUND", "RECORD", "ROWTYPE", "TYPE"};
  for (const Token& token : scan(routine.body)) {
    const std::string_view text = std::string_view{routine.body}.substr(token.offset, token.size);
    if (token.kind == TokenKind::word && std::ranges::any_of(words, [&](auto word) { return sql::equal_nocase(word, text); }))
      return true;
  }
  return false;
}

std::string trigger_prefix(std::string_view name, std::string_view table) {
  return std::string{name} + " on " + std::string{table} + ", ";
}

std::string stored_trigger(const TriggerCommand& trigger, std::string_view operation) {
  return trigger_prefix(trigger.name, trigger.table) + sql::to_lower(operation);
}

std::string operation_of(std::string_view stored_trigger) {
  return to_upper(stored_trigger.substr(stored_trigger.rfind(' ') + 1));
}

namespace {

std::string with_body(const TriggerRun& run, const std::string& when, const std::vector<std::string>& statements) {
  std::string definition = run.trigger.definition;
  for (size_t at = definition.find("*/"); at != definition.npos; at = definition.find("*/")) definition.replace(at, 2, "* ");
  const auto event =
      std::ranges::find_if(run.trigger.events, [&](const std::string& one) { return to_upper(one).starts_with(run.operation); });
  std::string out = "CREATE TRIGGER " + sql::quote_name(stored_trigger(run.trigger, run.operation)) + " " + run.trigger.timing +
                    " " + *event + " ON " + sql::quote_name(run.table.name) + (when.empty() ? "" : " WHEN " + when) +
                    " BEGIN /* " + definition + " */";
  for (const std::string& one : statements) out += " " + one + ";";
  return out + (statements.empty() ? " SELECT 1;" : "") + " END";
}

/// pg_fire('new', NEW.a, NEW.b ...), in as many calls as SQLite's limit of arguments asks for.
void note_row(const sql::Table& table, std::string_view row, std::vector<std::string>& out) {
  constexpr size_t arguments_max = 100;
  for (size_t first = 0; first < table.columns.size(); first += arguments_max) {
    std::string call = "SELECT pg_fire('" + std::string{row} + "'";
    for (size_t i = first; i < std::min(first + arguments_max, table.columns.size()); ++i)
      call += ", " + to_upper(row) + "." + sql::quote_name(table.columns[i].name);
    out.push_back(call + ")");
  }
}

}  // namespace

SqlResult<std::string> fired_trigger_text(const Routine& routine, const TriggerRun& run) {
  const std::string name = sql::quote_text(stored_trigger(run.trigger, run.operation));
  const bool before = run.trigger.timing == "BEFORE";
  if (before && run.operation != "INSERT" && run.table.primary_key.empty())
    return refuse("0A000",
                  "trigger " + run.trigger.name + " runs a program BEFORE " + std::string{run.operation} +
                      ", which a table without a primary key does not support",
                  "let it run AFTER, or give the table a key");
  std::vector<std::string> statements;
  if (run.operation != "INSERT") note_row(run.table, "old", statements);
  if (run.operation != "DELETE") note_row(run.table, "new", statements);
  statements.push_back("SELECT pg_fire('run', " + name + ")");
  if (before) statements.emplace_back("SELECT RAISE(IGNORE)");
  const std::string condition =
      run.trigger.condition.empty() ? "" : " AND (" + Program{routine, &run}.said(run.trigger.condition) + ")";
  return with_body(run, "pg_fires(" + name + ")" + condition, statements);
}

std::string statement_trigger_text(const TriggerRun& run) {
  const std::string name = sql::quote_text(stored_trigger(run.trigger, run.operation));
  return with_body(run, "pg_fires(" + name + ")", {"SELECT pg_fire('once', " + name + ")"});
}

namespace {

/// Whether SQLite, which runs a trigger for every client, computes by the columns' types what PostgreSQL does. It joins 'a' || n - 2 the other
/// way round, adds up numeric as real numbers, shows true as 1, and compares a date with a literal as texts.
bool means_the_same(const Routine& routine, const TriggerRun& run) {
  const sql::Table& table = run.table;
  const sql::Column* const number =
      run.trigger.timing == "BEFORE" && run.operation == "INSERT" ? table.column(table.rowid_alias) : nullptr;
  const Tokens tokens = scan(routine.body);
  const auto at = [&](size_t i) {
    return i < tokens.size() ? std::string_view{routine.body}.substr(tokens[i].offset, tokens[i].size) : std::string_view{};
  };
  const auto any = [&](size_t i, std::span<const std::string_view> all) { return std::ranges::find(all, at(i)) != all.end(); };
  static constexpr std::array<std::string_view, 5> arithmetic{"+", "-", "*", "/", "%"};
  static constexpr std::array<std::string_view, 7> comparisons{"=", "<", ">", "<=", ">=", "<>", "!="};
  bool joins = false;
  bool computes = false;
  bool as_json = false;
  bool exact = false;  // numeric
  bool plain = true;   // texts and integers
  for (size_t i = 0; i < tokens.size(); ++i) {
    joins = joins || at(i) == "||" || (at(i) == "|" && at(i + 1) == "|");
    computes = computes || any(i, arithmetic);
    as_json = as_json || sql::to_lower(at(i)).contains("json");
    const bool row = sql::equal_nocase(at(i), "NEW") || sql::equal_nocase(at(i), "OLD");
    const sql::Column* const column = row && at(i + 1) == "." ? table.find_column(sql::unquote(at(i + 2))) : nullptr;
    if (column == nullptr) continue;
    if (column == number) return false;  // which SQLite has yet to draw
    const uint32_t type = declared_type(column->type).oid;
    const bool simple = is_text(type) || is_integer(type);
    exact = exact || type == oid::numeric;
    plain = plain && simple;
    const bool assigns = i == 0 || at(i - 1) == ";" || sql::equal_nocase(at(i - 1), "BEGIN") ||
                         sql::equal_nocase(at(i - 1), "THEN") || sql::equal_nocase(at(i - 1), "ELSE");
    const bool literal =
        !assigns && any(i + 3, comparisons) && (tokens.size() > i + 4 && tokens[i + 4].kind == TokenKind::string);
    if (literal && !simple) return false;
  }
  for (const sql::Column& column : table.columns) {
    const uint32_t type = declared_type(column.type).oid;
    if (as_json && (type == oid::boolean || type == oid::numeric)) return false;
  }
  return !(joins && (computes || !plain)) && !(computes && exact);
}

}  // namespace

SqlResult<std::string> trigger_text(const Routine& routine, const TriggerRun& run) {
  if (!means_the_same(routine, run)) return refuse("0A000", "function " + routine.name + " runs as a program");
  if (is_program(routine)) return refuse("0A000", "function " + routine.name + " is a program");
  Program program{routine, &run};
  for (const auto& [name, value] : {std::pair<const char*, std::string_view>{"tg_op", run.operation},
                                    {"tg_table_name", run.place.name},
                                    {"tg_relname", run.place.name},
                                    {"tg_name", run.trigger.name},
                                    {"tg_when", run.trigger.timing},
                                    {"tg_level", "ROW"},
                                    {"tg_table_schema", run.place.schema}})
    program.define(name, sql::quote_text(value));
  program.define("tg_nargs", std::to_string(run.trigger.arguments.size()));
  const std::string when = run.trigger.condition.empty() ? "" : program.said(run.trigger.condition);
  if (auto read = program.read(); !read) return std::unexpected(read.error());
  const auto statements = program.statements();
  if (!statements) return std::unexpected(statements.error());
  return with_body(run, when, *statements);
}

}  // namespace ddb::pg
