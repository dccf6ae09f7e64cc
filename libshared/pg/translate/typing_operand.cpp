// Operands: literals, columns and rows, CASE, arrays, records, and what stands behind them: casts, subscripts and fields.
#include <algorithm>
#include <array>
#include <charconv>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

using sql::TokenKind;

namespace {

constexpr int depth_max = 200;  // of expressions within others; what is deeper stays as it is

/// \0061 and \+000061 as the characters that they are, \\ as one of itself. nullopt: there is another one.
std::optional<std::string> unescaped(std::string_view text, char mark) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != mark) {
      out += text[at];
    } else if (text.substr(at + 1, 1) == text.substr(at, 1)) {
      out += text[at++];
    } else {
      const bool longer = text.substr(at + 1, 1) == "+";
      const std::string_view digits = text.substr(std::min(at + (longer ? 2 : 1), text.size()), longer ? 6 : 4);
      uint32_t code = 0;
      const auto [end, failed] = std::from_chars(digits.begin(), digits.end(), code, 16);
      const bool whole = digits.size() == (longer ? 6u : 4u) && failed == std::errc{} && end == digits.end();
      if (!whole || code == 0 || code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) return std::nullopt;
      append_utf8(out, code);
      at += digits.size() + (longer ? 1 : 0);
    }
  }
  return out;
}

}  // namespace

Typing::Part Typing::expression(const Scope& scope, int level) {
  if (++depth_ > depth_max) ok_ = false;
  Part left = ok_ ? prefix(scope) : Part{};
  while (more() && continues(scope, left, level)) {
  }
  --depth_;
  return left;
}

Typing::Part Typing::prefix(const Scope& scope) {
  const size_t first = at_;
  if (accept("NOT")) {
    Part part = expression(scope, nots);
    decides(part);
    return {.first = first, .last = part.last, .kind = {.type = oid::boolean, .nullable = part.kind.nullable}, .level = nots};
  }
  if (t_.at(at_) == "!" && t_.at(at_ + 1) == "!") return negated_query(scope);
  if (symbol("|") || symbol("||") || t_.at(at_) == "@") return function_sign(scope);
  if (!symbol("-") && !symbol("+") && !symbol("~")) return postfix(primary(scope), scope);
  const bool minus = symbol("-");
  const bool bits = symbol("~");
  ++at_;
  Part part = expression(scope, signs);
  if (bits) no_bits(part.kind.type, first);
  if (part.form != Form::number || at_ != first + 2) {
    if (part.kind.exact && minus) {
      change(first, first + 1, "pg_numeric_multiply(-1,");
      wrap(part, "", ")");
    }
    if (is_real(part.kind.type) && minus) {
      change(first, first + 1, "pg_real_negate(");
      wrap(part, "", ")");
    }
    if (part.kind.type == oid::interval && minus) {
      change(first, first + 1, "pg_times(-1,");
      wrap(part, "", ")");
    }
    part.form = Form::other;
  }
  part.first = first;
  part.name = "?column?";
  return part;
}

/// |/ 25, ||/ 27 and @ -5: roots, and a number without its sign.
Typing::Part Typing::function_sign(const Scope& scope) {
  const size_t first = at_;
  size_t tokens = 0;
  const std::string_view op = operator_at(at_, &tokens);
  expect(op == "|/" || op == "||/" || op == "@");
  at_ += tokens;
  Part part = ok_ ? expression(scope, others + 1) : Part{};
  const uint32_t type = part.kind.type;
  const bool exact = op == "@" && type == oid::numeric;
  exact ? exactly(part) : settle(part);
  const char* const size = exact ? "pg_numeric_abs(" : is_real(type) ? "pg_real_abs(" : "abs(";
  change(first, first + tokens, op == "|/" ? "pg_sqrt(" : op == "||/" ? "cbrt(" : size);
  wrap(part, "", ")");
  return {.first = first,
          .last = part.last,
          .kind = {.type = op == "@" ? type : uint32_t{oid::float8}, .nullable = part.kind.nullable, .exact = exact}};
}

