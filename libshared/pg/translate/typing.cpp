// Expressions: PostgreSQL's operators by their strength, and what each does with the types beside it.
#include "pg/translate/typing.hpp"

#include <algorithm>
#include <array>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/forms.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

using sql::TokenKind;

namespace {

constexpr std::array<std::string_view, 6> comparisons{"=", "<>", "!=", "<", ">", "<="};

/// Operators that are functions to SQLite; `returns` unknown: what the left side is.
struct Operator {
  std::string_view symbol;
  std::string_view function;
  uint32_t returns;
};
constexpr std::array calls{
    Operator{"#", "pg_xor", oid::unknown},
    Operator{"#-", "pg_json_remove", oid::jsonb},
    Operator{"?", "pg_json_has", oid::boolean},
    Operator{"?|", "pg_json_has_any", oid::boolean},
    Operator{"?&", "pg_json_has_all", oid::boolean},
    Operator{"@?", "pg_json_path_exists", oid::boolean},
    Operator{"@@", "pg_json_path_match", oid::boolean},
    Operator{"^@", "starts_with", oid::boolean},
};
const Operator* call_for(std::string_view symbol) {
  const auto found = std::ranges::find(calls, symbol, &Operator::symbol);
  return found == calls.end() ? nullptr : found;
}

}  // namespace

// Reading.

bool Typing::word(size_t i, std::string_view keyword) const { return t_.is(i, keyword); }
bool Typing::word(std::string_view keyword) const { return t_.is(at_, keyword); }
bool Typing::symbol(std::string_view text) const { return t_.symbol(at_, text); }
bool Typing::more() const { return ok_ && at_ < t_.last(); }
bool Typing::accept(std::string_view keyword) {
  const bool found = word(keyword);
  at_ += found ? 1 : 0;
  return found;
}
bool Typing::accept_symbol(std::string_view text) {
  const bool found = symbol(text);
  at_ += found ? 1 : 0;
  return found;
}
std::string Typing::name() {
  expect(t_.is_name(at_));
  return ok_ ? sql::unquote(t_.at(at_++)) : std::string{};
}

std::string_view Typing::operator_at(size_t i, size_t* count) const {
  constexpr std::string_view letters = "+-*/<>=~!@#%^&|?";
  size_t end = i;
  while (end < t_.last() && t_.at(end).find_first_not_of(letters) == std::string_view::npos &&
         t_.tokens_[end].form == pg::Form::plain && (end == i || t_.tokens_[end].offset == t_.tokens_[end - 1].end())) {
    ++end;
  }
  const auto text = [&] {
    return end == i ? std::string_view{}
                    : t_.text_.substr(t_.tokens_[i].offset, t_.tokens_[end - 1].end() - t_.tokens_[i].offset);
  };
  // a<-1: a sign behind an operator is none of its own, unless the operator has one of these.
  while (end > i + 1 && (text().ends_with('-') || text().ends_with('+')) &&
         text().find_first_of("~!@#%^&|?") == std::string_view::npos)
    --end;
  *count = end - i;
  return text();
}

// Writing.

void Typing::wrap(const Part& part, std::string open, std::string close) {
  if (silent_ == 0 && part.last > part.first) wraps_.push_back({part.first, part.last, std::move(open), std::move(close)});
}
void Typing::change(size_t first, size_t last, std::string text) {
  if (silent_ == 0) changes_.push_back({first, last, std::move(text)});
}
void Typing::call(Part& part, const std::string& function) { wrap(part, function + "(", ")"); }

// Operators.

