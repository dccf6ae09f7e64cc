#include "pg/translate/command.hpp"

#include "pg/translate/sequence_command.hpp"
#include "pg/translate/translate.hpp"
#include "sql/catalog/deferred_unique.hpp"
#include "sql/catalog/index_words.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/token_cursor.hpp"

namespace ddb::pg {

namespace {

using sql::quote_name;

std::unexpected<SqlError> unsupported(std::string what, std::string hint = {}) { return refuse("0A000", what + " is not supported", std::move(hint)); }

class CommandParser : sql::TokenCursor {
 public:
  explicit CommandParser(const sql::ParsedStatement& statement) : TokenCursor{statement, {0, statement.tokens.size()}} {}

  SqlResult<Command> parse() {
    if (accept("TRUNCATE")) return truncate();
    if (word("DROP") && more(1)) return drop();
    if (word("ALTER") && word(1, "TABLE")) return alter();
    if (word("ALTER") && word(1, "INDEX")) return rename_index();
    if (word("CREATE") && word(1, "OR") && word(2, "REPLACE")) return replace_view();
    if ((word("CREATE") || word("ALTER")) && word(1, "SEQUENCE")) return sequence_command(s_);
    if (accept("COMMENT")) return comment();
    return SqlCommand{};
  }

 private:
  void take(size_t count) { at_ += count + 1; }
  std::string name() { return at_name() ? s_.name(at_++) : std::string{}; }
  std::unexpected<SqlError> error() const {
    const size_t offset = more() ? s_.tokens[at_].offset : s_.text.size();
    SqlError out{{Code::failed, more() ? "syntax error at or near \"" + std::string{s_.at(at_)} + "\"" : "syntax error at end of input", {}, {}},
                 "42601", sql::Position{.offset = offset}};
    return std::unexpected(std::move(out));
  }
  SqlResult<Command> ended(Command command) const {
    if (more()) return error();
    return command;
  }

  // Tables.

  /// name, name, ... as SQL text.
  std::vector<std::string> names() {
    std::vector<std::string> out;
    do {
      accept("ONLY");
      if (at_name()) out.push_back(name());
    } while (accept_symbol(","));
    return out;
  }

  /// TRUNCATE [TABLE] a, b [RESTART IDENTITY | CONTINUE IDENTITY] [CASCADE | RESTRICT]
  SqlResult<Command> truncate() {
    accept("TABLE");
    TruncateCommand command{.tables = names()};
    command.restart = accept("RESTART");
    if (command.restart || accept("CONTINUE")) accept("IDENTITY");
    command.cascades = accept("CASCADE");
    if (!command.cascades) accept("RESTRICT");
    return ended(std::move(command));
  }

  /// DROP kind [IF EXISTS] a, b [CASCADE | RESTRICT], and CONCURRENTLY.
  SqlResult<Command> drop() {
    DropCommand command{.kind = upper(1), .names = {}};
    if (command.kind != "TABLE" && command.kind != "VIEW" && command.kind != "INDEX" && command.kind != "SEQUENCE") return SqlCommand{};
    at_ += 2;
    accept("CONCURRENTLY");
    command.if_exists = if_exists();
    command.names = names();
    command.cascades = accept("CASCADE");
    if (!command.cascades) accept("RESTRICT");
    if (command.names.empty() || more()) return SqlCommand{};  // SQLite says what is wrong
    return command;
  }

  /// CREATE OR REPLACE VIEW: the new one's SELECT has to be good before the old one goes.
  SqlResult<Command> replace_view() {
    const size_t view = at_ + (word(3, "TEMP") || word(3, "TEMPORARY") ? 4 : 3);
    if (!s_.is(view, "VIEW") || view + 1 >= s_.tokens.size()) return unsupported("CREATE OR REPLACE " + upper(3), "a view, a generated column or a trigger of statements can say much of it");
    const size_t as = sql::find_word(s_, {view, s_.tokens.size()}, "AS");
    if (as + 1 >= s_.tokens.size()) return SqlCommand{};
    return ScriptCommand{.tag = "CREATE VIEW",
                         .statements = {"EXPLAIN QUERY PLAN " + std::string{s_.cut({as + 1, s_.tokens.size()})},
                                        "DROP VIEW IF EXISTS " + quote_name(s_.name(view + 1)), "CREATE " + std::string{s_.cut({at_ + 3, s_.tokens.size()})}}};
  }