/// Behind an operand: casts, subscripts and fields.
Typing::Part Typing::postfix(Part part, const Scope& scope) {
  while (more()) {
    if (t_.tokens_[at_].form == pg::Form::cast) {
      const size_t type = ++at_;
      const size_t end = t_.type_name(type).end;
      expect(end > type);
      if (!ok_) return part;
      at_ = end;
      cast(part, type);
      part.last = end;
      in_places(part);
    } else if (symbol("[")) {
      const size_t close = t_.match(at_++);
      (void)expression(scope);
      expect(at_ == close);  // a[1:2] is left to others
      at_ = close + 1;
      part = {.first = part.first, .last = at_, .kind = {.type = type_of(part.kind.type).element}, .name = part.name};
      const uint32_t type = part.kind.type;  // elements are texts
      const bool number = is_integer(type) || is_real(type) || type == oid::numeric || type == oid::boolean;
      if (number) wrap(part, "pg_" + std::string{type == oid::boolean ? "bool" : type_of(type).name} + "(", ")");
      part.kind.exact = type == oid::numeric;
    } else if (symbol(".") && is_composite(part.kind.type)) {
      if (part.form == Form::row) as_record(part);
      attribute(part);
    } else if (symbol(".") && t_.symbol(at_ - 1, ")")) {
      at_ += 2;
      part = {.first = part.first, .last = at_};
    } else {
      break;
    }
  }
  return part;
}

/// Whether tokens [first, end) are all that a result column is, but for its name.
bool Typing::is_item(size_t first, size_t end) const {
  size_t tokens = 0;
  return first == item_ && operator_at(end, &tokens).empty() && t_.token(end).form != pg::Form::cast && !t_.symbol(end, ".") &&
         !t_.is(end, "IN") && !t_.is(end, "NOT") && !t_.is(end, "IS") && !t_.is(end, "BETWEEN");
}

/// (1, 'a')::addr, and a part of such a record, of an array, or of a row to be inserted.
bool Typing::makes_record(size_t open) const {
  const size_t behind = t_.match(open) + 1;
  size_t comma = open + 1;
  while (comma + 1 < behind && !t_.symbol(comma, ",")) comma = t_.next_outside(comma);
  if (comma + 1 >= behind) return false;
  if (t_.token(behind).form == pg::Form::cast) return Composite::find(schema_, t_.type_name(behind + 1).name).has_value();
  const bool part = open > 0 && (t_.symbol(open - 1, "(") || t_.symbol(open - 1, ",") || t_.symbol(open - 1, "[")) &&
                    (t_.symbol(behind, ",") || t_.symbol(behind, ")") || t_.symbol(behind, "]"));
  size_t around = open;
  for (size_t depth = 1; part && around > 0 && depth > 0;) {
    --around;
    if (t_.symbol(around, ")") || t_.symbol(around, "]")) ++depth;
    if (t_.symbol(around, "(") || t_.symbol(around, "[")) --depth;
  }
  return part && (records_.contains(around) || (t_.symbol(around, "[") && around > 0 && t_.is(around - 1, "ARRAY")));
}

/// (c).a, of a value of a composite type.
void Typing::attribute(Part& part) {
  const auto type = Composite::find(schema_, part.kind.type);
  const std::string name = sql::unquote(t_.at(at_ + 1));
  const auto place = type ? type->place(name) : std::nullopt;
  if (!place && !error_) {
    const bool all = t_.symbol(at_ + 1, "*");
    error_ =
        (all ? refuse("0A000", "(value).* is not supported of a composite type", "name its columns: (value).a")
             : refuse("42703", "column \"" + name + "\" not found in data type " + (type ? type->name : std::string{"record"})))
            .error();
    error_->position = sql::Position{.offset = t_.token(at_ + 1).offset};
  }
  const DeclaredType kind = place ? type_written(schema_, type->attributes[*place].type) : DeclaredType{};
  change(at_, at_ + 2, "");
  wrap(part, "pg_field(", ", " + std::to_string(place.value_or(0)) + ")");
  const bool text = is_text(kind.oid) || is_time(kind.oid) || is_composite(kind.oid) || type_of(kind.oid).element != oid::unknown;
  if (!text && kind.oid != oid::unknown)
    call(part, "pg_" + std::string{kind.oid == oid::boolean ? "bool" : type_of(kind.oid).name});
  at_ += 2;
  part = {.first = part.first,
          .last = at_,
          .kind = {.type = kind.oid, .modifier = kind.modifier, .exact = kind.oid == oid::numeric},
          .name = name};
}

/// Records are texts, which are equal where they are, and in another order.
void Typing::no_order(const Part& part) {
  if (error_) return;
  error_ =
      refuse("0A000", "values of composite types have no order here", "compare, or sort by, their columns: (value).a").error();
  error_->position = sql::Position{.offset = t_.token(part.first).offset};
}

/// What is stored in a column of a composite type, or compared with one.
void Typing::compose(Part& part, uint32_t type) {
  if (part.kind.type == type || part.form == Form::null) return;
  settle(part);
  wrap(part, "pg_composite(", ", " + std::to_string(type) + ")");
  part.kind.type = type;
}