/// Sums of dates and times are calls: to SQLite they are text.
bool Typing::moments(Part& left, size_t at, std::string_view op, const Part& right) {
  const uint32_t a = left.kind.type;
  const uint32_t b = right.kind.type;
  if (!is_time(a) && !is_time(b)) return false;
  const bool sum_of = op == "+" || op == "-";
  const bool both = is_time(a) && is_time(b);
  if (!sum_of && (both || (op != "*" && op != "/") || (a != oid::interval && b != oid::interval))) {
    if (!error_)
      error_ = refuse("42883", "operator does not exist: " + std::string{type_of(a).words} + " " + std::string{op} + " " +
                                   std::string{type_of(b).words})
                   .error();
    return true;
  }
  Part all = left;
  all.last = right.last;
  wrap(all, op == "+" ? "pg_plus(" : op == "-" ? "pg_minus(" : op == "*" ? "pg_times(" : "pg_interval_divide(", ")");
  change(at, at + 1, ",");
  const auto result = [&]() -> uint32_t {
    if (!sum_of) return oid::interval;
    if (a == oid::interval) return b == oid::unknown ? oid::interval : b == oid::date ? oid::timestamp : b;
    if (b == oid::interval) return a == oid::date || a == oid::unknown ? oid::timestamp : a;
    const bool days = right.form == Form::text && take_value(sql::unquote(t_.at(right.first)), oid::date, Format::text);
    if (op == "-" && a == oid::date && (b == oid::date || b == oid::unknown))
      return b == oid::date || days ? oid::int4 : oid::unknown;
    if (op == "-" && is_time(a) && is_time(b)) return oid::interval;
    if (is_integer(a) || is_integer(b)) return oid::date;
    return (a == oid::date && b == oid::time) || (a == oid::time && b == oid::date) ? oid::timestamp : oid::unknown;
  };
  left.kind = {.type = result(), .nullable = left.kind.nullable || right.kind.nullable};
  left.level = atom;
  if (left.kind.type == oid::time) wrap(all, "pg_time_of_day(", ")");
  return true;
}

void Typing::arithmetic(Part& left, size_t at, size_t tokens, std::string_view op, Part right) {
  const bool nullable = left.kind.nullable || right.kind.nullable;
  const auto beside = [&](Part& part, const Part& other) {
    if (part.form != Form::parameter && part.form != Form::text) return;
    if (part.form == Form::parameter)
      note(part, is_time(other.kind.type) && (op == "*" || op == "/") ? oid::float8  // three times a day, not three seconds
                 : other.kind.type == oid::date                       ? oid::int4
                 : is_time(other.kind.type)                           ? uint32_t{oid::interval}
                                                                      : other.kind.type);
    const uint32_t type = other.kind.type;
    if (part.form == Form::text && !error_ && (is_integer(type) || is_real(type) || type == oid::numeric)) {
      const auto value =
          take_value(sql::unquote(t_.at(part.first)), type, Format::text);  // SQLite counts on from what begins like a number
      if (!value) error_ = value.error(), error_->position = sql::Position{.offset = t_.tokens_[part.first].offset};
    }
    if (part.kind.type == oid::unknown && !is_time(type)) part.kind.type = type;
  };
  beside(left, right);
  beside(right, left);
  const uint32_t a = left.kind.type;
  const uint32_t b = right.kind.type;
  const auto finish = [&](uint32_t type, int level, bool exact = false) {
    left.last = right.last;
    left.form = Form::other;
    left.name = "?column?";
    left.level = level;
    left.kind = {.type = type, .nullable = nullable, .exact = exact};
  };
  const auto as_call = [&](const char* function) {
    Part all = left;
    all.last = right.last;
    change(at, at + tokens, ",");
    wrap(all, std::string{function} + "(", ")");
  };
  if (a == oid::jsonb && op == "-") {
    if (!is_integer(b) && type_of(b).category != 'A') wrap(right, "pg_array_alone(", ")");
    as_call("pg_json_without");
    return finish(a, atom);
  }
  const auto is_network = [](uint32_t type) { return type == oid::inet || type == oid::cidr; };
  if ((is_network(a) || is_network(b)) && !error_) {
    error_ = refuse("0A000", "sums of addresses are not supported").error();
    error_->position = sql::Position{.offset = t_.tokens_[at].offset};
  }
  if (is_text(a) || is_text(b) || a == oid::json || b == oid::json || a == oid::jsonb || b == oid::jsonb ||
      type_of(a).category == 'A' || type_of(b).category == 'A') {
    return finish(a == oid::jsonb ? a : oid::unknown,
                  op == "+" || op == "-" ? sums : products);  // jsonb - 'key', and what PostgreSQL refuses
  }
  if ((is_time(a) || is_time(b)) && op != "+" && op != "-") settle(left), settle(right);  // a factor is no text
  if (moments(left, at, op, right)) {
    left.last = right.last;
    left.form = Form::other;
    left.name = "?column?";
    return;
  }
  if (op == "^") {
    const bool exact = (a == oid::numeric || b == oid::numeric) && !is_real(a) && !is_real(b);
    exact ? operand(left) : settle(left);
    exact ? operand(right) : settle(right);
    as_call(exact ? "pg_numeric_power" : "pg_power");
    return finish(exact ? oid::numeric : oid::float8, atom, exact);
  }
  const bool real = is_real(a) || is_real(b);
  const bool numeric = !real && (a == oid::numeric || b == oid::numeric);
  if (numeric) {
    operand(left), operand(right);
    as_call(op == "+"   ? "pg_numeric_add"
            : op == "-" ? "pg_numeric_subtract"
            : op == "*" ? "pg_numeric_multiply"
            : op == "/" ? "pg_numeric_divide"
                        : "pg_numeric_modulo");
    return finish(oid::numeric, atom, true);
  }
  if (real && left.kind.exact) settle(left);
  if (real && right.kind.exact) settle(right);
  const uint32_t type = real ? (a == oid::float4 && b == oid::float4 ? a : uint32_t{oid::float8})
                        : a == oid::unknown || b == oid::unknown ? uint32_t{oid::unknown}
                        : a == oid::int8 || b == oid::int8       ? uint32_t{oid::int8}
                        : a == oid::int2 && b == oid::int2       ? uint32_t{oid::int2}
                                                                 : uint32_t{oid::int4};
  if (real && op != "%") {
    as_call(op == "+" ? "pg_real_add" : op == "-" ? "pg_real_subtract" : op == "*" ? "pg_real_multiply" : "pg_real_divide");
    return finish(type, atom);
  }
  if (op == "/" || op == "%") {
    as_call(op == "%" ? "pg_modulo" : "pg_divide");
    return finish(type, atom);
  }
  finish(type, op == "*" ? products : sums);
}

