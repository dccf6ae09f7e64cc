#include "pg/translate/translate.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <tuple>

#include "pg/translate/pattern.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

/// Words behind which an operand begins.
constexpr std::array<std::string_view, 26> prefixes{"SELECT", "WHERE", "AND",  "OR",    "NOT",  "WHEN",   "THEN", "ELSE",     "ON",
                                                    "HAVING", "BY",    "IN",   "LIKE",  "IS",   "BETWEEN", "CASE", "RETURNING", "SET",
                                                    "LIMIT",  "OFFSET", "FROM", "VALUES", "AS", "DISTINCT", "ALL", "JOIN"};

}  // namespace

Translator::Translator(std::string_view statement, const sql::Schema* schema)
    : text_{statement}, schema_{schema}, tokens_{scan(statement)}, matches_(tokens_.size(), tokens_.size() - 1),
      left_sides_(tokens_.size()), of_moments_(tokens_.size()), owners_(tokens_.size(), free), opened_(tokens_.size()), edits_{statement} {
  std::vector<size_t> open;
  for (size_t i = 0; i < last(); ++i) {
    if (first_from_ == SIZE_MAX && is(i, "FROM")) first_from_ = i;
    if (is(i + 1, "TSVECTOR") && is_name(i)) search_columns_.insert(sql::unquote(at(i)));
    if (symbol(i, "(") || symbol(i, "[")) open.push_back(i);
    if ((symbol(i, ")") || symbol(i, "]")) && !open.empty()) {
      matches_[i] = open.back();
      matches_[open.back()] = i;
      open.pop_back();
    }
  }
}

bool Translator::is_name(size_t i) const {
  return i < last() && (tokens_[i].kind == TokenKind::word || tokens_[i].kind == TokenKind::quoted);
}
bool Translator::named(size_t i, std::string_view name) const {
  if (i >= last()) return false;
  return tokens_[i].kind == TokenKind::word ? is(i, name) : tokens_[i].kind == TokenKind::quoted && sql::same_name(sql::unquote(at(i)), name);
}

bool Translator::ends_operand(size_t i) const {
  if (i >= last()) return false;
  switch (tokens_[i].kind) {
    case TokenKind::word: return std::ranges::none_of(prefixes, [&](std::string_view word) { return is(i, word); });
    case TokenKind::symbol: return at(i) == ")" || at(i) == "]";
    case TokenKind::semicolon:
    case TokenKind::illegal:
    case TokenKind::end: return false;
    default: return true;
  }
}

/// The first token of the operand that ends at token i: a literal, a name, a call, parentheses, CASE, or a cast of these.
size_t Translator::operand_start(size_t i) const {
  if (const auto done = casts_.find(i); done != casts_.end()) return done->second;
  size_t start = i;
  if (symbol(i, ")") || symbol(i, "]")) {
    start = match(i) == last() ? i : match(i);
    if (start > 0 && is_name(start - 1) && ends_operand(start - 1)) --start;
  } else if (is(i, "END")) {
    for (size_t depth = 1; start > 0 && depth > 0;) {
      --start;
      if (is(start, "END")) ++depth;
      if (is(start, "CASE")) --depth;
    }
  }
  if (is(start, "OVER") && start > 0) return operand_start(start - 1);
  while (start > 1 && is_name(start) && symbol(start - 1, ".") && is_name(start - 2)) start -= 2;
  return start;
}

bool Translator::claim(size_t first, size_t end) {
  for (size_t i = first; i < end; ++i) tangled_ = tangled_ || owners_[i] != free || (i > first && opened_[i]);
  std::fill(owners_.begin() + static_cast<ptrdiff_t>(first), owners_.begin() + static_cast<ptrdiff_t>(end), first);
  return !tangled_;
}
void Translator::replace(size_t first, size_t end, std::string text) {
  const size_t begin = tokens_[first].offset;
  const auto is_letter = [](char c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; };
  const bool glued = first > 0 && tokens_[first - 1].end() == begin && is_name(first - 1) && !text.empty() && is_letter(text.front());  // a=ANY(b)
  if (claim(first, end)) edits_.replace(begin, tokens_[end - 1].end(), glued ? " " + text : std::move(text));
}
void Translator::remove(size_t first, size_t end) {
  if (claim(first, end)) edits_.replace(tokens_[first].offset, tokens_[end].offset, "");
}
void Translator::insert_before(size_t i, std::string text) {
  tangled_ = tangled_ || (owners_[i] != free && owners_[i] != i);
  opened_[i] = true;
  if (!tangled_) edits_.insert(tokens_[i].offset, std::move(text));
}
/// Token i stays, and so does what stands behind it.
void Translator::insert_behind(size_t i, std::string text) {
  tangled_ = tangled_ || !claim(i, i + 1);
  if (!tangled_) edits_.insert(tokens_[i].end(), std::move(text));
}

