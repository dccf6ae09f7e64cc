#include "pg/translate/command.hpp"

#include <charconv>

#include "pg/translate/defaults_command.hpp"
#include "pg/translate/lock_mode.hpp"
#include "pg/translate/sequence_command.hpp"
#include "pg/translate/translate.hpp"
#include "pg/type/encoding.hpp"
#include "sql/access/statement.hpp"
#include "sql/catalog/deferred_unique.hpp"
#include "sql/catalog/index_words.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/token_cursor.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;
using sql::quote_name;

std::unexpected<SqlError> unsupported(std::string what, std::string hint = {}) { return refuse("0A000", what + " is not supported", std::move(hint)); }

class CommandParser : sql::TokenCursor {
 public:
  explicit CommandParser(const sql::ParsedStatement& statement) : TokenCursor{statement, {0, statement.tokens.size()}} {}

  SqlResult<Command> parse() {
    if (auto defaults = defaults_command(s_)) return *std::move(defaults);
    if (const auto access = sql::access_statement(s_)) {
      const size_t count = s_.tokens.size();
      return AccessCommand{access->tag.starts_with("ALTER") && s_.is(count - 3, "OWNER") ? sql::folded_name(s_, count - 1) : ""};
    }
    if (accept("BEGIN")) return begin("BEGIN");
    if (word("START") && word(1, "TRANSACTION")) return take(1), begin("START TRANSACTION");
    if (accept("COMMIT") || accept("END")) return end(true);
    if (accept("ABORT")) return end(false);
    if (word("ROLLBACK") && !rolls_back_to_savepoint()) return take(1), end(false);
    if (word("SET") && !word(1, "CONSTRAINTS")) return take(0), set();
    if (accept("SHOW")) return ShowCommand{setting_name()};
    if (accept("RESET")) return ResetCommand{setting_name()};
    if (accept("DISCARD")) return DiscardCommand{word("ALL")};
    if (accept("COPY")) return copy();
    if (accept("TRUNCATE")) return truncate();
    if ((word("CREATE") || word("DROP")) && word(1, "DATABASE")) return database();
    if (word("ALTER") && word(1, "DATABASE")) return alter_database();
    if ((word("CREATE") || word("DROP")) && word(1, "SCHEMA")) return schema();
    const bool routine = word(1, "FUNCTION") || word(1, "PROCEDURE") || word(1, "ROUTINE");
    if (word("ALTER") && routine && sql::find_word(s_, {1, s_.tokens.size()}, "OWNER") < s_.tokens.size()) return NoCommand{"ALTER FUNCTION"};
    if (word("ALTER") && word(1, "SCHEMA"))
      return word(3, "OWNER") ? SqlResult<Command>{NoCommand{"ALTER SCHEMA"}} : unsupported("ALTER SCHEMA but OWNER TO", "ALTER TABLE ... SET SCHEMA moves tables to another one");
    if ((word("CREATE") || word("DROP") || word("ALTER")) && word(1, "TYPE")) return type_command(s_);
    if (word("CREATE") && (word(1, "LANGUAGE") || word(2, "LANGUAGE")) && s_.name(s_.tokens.size() - 1) == "plpgsql")
      return refuse("42710", "extension \"plpgsql\" already exists");
    if (word("ALTER") && word(1, "DOMAIN")) return word(3, "OWNER") ? SqlResult<Command>{NoCommand{"ALTER DOMAIN"}} : unsupported("ALTER DOMAIN", "alter the constraints of its columns");
    if (word("DROP") && more(1)) return drop();
    if (word("ALTER") && word(1, "TABLE")) return alter();
    if (word("ALTER") && word(1, "INDEX")) return rename_index();
    if (word("CREATE") && word(1, "OR") && word(2, "REPLACE")) return replace_view();
    if (word("CREATE") && word(1, "EXTENSION") && provided()) return NoCommand{"CREATE EXTENSION"};
    if ((word("CREATE") || word("ALTER")) && word(1, "TEXT") && word(2, "SEARCH"))
      return unsupported(upper(0) + " TEXT SEARCH", "use the configuration simple or english");
    if ((word("CREATE") || word("ALTER")) && word(1, "SEQUENCE")) return sequence_command(s_);
    if (word("CREATE") && (word(1, "OR") || word(1, "FUNCTION") || word(1, "PROCEDURE") || word(1, "EXTENSION"))) {
      const bool function = word(1, "FUNCTION") || word(1, "PROCEDURE");
      return unsupported("CREATE " + upper(1), function ? "a view, a generated column or a trigger of statements can say much of it" : "");
    }
    const bool trigger = word("CREATE") && (word(1, "TRIGGER") || (word(1, "CONSTRAINT") && word(2, "TRIGGER")));
    if (trigger && sql::find_word(s_, {1, s_.tokens.size()}, "EXECUTE") < s_.tokens.size())
      return unsupported("a trigger that calls a function", "CREATE TRIGGER name AFTER INSERT ON t BEGIN statement; END is, as ddb-sql(7) has it");
    if (accept("DECLARE")) return declare();
    if (accept("FETCH")) return fetch(false);
    if (accept("MOVE")) return fetch(true);
    if (accept("CLOSE")) return CloseCommand{word("ALL") ? "" : name()};
    if (accept("DEALLOCATE")) return accept("PREPARE"), DeallocateCommand{word("ALL") ? "" : name()};
    for (const std::string_view nothing : {"VACUUM", "ANALYZE", "ANALYSE", "CLUSTER", "CHECKPOINT"}) {
      if (word(nothing)) return NoCommand{upper(0)};
    }
    if (accept("LISTEN")) return ListenCommand{name()};
    if (accept("UNLISTEN")) return ListenCommand{symbol("*") ? "" : name(), false};
    if (accept("NOTIFY")) {
      NotifyCommand command{name(), {}};
      if (accept_symbol(",")) command.payload = name();
      return ended(std::move(command));
    }
    if (accept("REINDEX")) return reindex();
    if (accept("COMMENT")) return comment();
    if (accept("LOCK")) return lock();
    if (word("SET") && word(1, "CONSTRAINTS")) {
      if (word(2, "ALL")) return ConstraintsCommand{.defer = word(3, "DEFERRED")};
      ConstraintsCommand command{.defer = s_.is(s_.tokens.size() - 1, "DEFERRED")};
      for (size_t i = 2; i + 1 < s_.tokens.size(); ++i)
        if (!s_.symbol(i, ",") && !s_.symbol(i, ".") && !s_.symbol(i + 1, ".")) command.names.push_back(s_.name(i));
      return command;
    }
    for (const std::string_view refused : {"PREPARE", "EXECUTE", "CALL"}) {
      if (word(refused)) return unsupported(upper(0));
    }
    return SqlCommand{};
  }