  /// COMMENT ON TABLE t or COLUMN t.c IS 'text' or NULL. Of other things nothing is kept.
  SqlResult<Command> comment() {
    const bool column = word(1, "COLUMN");
    const size_t is = sql::find_word(s_, {at_, s_.tokens.size()}, "IS");
    if (!accept("ON") || is + 1 >= s_.tokens.size()) return error();
    if (!word("TABLE") && !column) return NoCommand{"COMMENT"};
    const size_t table = column ? is - 3 : is - 1;  // behind the names of database and schema
    if (table <= at_) return error();
    const std::string of = column ? "ALTER COLUMN " + quote_name(s_.name(is - 1)) + " " : "";
    return ScriptCommand{.tag = "COMMENT",
                         .statements = {"ALTER TABLE " + quote_name(s_.name(table)) + " " + of + "COMMENT " +
                                        std::string{s_.cut({is + 1, s_.tokens.size()})}}};
  }

  /// ALTER INDEX [IF EXISTS] i RENAME TO j
  SqlResult<Command> rename_index() {
    at_ += 2;
    RenameIndexCommand command;
    command.if_exists = if_exists();
    command.index = name();
    if (!accept("RENAME") || !accept("TO")) return unsupported("ALTER INDEX other than RENAME TO");
    command.name = name();
    return ended(command);
  }

  /// ALTER TABLE [IF EXISTS] [ONLY] t change, change...
  SqlResult<Command> alter() {
    at_ += 2;
    AlterCommand command;
    command.if_exists = if_exists();
    accept("ONLY");
    if (!at_name()) return SqlCommand{};
    command.table = name();
    while (more()) {
      size_t end = at_;
      while (end < s_.tokens.size() && !s_.symbol(end, ",")) end = s_.symbol(end, "(") ? sql::skip_parentheses(s_, end, s_.tokens.size()) : end + 1;
      if (end == at_) return error();
      if (word("ALTER") && (is_identity(at_ + 2) || is_identity(at_ + 3))) {
        if (auto added = add_identity(command, end); !added) return std::unexpected(added.error());
      } else {
        auto action = alter_by(command.table, end);
        if (!action) return std::unexpected(action.error());
        command.actions.push_back(*std::move(action));
      }
      at_ = end == s_.tokens.size() ? end : end + 1;
    }
    return command;
  }

  bool is_identity(size_t i) const {
    return i + 1 < s_.tokens.size() && ((s_.is(i, "ADD") && s_.is(i + 1, "GENERATED")) || (s_.is(i, "DROP") && s_.is(i + 1, "IDENTITY")));
  }

  /// ALTER [COLUMN] c ADD GENERATED ... AS IDENTITY [(options)], or DROP IDENTITY.
  SqlResult<void> add_identity(AlterCommand& command, size_t end) {
    take(0);
    accept("COLUMN");
    const std::string column = name();
    const std::string alter = "ALTER TABLE " + quote_name(command.table) + " ALTER COLUMN " + quote_name(column);
    if (word("DROP")) return command.actions.push_back({alter + " DROP DEFAULT", {}}), SqlResult<void>{};
    while (at_ < end && !symbol("(")) ++at_;
    std::string sequence = sequence_name(command.table, column);
    auto created = identity_sequence(s_, std::min(at_ + 1, end), at_ < end ? end - 1 : end, sequence);
    if (!created) return std::unexpected(created.error());
    command.actions.push_back({*std::move(created), {}});
    command.actions.push_back({alter + " SET DEFAULT (" + nextval_text(sequence) + ")", {}});
    return {};
  }

  bool if_exists() { return word("IF") && word(1, "EXISTS") && (at_ += 2, true); }