void Translator::lexeme(size_t i) {
  const Token& token = tokens_[i];
  if (token.form == Form::numbered) replace(i, i + 1, "?" + std::string{at(i).substr(1)});
  if (token.form == Form::escaped || token.form == Form::dollars) replace(i, i + 1, sql::quote_text(content(text_, token)));
}

/// pg_catalog.x, public.x and COLLATE of the database's own order mean what they mean without; information_schema.x is one name.
size_t Translator::qualifier(size_t i) {
  if (is(i, "COLLATE")) {
    const size_t name = named(i + 1, "pg_catalog") && symbol(i + 2, ".") ? i + 3 : i + 1;
    if (!named(name, "default") && !named(name, "C") && !named(name, "POSIX")) return 0;
    remove(i, name + 1);
    return name + 1 - i;
  }
  const bool composite = symbol(i, "(") && match(i) == i + 4 && symbol(i + 2, ".") && symbol(i + 5, ".") && named(i + 6, "x");
  if (composite) return remove(i, i + 1), replace(i + 4, i + 7, ""), 1;  // (r.keys).x of _pg_expandarray()
  const bool qualifies = symbol(i + 1, ".") && is_name(i + 2) && !(i > 0 && symbol(i - 1, "."));
  if (!qualifies) return 0;
  if (named(i, "pg_catalog") || named(i, "public")) {
    remove(i, i + 2);
    return 2;
  }
  if (named(i, "pg_temp")) return replace(i, i + 1, "temp"), 2;
  if (!named(i, "information_schema")) return 0;
  const std::string name = sql::to_lower(sql::unquote(at(i + 2)));
  const bool table = !symbol(i + 3, ".") && !symbol(i + 3, "(");  // else a function, or the table of a column, which then has this alias
  const bool alias = table && begins_source(i) && alias_of(i + 2) == i + 2;
  replace(i, i + 3, (table ? sql::quote_name("information_schema." + name) : name) + (alias ? " AS " + name : ""));
  return 3;
}

/// OPERATOR(pg_catalog.~) is the operator.
size_t Translator::operator_call(size_t i) {
  if (!is(i, "OPERATOR") || !symbol(i + 1, "(") || match(i + 1) == last()) return 0;
  const size_t close = match(i + 1);
  size_t name = i + 2;
  while (name + 1 < close && is_name(name) && symbol(name + 1, ".")) name += 2;
  const std::string op{text_.substr(tokens_[name].offset, tokens_[close].offset - tokens_[name].offset)};
  const bool matches = op.starts_with('~') || op.starts_with("!~");
  replace(i, close + 1, !matches ? op : op.starts_with('!') ? "NOT REGEXP" : "REGEXP");
  return close + 1 - i;
}

/// a ~ b, a !~* b, a ~~ b and ILIKE.
size_t Translator::pattern_operator(size_t i) {
  if (is(i, "ILIKE")) return like_operator(i, i + 1, true);
  if (is(i, "LIKE") && i > 1 && ends_operand(is(i - 1, "NOT") ? i - 2 : i - 1)) return like_operator(i, i + 1, false);
  if (is(i, "SIMILAR") && is(i + 1, "TO")) {
    replace(i, i + 2, "REGEXP pg_similar(");
    surround(i + 2, operand_end(i + 2), "", ")");
    return 2;
  }
  if (at(i) != "~" && at(i) != "!") return 0;
  if (i == 0 || !ends_operand(i - 1)) return 0;
  size_t end = i;
  while (end < last() && (at(end) == "~" || at(end) == "*" || (end == i && at(end) == "!")) &&
         (end == i || tokens_[end].offset == tokens_[end - 1].end())) {
    ++end;
  }
  std::string op{text_.substr(tokens_[i].offset, tokens_[end - 1].end() - tokens_[i].offset)};
  const bool negated = op.starts_with('!');
  if (negated) op.erase(0, 1);
  const bool like = op == "~~" || op == "~~*";
  if (!like && op != "~" && op != "~*") return 0;
  if (negated) insert_before(i, "NOT ");
  if (like) return like_operator(i, end, op == "~~*");
  replace(i, end, op == "~*" ? "REGEXP '(?i)' ||" : "REGEXP");
  return end - i;
}