 private:
  /// [(option, ...)] INDEX | TABLE | SCHEMA | DATABASE | SYSTEM [CONCURRENTLY] [name]
  SqlResult<Command> reindex() {
    if (symbol("(")) at_ = sql::skip_parentheses(s_, at_, s_.tokens.size());
    const bool index = accept("INDEX"), table = !index && accept("TABLE");
    if (!index && !table && !accept("SCHEMA") && !accept("DATABASE") && !accept("SYSTEM")) return error();
    accept("CONCURRENTLY");
    if ((index || table) && !at_name()) return error();
    std::string last = name();
    while (accept_symbol(".")) last = name();
    return ended(ReindexCommand{.table = table ? last : "", .index = index ? last : ""});
  }

  /// [TABLE] [ONLY] a [*], b [IN mode MODE] [NOWAIT]
  SqlResult<Command> lock() {
    LockCommand command{.tables = {}};
    accept("TABLE");
    do {
      accept("ONLY");
      if (!at_name()) return error();
      command.tables.push_back(name());
      while (accept_symbol(".")) command.tables.back() = name();
      accept_symbol("*");
    } while (accept_symbol(","));
    if (accept("IN")) {
      command.mode.clear();
      for (; more() && !word("MODE"); ++at_) command.mode += (command.mode.empty() ? "" : " ") + sql::to_lower(s_.at(at_));
      if (!lock_mode(command.mode) || !accept("MODE")) return error();
    }
    command.waits = !accept("NOWAIT");
    return ended(std::move(command));
  }

  void take(size_t count) { at_ += count + 1; }
  std::string name() { return at_name() ? s_.name(at_++) : std::string{}; }
  /// The rest of the statement's text.
  std::string rest() const { return more() ? std::string{s_.cut({at_, s_.tokens.size()})} : std::string{}; }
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

  // Transactions.

  bool rolls_back_to_savepoint() const { return word(1, "TO") || ((word(1, "WORK") || word(1, "TRANSACTION")) && word(2, "TO")); }