/// `record`: it is one, even of a single value.
Typing::Part Typing::parenthesis(const Scope& scope, bool record) {
  const size_t first = at_;
  const size_t close = t_.match(at_++);
  if (!record && makes_record(first)) record = true;
  if (record) records_.insert(first);
  record = record || is_item(first, close + 1);
  Part out;
  if (word("SELECT") || word("WITH") || word("VALUES") || (symbol("(") && (word(at_ + 1, "SELECT") || word(at_ + 1, "WITH")))) {
    for_value_ = true;
    const Query found = query(Use::inner, &scope);
    if (found.known && !found.columns.empty()) out.kind = found.columns.front().kind, out.name = found.columns.front().name;
    out.kind.nullable = true;
  } else {
    out = expression(scope);
    if (out.form == Form::number && out.kind.type == oid::numeric) exactly(out);
    std::vector<Part> row;
    if (record && (symbol(",") || t_.is(first - 1, "ROW"))) {
      as_text(out, false);
      while (accept_symbol(",")) {
        Part next = expression(scope);
        as_text(next, false);
      }
      change(first, first + 1, "pg_record(");
      out = {.kind = {.type = oid::record, .nullable = false}, .name = "row"};
    }
    while (accept_symbol(",")) {
      if (row.empty()) settle(out), row.push_back(out);
      row.push_back(expression(scope));
      settle(row.back());
    }
    if (!row.empty()) out = {}, out.row = std::move(row);
    out.form = out.form == Form::number || out.form == Form::null ? Form::other : out.form;
    if (out.form == Form::column || out.form == Form::text) out.form = Form::other;
    // Within parentheses it still may be too large: that is looked at where it ends up.
  }
  expect(at_ == close);
  at_ = close + 1;
  out.first = first;
  out.last = at_;
  return out;
}

Typing::Part Typing::cases(const Scope& scope) {
  const size_t first = at_++;
  std::vector<Part> results;
  Part subject;
  const bool compared = !word("WHEN");
  if (compared) subject = expression(scope), settle(subject);
  while (ok_ && accept("WHEN")) {
    Part condition = expression(scope);
    if (compared) adopt(condition, subject), settle(condition);
    else decides(condition);
    expect(accept("THEN"));
    results.push_back(expression(scope));
  }
  const bool otherwise = accept("ELSE");
  if (otherwise) results.push_back(expression(scope));
  expect(accept("END"));
  const Part all = results.empty() ? Part{} : results.front();
  const bool named = otherwise && !results.back().by_type && results.back().name != "?column?";
  Part out{.first = first, .last = at_, .name = named ? results.back().name : "case", .by_type = !named};
  out.kind.nullable = !otherwise;
  out.kind.type = all.kind.type;
  for (const Part& one : results) {
    out.kind.nullable = out.kind.nullable || one.kind.nullable;
    if (one.form == Form::null || one.form == Form::parameter ||
        (one.form == Form::text && out.kind.type != oid::unknown && out.kind.type != oid::text))
      continue;
    out.kind.type = common_type(out.kind.type, one.kind.type);
  }
  if (out.kind.type == oid::numeric) {
    for (Part& one : results) exactly(one);
    out.kind.exact = true;
  } else {
    for (Part& one : results) {
      if (is_time(out.kind.type)) adopt(one, {.kind = {.type = out.kind.type}});
      settle(one), note(one, out.kind.type), as_moment(one, out.kind.type);
    }
  }
  if (out.kind.type == oid::bpchar) take_length(out, results);
  return out;
}

Typing::Part Typing::literal() {
  Part out{.first = at_, .last = at_ + 1};
  out.kind.nullable = false;
  const std::string_view text = t_.at(at_);
  switch (t_.tokens_[at_].kind) {
    case TokenKind::string: out.form = Form::text; break;
    case TokenKind::blob: out.kind.type = oid::bytea; break;
    case TokenKind::parameter: out.form = Form::parameter, out.kind.nullable = true; break;
    case TokenKind::real: out.form = Form::number, out.kind.type = oid::numeric; break;
    default: {
      int64_t value = 0;
      const auto [end, failed] = std::from_chars(text.begin(), text.end(), value);
      out.form = Form::number;
      out.kind.type = failed != std::errc{} ? oid::numeric : value > INT32_MAX ? uint32_t{oid::int8} : uint32_t{oid::int4};
      expect(end == text.end());
    }
  }
  ++at_;
  return out;
}