/// LIKE or ILIKE, written in tokens [i, end), where Typing has not made a call of it: in definitions. See pattern.hpp.
size_t Translator::like_operator(size_t i, size_t end, bool nocase) {
  const bool continues = symbol(end + 1, "||") || is(end + 1, "COLLATE");
  const std::string pattern = token(end).kind == TokenKind::string && !continues ? literal(text_, token(end)) : "";
  const bool escapes = is(end + 1, "ESCAPE") && token(end + 2).kind == TokenKind::string;
  const std::string escape = escapes ? sql::unquote(at(end + 2)) : "\\";
  const auto glob = nocase || pattern.empty() || escape.size() != 1 ? std::nullopt : glob_pattern(pattern, escape.front());
  replace(i, end, glob ? "GLOB" : "LIKE");
  const size_t behind = escapes ? end + 3 : end + 1;
  if (glob) return replace(end, behind, sql::quote_text(*glob)), behind - i;
  if (!escapes && pattern.contains('\\')) insert_behind(end, " ESCAPE '\\'");
  return end - i;
}

/// Arrays are text, {a,b}: functions make them, look into them, and turn them into rows.
size_t Translator::array(size_t i) {
  const bool worded = is(i, "OPERATOR") && symbol(i + 1, "(") && match(i + 1) != last();
  const size_t op = worded ? match(i + 1) - 1 : i;
  const size_t next = worded ? op + 2 : i + 1;
  const bool any = (symbol(op, "=") && (is(next, "ANY") || is(next, "SOME"))) || ((symbol(op, "<>") || symbol(op, "!=")) && is(next, "ALL"));
  if (any && symbol(next + 1, "(") && match(next + 1) != last()) {
    const std::string in = symbol(op, "=") ? "IN" : "NOT IN";
    if (is(next + 2, "SELECT") || is(next + 2, "WITH")) return replace(i, next + 1, in), next + 1 - i;
    const auto texts = texts_.find(i);
    const std::string element = texts == texts_.end()        ? "value"
                                : texts->second == oid::bytea  ? "pg_bytea(value)"
                                : texts->second == oid::bpchar ? "rtrim(value, ' ')"
                                                               : "value";
    replace(i, next + 2, in + " (SELECT " + element + " FROM json_each(" + (texts == texts_.end() ? "pg_array_json(" : "pg_array_texts("));
    replace(match(next + 1), match(next + 1) + 1, ")))");
    return next + 2 - i;
  }
  const bool inner = symbol(i, "[") && i > 0 && !ends_operand(i - 1);  // ARRAY[[1, 2], [3, 4]]
  const size_t open = inner ? i : i + 1;
  if ((inner || (is(i, "ARRAY") && symbol(open, "["))) && match(open) != last()) {
    bool of_arrays = false;
    for (const auto& [first, end] : comma_parts(open + 1, match(open))) of_arrays = of_arrays || is(first, "ARRAY") || symbol(first, "[");
    replace(i, open + 1, of_arrays ? "pg_arrays(" : "pg_array(");
    replace(match(open), match(open) + 1, ")");
    return open + 1 - i;
  }
  if (is(i, "ARRAY") && symbol(i + 1, "(") && match(i + 1) != last()) {
    replace(i, i + 2, "pg_array_of((WITH pg_array_rows(value) AS (");
    replace(match(i + 1), match(i + 1) + 1, ") SELECT array_agg(value) FROM pg_array_rows))");
    return 2;
  }
  if (symbol(i, "[") && i > 0 && ends_operand(i - 1) && match(i) > i + 1 && match(i) != last()) {
    surround(operand_start(i - 1), match(i) + 1, "pg_element(", "");
    replace(i, i + 1, ", ");
    replace(match(i), match(i) + 1, ")");
    casts_[match(i)] = operand_start(i - 1);
    return 1;
  }
  return 0;
}

/// Catalogs have 'f' for false.
size_t Translator::label(size_t i) {
  const bool flag = (named(i, "indisprimary") || named(i, "indisunique") || named(i, "attisdropped")) && symbol(i + 1, "=");
  if (!flag || (at(i + 2) != "'f'" && at(i + 2) != "'t'")) return 0;
  return replace(i + 2, i + 3, at(i + 2) == "'t'" ? "1" : "0"), 3;
}