  /// Of ISOLATION LEVEL; empty: there is no such level.
  std::string isolation_level() {
    if (accept("SERIALIZABLE")) return "serializable";
    for (const auto& [first, second] : {std::pair{"REPEATABLE", "READ"}, {"READ", "COMMITTED"}, {"READ", "UNCOMMITTED"}}) {
      if (word(first) && word(1, second)) return at_ += 2, sql::to_lower(std::string{first} + " " + second);
    }
    return {};
  }

  /// ISOLATION LEVEL x, READ ONLY, READ WRITE, [NOT] DEFERRABLE.
  SqlResult<TransactionModes> modes() {
    TransactionModes told;
    while (more()) {
      if (accept("ISOLATION")) {
        if (!accept("LEVEL")) return error();
        told.isolation = isolation_level();
        if (told.isolation.empty()) return error();
      } else if (word("READ") && (word(1, "ONLY") || word(1, "WRITE"))) {
        told.read_only = word(1, "ONLY");
        at_ += 2;
      } else if (word("DEFERRABLE") || (word("NOT") && word(1, "DEFERRABLE"))) {
        told.deferrable = word("DEFERRABLE");
        at_ += *told.deferrable ? 1 : 2;
      } else if (!accept_symbol(",")) {
        return error();
      }
    }
    return told;
  }

  SqlResult<Command> begin(std::string tag) {
    for (const std::string_view sqlite : {"DEFERRED", "IMMEDIATE", "EXCLUSIVE"}) accept(sqlite);
    if (!accept("WORK")) accept("TRANSACTION");
    auto told = modes();
    if (!told) return std::unexpected(told.error());
    return BeginCommand{std::move(tag), *std::move(told)};
  }

  SqlResult<Command> end(bool commit) {
    if (!accept("WORK")) accept("TRANSACTION");
    EndCommand command{.commit = commit};
    if (accept("AND")) {
      command.chain = !accept("NO");
      if (!accept("CHAIN")) return error();
    }
    return ended(command);
  }

  // Settings.

  /// name, name.name, TIME ZONE, TRANSACTION ISOLATION LEVEL.
  std::string setting_name() {
    if (word("TIME") && word(1, "ZONE")) return at_ += 2, "TimeZone";
    if (word("TRANSACTION") && word(1, "ISOLATION")) return at_ += 3, "transaction_isolation";
    std::string out = name();
    while (accept_symbol(".")) out += "." + name();
    return out;
  }

  SqlResult<Command> set() {
    SetCommand command;
    if (word("SESSION") && word(1, "CHARACTERISTICS")) {
      at_ += 2;
      if (!accept("AS") || !accept("TRANSACTION")) return error();
      return set_transaction(true);
    }
    if (accept("TRANSACTION")) return set_transaction(false);
    if (!accept("SESSION")) command.local = accept("LOCAL");
    if (accept("NAMES")) {
      command.name = "client_encoding";
    } else {
      const bool zone = word("TIME") && word(1, "ZONE");
      const bool role = word("ROLE") && !s_.symbol(at_ + 1, ".");
      command.name = setting_name();
      if (command.name.empty() || (!zone && !accept("TO") && !accept_symbol("=") && !role)) return error();
      if (role && at_ + 1 == s_.tokens.size() && !word("DEFAULT")) return command.value = sql::folded_name(s_, at_), command;
    }
    if (accept("DEFAULT")) return ended(command);
    std::string value;
    const bool path = sql::equal_nocase(command.name, "search_path");  // names, which keep the quotes that they need
    for (; more(); ++at_) {
      if (symbol(",")) value += ", ";
      else if (s_.tokens[at_].kind == TokenKind::symbol) value += s_.at(at_);
      else value += path ? path_name() : s_.name(at_);
    }
    command.value = std::move(value);
    return command;
  }

  /// As search_path shows it: "$user", in the quotes that it needs.
  std::string path_name() const {
    const std::string name = s_.name(at_);
    const bool plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    return plain || s_.tokens[at_].kind != TokenKind::quoted ? name : "\"" + name + "\"";
  }

  SqlResult<Command> set_transaction(bool session) {
    auto told = modes();
    if (!told) return std::unexpected(told.error());
    return SetTransactionCommand{*std::move(told), session};
  }

  // Databases.

