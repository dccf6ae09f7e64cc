// Functions and aggregates: what they return, and which of SQLite's own do something else.
#include <algorithm>
#include <array>
#include <ranges>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, name) > 0;
}

/// Elements of such an array are text in SQL: only whole numbers are none.
bool keeps_text(uint32_t array) {
  const uint32_t element = type_of(array).element;
  return element != oid::unknown && !is_integer(element) && !is_real(element);
}

/// Where SQLite has a function of this name that gives another answer, or none.
constexpr std::array<std::pair<std::string_view, std::string_view>, 13> renamed{{{"lower", "pg_lower"},
                                                                                 {"format", "pg_format"},
                                                                                 {"upper", "pg_upper"},
                                                                                 {"initcap", "pg_initcap"},
                                                                                 {"substr", "pg_substr"},
                                                                                 {"substring", "pg_substr"},
                                                                                 {"mod", "pg_modulo"},
                                                                                 {"power", "pg_power"},
                                                                                 {"pow", "pg_power"},
                                                                                 {"sqrt", "pg_sqrt"},
                                                                                 {"ln", "pg_ln"},
                                                                                 {"log", "pg_log"},
                                                                                 {"log10", "pg_log"}}};

/// What functions take, for parameters among their arguments; unknown: this does not tell.
struct Takes {
  std::string_view function;
  std::array<uint32_t, 3> types;
};
constexpr std::array takes{
    Takes{"substr", {oid::text, oid::int4, oid::int4}},
    Takes{"substring", {oid::text, oid::int4, oid::int4}},
    Takes{"left", {oid::text, oid::int4, oid::unknown}},
    Takes{"right", {oid::text, oid::int4, oid::unknown}},
    Takes{"repeat", {oid::text, oid::int4, oid::unknown}},
    Takes{"lpad", {oid::text, oid::int4, oid::text}},
    Takes{"rpad", {oid::text, oid::int4, oid::text}},
    Takes{"split_part", {oid::text, oid::text, oid::int4}},
    Takes{"chr", {oid::int4, oid::unknown, oid::unknown}},
    Takes{"pg_sleep", {oid::float8, oid::unknown, oid::unknown}},
    Takes{"to_timestamp", {oid::float8, oid::unknown, oid::unknown}},
    Takes{"setval", {oid::text, oid::int8, oid::boolean}},
    Takes{"make_date", {oid::int4, oid::int4, oid::int4}},
    Takes{"make_timestamp", {oid::int4, oid::int4, oid::int4}},
    Takes{"pg_cancel_backend", {oid::int4, oid::unknown, oid::unknown}},
    Takes{"pg_blocking_pids", {oid::int4, oid::unknown, oid::unknown}},
    Takes{"pg_terminate_backend", {oid::int4, oid::int8, oid::unknown}},
    Takes{"jsonb_set", {oid::jsonb, oid::text_array, oid::jsonb}},
    Takes{"jsonb_insert", {oid::jsonb, oid::text_array, oid::jsonb}},
    Takes{"jsonb_path_exists", {oid::jsonb, oid::text, oid::jsonb}},
    Takes{"jsonb_path_match", {oid::jsonb, oid::text, oid::jsonb}},
    Takes{"jsonb_path_query_array", {oid::jsonb, oid::text, oid::jsonb}},
    Takes{"jsonb_path_query_first", {oid::jsonb, oid::text, oid::jsonb}},
    Takes{"array_length", {oid::unknown, oid::int4, oid::unknown}},
    Takes{"array_upper", {oid::unknown, oid::int4, oid::unknown}},
    Takes{"round", {oid::numeric, oid::int4, oid::unknown}},
    Takes{"trunc", {oid::numeric, oid::int4, oid::unknown}},
    Takes{"sqrt", {oid::float8, oid::unknown, oid::unknown}},
    Takes{"lag", {oid::unknown, oid::int4, oid::unknown}},
    Takes{"lead", {oid::unknown, oid::int4, oid::unknown}},
    Takes{"ntile", {oid::int4, oid::unknown, oid::unknown}},
    Takes{"nth_value", {oid::unknown, oid::int4, oid::unknown}},
    Takes{"pg_advisory_lock", {oid::int8, oid::unknown, oid::unknown}},
    Takes{"pg_advisory_unlock", {oid::int8, oid::unknown, oid::unknown}},
    Takes{"pg_advisory_xact_lock", {oid::int8, oid::unknown, oid::unknown}},
    Takes{"pg_try_advisory_lock", {oid::int8, oid::unknown, oid::unknown}},
    Takes{"pg_try_advisory_xact_lock", {oid::int8, oid::unknown, oid::unknown}},
};

}  // namespace

