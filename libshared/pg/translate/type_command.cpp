#include "pg/translate/type_command.hpp"

#include <algorithm>

#include "pg/query/type_rules.hpp"
#include "sql/parse/token_cursor.hpp"

namespace ddb::pg {

namespace {

class TypeParser : sql::TokenCursor {
 public:
  explicit TypeParser(const sql::ParsedStatement& statement) : TokenCursor{statement, {0, statement.tokens.size()}} {}

  SqlResult<TypeCommand> parse() {
    const bool creates = word("CREATE");
    const bool drops = word("DROP");
    at_ += 2;
    return creates ? create() : drops ? drop() : alter();
  }

 private:
  std::string name() { return at_name() ? s_.name(at_++) : std::string{}; }
  std::unexpected<SqlError> error() const {
    return refuse("42601",
                  more() ? "syntax error at or near \"" + std::string{s_.at(at_)} + "\"" : "syntax error at end of input");
  }
  bool label(std::vector<std::string>& labels) {
    if (!more() || s_.tokens[at_].kind != sql::TokenKind::string) return false;
    labels.push_back(s_.name(at_++));
    return true;
  }
  SqlResult<TypeCommand> ended(TypeCommand command) const {
    if (more()) return error();
    return command;
  }

  /// Behind AS: (a integer, b varchar(20))
  SqlResult<TypeCommand> compose(TypeCommand command) {
    command.kind = TypeCommand::Kind::compose;
    ++at_;
    while (more() && !symbol(")")) {
      Composite::Attribute& one = command.attributes.emplace_back(name(), "");
      const size_t first = at_;
      while (more() && !symbol(",") && !symbol(")") && !word("COLLATE"))
        at_ = symbol("(") ? sql::skip_parentheses(s_, at_, s_.tokens.size()) : at_ + 1;
      one.type = s_.cut({first, at_});
      if (accept("COLLATE")) (void)name();
      if (one.name.empty() || one.type.empty()) return error();
      if (!accept_symbol(",")) break;
    }
    if (!accept_symbol(")")) return error();
    return ended(std::move(command));
  }

  /// What stands behind "=", in lower case.
  std::string setting() {
    std::string out;
    for (; more() && !symbol(",") && !symbol(")"); ++at_) {
      if (symbol(".")) out.clear();  // pg_catalog.text
      else out += (out.empty() ? "" : " ") + sql::to_lower(s_.name(at_));
    }
    return out;
  }

  /// Behind RANGE: (subtype = text). What speeds up PostgreSQL's indexes alone says nothing here.
  SqlResult<TypeCommand> range(TypeCommand command) {
    command.kind = TypeCommand::Kind::range;
    if (!accept_symbol("(")) return error();
    std::string element;
    do {
      const std::string what = sql::to_lower(name());
      if (!accept_symbol("=")) return error();
      const std::string given = setting();
      if (what == "subtype") element = given;
      else if (what == "canonical" || (what == "collation" && given != "default" && given != "c" && given != "posix"))
        return refuse("0A000", "CREATE TYPE ... AS RANGE is not supported with " + what + " = " + given);
      else if (what != "collation" && what != "subtype_diff" && what != "subtype_opclass" && what != "multirange_type_name")
        return refuse("42601", "type attribute \"" + what + "\" not recognized");
    } while (accept_symbol(","));
    if (!accept_symbol(")")) return error();
    if (element.empty()) return refuse("42601", "type attribute \"subtype\" is required");
    command.element = type_of_cast(element);
    if (command.element == oid::unknown) return refuse("42704", "type \"" + element + "\" does not exist");
    if (std::ranges::count(ranged_types, command.element) == 0)
      return refuse("0A000", "ranges of " + std::string{type_of(command.element).words} + " are not supported");
    return ended(std::move(command));
  }

  /// name AS ENUM ('a', 'b')
  SqlResult<TypeCommand> create() {
    TypeCommand command{.kind = TypeCommand::Kind::create, .names = {name()}, .labels = {}};
    const bool composes = word("AS") && ++at_ < s_.tokens.size() && symbol("(");
    if (composes) return compose(std::move(command));
    if (accept("RANGE")) return range(std::move(command));
    if (!accept("ENUM")) return refuse("0A000", "CREATE TYPE is supported AS ENUM, AS RANGE and AS (columns) alone");
    if (!accept_symbol("(")) return error();
    while (label(command.labels) && accept_symbol(",")) {
    }
    if (!accept_symbol(")")) return error();
    return ended(std::move(command));
  }

  /// name ADD VALUE [IF NOT EXISTS] 'c' [BEFORE | AFTER 'b'], name RENAME VALUE 'a' TO 'b'
  SqlResult<TypeCommand> alter() {
    TypeCommand command{.kind = TypeCommand::Kind::add, .names = {name()}, .labels = {}};
    if (accept("OWNER")) return command.kind = TypeCommand::Kind::nothing, command;
    const bool renames = accept("RENAME");
    if ((!renames && !accept("ADD")) || !accept("VALUE"))
      return refuse("0A000", "ALTER TYPE is not supported but ADD VALUE and RENAME VALUE");
    command.conditional = word("IF") && word(1, "NOT") && word(2, "EXISTS");
    if (command.conditional) at_ += 3;
    if (!label(command.labels)) return error();
    if (renames) {
      command.kind = TypeCommand::Kind::rename;
      if (!accept("TO") || !label(command.labels)) return error();
      return ended(std::move(command));
    }
    command.before = accept("BEFORE");
    if (command.before || accept("AFTER")) {
      std::vector<std::string> beside;
      if (!label(beside)) return error();
      command.neighbour = beside.front();
    }
    return ended(std::move(command));
  }

  /// [IF EXISTS] a, b [CASCADE | RESTRICT]
  SqlResult<TypeCommand> drop() {
    TypeCommand command{.kind = TypeCommand::Kind::drop, .names = {}, .labels = {}};
    command.conditional = word("IF") && word(1, "EXISTS");
    if (command.conditional) at_ += 2;
    do command.names.push_back(name());
    while (accept_symbol(","));
    if (!accept("CASCADE")) accept("RESTRICT");
    if (command.names.back().empty()) return error();
    return ended(std::move(command));
  }
};

}  // namespace

SqlResult<TypeCommand> type_command(const sql::ParsedStatement& statement) { return TypeParser{statement}.parse(); }

}  // namespace ddb::pg
