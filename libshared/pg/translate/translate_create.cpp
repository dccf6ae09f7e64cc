// CREATE TABLE and CREATE INDEX: types, defaults and storage options that SQLite spells otherwise or has not.
#include <algorithm>
#include <array>

#include "pg/translate/sequence_command.hpp"
#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/type/array.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/deferred_unique.hpp"
#include "sql/catalog/index_words.hpp"

namespace ddb::pg {

using sql::TokenKind;

std::string unique_mark(std::string_view deferrable) {
  const sql::ParsedStatement s = sql::parse_statement(deferrable);
  if (!s.tokens.empty() && s.is(s.tokens.size() - 1, "DEFERRED")) return std::string{sql::deferred_mark};
  return s.is(0, "DEFERRABLE") ? std::string{sql::deferred_mark} + std::string{sql::immediate_mark}
                               : std::string{constraint_mark};
}

SqlResult<void> Translator::create() {
  size_t at = 1;
  if (is(at, "UNLOGGED")) {
    remove(at, at + 1);
    ++at;
  }
  if (is(at, "TEMP") || is(at, "TEMPORARY")) ++at;
  if (is(at, "UNIQUE")) ++at;
  if (is(at, "INDEX")) {
    auto done = create_index();
    return done ? expressions(at, last()) : done;
  }
  if (!is(at, "TABLE")) return expressions(at, last());
  at += is(at + 1, "IF") ? 4 : 1;
  for (; symbol(at + 1, "."); at += 2) qualifier(at);
  return create_table(at);
}

SqlResult<void> Translator::create_table(size_t name) {
  if (!symbol(name + 1, "(") || match(name + 1) == last()) return expressions(name, last());  // AS SELECT, or an error
  table_ = sql::unquote(at(name));
  const bool temporary = is(1, "TEMP") || is(1, "TEMPORARY");
  const size_t open = name + 1;
  const size_t close = match(open);
  std::vector<std::pair<size_t, size_t>> parts;
  for (size_t first = open + 1, i = first; i <= close; ++i) {
    if ((symbol(i, "(") || symbol(i, "[")) && match(i) != last()) i = match(i);
    if (i != close && !symbol(i, ",")) continue;
    parts.emplace_back(first, i);
    first = i + 1;
  }
  std::string sole_key;  // PRIMARY KEY (name), as a constraint of the table
  for (const auto& [first, end] : parts) {
    for (size_t i = first; i + 4 < end + 1; ++i) {
      const bool table_constraint = i == first || (i == first + 2 && is(first, "CONSTRAINT"));
      if (table_constraint && is(i, "PRIMARY") && is(i + 1, "KEY") && symbol(i + 2, "("))
        for (size_t one = i + 3; one < match(i + 2); one += 2) keys_.push_back(sql::unquote(at(one)));
      if (table_constraint && is(i, "PRIMARY") && is(i + 1, "KEY") && symbol(i + 2, "(") && match(i + 2) == i + 4)
        sole_key = sql::unquote(at(i + 3));
    }
  }
  for (const auto& [first, end] : parts) {
    if (!temporary && unique_of_table(first, end)) continue;
    if (auto done = column(first, end, sole_key); !done) return done;
    if (!temporary) unique_of_column(first, end);
  }
  table_options(close + 1);
  return {};
}

/// Behind [NOT] DEFERRABLE [INITIALLY DEFERRED | IMMEDIATE].
size_t Translator::deferrable(size_t i) const {
  if (is(is(i, "NOT") ? i + 1 : i, "DEFERRABLE")) i += is(i, "NOT") ? 2 : 1;
  return is(i, "INITIALLY") && i + 1 < last() ? i + 2 : i;
}

/// PostgreSQL lets constraints be dropped by name, SQLite only indexes: UNIQUE (a, b) becomes one, see constraint_mark. False: it is
/// something else, which stays.
bool Translator::unique_of_table(size_t first, size_t end) {
  const size_t unique = is(first, "CONSTRAINT") ? first + 2 : first;
  if (!is(unique, "UNIQUE") || !symbol(unique + 1, "(")) return false;
  std::vector<std::string> included;
  const size_t behind = behind_included(match(unique + 1) + 1, included);
  if (deferrable(behind) != end) return false;
  std::vector<std::string> columns;
  for (size_t i = unique + 2; i < match(unique + 1); i += 2) {
    if (!is_name(i) || (!symbol(i + 1, ",") && !symbol(i + 1, ")"))) return false;
    columns.push_back(sql::unquote(at(i)));
  }
  unique_index(unique == first ? "" : sql::unquote(at(first + 1)), columns, unique_mark(words(behind, end)), included);
  const bool behind_comma = symbol(first - 1, ",") && owners_[first - 1] == free;
  behind_comma ? remove(first - 1, end) : remove(first, end + 1);
  return true;
}

/// Behind INCLUDE (a, b), if that stands at token i.
size_t Translator::behind_included(size_t i, std::vector<std::string>& names) const {
  if (!is(i, "INCLUDE") || !symbol(i + 1, "(") || match(i + 1) == last()) return i;
  for (size_t name = i + 2; name < match(i + 1); name += 2) names.push_back(sql::unquote(at(name)));
  return match(i + 1) + 1;
}

/// PRIMARY KEY (a) INCLUDE (b), a constraint of the table [first, end).
void Translator::key_with_included(size_t first, size_t end) {
  const size_t key = is(first, "CONSTRAINT") ? first + 2 : first;
  if (!is(key, "PRIMARY") || !symbol(key + 2, "(") || match(key + 2) >= end) return;
  const size_t close = match(key + 2);
  sql::IndexWords words;
  const size_t behind = behind_included(close + 1, words.included);
  if (behind == close + 1) return;
  insert_before(close, words.mark());
  replace(close + 1, behind, "");
}

/// The same of a column's UNIQUE.
void Translator::unique_of_column(size_t first, size_t end) {
  for (size_t i = first + 1; i < end; ++i) {
    if (symbol(i, "(")) i = std::min(match(i), end);
    if (i >= end || !is(i, "UNIQUE") || owners_[i] != free) continue;
    const bool named = is(i - 2, "CONSTRAINT");
    const size_t begin = named ? i - 2 : i;
    const size_t behind = deferrable(i + 1);
    const std::string waits = words(i + 1, behind);
    if (!table_.empty())
      return unique_index(named ? sql::unquote(at(i - 1)) : "", {sql::unquote(at(first))}, unique_mark(waits)),
             remove(begin, behind);
    // ALTER TABLE ... ADD COLUMN: as another change.
    const std::string added = ", ADD " + (named ? "CONSTRAINT " + std::string{at(i - 1)} + " " : std::string{}) + "UNIQUE (" +
                              std::string{at(first)} + ") " + waits;
    if (behind == end) return replace(begin, end, added);
    remove(begin, behind);
    return insert_behind(end - 1, added);
  }
}

/// CREATE UNIQUE INDEX, for when the table is there, with its mark. Without a name it gets the one that PostgreSQL gives it, and a number if that is taken.
void Translator::unique_index(std::string name, const std::vector<std::string>& columns, const std::string& mark,
                              const std::vector<std::string>& included) {
  std::string own = table_;
  std::string list;
  for (const std::string& column : columns) {
    own += "_" + column;
    list += (list.empty() ? "" : ", ") + sql::quote_name(column);
  }
  for (const std::string& column : included) own += "_" + column;
  own += "_key";
  const auto taken = [&](const std::string& wanted) {
    return schema_ != nullptr && schema_->find_table_of_index(wanted) != nullptr;
  };
  if (name.empty()) name = own;
  for (int i = 1; name.starts_with(own) && taken(name); ++i) name = own + std::to_string(i);
  indexes_.push_back((mark.contains(sql::deferred_mark) ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + sql::quote_name(name) +
                     " ON " + sql::quote_name(table_) + " (" + list + mark + sql::IndexWords{.included = included}.mark() + ")");
}

/// A column's definition, or a constraint of the table: [first, end).
SqlResult<void> Translator::column(size_t first, size_t end, std::string_view sole_key) {
  const bool constraint =
      is(first, "PRIMARY") || is(first, "UNIQUE") || is(first, "CHECK") || is(first, "FOREIGN") || is(first, "CONSTRAINT");
  if (constraint) key_with_included(first, end);
  if (constraint || !is_name(first)) return expressions(first, end);
  const TypeName type = first + 1 < end ? type_name(first + 1) : TypeName{};
  size_t identity = end;
  bool key = named(first, sole_key);
  for (size_t i = first + 1; i + 1 < end; ++i) {
    if (is(i, "PRIMARY") && is(i + 1, "KEY")) key = true;
    if (is(i, "AS") && is(i + 1, "IDENTITY")) identity = i;
  }
  bool otherwise = false;  // it has a DEFAULT, by which SQLite's own keys do not go
  for (size_t i = first + 1; i < end; ++i) otherwise = otherwise || (is(i, "DEFAULT") && !is(i - 1, "BY") && !is(i - 1, "SET"));
  const bool serial = type.name.ends_with("serial") || type.name == "serial4" || type.name == "serial8" || type.name == "serial2";
  const bool numbered = serial || identity != end;
  const auto says = [&](std::string_view word) {
    return identity != end && symbol(identity + 2, "(") && find_inside(identity + 2, word) < match(identity + 2);
  };
  // Keys count by one, without an end.
  const bool drawing = says("INCREMENT") || says("MINVALUE") || says("MAXVALUE") || says("CYCLE");
  if (key && !drawing && identity != end && symbol(identity + 2, "(")) starts_at(first, identity + 2);
  const std::string drawn = numbered && (!key || drawing) ? number_itself(first, identity + 2) : "";
  size_t at = first + 1;
  if (type.end > at && type.end <= end) {
    const uint32_t size = type.name.starts_with("small") || type.name == "serial2" || type.name == "int2" ? oid::int2
                          : type.name.starts_with("big") || type.name == "serial8" || type.name == "int8" ? oid::int8
                                                                                                          : oid::int4;
    const bool counts = key && !drawing && (numbered || (type.name == "integer" && !otherwise && !is(last() - 1, "STRICT")));
    if (counts) replace(at, type.end, "INTEGER" + (size == oid::int8 ? "" : key_mark(size)));
    else if (serial)
      replace(at, type.end, std::string{size == oid::int8 ? "BIGINT" : size == oid::int2 ? "SMALLINT" : "INT"} + drawn);
    else declared(at, type);
    // As PostgreSQL's keys: SQLite's take NULL.
    if (!counts && drawn.empty() && !(key && type.name == "integer" && !otherwise) &&
        (key || std::ranges::any_of(keys_, [&](const std::string& one) { return named(first, one); })))
      surround(first, type.end, "", " NOT NULL");
    at = type.end;
  }
  for (; at < end; ++at) {
    if (is(at, "GENERATED") && identity != end && at < identity) {
      const size_t behind = symbol(identity + 2, "(") ? std::min(match(identity + 2) + 1, end) : identity + 2;
      drawn.empty() ? remove(at, behind) : replace(at, behind, drawn);
      at = behind - 1;
    } else if (is(at, "DEFAULT")) {
      if (const size_t behind = session_default(at + 1, end, words(first + 1, type.end)); behind > 0) {
        at = behind - 1;
        continue;
      }
      default_value(at + 1);
      const std::string own = declaration(type, schema_);
      default_text(at + 1, !own.empty() ? own : type.name + (type.numbers.empty() ? "" : "(" + type.numbers + ")"));
    } else if (is(at, "CHECK") && symbol(at + 1, "(") && match(at + 1) < end) {
      if (auto done = expressions(at + 1, match(at + 1)); !done) return done;
      at = match(at + 1);
    } else if (type.name == "tsvector" && is(at, "AS") && symbol(at + 1, "(") && match(at + 1) < end) {
      if (auto done = expressions(at + 1, match(at + 1)); !done) return done;
      at = match(at + 1);
    } else if (tokens_[at].form == Form::cast) {
      at = uncast(at);
    } else {
      lexeme(at);
      at += std::max<size_t>(qualifier(at), 1) - 1;
    }
  }
  return {};
}

/// START WITH 1000 of a key that numbers itself, whose options begin at token `options`.
void Translator::starts_at(size_t name, size_t options) {
  const size_t start = find_inside(options, "START");
  const size_t number = is(start + 1, "WITH") ? start + 2 : start + 1;
  if (start == match(options) || token(number).kind != sql::TokenKind::integer || at(number) == "0" || at(number) == "1")
    return;  // keys count from 1
  const std::string sequence = sql::quote_name(sequence_name(table_, sql::unquote(at(name))));
  indexes_.push_back("SELECT setval(" + sql::quote_text(sequence) + ", " + std::string{at(number)} + ", 0)");
}

/// A column that is no key draws from a sequence; the options of an identity begin at token `options`, with a parenthesis.
std::string Translator::number_itself(size_t name, size_t options) {
  const std::string column = sql::unquote(at(name));
  const std::string& table = table_.empty() ? altered_ : table_;
  const std::string sequence = sequence_name(table, column);
  std::string text = "CREATE SEQUENCE IF NOT EXISTS " + sql::quote_name(sequence) + " OWNED BY " + sql::quote_name(table);
  if (symbol(options, "("))
    text += " " + std::string{text_.substr(tokens_[options].end(), tokens_[match(options)].offset - tokens_[options].end())};
  sequences_.push_back(std::move(text));
  return " NOT NULL DEFAULT (" + nextval_text(sequence) + ")";
}

/// In a DEFAULT casts go: the column has a type of its own. The cast's last token.
size_t Translator::uncast(size_t i) {
  const TypeName type = type_name(i + 1);
  if (type.end == 0) return i;
  replace(i, type.end, "");
  return type.end - 1;
}

/// What SQLite would not read as one type's name. Empty: what is written.
std::string Translator::declaration(const TypeName& type, const sql::Schema* schema) {
  if (const std::string made = schema == nullptr ? "" : made_declaration(*schema, type.name, type.array); !made.empty())
    return made;
  const bool numeric = type.name == "numeric" || type.name == "decimal";
  if (type.array) return std::string{array_type_named(type.name).name};
  // In SQLite's words these have 64 bits.
  if (type.name == "integer") return "int";
  if (type.name == "real") return "float4";
  if (type.name == "citext") return type.name;
  if (type.name == "bit" || type.name == "varbit") {
    const int32_t length = declared_type("bit text(" + type.numbers + ")").modifier;
    return type.name == "bit" ? bits_declaration(oid::bit, std::max(length, 1)) : bits_declaration(oid::varbit, length);
  }
  if (numeric) {
    const std::string text =
        numeric_declaration(declared_type(type.numbers.empty() ? "numeric" : "numeric(" + type.numbers + ")").modifier);
    return text.starts_with(long_numeric) ? text : "";
  }
  const bool moment = type.name.ends_with("tz") || type.name.starts_with("time") || type.name == "interval";
  return moment ? type.name + (type.numbers.empty() ? "" : "(" + type.numbers + ")") : "";
}

size_t Translator::language(size_t i, std::string& collation) const {
  if (!is(i, "COLLATE")) return i;
  const size_t name = symbol(i + 2, ".") ? i + 3 : i + 1;
  collation = language_collation(sql::unquote(at(name)));
  return collation.empty() ? i : name + 1;
}

/// What the core knows as a type: a column's order is PostgreSQL's clients' alone.
std::string Translator::collated_type(const TypeName& type, size_t at, const std::string& collation) const {
  std::string text = declaration(type, schema_);
  if (text.empty()) text = words(at, type.end);
  if (!collation.empty())
    text.insert(std::min(text.find('('), text.size()), std::string{collation_word} + sql::quote_name(collation));
  return text;
}

void Translator::declared(size_t at, const TypeName& type) {
  if (is(last() - 1, "STRICT")) return;  // which SQLite's own types are for
  for (size_t i = type.end; i < last() && !symbol(i, ",") && !symbol(i, ")"); i = next_outside(i)) {
    std::string collation;
    const size_t behind = language(i, collation);
    if (behind > i) return remove(i, behind), replace(at, type.end, collated_type(type, at, collation));
  }
  if (std::string text = declaration(type, schema_); !text.empty()) replace(at, type.end, with_order(std::move(text)));
}

/// ARRAY['a', 'b'] of literals, as the text that such a column has.
void Translator::array_default(size_t i) {
  Array elements;
  const size_t close = match(i + 1);
  for (size_t at = i + 2; at < close; ++at) {
    const bool text = tokens_[at].kind == TokenKind::string;
    if (text) elements.emplace_back(literal(text_, tokens_[at]));
    else if (is(at, "NULL")) elements.emplace_back();
    else if (is(at, "TRUE") || is(at, "FALSE")) elements.emplace_back(is(at, "TRUE") ? "t" : "f");
    else if (tokens_[at].kind == TokenKind::integer || tokens_[at].kind == TokenKind::real) elements.emplace_back(this->at(at));
    else return insert_before(i, "("), insert_behind(close, ")");
    for (; tokens_[at + 1].form == Form::cast; at = type_name(at + 2).end - 1)
      if (type_name(at + 2).end == 0) return;
    if (symbol(at + 1, ",")) ++at;
  }
  replace(i, close + 1, sql::quote_text(array_text(elements)));
}

/// now() + interval '1 day', and what else only sessions of PostgreSQL's clients can compute, as they do. Where it ends; zero: it is none.
size_t Translator::session_default(size_t i, size_t end, std::string_view type) {
  static constexpr std::array<std::string_view, 12> behind_value{"NOT",       "NULL",       "PRIMARY",    "UNIQUE",
                                                                 "CHECK",     "REFERENCES", "CONSTRAINT", "COLLATE",
                                                                 "GENERATED", "ON",         "DEFERRABLE", "INITIALLY"};
  static constexpr std::array<std::string_view, 16> asking{
      "INTERVAL",     "AT",           "EXTRACT",      "TO_CHAR",        "TIMEZONE",  "DATE_TRUNC",
      "CURRENT_USER", "SESSION_USER", "CURRENT_ROLE", "LOCALTIMESTAMP", "LOCALTIME", "DATE_PART",
      "AGE",          "MD5",          "ENCODE",       "RANDOM"};
  const auto any = [&](const auto& words, size_t at) {
    return std::ranges::any_of(words, [&](auto word) { return is(at, word); });
  };
  size_t behind = next_outside(i);
  while (behind < end && !any(behind_value, behind)) behind = next_outside(behind);
  bool asks = is(i, "CURRENT_DATE") && behind > i + 1;
  for (size_t at = i; at < behind; ++at) {
    const bool cast = tokens_[at].form == Form::cast && at > i && tokens_[at - 1].kind != TokenKind::string &&
                      !symbol(at - 1, "]") && tokens_[at - 1].kind != TokenKind::integer;
    asks = asks || cast || any(asking, at) || (is(at, "NOW") && (at > i || behind > i + 3));
  }
  for (size_t at = i; at < behind; ++at) asks = asks && !is(at, "NEXTVAL");
  const bool utc = symbol(i, "(") && is(i + 1, "NOW") && is(i + 4, "AT") && named(i + 7, "utc") && match(i) == i + 8;
  if (!asks || utc) return 0;
  const auto made = Translation::by_tokens("SELECT (" + words(i, behind) + ")::" + std::string{type}, schema_);
  if (!made) return 0;
  constexpr size_t select = 7;
  replace(i, behind, "(" + made->sql().substr(select) + " /* default: " + words(i, behind) + " */)");
  return behind;
}

/// SQLite wants parentheses around calls, and functions that every gateway has.
void Translator::default_value(size_t i) {
  const bool utc =
      symbol(i, "(") && is(i + 1, "NOW") && is(i + 4, "AT") && is(i + 5, "TIME") && named(i + 7, "utc") && match(i) == i + 8;
  if (utc) return replace(i, i + 9, "CURRENT_TIMESTAMP");
  if (is(i, "ARRAY") && symbol(i + 1, "[") && match(i + 1) != last()) return array_default(i);
  if (is(i, "CURRENT_TIMESTAMP") ||
      (is(i, "LOCALTIMESTAMP") && !symbol(i + 1, "-")))  // not now_default; of (3) the column rounds
    return replace(i, symbol(i + 1, "(") && match(i + 1) != last() ? match(i + 1) + 1 : i + 1, "CURRENT_TIMESTAMP");
  size_t end = operand_end(i);
  const auto computes = [&](size_t at) {
    return std::ranges::any_of(std::array{"+", "-", "*", "/", "%", "||"}, [&](const char* op) { return symbol(at, op); });
  };
  const bool computed = computes(end);
  while (computes(end)) end = operand_end(end + 1);
  if (computed) return insert_before(i, "("), insert_behind(end - 1, ")");
  if (!is_name(i) || !symbol(i + 1, "(") || match(i + 1) == last()) return;
  const size_t close = match(i + 1);
  if (is(i, "NOW") || is(i, "TRANSACTION_TIMESTAMP") || is(i, "STATEMENT_TIMESTAMP") || is(i, "CLOCK_TIMESTAMP")) {
    return replace(i, close + 1, std::string{now_default});
  }
  if (is(i, "GEN_RANDOM_UUID") || is(i, "UUID_GENERATE_V4") || is(i, "UUID_GENERATE_V1") || is(i, "UUID_GENERATE_V1MC")) {
    return replace(i, close + 1, "(" + std::string{uuid_default} + ")");
  }
  insert_before(i, "(");
  insert_behind(close, ")");
}

void Translator::default_text(size_t i, std::string_view declared) {
  const bool alone = i < last() && tokens_[i].kind == sql::TokenKind::string &&
                     (!symbol(i + 1, "||") && !symbol(i + 1, "+") && !symbol(i + 1, "-"));
  if (const auto typed = alone ? typed_default(declared, literal(text_, tokens_[i])) : std::nullopt) replace(i, i + 1, *typed);
  if (is_bits(checked_type(declared))) {  // B'101' is two tokens
    const size_t end = is(i, "B") ? i + 2 : i + 1;
    std::string written = end <= last() ? words(i, end) : "";
    std::erase_if(written, [](char c) { return c == '\'' || c == ' '; });
    if (const auto bits = bits_of(written); bits && !alone) return replace(i, end, sql::quote_text(*bits));
  }
  const bool truth = is(i, "TRUE") || is(i, "FALSE");
  if (truth && is_text(checked_type(declared))) replace(i, i + 1, sql::quote_text(sql::to_lower(at(i))));
  const size_t number = symbol(i, "-") || symbol(i, "+") ? i + 1 : i;
  if (number >= last() || (tokens_[number].kind != sql::TokenKind::integer && tokens_[number].kind != sql::TokenKind::real))
    return;
  const bool whole = symbol(number + 1, ",") || symbol(number + 1, ")") || is_name(number + 1) || number + 1 == last();
  const std::string written = (symbol(i, "-") ? "-" : "") + std::string{at(number)};
  const auto value = whole ? stored_value(written, declared) : SqlResult<std::string>{written};
  if (value && *value != written) replace(i, number + 1, *value);
}

/// WITH (fillfactor = 100), WITHOUT OIDS, TABLESPACE t: nothing here.
void Translator::table_options(size_t i) {
  while (i < last()) {
    size_t end = i;
    if (is(i, "WITH") && symbol(i + 1, "(")) end = std::min(match(i + 1) + 1, last());
    else if (is(i, "WITHOUT") && is(i + 1, "OIDS")) end = i + 2;
    else if (is(i, "TABLESPACE")) end = std::min(i + 2, last());
    if (is(i, "ON") && is(i + 1, "COMMIT") && (is(1, "TEMP") || is(1, "TEMPORARY"))) {
      const std::string table = "temp." + sql::quote_name(table_);
      if (is(i + 2, "DROP")) at_commit_ = "DROP TABLE IF EXISTS " + table;
      if (is(i + 2, "DELETE")) at_commit_ = "DELETE FROM " + table;
      end = std::min(i + (is(i + 2, "DROP") ? 3 : 4), last());
    }
    if (end > i) remove(i, end);
    i = std::max(end, i + 1);
  }
}

SqlResult<void> Translator::create_index() {
  static constexpr std::array<std::string_view, 5> methods{"hash", "gist", "gin", "spgist", "brin"};
  sql::IndexWords words;
  for (size_t i = 0; i < last(); ++i) {
    if (is(i, "CONCURRENTLY")) remove(i, i + 1);
    if (is(i, "ON") && (is(i - 1, "INDEX") || is(i - 1, "CONCURRENTLY"))) insert_before(i, index_name(i) + " ");
    if (is(i, "ON") && is(i + 1, "ONLY")) remove(i + 1, i + 2);
    if (is(i, "USING") && is_name(i + 1) && symbol(i + 2, "(")) {
      const std::string method = sql::to_lower(sql::unquote(at(i + 1)));
      if (std::ranges::find(methods, method) != methods.end()) words.method = method;
      remove(i, i + 2);
    }
    if (symbol(i, "(") && match(i) != last()) {
      index_columns(i, words);
      // With this class it is a token index (sql/catalog/token_conditions.hpp).
      if ((words.method == "gin" || words.method == "gist") && search_type(i + 1) == oid::tsvector)
        words.columns.front().operator_class = "tsvector_ops";
      const size_t close = match(i);
      const size_t behind = behind_included(close + 1, words.included);
      const std::string stored = table_of_index(i);
      const sql::Table* const table = schema_ == nullptr ? nullptr : schema_->find_table(stored);
      // SQLite takes no table's name before a column here.
      for (size_t name = i + 1; name < last(); ++name)
        if (named(name, stored.substr(stored.find('.') + 1)) && symbol(name + 1, ".") && !symbol(name + 3, "(") &&
            !symbol(name - 1, "."))
          remove(name, name + 2);
      for (const std::string& name : words.included)
        if (table != nullptr && table->find_column(name) == nullptr)
          return refuse("42703", "column \"" + name + "\" does not exist");
      if (const std::string mark = words.mark(); !mark.empty()) edits_.insert(tokens_[close].offset, mark);
      if (behind > close + 1) remove(close + 1, behind);
      table_options(behind);
      return {};
    }
  }
  return {};
}

/// `open`: the parenthesis before its columns.
std::string Translator::table_of_index(size_t open) const {
  const size_t behind = is(open - 2, "USING") ? open - 2 : open;
  return sql::unquote(at(behind - 1));
}

/// Of an index without a name, as PostgreSQL calls it; `on`: the word.
std::string Translator::index_name(size_t on) const {
  const size_t table = is(on + 1, "ONLY") ? on + 2 : on + 1;
  size_t open = table;
  while (open < last() && !symbol(open, "(")) ++open;
  std::string name = sql::unquote(at(symbol(table + 1, ".") ? table + 2 : table));
  for (size_t i = open + 1; i < match(open); ++i) {
    if (symbol(i - 1, "(") || symbol(i - 1, ",")) {
      const size_t first = symbol(i, "(") && symbol(i + 2, "(") && match(i + 2) + 1 == match(i) ? i + 1 : i;  // (lower(a))
      const bool called = symbol(first + 1, "(") && match(first + 1) != last();
      name += "_" + (!is_name(first) ? "expr" : called ? sql::to_lower(sql::unquote(at(first))) : sql::unquote(at(first)));
    }
    if (symbol(i, "(")) i = match(i);
  }
  std::vector<std::string> included;
  behind_included(match(open) + 1, included);
  for (const std::string& column : included) name += "_" + column;
  const auto is_taken = [&](const std::string& wanted) {
    const auto has_it = [&](const auto& entry) {
      return std::ranges::any_of(entry.second.indexes,
                                 [&](const sql::Index& index) { return sql::same_name(index.name, wanted); });
    };
    return schema_ != nullptr && std::ranges::any_of(schema_->tables, has_it);
  };
  std::string unused = name + "_idx";
  for (int number = 1; is_taken(unused); ++number) unused = name + "_idx" + std::to_string(number);
  return sql::quote_name(unused);
}

/// varchar_pattern_ops and NULLS LAST tell PostgreSQL what is so here anyway, or not needed.
void Translator::index_columns(size_t open, sql::IndexWords& words) {
  words.columns.emplace_back();
  size_t inner_end = 0;  // of what stands in parentheses
  for (size_t i = open + 1; i < match(open); ++i) {
    std::string collation;
    if (const size_t behind = language(i, collation); behind > i) remove(i, behind);  // no index has such an order
    if (i < inner_end) continue;
    if (symbol(i, "(")) inner_end = match(i);
    if (symbol(i, ",")) words.columns.emplace_back();
    if (is_name(i) && i > open + 1 && !symbol(i - 1, ",") && sql::to_lower(at(i)).ends_with("_ops")) {
      words.columns.back().operator_class = sql::to_lower(sql::unquote(at(i)));
      const size_t end = symbol(i + 1, "(") ? std::min(match(i + 1) + 1, match(open)) : i + 1;  // (siglen = 32)
      remove(symbol(i - 1, ".") ? i - 2 : i, end);
      i = end - 1;
    }
    if (is(i, "NULLS") && (is(i + 1, "FIRST") || is(i + 1, "LAST"))) {
      words.columns.back().nulls_otherwise = is(i - 1, "DESC") != is(i + 1, "FIRST");
      remove(i, i + 2);
    }
  }
}

}  // namespace ddb::pg