/// Of numbers and moments in a row each is as the others are.
void Typing::note_arguments(const std::string& function, const std::vector<Part>& given) {
  const auto* const known = std::ranges::find(takes, function, &Takes::function);
  const bool series = function == "generate_series";
  uint32_t common = oid::unknown;
  for (const Part& part : given)
    if (series && part.form != Form::parameter) common = common_type(common, part.kind.type);
  for (size_t i = 0; i < given.size() && i < 3; ++i) {
    if (series)
      note(given[i], common == oid::unknown ? uint32_t{oid::int4} : i == 2 && is_time(common) ? uint32_t{oid::interval} : common);
    else if (known != takes.end()) note(given[i], known->types[i]);
  }
}

/// The parenthesis and all that belongs to it, up to OVER.
std::vector<Typing::Part> Typing::arguments(const Scope& scope) {
  std::vector<Part> out;
  const size_t close = t_.match(at_++);
  if (!accept("DISTINCT")) accept("ALL");
  if (word("VARIADIC")) expect(false);
  if (symbol("*")) ++at_;
  while (ok_ && at_ < close && !word("ORDER")) {
    out.push_back(expression(scope));
    if (!accept_symbol(",")) break;
  }
  if (word("ORDER")) {
    ++silent_;  // sorted_aggregate() writes it
    const bool outer = std::exchange(in_aggregate_, true);
    order_by(scope);
    in_aggregate_ = outer;
    --silent_;
  }
  expect(at_ == close);
  at_ = close + 1;
  if (word("WITHIN")) expect(false);
  if (word("FILTER") && t_.symbol(at_ + 1, "(")) {
    at_ += 2;
    expect(accept("WHERE"));
    Part condition = expression(scope);
    decides(condition);
    expect(accept_symbol(")"));
  }
  if (!accept("OVER")) return out;
  if (!symbol("(")) return (void)name(), out;
  window(scope);
  return out;
}

/// ([name] [PARTITION BY ...] [ORDER BY ...] [frame])
void Typing::window(const Scope& scope) {
  const size_t end = t_.match(at_++);
  if (t_.is_name(at_) && !word("PARTITION") && !word("ORDER") && !word("ROWS") && !word("RANGE") && !word("GROUPS")) ++at_;
  if (accept("PARTITION")) {
    expect(accept("BY"));
    do {
      Part part = expression(scope);
      part.kind.exact ? sort(part) : settle(part);
    } while (accept_symbol(","));
  }
  if (word("ORDER")) order_by(scope);
  at_ = end + 1;  // behind the frame, which is numbers and words
}

void Typing::aggregate(Part& out, const std::string& function, Part& argument, size_t name) {
  const uint32_t type = argument.kind.type;
  const auto rename = [&](const char* to) { change(name, name + 1, to); };
  if (function == "min" || function == "max") {
    out.kind.type = type == oid::varchar ? uint32_t{oid::text} : type;
    out.kind.modifier = type == oid::varchar ? -1 : argument.kind.modifier;
    out.kind.exact = argument.kind.exact;
    sort(argument);
  } else if (type == oid::interval) {
    rename(function == "sum" ? "pg_sum" : "pg_avg");
    out.kind.type = type;
  } else if (type == oid::numeric || (function == "avg" && is_integer(type))) {
    const int32_t scale =
        type == oid::numeric && !argument.kind.exact && argument.kind.modifier >= 4 ? (argument.kind.modifier - 4) & 0x7ff : -1;
    if (argument.form == Form::number || (argument.level != atom && !argument.kind.exact)) operand(argument);
    rename(function == "sum" ? "pg_numeric_sum" : "pg_numeric_avg");
    if (function == "sum" && scale > 0) wrap(out, "pg_numeric(", ", " + std::to_string(scale) + ")");
    out.kind = {.type = oid::numeric, .exact = true};
  } else if (is_real(type)) {
    settle(argument);
    rename(function == "sum" ? "pg_real_sum" : "pg_real_avg");
    out.kind.type = function == "avg" ? uint32_t{oid::float8} : type;
  } else {
    settle(argument);
    const bool counts = is_integer(type) || type == oid::boolean;  // SQLite adds these as 0 and 1
    out.kind.type = type == oid::int8   ? uint32_t{oid::numeric}
                    : !counts           ? uint32_t{oid::unknown}
                    : function == "avg" ? uint32_t{oid::float8}
                                        : uint32_t{oid::int8};
  }
}