  /// CREATE DATABASE name [[WITH] option [=] value ...], DROP DATABASE [IF EXISTS] name [[WITH] (FORCE)]
  SqlResult<Command> database() {
    DatabaseCommand command{.name = {}, .creates = word("CREATE")};
    at_ += 2;
    command.if_exists = !command.creates && word("IF") && word(1, "EXISTS");
    if (command.if_exists) at_ += 2;
    command.name = name();
    if (command.name.empty()) return error();
    accept("WITH");
    if (!command.creates) {
      if (accept_symbol("(") && (!accept("FORCE") || !accept_symbol(")"))) return error();
      return ended(std::move(command));
    }
    while (more()) {
      const std::string option = upper(0);
      at_ += word("CONNECTION") ? 2 : 1;
      accept_symbol("=");
      if (option == "OWNER" && more()) command.owner = sql::folded_name(s_, at_);
      const std::string value = more() ? sql::to_lower(std::string{s_.name(at_++)}) : std::string{};
      if (value.empty()) return error();
      const bool as_template = value == "template0" || value == "template1" || value == "default";
      if (option == "TEMPLATE" && !as_template) return unsupported("copying a database", "load a dump into the new one");
      const bool as_encoded = value == "utf8" || value == "utf-8" || value == "unicode" || value == "default";
      if (option == "ENCODING" && !as_encoded) return unsupported("an encoding but UTF8");
    }
    return command;
  }

  /// ALTER DATABASE name OWNER TO role
  SqlResult<Command> alter_database() {
    if (!s_.is(3, "OWNER") || !s_.is(4, "TO") || s_.tokens.size() < 6) return unsupported("ALTER DATABASE but OWNER TO and SET");
    at_ = 6;
    return ended(DatabaseCommand{.name = s_.name(2), .owner = sql::folded_name(s_, 5), .alters = true});
  }