/// Its readers want a plan; SQLite's EXPLAIN alone lists its machine's steps.
size_t Translator::explain(size_t i) {
  if (i > 0 || !is(0, "EXPLAIN") || is(1, "QUERY") || is(1, "ROUTE")) return 0;
  const bool options = symbol(1, "(") && match(1) != last() && !begins_query(2);
  size_t end = options ? match(1) + 1 : 1;
  bool runs = false;
  for (size_t word = 1; word < end; ++word) runs |= is(word, "ANALYZE") && !is(word + 1, "FALSE") && !is(word + 1, "OFF");
  for (; is(end, "ANALYZE") || is(end, "VERBOSE"); ++end) runs |= is(end, "ANALYZE");
  replace(0, end, runs ? "EXPLAIN ROUTE ANALYZE" : "EXPLAIN QUERY PLAN");
  query_ = end;
  return end;
}

/// SQLite's RETURNING knows no alias.
void Translator::unqualify_returning(size_t alias) {
  size_t returning = alias;
  while (returning < last() && !symbol(returning, ")") && !is(returning, "RETURNING")) returning = symbol(returning, "(") && match(returning) != last() ? match(returning) + 1 : returning + 1;
  for (size_t at = returning; at < last() && !(symbol(at, ")") && match(at) < returning); ++at) {
    if (symbol(at + 1, ".") && named(at, sql::unquote(this->at(alias)))) remove(at, at + 2);
  }
}

/// TABLE t; UPDATE t a SET, where SQLite wants the AS, and RETURNING a.b, where it knows no alias; DELETE FROM t USING u WHERE ...
size_t Translator::statement(size_t i) {
  if (i == 0 && is(0, "TABLE") && is_name(1)) return replace(0, 1, "SELECT * FROM"), 1;
  if (is(i, "INSERT") && is(i + 1, "INTO")) {
    const size_t name = symbol(i + 3, ".") ? i + 4 : i + 2;
    if (is(name + 1, "AS")) unqualify_returning(name + 2);
    return 0;
  }
  const bool deletes = is(i, "DELETE") && is(i + 1, "FROM");
  if (!deletes && (!is(i, "UPDATE") || (i > 0 && is(i - 1, "ON")))) return 0;  // ON UPDATE NO ACTION
  const size_t first = deletes ? i + 2 : i + 1;
  const size_t table = symbol(first + 1, ".") ? first + 2 : first;
  const auto ends = [&](size_t at) { return at >= last() || is(at, "SET") || is(at, "WHERE") || is(at, "USING") || is(at, "RETURNING"); };
  const bool named_as = is(table + 1, "AS");
  if (!is_name(table) || (!named_as && (ends(table + 1) || !is_name(table + 1) || !ends(table + 2)))) return deletes ? delete_using(table + 1) : 0;
  const size_t alias = named_as ? table + 2 : table + 1;
  if (!named_as) insert_before(alias, "AS ");
  unqualify_returning(alias);
  return deletes ? delete_using(alias + 1) : 0;
}

/// DELETE FROM t USING u WHERE ...: those rows for which there is one of u.
size_t Translator::delete_using(size_t i) {
  if (!is(i, "USING")) return 0;
  size_t end = i;
  while (end < last() && !symbol(end, ")") && !is(end, "RETURNING")) end = symbol(end, "(") && match(end) != last() ? match(end) + 1 : end + 1;
  replace(i, i + 1, "WHERE EXISTS (SELECT 1 FROM");
  surround(i, end, "", ")");
  return 0;
}