/// round(), abs() and their like, of numeric or of others.
void Typing::numbers(Part& out, const std::string& function, std::vector<Part>& arguments, size_t name) {
  Part& number = arguments.front();
  const uint32_t type = number.kind.type;
  const std::string called = function == "ceiling" ? "ceil" : function;
  const bool places = arguments.size() > 1;
  const bool known = number.form != Form::parameter && type != oid::unknown;
  if (known && (type == oid::numeric || (places && is_integer(type))) && (is_one_of(called, {"round", "trunc"}) || !places)) {
    operand(number);
    change(name, name + 1, "pg_numeric_" + called);
    out.kind = {.type = oid::numeric, .nullable = number.kind.nullable, .exact = true};
    return;
  }
  if (places && number.form == Form::parameter && is_one_of(called, {"round", "trunc"})) {  // which numeric alone has
    note(number, oid::numeric);
    note_digits(number);
    change(name, name + 1, "pg_numeric_" + called);
    out.kind = {.type = oid::numeric, .nullable = number.kind.nullable, .exact = true};
    return;
  }
  settle(number);
  const bool keeps = (is_integer(type) || type == oid::float4) && called == "abs";
  if (!places && called == "round") change(name, name + 1, "pg_round");
  else if (called == "sqrt") change(name, name + 1, "pg_sqrt");
  else if (!places && is_real(type)) change(name, name + 1, "pg_real_" + called);
  out.kind = {.type = keeps || type == oid::unknown ? type : uint32_t{oid::float8}, .nullable = number.kind.nullable};
}

/// substring(x SIMILAR p ESCAPE e), and substring(x FROM p FOR e) where e is a text.
bool Typing::at_similar_part(size_t close) const {
  const size_t similar = t_.find_inside(at_, "SIMILAR");
  const size_t from = t_.find_inside(at_, "FROM");
  const size_t length = t_.find_inside(at_, "FOR");
  return similar < close ? t_.find_inside(at_, "ESCAPE") < close
                         : from < close && length < close && t_.token(length + 1).kind == sql::TokenKind::string;
}

/// substring(x FROM 2 [FOR 3]), and substring(x FROM 'a regular expression'). To SQLite a place below 1 counts from the end.
Typing::Part Typing::substring_from(Part out, size_t name, const Scope& scope) {
  const size_t close = t_.match(at_++);
  Part text = expression(scope);
  change(at_, at_ + 1, ",");
  expect(accept("FROM"));
  Part from = expression(scope);
  const bool pattern = from.form == Form::text || is_text(from.kind.type);
  if (word("FOR")) {
    change(at_, at_ + 1, ",");
    ++at_;
    Part length = expression(scope);
    note(length, oid::int4);
    settle(length);
  }
  note(text, oid::text);
  note(from, oid::int4);
  const bool bytes = text.kind.type == oid::bytea;
  settle(text), settle(from);
  change(name, name + 1, pattern ? "pg_substring" : bytes ? "substr" : "pg_substr");
  expect(at_ == close);
  at_ = close + 1;
  out.kind = {.type = bytes ? oid::bytea : oid::text, .nullable = true};
  return out;
}

/// EXTRACT(hour FROM a date): a type that has no such part.
void Typing::check_field(const std::string& field, uint32_t type, size_t at) {
  const bool zone = field.starts_with("timezone");
  const bool of_day = is_one_of(field, {"hour", "minute", "second", "milliseconds", "microseconds"});
  const bool lacks = type == oid::date ? zone || of_day : zone && type == oid::timestamp;
  if (!lacks || error_) return;
  error_ = refuse("0A000", "unit \"" + field + "\" not supported for type " + std::string{type_of(type).words}).error();
  error_->position = sql::Position{.offset = t_.tokens_[at].offset};
}