  /// One change, up to token `end`. What is not PostgreSQL's alone is left as it is.
  SqlResult<AlterCommand::Action> alter_by(const std::string& table, size_t end) {
    const std::string alter = "ALTER TABLE " + quote_name(table) + " ";
    const auto as_is = [&](const std::string& verb = {}) { return AlterCommand::Action{alter + verb + std::string{s_.cut({at_, end})}, {}}; };
    if (word("OWNER") || word("SET") || word("CLUSTER") || word("REPLICA") || word("VALIDATE")) return AlterCommand::Action{};
    if ((word("ENABLE") || word("DISABLE")) && word(1, "TRIGGER")) {
      const bool off = word("DISABLE");
      if (!word(2, "ALL") && !word(2, "USER")) return unsupported("ALTER TABLE ... TRIGGER of one trigger", "say ALL, or USER");
      AlterCommand::Action action;
      action.relief = Relief{.of_keys = off && word(2, "ALL"), .of_triggers = off};
      return action;
    }
    const size_t change = at_ + (word(1, "COLUMN") ? 3 : 2);  // behind ALTER [COLUMN] c
    const bool tunes = word("ALTER") && s_.is(change, "SET") && (s_.symbol(change + 1, "(") || s_.is(change + 1, "STATISTICS") || s_.is(change + 1, "STORAGE") || s_.is(change + 1, "COMPRESSION"));
    if (tunes) return AlterCommand::Action{};
    if (accept("DROP")) return drop_from(alter, end);
    if (word("RENAME") && word(1, "CONSTRAINT") && word(3, "TO") && more(4)) {
      auto action = as_is();
      action.constraint = s_.name(at_ + 2);
      action.new_name = s_.name(at_ + 4);
      return action;
    }
    if (!accept("ADD")) return as_is();
    if (accept("COLUMN") || word("IF")) {
      const bool absent = word("IF") && word(1, "NOT") && word(2, "EXISTS");
      if (absent) at_ += 3;
      if (at_ >= end) return error();
      auto action = as_is("ADD COLUMN ");
      if (absent) action.column = s_.name(at_), action.wanted = false;
      return action;
    }
    std::string constraint = accept("CONSTRAINT") ? name() : std::string{};
    if (at_ >= end) return error();
    if (word("PRIMARY") && word(1, "KEY")) {
      if (!more(2) || !s_.symbol(at_ + 2, "(")) return unsupported("ALTER TABLE ... ADD ... USING INDEX");
      end = sql::skip_parentheses(s_, at_ + 2, end);
      return as_is(constraint.empty() ? "ADD " : "ADD CONSTRAINT " + quote_name(constraint) + " ");
    }
    if (accept("UNIQUE")) return add_unique(table, std::move(constraint), end);
    if (constraint.empty() && !word("FOREIGN") && !word("CHECK")) return as_is("ADD COLUMN ");
    if (s_.is(end - 1, "VALID") && s_.is(end - 2, "NOT")) end -= 2;  // NOT VALID: the rows are looked at all the same
    return as_is(constraint.empty() ? "ADD " : "ADD CONSTRAINT " + quote_name(constraint) + " ");
  }

  /// A column or a constraint.
  AlterCommand::Action drop_from(const std::string& alter, size_t end) {
    const bool constraint = accept("CONSTRAINT");
    if (!constraint) accept("COLUMN");
    const bool maybe = if_exists();
    const std::string dropped = at_ < end ? name() : std::string{};
    if (constraint) return {.sql = alter + "DROP CONSTRAINT " + quote_name(dropped), .column = maybe ? dropped : std::string{}, .constraint = dropped};
    return {.sql = alter + "DROP COLUMN " + quote_name(dropped), .column = maybe ? dropped : std::string{}, .dropped = dropped};
  }

  SqlResult<AlterCommand::Action> add_unique(const std::string& table, std::string index, size_t end) {
    if (!symbol("(")) return unsupported("ALTER TABLE ... ADD ... USING INDEX");
    size_t close = sql::skip_parentheses(s_, at_, s_.tokens.size());
    const std::string columns{s_.cut({at_, close - 1})};
    const size_t columns_end = close;
    sql::IndexWords words;
    if (s_.is(close, "INCLUDE") && s_.symbol(close + 1, "(")) {
      const size_t include = close;
      close = sql::skip_parentheses(s_, close + 1, s_.tokens.size());
      for (size_t i = include + 2; i + 1 < close; i += 2) words.included.push_back(s_.name(i));
    }
    const std::string made = " ON " + quote_name(table) + " " + columns + unique_mark(s_.cut({close, end})) + words.mark() + ")";
    const bool waits = made.contains(sql::deferred_mark);
    if (!index.empty()) return AlterCommand::Action{(waits ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + quote_name(index) + made, {}};
    index = table;
    for (size_t i = at_ + 1; i + 1 < columns_end; i += 2) index += "_" + s_.name(i);
    for (const std::string& column : words.included) index += "_" + column;
    return AlterCommand::Action{.sql = made, .column = {}, .index = index + "_key"};
  }
};

}  // namespace

SqlResult<Command> command_of(std::string_view sql) { return CommandParser{sql::parse_statement(sql)}.parse(); }

}  // namespace ddb::pg