/// Clauses and names that SQLite spells otherwise or does not need.
size_t Translator::clause(size_t i) {
  if (const size_t taken = explain(i); taken > 0) return taken;
  if (is(i, "FOR") && (is(i + 1, "UPDATE") || is(i + 1, "SHARE") || is(i + 1, "NO") || is(i + 1, "KEY"))) {
    const env::LockMode mode = is(i + 1, "KEY")     ? env::LockMode::key_share
                               : is(i + 1, "SHARE") ? env::LockMode::share
                               : is(i + 1, "NO")    ? env::LockMode::no_key_update
                                                    : env::LockMode::update;
    lock_mode_ = std::max(lock_mode_, mode);
    size_t end = i + 1;
    for (; end < last() && !symbol(end, ")") && !is(end, "LIMIT") && !is(end, "OFFSET"); ++end)
      minds_locks_ = minds_locks_ || is(end, "NOWAIT") || (is(end, "SKIP") && is(end + 1, "LOCKED"));
    remove(i, end);
    return end - i;
  }
  if (is(i, "OVERRIDING") && is(i + 2, "VALUE")) return remove(i, i + 3), 3;  // no column refuses values
  if (is(i, "TABLEOID") && tables().size() == 1 && !symbol(i - 1, ".")) return replace(i, i + 1, std::to_string(16384 + static_cast<int32_t>(tables().front()->id))), 1;  // as oid_of()
  if (is(i, "CTID") && column_type(i).empty()) return replace(i, i + 1, "rowid"), 1;
  if (is(i, "LIMIT") && is(i + 1, "ALL")) return replace(i + 1, i + 2, "-1"), 2;
  if (is(i, "STRING_AGG") && symbol(i + 1, "(")) return replace(i, i + 1, "group_concat"), 1;
  if (const size_t taken = source(i); taken > 0) return taken;
  const bool alone = !(i > 0 && (symbol(i - 1, ".") || is(i - 1, "AS"))) && !symbol(i + 1, "(") && !symbol(i + 1, ".");
  if (alone && is(i, "USER") && i > 0 && (is(i - 1, "SELECT") || tokens_[i - 1].kind == TokenKind::symbol) && column_type(i).empty()) return replace(i, i + 1, "current_user()"), 1;
  for (const std::string_view word : {"CURRENT_USER", "SESSION_USER", "CURRENT_ROLE", "CURRENT_CATALOG", "CURRENT_SCHEMA"}) {
    if (alone && is(i, word)) return replace(i, i + 1, sql::to_lower(word) + "()"), 1;
  }
  // What a definition holds is for every gateway.
  const bool defines = is(0, "CREATE");
  const bool rounded = symbol(i + 1, "(") && match(i + 1) == i + 3 && (is(i, "CURRENT_TIMESTAMP") || is(i, "LOCALTIMESTAMP") || is(i, "CURRENT_TIME") || is(i, "LOCALTIME"));
  if (rounded) return replace(i, i + 4, "pg_" + sql::to_lower(at(i)) + "()"), 4;
  for (const std::string_view word : {"CURRENT_TIMESTAMP", "LOCALTIMESTAMP", "CURRENT_DATE", "CURRENT_TIME", "LOCALTIME"}) {
    if (alone && !defines && is(i, word) && column_type(i).empty()) return replace(i, i + 1, "pg_" + sql::to_lower(word) + "()"), 1;
  }
  return 0;
}

Translator::TypeName Translator::type_name(size_t i) const {
  TypeName type;
  while ((named(i, "pg_catalog") || named(i, "public")) && symbol(i + 1, ".")) i += 2;
  if (!is_name(i)) return type;
  type.name = sql::to_lower(sql::unquote(at(i++)));
  if ((type.name == "double" && is(i, "PRECISION")) || (type.name == "character" && is(i, "VARYING"))) {
    type.name += " " + sql::to_lower(at(i++));
  }
  if (type.name == "bit" && is(i, "VARYING")) type.name = "varbit", ++i;
  if ((type.name == "bit" || type.name == "varbit") && is(i, "TEXT")) ++i;  // as it is stored
  // These fields cut nothing off.
  if (type.name == "interval" && (is(i, "DAY") || is(i, "HOUR")) && is(i + 1, "TO") && is(i + 2, "SECOND")) i += 3;
  if (symbol(i, "(") && match(i) != last()) {
    type.numbers = text_.substr(tokens_[i].end(), tokens_[match(i)].offset - tokens_[i].end());
    i = match(i) + 1;
  }
  if ((type.name == "timestamp" || type.name == "time") && (is(i, "WITH") || is(i, "WITHOUT")) && is(i + 1, "TIME") && is(i + 2, "ZONE")) {
    if (is(i, "WITH")) type.name += "tz";
    i += 3;
  }
  while (symbol(i, "[") && match(i) != last()) {
    type.array = true;
    i = match(i) + 1;
  }
  if (is(i, "ARRAY") && !symbol(i + 1, "(")) {  // integer ARRAY[4]
    type.array = true;
    i = symbol(i + 1, "[") && match(i + 1) != last() ? match(i + 1) + 1 : i + 1;
  }
  type.end = i;
  return type;
}