/// From its parenthesis on; `first`: where its name begins.
Typing::Part Typing::call_of(const std::string& function, size_t first, const Scope& scope) {
  const size_t name = at_ - 1;
  const size_t close = t_.match(at_);
  const bool plain_form =
      is_one_of(function, {"pg_overlay", "pg_overlaps", "pg_percentile_cont", "pg_percentile_disc", "pg_mode"});
  Part out{
      .first = first, .last = close + 1, .name = plain_form ? function.substr(3) : std::string{place_of(schema_, function).name}};
  expect(close != t_.last());
  if (!ok_) return out;
  const auto end = [&] {
    expect(at_ == close);
    at_ = close + 1;
    return out;
  };
  if (function == "cast") {
    ++at_;
    Part part = expression(scope);
    expect(accept("AS"));
    const size_t type = at_;
    at_ = ok_ ? t_.type_name(type).end : at_;
    expect(at_ > type);
    if (!ok_) return out;
    cast(part, type);
    out.kind = part.kind;
    out.name = part.name;
    in_places(out);
    return end();
  }
  if (is_one_of(function, {"current_timestamp", "localtimestamp", "current_time", "localtime"}) && close == at_ + 2) {
    change(first, at_ + 1, "pg_places(pg_" + function + "(), ");
    at_ = close;
    out.kind = {.type = type_of_word(function), .nullable = false};
    return end();
  }
  if (function == "extract") {
    at_ += 3;
    expect(t_.is(at_ - 1, "FROM"));
    Part part = expression(scope);
    out.kind = {.type = oid::numeric, .nullable = part.kind.nullable, .exact = true};
    const std::string field = sql::to_lower(sql::unquote(t_.at(name + 2)));
    const bool date = part.kind.type == oid::date;
    const int scale = date ? 0 : field == "second" || field == "epoch" ? 6 : field == "milliseconds" ? 3 : 0;
    check_field(field, part.kind.type, name);
    wrap(out, "pg_numeric(", field == "julian" ? ")" : ", " + std::to_string(scale) + ")");
    return end();
  }
  if (function == "substring" && at_similar_part(close)) {
    ++at_;
    change(name, name + 1, "pg_similar_part");
    for (int i = 0; ok_ && i < 3; ++i) {
      Part part = expression(scope, i == 0 ? matching + 1 : lowest);
      settle(part);
      if (i < 2) change(at_, at_ + 1, ","), ++at_;
    }
    out.kind.type = oid::text;
    return end();
  }
  if (function == "substring" && t_.find_inside(at_, "FROM") < close) return substring_from(out, name, scope);
  if (function == "position" || function == "overlay" || function == "trim") {
    ++at_;
    std::vector<Part> values;
    for (bool next = true; ok_ && next && at_ < close;) {
      if (!accept("LEADING") && !accept("TRAILING")) accept("BOTH");
      if (!word("FROM")) values.push_back(expression(scope, function == "position" ? matching + 1 : lowest));  // IN parts it
      next = accept("FROM") || accept("IN") || accept("FOR") || accept("PLACING") || accept_symbol(",");
    }
    const bool bytes = std::ranges::any_of(values, [](const Part& part) { return part.kind.type == oid::bytea; });
    for (Part& part : values)
      if (bytes && part.form == Form::text) call(part, "pg_bytea");
    out.kind.type = function == "position" ? uint32_t{oid::int4} : bytes ? uint32_t{oid::bytea} : uint32_t{oid::text};
    if (function == "trim") out.name = t_.is(name + 2, "LEADING") ? "ltrim" : t_.is(name + 2, "TRAILING") ? "rtrim" : "btrim";
    return end();
  }
  const bool rows =
      is_one_of(function, {"unnest", "generate_series", "generate_subscripts", "_pg_expandarray", "json_each", "json_tree"});
  const int elsewhere = rows && !std::exchange(in_from_, false) ? 1 : 0;
  silent_ += elsewhere;
  const bool star = t_.symbol(at_ + 1, "*");
  const size_t wraps = wraps_.size();
  const size_t changes = changes_.size();
  std::vector<Part> given = arguments(scope);
  silent_ -= elsewhere;
  out.last = at_;
  if (ok_) note_arguments(function, given);
  const bool counts_numeric = function == "generate_series" &&
                              std::ranges::any_of(given, [](const Part& part) { return part.kind.type == oid::numeric; });
  if (counts_numeric && !error_) {
    error_ = refuse("0A000", "generate_series() of numeric is not supported", "count in integers, and divide them").error();
    error_->position = sql::Position{.offset = t_.tokens_[first].offset};
  }
  if (!ok_ || rows) {
    if (rows && function != "unnest" && !given.empty())
      out.kind = {.type = function == "generate_subscripts"      ? uint32_t{oid::int4}
                          : given.front().kind.type == oid::date ? uint32_t{oid::timestamptz}
                                                                 : given.front().kind.type};
    if (function == "generate_series" && given.size() > 1 && given[0].kind.type == oid::date &&
        given[1].kind.type == oid::timestamp)
      out.kind.type = oid::timestamp;
    if (rows && function == "unnest" && !given.empty()) {
      unnested_.clear();
      for (const Part& array : given) {
        const bool of_arrays = t_.is(array.first, "pg_regexp_matches");
        unnested_.push_back({.type = of_arrays ? uint32_t{oid::text_array} : type_of(array.kind.type).element});
      }
      out.kind = unnested_.front();
      for (size_t i = 0; i < given.size() && i < 64; ++i) texts_[name] |= uint64_t{keeps_text(given[i].kind.type)} << i;
    }
    return out;
  }
  if (range_call(out, function, given, name) || bytes_call(out, function, given, name)) return out;
  if (search_call(out, function, given, name)) return out;
  if (given.size() == 1 && is_one_of(function, {"sum", "avg", "min", "max"}))
    return aggregate(out, function, given.front(), name), out;
  if (!given.empty() && is_one_of(function, {"round", "trunc", "ceil", "ceiling", "floor", "abs", "sign", "sqrt"}))
    return numbers(out, function, given, name), out;
  if (!given.empty() && is_one_of(function, {"coalesce", "nullif", "ifnull", "lag", "lead", "first_value", "last_value",
                                             "nth_value", "greatest", "least"})) {
    const bool merges = function == "coalesce" || function == "ifnull";
    for (const Part& part : given) {
      const bool counts = part.form != Form::null && part.form != Form::parameter &&
                          !(part.form == Form::text && given.front().form != Form::text);
      if (counts)
        out.kind.type = merges || function == "greatest" || function == "least" ? common_type(out.kind.type, part.kind.type)
                                                                                : given.front().kind.type;
    }
    // ifnull(price, 'none') is SQLite's, which PostgreSQL does not know: it gives what is there.
    const auto other = [&](const Part& part) {
      return part.form == Form::text && !take_value(sql::unquote(t_.at(part.first)), out.kind.type, Format::text);
    };
    if (function == "ifnull" && std::ranges::any_of(given, other)) {
      for (Part& part : given) as_text(part);
      out.kind = {.type = oid::text};
      return out;
    }
    for (const Part& part : given) note(part, out.kind.type);
    // Of lag() and its like the second says how far.
    const size_t first_value = function == "lag" || function == "lead" ? 2 : function == "nth_value" ? given.size() : 0;
    for (size_t i = first_value; i < given.size() && out.kind.type != oid::numeric; ++i)
      adopt(given[i], {.kind = {.type = out.kind.type}}), as_moment(given[i], out.kind.type);
    if (function == "nullif" && given.size() == 2 && given.front().kind.type == oid::numeric && !is_real(given[1].kind.type)) {
      exactly(given[0]);
      wrap(given[0], "", " COLLATE decimal");
      exactly(given[1]);
      out.kind.exact = true;
    } else if ((function == "greatest" || function == "least") && out.kind.type == oid::numeric) {
      for (Part& part : given) exactly(part);
      change(name, name + 1, "pg_numeric_" + function);
      out.kind.exact = true;
    } else if (merges && out.kind.type == oid::numeric) {
      for (Part& part : given) exactly(part);
      out.kind.exact = true;
    } else if (function == "first_value" || function == "last_value" || function == "nth_value" || function == "lag" ||
               function == "lead") {
      out.kind.exact = out.kind.type == oid::numeric;
      for (size_t i = 1; i < given.size(); ++i) out.kind.exact&& i == 2 ? exactly(given[i]) : settle(given[i]);
      out.kind.exact ? exactly(given.front()) : settle(given.front());
    } else {
      for (Part& part : given) settle(part);
    }
    out.kind.nullable = !merges || std::ranges::all_of(given, [](const Part& part) { return part.kind.nullable; });
    if (out.kind.type == oid::bpchar)
      take_length(out, merges || function == "greatest" || function == "least" ? given : std::vector{given.front()});
    const std::string order = collation_of(out.kind);
    if ((function == "greatest" || function == "least") && out.kind.type != oid::numeric && !order.empty())
      change(name, name + 2, "pg_" + function + "(" + sql::quote_text(sql::unquote(order)) + ", ");
    if (!out.kind.exact && out.kind.type == oid::numeric && given.front().kind.type == oid::numeric)
      out.kind.modifier = given.front().kind.modifier;
    return out;
  }
  if (function == "pg_domain" && !given.empty()) {
    for (size_t i = 1; i < given.size(); ++i) settle(given[i]);
    out.kind = given.front().kind;
    return out;
  }
  if (makes_json(out, function, given, name)) return out;
  if (function == "pg_typeof" && given.size() == 1) {
    const Part& one = given.front();
    const bool known = one.kind.type != oid::unknown || one.form == Form::text || one.form == Form::null;
    expect(known);
    wraps_.resize(std::min(wraps, wraps_.size()));  // all of it gives way
    changes_.resize(std::min(changes, changes_.size()));
    const auto made = made_type(schema_, one.kind.type);
    static constexpr std::array<std::string_view, 9> aggregates{"array_agg", "string_agg", "sum",     "avg",     "min",
                                                                "max",       "count",      "bool_or", "bool_and"};
    bool one_row = false;  // of all that there are
    for (size_t i = name + 2; i < close; ++i)
      one_row = one_row || (t_.symbol(i + 1, "(") &&
                            std::ranges::any_of(aggregates, [&](auto function_name) { return t_.is(i, function_name); }));
    change(first, close + 1,
           (one_row ? "CASE WHEN count(*) >= 0 THEN " : "") +
               (made                            ? "format_type(" + std::to_string(one.kind.type) + ", NULL)"
                : one.kind.type == oid::unknown ? "'unknown'"
                                                : sql::quote_text(type_of(one.kind.type).words)) +
               (one_row ? " END" : ""));
    return {.first = first, .last = close + 1, .kind = {.type = oid::text, .nullable = false}, .name = function};
  }
  if (function == "to_char" && !given.empty() &&
      (is_integer(given.front().kind.type) || is_real(given.front().kind.type) || given.front().kind.type == oid::numeric)) {
    if (given.front().kind.type == oid::float4 && given.size() > 1) wrap(given[1], "", ", 4");
    given.front().kind.type == oid::numeric ? exactly(given.front()) : settle(given.front());
    change(name, name + 1, "pg_number_text");
    out.kind.type = oid::text;
    return out;
  }
  const bool is_exact = std::ranges::any_of(given, [](const Part& part) { return part.kind.type == oid::numeric; }) &&
                        std::ranges::none_of(given, [](const Part& part) { return is_real(part.kind.type); });
  if (is_one_of(function, {"scale", "min_scale", "trim_scale", "width_bucket"}) && is_exact) {
    for (size_t i = 0; i < given.size() && i < 3; ++i) exactly(given[i]);
    out.kind = {.type = function == "trim_scale" ? oid::numeric : oid::int4, .exact = function == "trim_scale"};
    return out;
  }
  // Of arrays: SQLite's function of this name makes a member of them.
  const bool of_arrays = !given.empty() && (type_of(given.front().kind.type).category == 'A' ||
                                            (given.front().form == Form::text && t_.at(given.front().first).starts_with("'{")));
  if (function == "json_object" && of_arrays) {
    for (Part& part : given) settle(part);
    change(name, name + 1, "pg_json_object_of");
    out.kind.type = oid::json;
    return out;
  }
  if (function == "array_fill" && given.size() > 1) {
    Part& filled = given.front();
    const uint32_t element = filled.form == Form::text ? uint32_t{oid::text} : filled.kind.type;
    element == oid::boolean ? as_text(filled, false) : element == oid::numeric ? exactly(filled) : settle(filled);
    out.kind.type = array_type_of(element).oid;
    return out;
  }
  const bool texts = is_one_of(function, {"concat", "concat_ws", "string_agg", "quote_literal", "array_agg", "format", "left",
                                          "right", "lpad", "rpad", "length", "replace", "md5"});
  const bool digits = is_one_of(function, {"mod", "gcd", "lcm", "div", "exp", "ln", "log", "log10", "power", "pow"}) &&
                      std::ranges::none_of(given, [](const Part& part) { return is_real(part.kind.type); });
  for (Part& part : given) {
    const bool padded = is_one_of(function, {"concat", "concat_ws", "format", "array_agg", "octet_length"});
    const bool stays = function == "array_agg" && part.kind.type == oid::timestamptz;  // an array is shown by its type
    const bool listed = function == "array_to_string" && part.kind.type == oid::timestamptz_array;
    if (listed || (texts && !stays)) as_text(part, function == "string_agg");
    else if (digits && part.kind.type == oid::numeric) exactly(part);
    else function == "count" && part.kind.exact ? sort(part) : settle(part);  // DISTINCT goes by all digits
    if (padded) with_spaces(part);
  }
  out.kind.type = type_of_function(function);
  out.kind.nullable = !(function == "count" || star ||
                        is_one_of(function, {"now", "row_number", "rank", "dense_rank", "concat", "current_database"}));
  if (function == "array_agg" && !given.empty()) {
    const uint32_t element = given.front().form == Form::text ? uint32_t{oid::text} : given.front().kind.type;
    out.kind.type = element == oid::unknown ? element : array_type_of(element).oid;
  }
  if (function == "to_hex" && given.size() == 1 && (given.front().kind.type == oid::int4 || given.front().kind.type == oid::int2))
    wrap(given.front(), "(", " & 4294967295)");
  if (is_one_of(function, {"pg_percentile_disc", "pg_mode"}) && given.size() > (function == "pg_mode" ? 0 : 1)) {
    const Kind& kind = given[function == "pg_mode" ? 0 : 1].kind;
    out.kind = {.type = kind.type, .modifier = kind.modifier};
  }
  if (function.starts_with("pg_percentile") && !given.empty() && type_of(given.front().kind.type).category == 'A')
    out.kind.type = array_type_of(function == "pg_percentile_cont" ? uint32_t{oid::float8} : out.kind.type).oid;
  if (function == "timezone" && given.size() == 2)
    out.kind.type = given[1].kind.type == oid::timestamp ? uint32_t{oid::timestamptz} : uint32_t{oid::timestamp};
  if (function == "date_part" && given.size() == 2 && given[0].form == Form::text && given[1].kind.type != oid::date)
    check_field(sql::to_lower(sql::unquote(t_.at(given[0].first))), given[1].kind.type, name);
  for (size_t i = 1; function == "pg_overlaps" && i < given.size(); i += 2)  // 01:00:00 alone is a time of day
    if (given[i].kind.type == oid::interval) wrap(given[i], "(", ") || ' span'");
  if (function == "date_bin" && given.size() > 1)
    out.kind.type = given[1].kind.type == oid::timestamptz ? uint32_t{oid::timestamptz} : uint32_t{oid::timestamp};
  if (function == "date_trunc" && given.size() > 1 && given[1].kind.type == oid::date) call(given[1], "pg_timestamptz");
  if (function == "date_trunc" && given.size() > 1)
    out.kind.type = given[1].kind.type == oid::date ? uint32_t{oid::timestamptz} : given[1].kind.type;
  if (function == "mod" && given.size() == 2) {
    out.kind.type = common_type(given[0].kind.type, given[1].kind.type);
    if (out.kind.type == oid::numeric) return change(name, name + 1, "pg_numeric_modulo"), out.kind.exact = true, out;
  }
  if (function == "random" && !t_.is(0, "CREATE")) out.kind.type = oid::float8;  // definitions keep SQLite's
  if (function == "jsonb_array_length" || function == "json_array_length") out.kind.type = oid::int4;
  if (function == "to_number" || function == "div" || function == "factorial")
    out.kind = {.type = oid::numeric, .nullable = out.kind.nullable, .exact = true};
  if (is_one_of(function, {"gcd", "lcm", "bit_and", "bit_or", "bit_xor"}) && !given.empty())
    out.kind.type = given.front().kind.type;
  const bool of_base = function == "log" && given.size() == 2;  // which numeric alone has
  if (is_one_of(function, {"gcd", "lcm"}) &&
      std::ranges::any_of(given, [](const Part& part) { return part.kind.type == oid::numeric; })) {
    change(name, name + 1, "pg_numeric_" + function);
    return out.kind = {.type = oid::numeric, .nullable = out.kind.nullable, .exact = true}, out;
  }
  if (is_one_of(function, {"exp", "ln", "log", "log10", "power", "pow"}) &&
      (of_base || std::ranges::any_of(given, [](const Part& part) { return part.kind.type == oid::numeric; })) &&
      std::ranges::none_of(given, [](const Part& part) { return is_real(part.kind.type); })) {
    change(name, name + 1,
           function == "pow"     ? "pg_numeric_power"
           : function == "log10" ? "pg_numeric_log"
                                 : "pg_numeric_" + function);
    return out.kind = {.type = oid::numeric, .nullable = out.kind.nullable, .exact = true}, out;
  }
  if (is_one_of(function, {"exp", "sin", "cos", "tan", "asin", "acos", "atan", "atan2", "degrees", "radians", "sinh", "cosh",
                           "tanh", "asinh", "acosh", "atanh"})) {
    out.kind.type = oid::float8;
    change(name, name + 1, "pg_real_" + function);
  }
  if (is_one_of(function, {"ln", "log", "log10", "power", "pow", "pi", "cot"})) out.kind.type = oid::float8;
  if ((function.starts_with("stddev") || function.starts_with("var_") || function == "variance") && !given.empty()) {
    const bool real = is_real(given.front().kind.type);
    if (given.front().kind.type == oid::numeric) exactly(given.front());
    out.kind = {.type = real ? oid::float8 : oid::numeric, .exact = !real};
  }
  if (is_one_of(function, {"array_append", "array_remove", "array_position", "array_positions"}) && given.size() > 1 &&
      is_time(type_of(given[0].kind.type).element))
    adopt(given[1], {.kind = {.type = type_of(given[0].kind.type).element}});
  if (is_one_of(function, {"array_append", "array_remove", "array_cat", "array_replace", "pg_slice", "trim_array"}))
    out.kind.type = given.empty() ? oid::unknown : given.front().kind.type;
  if (function == "array_prepend" && given.size() == 2) out.kind.type = given[1].kind.type;
  if (function == "pg_slice" && !given.empty()) out.name = given.front().name, out.renamed = true;
  if (function.starts_with("pg_numeric")) out.kind.exact = true;  // of a view, which is written so
  const bool pattern =
      function == "substring" && given.size() == 2 && (given[1].form == Form::text || is_text(given[1].kind.type));
  if (pattern) return change(name, name + 1, "pg_substring"), out.kind = {.type = oid::text}, out;
  if (function == "date" && given.size() == 1 && is_time(given.front().kind.type))
    return change(name, name + 1, "pg_date"), out.kind = {.type = oid::date, .nullable = given.front().kind.nullable}, out;
  if (is_one_of(function, {"length", "char_length", "character_length"}) && given.size() == 1 &&
      given.front().kind.type == oid::bpchar)
    call(given.front(), "rtrim");
  if (is_one_of(function, {"array_append", "array_prepend"})) change(name, name + 1, "pg_" + function);
  const auto other = std::ranges::find(renamed, function, &std::pair<std::string_view, std::string_view>::first);
  if (other != renamed.end()) {
    change(name, name + 1, std::string{other->second});
    if (out.kind.type == oid::unknown) out.kind.type = type_of_function(other->second);
  }
  return out;
}

}  // namespace ddb::pg