/// SQLite's || is stronger than + and takes what its own text of a value is.
void Typing::join_texts(Part& left, Part& right) {
  const auto known = [](const Part& part) {
    return part.form == Form::text ||
           (part.kind.type != oid::unknown && type_of(part.kind.type).category != 'A' && part.kind.type != oid::json &&
            part.kind.type != oid::jsonb && part.kind.type != oid::bytea);
  };
  const bool containers = (!known(left) && left.kind.type != oid::unknown) || (!known(right) && right.kind.type != oid::unknown);
  if (containers) return;
  as_text(left);
  as_text(right);
}

/// &, | and ~ of addresses are refused.
void Typing::no_bits(uint32_t type, size_t at) {
  if (error_ || (type != oid::inet && type != oid::cidr && type != oid::macaddr)) return;
  error_ = refuse("0A000", "bits of addresses are not supported").error();
  error_->position = sql::Position{.offset = t_.tokens_[at].offset};
}

/// [NOT] LIKE and ILIKE, from their word on.
void Typing::likes(const Scope& scope, Part& left, size_t negation) {
  const size_t at = at_;
  size_t tokens = 1;
  const std::string_view symbols = operator_at(at_, &tokens);
  const bool negated = negation < at_ || symbols.starts_with('!');
  if (symbols.empty()) tokens = 1;
  const bool nocase = word("ILIKE") || symbols.ends_with('*');
  at_ += tokens;
  if (word("ANY") || word("ALL") || word("SOME")) return expect(false);
  Part pattern = expression(scope, matching + 1);
  note(pattern, oid::text);
  Part all = left;
  all.last = pattern.last;
  const bool plain_column = left.form == Form::column && is_text(left.kind.type) && pattern.form == Form::text && !nocase &&
                            !negated && !word("ESCAPE");
  const std::string column = plain_column
                                 ? std::string{t_.text_.substr(t_.tokens_[left.first].offset,
                                                               t_.tokens_[left.last - 1].end() - t_.tokens_[left.first].offset)}
                                 : "";
  settle(left), settle(pattern);
  if (accept("ESCAPE")) {
    change(at_ - 1, at_, ",");
    all.last = expression(scope, matching + 1).last;
  }
  change(negation, at + tokens, ",");
  const std::string function = nocase ? "pg_ilike(" : "pg_like(";
  const std::string start = plain_column ? like_start(sql::unquote(t_.at(pattern.first))) : "";
  if (start.empty()) wrap(all, (negated ? "(NOT " : "") + function, negated ? "))" : ")");
  else
    wrap(all, "(" + function,
         ") AND " + column + " >= " + sql::quote_text(start) + " AND " + column + " < " + sql::quote_text(behind(start)) +
             ")");  // which an index can read
  left = {.first = left.first,
          .last = all.last,
          .kind = {.type = oid::boolean, .nullable = left.kind.nullable || pattern.kind.nullable}};
}