SqlResult<Translator::CastForm> Translator::cast_form(const TypeName& wanted, size_t at, bool typed) const {
  const auto& [name, numbers, array, end] = wanted;
  if (name == "regclass" || name == "regtype" || name == "regnamespace") return CastForm{"pg_" + name + "(", ")"};
  if (name == "oidvector" || name == "int2vector") return CastForm{"pg_vector(", ")"};
  if (const auto enumeration = schema_ == nullptr ? std::nullopt : Enumeration::find(*schema_, name))
    return array ? CastForm{"pg__enum(", ", " + std::to_string(array_type_of(enumeration->type()).oid) + ")"} : CastForm{"pg_enum(", ", " + std::to_string(enumeration->type()) + ")"};
  const auto made = schema_ == nullptr ? std::nullopt : made_type(*schema_, name);
  if (made && is_composite(made->type))
    return array ? CastForm{"pg__composite(", ", " + std::to_string(array_type_of(made->type).oid) + ")"} : CastForm{"pg_composite(", ", " + std::to_string(made->type) + ")"};
  if (made && is_made_range(made->type))
    return array ? CastForm{"pg__range(", ", " + std::to_string(array_type_of(made->type).oid) + ")"} : CastForm{"pg_range(" + std::to_string(made->type) + ", ", ")"};
  if (array) {
    const Type& type = array_type_named(name);
    return CastForm{"pg_" + std::string{type.name} + "(", ", " + std::to_string(type.oid) + ")"};
  }
  if (name == "jsonpath" || name == "regproc" || name == "regprocedure" || name == "regnamespace" || name == "regrole" || name == "xml") {
    return CastForm{"CAST(", " AS text)"};
  }
  const DeclaredType type = declared_type(name);
  if (is_range(type.oid)) return CastForm{"pg_range(" + std::to_string(type.oid) + ", ", ")"};
  if (is_search(type.oid)) return CastForm{name + "(", ")"};
  if (!is_type(name)) {
    SqlError error{{Code::failed, "type \"" + name + "\" does not exist", {}, {}}, "42704", sql::Position{.offset = token(at).offset}};
    return std::unexpected(std::move(error));
  }
  if (typed) {
    const uint32_t to = type_of_cast(name);
    const size_t comma = numbers.find(',');
    if (to == oid::int2 || to == oid::int4 || to == oid::int8 || to == oid::float4 || to == oid::float8 || to == oid::json || to == oid::jsonb || to == oid::uuid) {
      return CastForm{"pg_" + std::string{type_of(to).name} + "(", ")"};
    }
    if (to == oid::numeric) return CastForm{"pg_numeric(", numbers.empty() ? ")" : ", " + (comma == numbers.npos ? "0" : numbers.substr(comma + 1)) + ", " + numbers.substr(0, comma) + ")"};
  }
  switch (type.oid) {
    case oid::boolean: return CastForm{"pg_bool(", ")"};
    case oid::date: return CastForm{"pg_date(", ")"};
    case oid::time: return CastForm{"pg_time(", ")"};
    case oid::timetz: return CastForm{"pg_timetz(", ")"};
    case oid::timestamp: return CastForm{"pg_timestamp(", ")"};
    case oid::timestamptz: return CastForm{"pg_timestamptz(", ")"};
    case oid::interval: return CastForm{"pg_interval(", ") COLLATE pg_interval"};
    case oid::bytea: return CastForm{"pg_bytea(", ")"};
    case oid::inet: return CastForm{"pg_inet(", ")"};
    case oid::cidr: return CastForm{"pg_cidr(", ")"};
    case oid::macaddr: return CastForm{"pg_macaddr(", ")"};
    case oid::float4:
    case oid::float8: return CastForm{"CAST(", " AS REAL)"};
    case oid::numeric: return CastForm{"CAST(", " AS NUMERIC)"};
    case oid::oid: return CastForm{"CAST(", " AS INTEGER)"};
    case oid::int2: return CastForm{"CAST(", " AS int2)"};
    case oid::int4:
      return CastForm{"CAST(", " AS int4)"};
    case oid::int8: return CastForm{"CAST(", name == "integer" ? " AS int4)" : " AS int8)"};
    case oid::citext:
    case oid::varchar:
    case oid::bpchar:
      if (!numbers.empty() && type.oid == oid::bpchar) return CastForm{"rtrim(substr(CAST(", " AS text), 1, " + numbers + "), ' ')"};
      if (!numbers.empty()) return CastForm{"substr(CAST(", " AS text), 1, " + numbers + ")"};
      return CastForm{"CAST(", " AS text)"};
    default: return CastForm{"CAST(", " AS text)"};
  }
}

