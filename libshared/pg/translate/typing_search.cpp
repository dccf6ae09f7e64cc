// Text search and pg_trgm: operators become calls of the functions behind them, and parameters get the types that these take.
#include <algorithm>
#include <array>

#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"

namespace ddb::pg {

namespace {

struct SearchOperator {
  std::string_view symbol;
  uint32_t operands;
  std::string_view function;
  uint32_t returns;
};
constexpr std::array search_operators{
    SearchOperator{"||", oid::tsvector, "tsvector_concat", oid::tsvector},
    SearchOperator{"||", oid::tsquery, "tsquery_or", oid::tsquery},
    SearchOperator{"&&", oid::tsquery, "tsquery_and", oid::tsquery},
    SearchOperator{"<->", oid::tsquery, "tsquery_phrase", oid::tsquery},
    SearchOperator{"%", oid::text, "similarity_op", oid::boolean},
    SearchOperator{"<->", oid::text, "similarity_dist", oid::float4},
};

/// One way to call a function. Of several with as many arguments, the first that fits counts.
struct SearchSignature {
  std::string_view function;
  std::array<uint32_t, 4> takes;  // ends with the first unknown
};
constexpr std::array search_signatures{
    SearchSignature{"to_tsvector", {oid::text}},
    SearchSignature{"to_tsvector", {oid::regconfig, oid::text}},
    SearchSignature{"setweight", {oid::tsvector, oid::character}},
    SearchSignature{"strip", {oid::tsvector}},
    SearchSignature{"numnode", {oid::tsquery}},
    SearchSignature{"tsquery_phrase", {oid::tsquery, oid::tsquery}},
    SearchSignature{"tsquery_phrase", {oid::tsquery, oid::tsquery, oid::int4}},
    SearchSignature{"ts_rank", {oid::tsvector, oid::tsquery}},
    SearchSignature{"ts_rank", {oid::tsvector, oid::tsquery, oid::int4}},
    SearchSignature{"ts_rank", {oid::float4_array, oid::tsvector, oid::tsquery}},
    SearchSignature{"ts_rank", {oid::float4_array, oid::tsvector, oid::tsquery, oid::int4}},
    SearchSignature{"ts_headline", {oid::text, oid::tsquery}},
    SearchSignature{"ts_headline", {oid::text, oid::tsquery, oid::text}},
    SearchSignature{"ts_headline", {oid::regconfig, oid::text, oid::tsquery}},
    SearchSignature{"ts_headline", {oid::regconfig, oid::text, oid::tsquery, oid::text}},
    SearchSignature{"tsvector_to_array", {oid::tsvector}},
    SearchSignature{"array_to_tsvector", {oid::text_array}},
    SearchSignature{"similarity", {oid::text, oid::text}},
    SearchSignature{"show_trgm", {oid::text}},
};

/// The function whose signatures it shares.
std::string_view signed_as(std::string_view function) {
  return function == "ts_rank_cd" ? "ts_rank" : takes_search_config(function) ? "to_tsvector" : function;
}

/// A text is good for a configuration, though PostgreSQL wants a cast.
bool fits_search(uint32_t given, uint32_t wanted) {
  if (given == wanted || given == oid::unknown) return true;
  if (is_text(wanted) || wanted == oid::regconfig) return is_text(given) || (wanted == oid::regconfig && is_integer(given));
  return is_integer(wanted) ? is_integer(given) : type_of(wanted).category == 'A' && type_of(given).category == 'A';
}

std::string search_type_words(uint32_t type) { return type == oid::unknown ? "unknown" : std::string{type_of(type).words}; }

}  // namespace

void Typing::refuse_at(size_t token, const SqlError& error) {
  if (error_) return;
  error_ = error;
  error_->position = sql::Position{.offset = t_.token(token).offset};
}

void Typing::search_operand(Part& part, uint32_t type) {
  note(part, type);
  check_literal(part, type);
  if (type == oid::regconfig || type == oid::tsquery) as_stored(part, type);  // in the form that an index expects
  if (part.form == Form::text && is_integer(type)) call(part, "pg_int4");
  settle(part);
}

/// Which function `left @@ right` is; a text on either side is converted first. Empty: there is no such operator.
std::string_view Typing::search_match(Part& left, Part& right) {
  const auto is_plain = [](const Part& part) {
    return is_text(part.kind.type) ||
           (part.kind.type == oid::unknown && (part.form == Form::text || part.form == Form::parameter));
  };
  if (left.kind.type == oid::tsquery) {
    if (!fits_search(right.kind.type, oid::tsvector)) return {};
    search_operand(left, oid::tsquery), search_operand(right, oid::tsvector);
    return "ts_match_qv";
  }
  const bool document = is_plain(left), words = document && is_plain(right);
  if ((!document && !fits_search(left.kind.type, oid::tsvector)) || (!words && !fits_search(right.kind.type, oid::tsquery)))
    return {};
  search_operand(left, document ? oid::text : oid::tsvector);
  search_operand(right, words ? oid::text : oid::tsquery);
  if (left.kind.type != oid::tsvector) call(left, document ? "to_tsvector" : "pg_searched");
  if (words) call(right, "plainto_tsquery");
  return "ts_match_vq";
}

/// False: the operator is none of text search.
bool Typing::searches(Part& left, size_t at, size_t tokens, std::string_view op, Part& right) {
  const uint32_t a = left.kind.type, b = right.kind.type;
  const bool of_search = a == oid::tsvector || a == oid::tsquery || b == oid::tsvector || b == oid::tsquery;
  const bool of_texts =
      is_text(a) || (a == oid::unknown && (is_text(b) || (left.form == Form::text && right.form == Form::text)));
  if (!of_search && !of_texts) return false;
  const auto* const known = std::ranges::find_if(search_operators, [&](const SearchOperator& one) {
    return one.symbol == op && (one.operands != oid::text) == of_search && fits_search(a, one.operands) &&
           fits_search(b, one.operands);
  });
  const bool matches = op == "@@" || op == "@@@";
  // A JSON path is a text here, so 'json' @@ 'path'::jsonpath looks like two texts.
  if (matches && !of_search && t_.operand_type(right.first) == "jsonpath") return false;
  std::string_view function = matches ? search_match(left, right) : std::string_view{};
  if (known != search_operators.end()) {
    search_operand(left, known->operands), search_operand(right, known->operands);
    function = known->function;
  }
  if (function.empty()) {
    const bool equal = op == "=" || op == "<>" || op == "!=";
    const bool joins = op == "||" && (is_text(a) || is_text(b) || type_of(a).category == 'A' || type_of(b).category == 'A');
    const bool trigrams = op.contains('%') || op.contains("<->");
    if (of_search ? equal || joins : !matches && !trigrams) return false;
    refuse_at(at, refuse("42883",
                         "operator does not exist: " + search_type_words(a) + " " + std::string{op} + " " + search_type_words(b))
                      .error());
  }
  change(at, at + tokens, ",");
  left = {.first = left.first,
          .last = right.last,
          .kind = {.type = known == search_operators.end() ? oid::boolean : known->returns,
                   .nullable = left.kind.nullable || right.kind.nullable}};
  call(left, std::string{function});
  return true;
}

/// !! query
Typing::Part Typing::negated_query(const Scope& scope) {
  const size_t first = at_;
  at_ += 2;
  Part query = expression(scope, others + 1);
  if (!fits_search(query.kind.type, oid::tsquery))
    refuse_at(first, refuse("42883", "operator does not exist: !! " + search_type_words(query.kind.type)).error());
  search_operand(query, oid::tsquery);
  change(first, first + 2, "tsquery_not(");
  wrap(query, "", ")");
  return {.first = first, .last = query.last, .kind = {.type = oid::tsquery, .nullable = query.kind.nullable}};
}

/// False: the function is another.
bool Typing::search_call(Part& out, const std::string& function, std::vector<Part>& given, size_t name) {
  if (function == "length" && given.size() == 1 && given.front().kind.type == oid::tsvector) {
    change(name, name + 1, "tsvector_length");
    out.kind.type = oid::int4;
    return true;
  }
  const std::string_view family = signed_as(function);
  if (std::ranges::count(search_signatures, family, &SearchSignature::function) == 0) return false;
  const auto* const found = std::ranges::find_if(search_signatures, [&](const SearchSignature& one) {
    const std::span takes{one.takes.begin(), std::ranges::find(one.takes, oid::unknown)};
    return one.function == family &&
           std::ranges::equal(given, takes, fits_search, [](const Part& part) { return part.kind.type; });
  });
  if (found == search_signatures.end()) {
    std::string types;
    for (const Part& part : given) types += (types.empty() ? "" : ", ") + search_type_words(part.kind.type);
    refuse_at(name, refuse("42883", "function " + function + "(" + types + ") does not exist").error());
    return true;
  }
  for (size_t i = 0; i < given.size(); ++i) search_operand(given[i], found->takes.at(i));
  if (function == "ts_headline" && found->takes.front() == oid::text)
    change(name, name + 2, "ts_headline(get_current_ts_config(), ");
  out.kind.type = type_of_function(function);
  return true;
}

}  // namespace ddb::pg