/// IN (...), behind the word.
void Typing::list(const Scope& scope, Part& left) {
  expect(symbol("("));
  if (!ok_) return;
  const size_t close = t_.match(at_);
  if (word(at_ + 1, "SELECT") || word(at_ + 1, "WITH") || word(at_ + 1, "VALUES") || t_.symbol(at_ + 1, "(")) {
    const bool query_inside = !t_.symbol(at_ + 1, "(") || word(at_ + 2, "SELECT");
    if (query_inside) {
      ++at_;
      settle(left);
      (void)query(Use::plain, &scope);
      expect(at_ == close);
      at_ = close + 1;
      return;
    }
  }
  ++at_;
  std::vector<Part> parts;
  while (ok_ && at_ < close) {
    parts.push_back(expression(scope));
    if (!accept_symbol(",")) break;
  }
  for (Part& part : parts) {
    if (!left.row.empty()) compare_rows(left, part);
    else if (left.form != Form::column || left.kind.derived) adopt(part, left);
    note(left, part.kind.type);
    note(part, left.kind.type);
    if (is_enumeration(left.kind.type)) label(part, left.kind.type);
    check_literal(part, left.kind.type);
    settle(part);
    if (const std::string function = time_cast(part.kind.type, left.kind.type); !function.empty()) call(part, function);
  }
  settle(left);
  if (left.kind.type == oid::interval) wrap(left, "", " COLLATE pg_interval");
  if (left.form == Form::column && !left.kind.derived && has_forms(left.kind.type)) {
    const bool moments = left.kind.type == oid::timestamptz_array;
    for (Part& part : parts) moments ? as_moments(part, left.kind.type) : as_stored(part, left.kind.type);
    if (moments) as_moments(left, left.kind.type);
  }
  if (!parts.empty()) formed(left, parts.front(), true);
  expect(at_ == close);
  at_ = close + 1;
}