void Translator::note_parameter(size_t i, const TypeName& type) {
  size_t number = 0;
  const std::string_view name = at(i);
  if (tokens_[i].form != Form::numbered || !is_type(type.name) || std::from_chars(name.begin() + 1, name.end(), number).ec != std::errc{}) return;
  const uint32_t one = declared_type(type.name).oid;
  if (number > 0 && one == oid::numeric && !type.array) exact_parameters_.insert(number);
  if (number > 0) parameter_types_.try_emplace(number, type.array ? array_type_named(type.name).oid : type.name == "integer" ? oid::int4 : one);
}

/// '2024-01-01'::timestamptz in a definition, which is for every gateway, as the text that such a column has. The same of a timestamp
/// anywhere, and of a date or time that has a zone: in a literal of these types it says nothing, and it does in a value.
std::optional<std::string> Translator::stored_constant(size_t i, const TypeName& type) const {
  const bool defines = (is(0, "CREATE") && find_word(0, "AS") == last()) || is(0, "ALTER");
  const uint32_t to = type_of_cast(type.name);
  const bool words = type.numbers.empty() && (to == oid::text || to == oid::varchar || (schema_ != nullptr && Enumeration::find(*schema_, type.name)));
  if (defines && !type.array && tokens_[i].kind == TokenKind::string && words) return sql::quote_text(literal(text_, tokens_[i]));
  if (type.array || tokens_[i].kind != TokenKind::string || !(is_time(to) || to == oid::uuid || to == oid::regconfig)) return std::nullopt;
  const std::string written = literal(text_, tokens_[i]);
  const bool zoned = zoned_time_text(without_date(written), "").value_or("").find_first_of("+-") != std::string::npos;
  const bool wanted = to == oid::timestamp || to == oid::regconfig || ((to == oid::date || to == oid::time || to == oid::timetz) && zoned);
  if (to == oid::timetz ? !zoned : !defines && !(typed_ && wanted)) return std::nullopt;
  const auto value = take_value(written, to, Format::text);
  Zone day_first;
  day_first.set_day_first(true);
  if (is_time(to) && value && take_value(written, to, Format::text, day_first).value_or(codec::Value{}) != *value) return std::nullopt;  // the session tells
  const auto* const text = value ? std::get_if<std::string>(&*value) : nullptr;
  return text == nullptr ? std::nullopt : std::optional{sql::quote_text(*text)};
}

SqlResult<size_t> Translator::cast(size_t i) {
  if (tokens_[i].form != Form::cast || i == 0 || !ends_operand(i - 1)) return 0;
  const TypeName type = type_name(i + 1);
  if (type.end == 0) return 0;
  const size_t start = operand_start(i - 1);
  if (const auto constant = start + 1 == i ? stored_constant(start, type) : std::nullopt) {
    replace(start, type.end, *constant);
    casts_[type.end - 1] = start;
    return type.end - i;
  }
  const auto form = cast_form(type, i + 1, typed_);
  if (!form) return std::unexpected(form.error());
  if (start + 1 == i) note_parameter(start, type);
  const bool counts = type.name == "regclass" && start > 1 && symbol(start - 1, "(") && (is(start - 2, "NEXTVAL") || is(start - 2, "CURRVAL") || is(start - 2, "SETVAL"));
  if (counts) return replace(i, type.end, ""), type.end - i;  // these take names
  const bool truth = !typed_ && !type.array && column_type(start) == "bool" && operand_end(start) >= type.end && (type.name == "text" || type.name == "varchar");
  surround(start, type.end, truth ? "CASE " : form->open, "");
  replace(i, type.end, truth ? " WHEN 1 THEN 'true' WHEN 0 THEN 'false' END" : form->close);
  casts_[type.end - 1] = start;
  return type.end - i;
}

SqlResult<void> Translator::expressions(size_t first, size_t end) {
  for (size_t i = first; i < end;) {
    if (owners_[i] != free) {  // it has given way already
      ++i;
      continue;
    }
    lexeme(i);
    SqlResult<size_t> taken = 0;
    for (const auto step : {&Translator::cast, &Translator::cast_call, &Translator::typed_literal, &Translator::time_zone, &Translator::refusals,
                            &Translator::set_default, &Translator::row_functions, &Translator::search_call, &Translator::call}) {
      if (*taken == 0) taken = (this->*step)(i);
      if (!taken) return std::unexpected(taken.error());
    }
    for (const auto step : {&Translator::qualifier, &Translator::array, &Translator::operator_call, &Translator::pattern_operator, &Translator::set_operand, &Translator::json_order, &Translator::search_operator, &Translator::container_operator,
                            &Translator::moment_operator, &Translator::json_operator, &Translator::fetch_first, &Translator::label, &Translator::statement, &Translator::clause}) {
      if (*taken == 0) *taken = (this->*step)(i);
    }
    i += std::max<size_t>(*taken, 1);
  }
  return {};
}