  /// CREATE SCHEMA [IF NOT EXISTS] name [AUTHORIZATION role], DROP SCHEMA [IF EXISTS] a, b [CASCADE | RESTRICT]
  SqlResult<Command> schema() {
    SchemaCommand command{.names = {}, .creates = word("CREATE")};
    at_ += 2;
    command.conditional = accept("IF");
    if (command.conditional && ((command.creates && !accept("NOT")) || !accept("EXISTS"))) return error();
    if (!command.creates || !word("AUTHORIZATION")) command.names = names();
    else if (at_ + 1 < s_.tokens.size()) command.names = {s_.name(at_ + 1)};  // it is called as its owner
    if (command.names.empty()) return error();
    if (command.creates) {
      if (accept("AUTHORIZATION") && name().empty()) return error();
      if (accept_symbol("(")) accept_symbol(")");  // CURRENT_USER is a function by now
      if (more()) return unsupported("CREATE SCHEMA with what it begins with");
      return command;
    }
    command.cascades = accept("CASCADE");
    if (!command.cascades) accept("RESTRICT");
    return ended(std::move(command));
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

  /// CREATE EXTENSION [IF NOT EXISTS] name, of what is there anyway: that migrations ask for it for gen_random_uuid().
  bool provided() const {
    const size_t at = at_ + (word(2, "IF") ? 5 : 2);
    return at < s_.tokens.size() && (s_.name(at) == "pgcrypto" || s_.name(at) == "uuid-ossp" || s_.name(at) == "plpgsql" ||
                                     s_.name(at) == "pg_stat_statements" || s_.name(at) == "pg_trgm" || s_.name(at) == "citext");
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

  // COPY.

  SqlResult<Command> copy() {
    CopyCommand command;
    if (symbol("(")) {
      const size_t close = sql::skip_parentheses(s_, at_, s_.tokens.size());
      command.query = s_.cut({at_ + 1, close - 1});
      at_ = close;
    } else {
      command.table = name();
      if (accept_symbol("(")) {
        for (; more() && !symbol(")"); accept_symbol(",")) {
          if (!at_name()) return error();
          command.columns.push_back(name());
        }
        ++at_;
      }
    }
    command.from = word("FROM");
    if ((!accept("FROM") && !accept("TO")) || (command.from && command.table.empty())) return error();
    if (!accept("STDIN") && !accept("STDOUT")) return unsupported("COPY of files", "use \\copy of psql, or STDIN and STDOUT");
    accept("WITH");
    const bool parenthesized = accept_symbol("(");
    while (more() && !symbol(")")) {
      if (auto taken = copy_option(command); !taken) return std::unexpected(taken.error());
      accept_symbol(",");
    }
    if (parenthesized && !accept_symbol(")")) return error();
    return more() ? SqlResult<Command>{error()} : checked(std::move(command));
  }

  SqlResult<void> copy_option(CopyCommand& command) {
    if (accept("FORMAT")) {
      const std::string format = sql::to_lower(name());
      if (format == "csv") use_csv(command);
      if (format == "binary") command.binary = true;
      if (format == "text" || format == "csv" || command.binary) return {};
      return unsupported("COPY in this format", "use text, csv or binary");
    }
    if (accept("BINARY")) return command.binary = true, SqlResult<void>{};
    if (accept("CSV")) return use_csv(command), SqlResult<void>{};
    if (accept("HEADER")) return command.header = boolean(), SqlResult<void>{};
    if (accept("FREEZE")) return command.freeze = boolean(), SqlResult<void>{};
    if (accept("DELIMITER") || accept("DELIMITERS")) return character(command.delimiter);
    if (accept("NULL")) return accept("AS"), command.null = name(), null_given_ = true, SqlResult<void>{};
    if (accept("QUOTE")) return character(command.quote, true);
    if (accept("ESCAPE")) return escape_given_ = true, character(command.escape);
    if (accept("ENCODING")) {
      command.encoding = name();
      if (Encoding::named(command.encoding)) return {};
      return refuse("22023", "argument to option \"encoding\" must be a valid encoding name");
    }
    return error();
  }

  void use_csv(CopyCommand& command) {
    command.csv = true;
    if (command.delimiter == '\t') command.delimiter = ',';
  }
  bool boolean() {
    if (accept("OFF") || accept("FALSE")) return false;
    if (!accept("ON")) accept("TRUE");
    return true;
  }
  SqlResult<void> character(char& out, bool quote = false) {
    accept("AS");
    const std::string text = name();
    if (text.size() != 1 || text == "\n" || text == "\r" || text == "\\") return refuse("22023", "COPY takes one single-byte character there");
    out = text.front();
    if (quote && !escape_given_) quote_given_ = out;
    return {};
  }
  SqlResult<Command> checked(CopyCommand command) {
    if (command.csv && !null_given_) command.null.clear();
    if (quote_given_ != 0 && !escape_given_) command.escape = quote_given_;
    if (command.csv && command.delimiter == command.quote) return refuse("22023", "COPY delimiter and quote must be different");
    return command;
  }

  // Cursors.

  /// name [BINARY] [[NO] SCROLL] CURSOR [WITH HOLD | WITHOUT HOLD] FOR query
  SqlResult<Command> declare() {
    DeclareCommand command{.cursor = name(), .query = {}};
    if (word("BINARY")) return unsupported("DECLARE ... BINARY");
    accept("INSENSITIVE"), accept("ASENSITIVE");
    if (!accept("NO")) command.scrolls = word("SCROLL");
    accept("SCROLL");
    if (!accept("CURSOR")) return error();
    command.hold = word("WITH") && word(1, "HOLD");
    if (command.hold || word("WITHOUT")) at_ += 2;
    if (!accept("FOR")) return error();
    command.query = rest();
    return command;
  }

  /// [NEXT | PRIOR | FIRST | LAST | ABSOLUTE n | RELATIVE n | n | ALL | FORWARD [n | ALL] | BACKWARD [n | ALL]] [FROM | IN] name
  SqlResult<Command> fetch(bool move) {
    using Way = FetchCommand::Way;
    FetchCommand command{.cursor = {}, .move = move};
    if (accept("PRIOR") || accept("BACKWARD")) command.way = Way::backward;
    else if (accept("FIRST")) command.way = Way::absolute;
    else if (accept("LAST")) command.way = Way::absolute, command.count = -1;
    else if (accept("ABSOLUTE")) command.way = Way::absolute;
    else if (accept("RELATIVE")) command.way = Way::relative;
    else if (!accept("NEXT")) accept("FORWARD");
    const bool minus = accept_symbol("-");
    if (accept("ALL")) {
      command.count = INT64_MAX;
    } else if (more() && s_.tokens[at_].kind == TokenKind::integer) {
      const std::string_view digits = s_.at(at_++);
      if (std::from_chars(digits.begin(), digits.end(), command.count).ec != std::errc{}) return refuse("22003", "so many rows there are not");
    }
    if (minus) command.count = -command.count;
    if (minus && command.way == Way::forward) command.way = Way::backward, command.count = -command.count;
    if (!accept("FROM")) accept("IN");
    command.cursor = name();
    return ended(command);
  }

  bool null_given_ = false;
  bool escape_given_ = false;
  char quote_given_ = 0;
};

}  // namespace

SqlResult<Command> command_of(std::string_view sql) { return CommandParser{sql::parse_statement(sql)}.parse(); }

}  // namespace ddb::pg