/// U&'d\0061t' [UESCAPE '!'], of which it says how many tokens there are; zero: there is none here. B'101' is refused.
size_t Typing::marked_literal() {
  const auto joined = [&](size_t i) { return t_.token(i).offset == t_.token(i - 1).end(); };
  const bool bits = word("B") && t_.token(at_ + 1).kind == TokenKind::string && joined(at_ + 1);
  if (bits && !error_) {
    error_ = refuse("0A000", "type bit is not supported", "write the number, or a text").error();
    error_->position = sql::Position{.offset = t_.tokens_[at_].offset};
  }
  if (bits) return 2;
  if (!word("U") || t_.at(at_ + 1) != "&" || t_.token(at_ + 2).kind != TokenKind::string || !joined(at_ + 1) || !joined(at_ + 2))
    return 0;
  const bool marked = word(at_ + 3, "UESCAPE");
  const std::string mark = marked ? sql::unquote(t_.at(at_ + 4)) : "\\";
  const auto text = mark.size() == 1 ? unescaped(sql::unquote(t_.at(at_ + 2)), mark.front()) : std::nullopt;
  if (!text && !error_) {
    error_ = refuse("42601", "invalid Unicode escape", "Unicode escapes must be \\XXXX or \\+XXXXXX.").error();
    error_->position = sql::Position{.offset = t_.tokens_[at_].offset};
  }
  const size_t size = marked ? 5 : 3;
  if (text) change(at_, at_ + size, sql::quote_text(*text));
  return size;
}

Typing::Part Typing::primary(const Scope& scope) {
  expect(at_ < t_.last());
  if (!ok_) return {};
  const size_t first = at_;
  if (symbol("(")) return parenthesis(scope);
  if (word("ROW") && t_.symbol(at_ + 1, "(")) {
    change(first, first + 1, "");
    ++at_;
    Part out = parenthesis(scope, true);
    out.first = first;
    return out;
  }
  if (word("CASE")) return cases(scope);
  const TokenKind kind = t_.tokens_[at_].kind;
  if (kind == TokenKind::string || kind == TokenKind::blob || kind == TokenKind::integer || kind == TokenKind::real ||
      kind == TokenKind::parameter)
    return literal();
  if (accept("NULL")) return {.first = first, .last = at_, .form = Form::null};
  if (accept("TRUE") || accept("FALSE")) return {.first = first, .last = at_, .kind = {.type = oid::boolean, .nullable = false}};
  if (word("DEFAULT")) return ++at_, Part{.first = first, .last = at_, .form = Form::null};
  if (accept("EXISTS")) {
    expect(accept_symbol("("));
    (void)query(Use::plain, &scope);
    expect(accept_symbol(")"));
    return {.first = first, .last = at_, .kind = {.type = oid::boolean, .nullable = false}, .name = "exists"};
  }
  if (word("ARRAY") && (t_.symbol(at_ + 1, "[") || t_.symbol(at_ + 1, "("))) return ++at_, elements(first, scope);
  if (symbol("[")) return elements(first, scope);  // within another
  if (const size_t size = marked_literal(); size > 0)
    return at_ += size, Part{.first = first, .last = at_, .kind = {.type = oid::text, .nullable = false}};
  if (t_.begins_literal(at_)) {
    const auto type = t_.type_name(at_);
    check_time({.first = type.end, .last = type.end + 1, .form = Form::text}, type_of_cast(type.name));
    at_ = type.end + 1;
    Part out{.first = first,
             .last = at_,
             .kind = {.type = type_of_cast(type.name), .nullable = false},
             .name = std::string{type_of(type_of_cast(type.name)).name},
             .by_type = true};
    if (out.kind.type == oid::numeric) out.kind.exact = true;
    if (!type.numbers.empty()) out.kind.modifier = declared_type(type.name + "(" + type.numbers + ")").modifier;
    in_places(out);
    return out;
  }
  return name_or_call(scope);
}

/// Of ARRAY[...] and ARRAY(SELECT ...), from the bracket on.
Typing::Part Typing::elements(size_t first, const Scope& scope) {
  const size_t close = t_.match(at_);
  const bool rows = symbol("(");
  ++at_;
  uint32_t element = oid::unknown;
  std::vector<Part> ones;
  if (rows) {
    const Query found = query(Use::inner, &scope);
    if (found.known && !found.columns.empty()) element = found.columns.front().kind.type;
  }
  while (ok_ && !rows && at_ < close) {
    Part one = expression(scope);
    const bool spelled = one.kind.type == oid::boolean || one.kind.type == oid::bytea;
    spelled ? as_text(one, false) : one.kind.type == oid::numeric ? exactly(one) : settle(one);
    with_spaces(one);
    ones.push_back(one);
    element = element == oid::unknown ? one.form == Form::text ? uint32_t{oid::text} : one.kind.type
                                      : common_type(element, one.kind.type);
    if (!accept_symbol(",")) break;
  }
  for (Part& one : ones) is_search(element) ? as_stored(one, element) : as_moment(one, element);
  expect(at_ == close);
  at_ = close + 1;
  const uint32_t type = type_of(element).category == 'A' ? element : array_type_of(element).oid;  // of arrays it has their type
  return {.first = first, .last = at_, .kind = {.type = type, .nullable = false}, .name = "array"};
}