void Translator::write_around() {
  around_.insert(around_.end(), typed_around_.begin(), typed_around_.end());
  const auto place = [this](const Around& one) { return &one - around_.data(); };
  std::vector<const Around*> order;
  for (const Around& one : around_) order.push_back(&one);
  std::ranges::sort(order, [&](const Around* a, const Around* b) {  // outer ones first
    return std::tuple{a->first, b->last, place(*b)} < std::tuple{b->first, a->last, place(*a)};
  });
  for (const Around* one : order)
    if (!one->open.empty()) insert_before(one->first, one->open);
  std::ranges::sort(order, [&](const Around* a, const Around* b) {  // inner ones first
    return std::tuple{a->last, b->first, place(*a)} < std::tuple{b->last, a->first, place(*b)};
  });
  for (const Around* one : order)
    if (!one->close.empty()) edits_.insert(tokens_[one->last - 1].end(), one->close);
}

/// See typing.hpp. Definitions are for every gateway, whose clients lack these functions; but a view without them would answer otherwise.
SqlResult<void> Translator::type() {
  bool view = false;
  for (size_t i = 1; i < 4; ++i) view = view || is(i, "VIEW");
  const bool defines = is(0, "ALTER") || (is(0, "CREATE") && !view && find_word(0, "AS") == last());
  if (schema_ == nullptr || nested_ > 0 || defines || is(0, "SET") || is(0, "SHOW") || is(0, "PRAGMA")) return {};
  Typing typing{*this, *schema_};
  const auto read = typing.read();
  if (!read) return std::unexpected(read.error());
  typed_ = *read;
  if (!typed_) return {};
  for (const auto& [first, end, text] : typing.changes()) replace(first, end, text);
  for (const auto& [first, end, open, close] : typing.wraps()) typed_around_.push_back({first, end, open, close});
  parameter_types_ = typing.parameters();
  exact_parameters_ = typing.exact_parameters();
  columns_ = typing.columns();
  texts_ = typing.texts();
  return {};
}

SqlResult<sql::Edits> Translator::run() {
  if (auto typed = type(); !typed) return std::unexpected(typed.error());
  if (is(0, "INSERT")) {
    if (auto done = insert(); !done) return std::unexpected(done.error());
  }
  if (auto done = expressions(0, last()); !done) return std::unexpected(done.error());
  write_around();
  if (tangled_) return refuse("42601", "syntax error");
  return std::move(edits_);
}

SqlResult<Translation> Translation::by_tokens(std::string_view statement, const sql::Schema* schema) {
  size_t work = (size_t{1} << 20) + 10 * statement.size();
  return of(statement, schema, work);
}

/// A step may write a part twice, and ask for the columns of another: nested ones would take for ever. `work`: so many bytes may yet be read.
SqlResult<Translation> Translation::of(std::string_view statement, const sql::Schema* schema, size_t& work) {
  std::string text{statement};
  std::vector<sql::Edits> steps;
  const auto in_statement = [&](SqlError error) {
    if (error.position) error.position->offset = simpler(error.position->offset, steps);
    return std::unexpected(std::move(error));
  };
  std::optional<Translator> translator;
  for (;;) {
    if (text.size() >= work) return refuse("54001", "so many functions that return rows, DISTINCT ON and the like in one statement are not supported");
    work -= text.size();
    auto step = translator.emplace(text, schema).simplify(work);
    if (!step) return in_statement(step.error());
    if (!*step) break;
    steps.push_back(**std::move(step));
    text = steps.back().apply();
  }
  auto edits = translator->run();
  if (!edits) return in_statement(edits.error());
  Translation translation{*std::move(edits)};
  translation.simpler_ = std::move(steps);
  translation.lock_mode_ = translator->lock_mode();
  translation.minds_locks_ = translator->minds_locks();
  translation.parameter_types_ = translator->parameter_types();
  translation.exact_parameters_ = translator->exact_parameters();
  translation.columns_ = translator->columns();
  translation.typed_ = translator->typed();
  return translation;
}

}  // namespace ddb::pg