/// Takes an operator of at least this strength and what is right of it; false: none follows.
bool Typing::continues(const Scope& scope, Part& left, int level) {
  const auto logical = [&](int strength) {
    if (level > strength) return false;
    ++at_;
    decides(left);
    Part right = expression(scope, strength + 1);
    decides(right);
    left = {.first = left.first,
            .last = right.last,
            .kind = {.type = oid::boolean, .nullable = left.kind.nullable || right.kind.nullable},
            .level = strength};
    return true;
  };
  if (word("OR")) return logical(ors);
  if (word("AND")) return logical(ands);
  const auto truth = [&](int strength, bool nullable) {
    left = {.first = left.first, .last = at_, .kind = {.type = oid::boolean, .nullable = nullable}, .level = strength};
    return true;
  };
  if (word("ISNULL") || word("NOTNULL")) return level <= tests && (settle(left), ++at_, truth(tests, false));
  if (word("IS")) {
    if (level > tests) return false;
    const size_t is = at_++;
    const bool negated = accept("NOT");
    if (accept("DISTINCT")) {
      expect(accept("FROM"));
      Part right = expression(scope, tests + 1);
      compare(left, right, true);
    } else {
      settle(left);
      if (word("NULL") && (is_composite(left.kind.type) || left.kind.type == oid::record)) {
        wrap(left, "pg_record_is(", negated ? ", 1)" : ", 0)");
        change(is, ++at_, "");
        return truth(tests, false);
      }
      expect(word("NULL") || word("TRUE") || word("FALSE") || word("UNKNOWN"));
      if (word("UNKNOWN")) change(at_, at_ + 1, "NULL");
      ++at_;
    }
    return truth(tests, false);
  }
  const size_t negation = at_;
  const size_t verb = word("NOT") ? at_ + 1 : at_;
  size_t tokens = 0;
  const std::string_view op = operator_at(at_, &tokens);
  const bool matches = op == "~~" || op == "!~~" || op == "~~*" || op == "!~~*";
  if (word(verb, "LIKE") || word(verb, "ILIKE") || matches) {
    if (level > matching) return false;
    at_ = verb;
    return likes(scope, left, negation), ok_;
  }
  if (word(verb, "IN")) {
    if (level > matching) return false;
    at_ = verb + 1;
    const bool nullable = left.kind.nullable;
    return list(scope, left), truth(matching, nullable);
  }
  if (word(verb, "BETWEEN")) {
    if (level > matching) return false;
    at_ = verb + 1;
    if (word("SYMMETRIC")) expect(false);
    if (accept("ASYMMETRIC")) expect(false);
    Part low = expression(scope, matching + 1);
    Part same = left;
    const std::string order =
        low.kind.type == oid::interval ? std::string{} : collation_of(left.kind);  // compare() minds intervals
    compare(left, low);
    if (!order.empty()) wrap(left, "", " COLLATE " + order);
    if (left.kind.type == oid::jsonb) wrap(left, "", " COLLATE pg_json");
    expect(accept("AND"));
    Part high = expression(scope, matching + 1);
    Part noted = high;
    ++silent_;
    compare(same, noted);
    --silent_;
    check_literal(high, same.kind.type);
    low.kind.exact ? exactly(high) : settle(high);  // as the left side has become one for both
    if (same.form != Form::column || same.kind.derived) adopt(high, same);
    else if (same.kind.type != oid::timestamptz_array) as_stored(high, same.kind.type);
    else as_moments(high, same.kind.type);
    note(high, same.kind.type);
    if (const std::string function = time_cast(high.kind.type, same.kind.type); !function.empty()) call(high, function);
    return truth(matching, true);
  }
  if (word(verb, "SIMILAR")) {
    if (level > matching) return false;
    at_ = verb + 1;
    expect(accept("TO"));
    settle(left);
    Part pattern = expression(scope, matching + 1);
    if (accept("ESCAPE")) expect(false);
    return truth(matching, true);
  }
  if (word(verb, "GLOB") || word(verb, "REGEXP") || word(verb, "MATCH")) {  // SQLite's
    if (level > matching) return false;
    at_ = verb + 1;
    settle(left);
    (void)expression(scope, matching + 1);
    return truth(matching, true);
  }
  if (word("COLLATE")) {
    if (level > collations) return false;
    ++at_;
    std::string called = name();
    if (called == "pg_numeric" || (called == "decimal" && reads_stored_))
      left.kind.type = oid::numeric, left.kind.exact = true;  // of a view, as sort() writes it
    if (accept_symbol(".")) called = name();
    left.kind.collation = language_collation(called);
    return true;  // what is put behind the part stands before it
  }
  if (word("AT") && word(at_ + 1, "TIME")) {
    if (level > zones) return false;
    at_ += 3;
    (void)expression(scope, zones + 1);
    const uint32_t type = left.kind.type == oid::timestamp                                    ? oid::timestamptz
                          : left.kind.type == oid::timestamptz || left.kind.type == oid::date ? uint32_t{oid::timestamp}
                                                                                              : uint32_t{oid::unknown};
    left = {.first = left.first, .last = at_, .kind = {.type = type, .nullable = left.kind.nullable}, .name = "timezone"};
    return true;
  }
  if (word("OPERATOR") && t_.symbol(at_ + 1, "(")) {
    if (level > others) return false;
    at_ = t_.match(at_ + 1) + 1;
    settle(left);
    (void)expression(scope, others + 1);
    return truth(others, true);
  }
  if (op.empty()) return false;
  const bool compares = std::ranges::count(comparisons, op) > 0 || op == ">=" || op == "==";
  const int strength = compares                              ? comparing
                       : op == "+" || op == "-"              ? sums
                       : op == "*" || op == "/" || op == "%" ? products
                       : op == "^"                           ? powers
                                                             : others;
  if (level > strength) return false;
  const size_t at = at_;
  at_ += tokens;
  if (compares && (word("ANY") || word("SOME") || word("ALL")) && t_.symbol(at_ + 1, "(")) {
    const size_t close = t_.match(at_ + 1);
    at_ += 2;
    const bool stored = left.form == Form::column && !left.kind.exact;
    const uint32_t type = left.kind.type;
    type == oid::boolean ? as_text(left, false) : settle(left);  // arrays have letters
    if (stored && has_forms(type) && type_of(type).element == oid::unknown && !is_indexed(left.kind))
      wrap(left, "pg_formed(", ", " + std::to_string(type) + ")");
    // 2 = ANY (a): no index tells, and NULL is an answer.
    const bool single = op == "=" && !word(at_ - 2, "ALL") && !stored && !word("SELECT") && !word("WITH") && !word("VALUES");
    if (single) {
      change(at, at_, ",");
      wrap({.first = left.first, .last = close + 1}, "pg_any(", "");
    }
    if (word("SELECT") || word("WITH") || word("VALUES")) {
      (void)query(Use::plain, &scope);
    } else {
      Part array = expression(scope);
      const uint32_t wanted = type == oid::unknown ? type : array_type_of(type).oid;
      if (type != oid::unknown) note(array, wanted);
      if (is_text(type) || type == oid::uuid || type == oid::boolean || type == oid::bytea)
        texts_[at] = type == oid::bpchar && array.kind.type == oid::text_array ? uint32_t{oid::text} : type;
      const bool spelled = array.form == Form::text && (type == oid::uuid || type == oid::boolean);
      const auto value = spelled ? take_value(sql::unquote(t_.at(array.first)), wanted, Format::text) : SqlResult<codec::Value>{};
      if (const auto* const text = value ? std::get_if<std::string>(&*value) : nullptr)
        change(array.first, array.last, sql::quote_text(*text));
      as_moments(array, type == oid::unknown ? array.kind.type : wanted);
      if (left.form == Form::text && is_time(type_of(array.kind.type).element))
        adopt(left, {.kind = {.type = type_of(array.kind.type).element}});
    }
    expect(at_ == close);
    at_ = close + 1;
    return truth(comparing, true);
  }
  Part right = expression(scope, strength + 1);
  if (!ok_) return false;
  if (searches(left, at, tokens, op, right)) return true;
  if ((is_range(left.kind.type) || is_range(right.kind.type)) && ranges(left, at, tokens, op, right)) return true;
  if (strength >= sums && strength <= powers) return arithmetic(left, at, tokens, op, right), true;
  const bool nullable = left.kind.nullable || right.kind.nullable;
  if (compares) {
    if (right.level == matching) wrap(right, "(", ")");  // stronger than = here, and as strong in SQLite
    const std::string order = collation_of(left.kind.type == oid::unknown || left.form == Form::text ? right.kind : left.kind);
    const bool intervals = left.kind.type == oid::interval && right.kind.type == oid::interval;  // compare() minds them
    compare(left, right, op == "=");
    if (is_composite(left.kind.type) && op != "=" && op != "<>" && op != "!=") no_order(left);
    if (!order.empty() && !intervals && op != "=" && op != "<>" && op != "!=") wrap(left, "", " COLLATE " + order);
    return truth(comparing, nullable);
  }
  if (op == "->" || op == "->>" || op == "#>" || op == "#>>") {
    json(left, at, tokens, op, right);
    left.last = right.last;
    left.form = Form::other;
    left.level = atom;
    left.name = "?column?";
    return true;
  }
  if (op == "||") {
    const auto is_json = [](const Part& part) { return part.kind.type == oid::json || part.kind.type == oid::jsonb; };
    if ((is_text(left.kind.type) && is_json(right)) || (is_json(left) && is_text(right.kind.type))) {
      change(at, at + tokens, "||");  // text it is: not the JSON that both make
      for (Part* part : {&left, &right})
        is_json(*part) ? call(*part, part->kind.type == oid::jsonb ? "pg_jsonb" : "pg_json") : void();
      left.kind.type = right.kind.type = oid::text;
    }
    const bool documents = left.kind.type == oid::jsonb && right.kind.type == oid::jsonb;
    if (documents || left.kind.type == oid::bytea || right.kind.type == oid::bytea) {
      Part all = left;
      all.last = right.last;
      change(at, at + tokens, ",");
      wrap(all, documents ? "pg_json_join(" : "pg_bytes(", ")");
      left = {
          .first = left.first, .last = right.last, .kind = {.type = documents ? oid::jsonb : oid::bytea, .nullable = nullable}};
      return true;
    }
    const auto is_array = [](const Part& part) { return type_of(part.kind.type).category == 'A'; };
    if (is_array(left) || is_array(right)) {
      const uint32_t type = is_array(left) ? left.kind.type : right.kind.type;
      settle(left), settle(right);
      Part all = left;
      all.last = right.last;
      change(at, at + tokens, ",");
      // NULL of a type is an element; any other is no array.
      const auto is_element = [&](const Part& part) {
        return !is_array(part) && part.form != Form::null && part.kind.type != oid::unknown;
      };
      wrap(all, is_element(right) ? "pg_array_append(" : is_element(left) ? "pg_array_prepend(" : "pg_array_join(", ")");
      left = {.first = left.first, .last = right.last, .kind = {.type = type, .nullable = nullable}};
      return true;
    }
    join_texts(left, right);
    const bool texts = is_text(left.kind.type) || is_text(right.kind.type) || left.form == Form::text || right.form == Form::text;
    const uint32_t a = left.kind.type;
    const uint32_t b = right.kind.type;
    const uint32_t container = type_of(a).category == 'A' || a == oid::jsonb || a == oid::bytea   ? a
                               : type_of(b).category == 'A' || b == oid::jsonb || b == oid::bytea ? b
                                                                                                  : uint32_t{oid::unknown};
    left = {.first = left.first,
            .last = right.last,
            .kind = {.type = container != oid::unknown ? container
                             : texts                   ? uint32_t{oid::text}
                                                       : uint32_t{oid::unknown},
                     .nullable = nullable},
            .level = others};
    return true;
  }
  settle(left), settle(right);
  if (op == "@>" || op == "<@" || op == "&&") {
    as_moments(left, right.kind.type), as_moments(right, left.kind.type);
    as_moments(left, left.kind.type);  // beside a text it had none to go by
  }
  if (left.kind.type == oid::inet || left.kind.type == oid::cidr) {
    if (op == "&&") {  // one is within the other, or the other way round
      change(at, at + tokens, ",");
      wrap({.first = left.first, .last = right.last}, "pg_networks_meet(", ")");
      left = {.first = left.first, .last = right.last, .kind = {.type = oid::boolean, .nullable = nullable}};
      return true;
    }
    if (op == "&" || op == "|") no_bits(left.kind.type, at);
    const bool turned = op.starts_with(">>");
    const bool within = op == "<<" || op == "<<=" || op == ">>" || op == ">>=";
    expect(within);
    Part all = left;
    all.last = right.last;
    change(at, at + tokens, ",");
    wrap(all, turned ? "pg_network_has(" : "pg_network_within(", op.ends_with('=') ? ", 1)" : ", 0)");
    left = {.first = left.first, .last = right.last, .kind = {.type = oid::boolean, .nullable = nullable}};
    return true;
  }
  if (const Operator* const found = call_for(op)) {
    if (op == "#-" || op == "?|" || op == "?&") note(right, oid::text_array);
    if (op == "?") note(right, oid::text);
    Part all = left;
    all.last = right.last;
    change(at, at + tokens, ",");
    wrap(all, std::string{found->function} + "(", ")");
    const uint32_t type = found->returns == oid::unknown ? left.kind.type : found->returns;
    left = {.first = left.first, .last = right.last, .kind = {.type = type, .nullable = nullable}};
    return true;
  }
  if (op.size() > 2 && op.starts_with('~') && op.ends_with('~')) {  // by bytes, which SQLite compares anyway
    change(at, at + tokens, std::string{op.substr(1, op.size() - 2)});
    left = {.first = left.first, .last = right.last, .kind = {.type = oid::boolean, .nullable = nullable}, .level = comparing};
    return true;
  }
  if ((op == "<<" || op == ">>") && is_integer(left.kind.type)) {
    change(at, at + tokens, ",");
    wrap({.first = left.first, .last = right.last}, op == "<<" ? "pg_shift_left(" : "pg_shift_right(",
         ", " + std::to_string(8 * type_of(left.kind.type).size) + ")");
    left = {.first = left.first, .last = right.last, .kind = {.type = left.kind.type, .nullable = nullable}};
    return true;
  }
  if (op == "&" || op == "|") no_bits(left.kind.type, at);
  const bool bits = op == "&" || op == "|" || op == "<<" || op == ">>";
  if (bits) left.kind.type = is_integer(left.kind.type) ? left.kind.type : uint32_t{oid::unknown};
  left = {.first = left.first,
          .last = right.last,
          .kind = {.type = bits ? left.kind.type : uint32_t{oid::boolean}, .nullable = nullable},
          .level = bits ? int{others} : int{atom}};
  return true;
}

}  // namespace ddb::pg