Typing::Part Typing::name_or_call(const Scope& scope) {
  const size_t first = at_;
  static constexpr std::array<std::string_view, 24> clauses{
      "SELECT", "FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "OFFSET", "UNION",     "EXCEPT", "INTERSECT", "ON",
      "USING",  "AS",   "THEN",  "WHEN",  "ELSE",   "END",   "SET",   "VALUES", "RETURNING", "JOIN",   "WINDOW",    "FETCH"};
  expect(t_.is_name(at_) &&
         (t_.tokens_[at_].kind == TokenKind::quoted || std::ranges::none_of(clauses, [&](auto clause) { return word(clause); })));
  if (!ok_) return {};
  std::vector<std::string> names{name()};
  while (symbol(".") && t_.is_name(at_ + 1)) {
    ++at_;
    names.push_back(name());
  }
  if (symbol("(")) return call_of(sql::to_lower(names.back()), first, scope);
  Part out{.first = first, .last = at_, .form = Form::column, .name = names.back()};
  if (names.size() == 1 && t_.tokens_[first].kind == TokenKind::word) {
    const auto word_type = type_of_word(names.back());
    if (word_type != oid::unknown && column(scope, {}, names.back()).type == oid::unknown)
      return {.first = first, .last = at_, .kind = {.type = word_type, .nullable = false}, .name = sql::to_lower(names.back())};
  }
  const bool star = names.size() == 1 && symbol(".") && t_.symbol(at_ + 1, "*");
  if (const Source* row = names.size() == 1 ? row_source(scope, names.front()) : nullptr; row != nullptr) {
    // The name of a full-text table is also that of the hidden column by which it is searched.
    const bool is_argument = first >= 2 && t_.symbol(first - 1, "(") &&
                             (word(first - 2, "highlight") || word(first - 2, "snippet") || word(first - 2, "bm25"));
    const sql::Table* const table = is_argument || word("MATCH") || symbol("=") ? schema_.find_table(names.front()) : nullptr;
    if (table != nullptr && table->text) return out;
    if (star) at_ += 2;
    if (row->scalar && !star) {  // of a function that returns one value
      change(first, at_, sql::quote_name(row->name) + "." + sql::quote_name(row->columns.front().name));
      return {.first = first,
              .last = at_,
              .kind = row->columns.front().kind,
              .form = Form::column,
              .name = names.front(),
              .renamed = true};
    }
    return {.first = first, .last = at_, .kind = {.type = row->type}, .form = Form::row, .name = names.front(), .source = row};
  }
  expect(!star);
  out.kind = column(scope, names.size() > 1 ? names[names.size() - 2] : std::string{}, names.back());
  return out;
}

/// What a name that is no column's stands for: all that is known of the table.
const Typing::Source* Typing::row_source(const Scope& scope, const std::string& name) const {
  for (const Scope* level = &scope; level != nullptr; level = level->outer) {
    const Source* found = nullptr;
    for (const Source& source : level->sources) {
      if (!source.known ||
          std::ranges::any_of(source.columns, [&](const NamedKind& one) { return sql::same_name(one.name, name); }))
        return nullptr;
      if (sql::same_name(source.name, name)) found = &source;
    }
    if (found != nullptr) return found;
  }
  return nullptr;
}

Kind Typing::column(const Scope& scope, const std::string& table, const std::string& name) const {
  for (const Scope* level = &scope; level != nullptr; level = level->outer) {
    const Kind* found = nullptr;
    bool unsure = false;
    for (const Source& source : level->sources) {
      if (!table.empty() && !sql::same_name(source.name, table)) continue;
      const auto column =
          std::ranges::find_if(source.columns, [&](const NamedKind& one) { return sql::same_name(one.name, name); });
      if (column != source.columns.end() && found == nullptr) found = &column->kind;
      unsure = unsure || (!source.known && column == source.columns.end());
      if (!table.empty()) return found == nullptr ? Kind{} : *found;
    }
    if (found != nullptr) return *found;
    if (unsure) return {};
  }
  return {};
}

}  // namespace ddb::pg
