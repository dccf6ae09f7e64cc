// Text search where Typing has not read it: in generated columns, CHECKs and indexes, and in statements that it does not understand.
#include "pg/translate/translator.hpp"

namespace ddb::pg {

/// Of the operand that begins at token i, as far as its own words or its column tell: tsvector, tsquery or unknown.
uint32_t Translator::search_type(size_t i) const {
  uint32_t type = type_of_cast(operand_type(i));
  while (symbol(i, "(") || ((is(i, "COALESCE") || named(i, "pg_catalog")) && !symbol(i + 1, ",")))
    i += named(i, "pg_catalog") ? 2 : 1;
  if (type == oid::unknown && is_name(i) && symbol(i + 1, "(")) type = type_of_function(sql::to_lower(at(i)));
  if (type == oid::unknown && is_name(i) && !symbol(i + 1, "(") && search_columns_.contains(sql::unquote(at(i))))
    type = oid::tsvector;
  return type == oid::tsvector || type == oid::tsquery ? type : oid::unknown;
}

/// a @@ b, a || b and a && b.
size_t Translator::search_operator(size_t i) {
  const auto is_doubled = [&](std::string_view sign) { return at(i) == sign && at(i + 1) == sign; };
  const bool matches = is_doubled("@"), joins = symbol(i, "||");
  if (typed_ || i == 0 || (!matches && !joins && !is_doubled("&")) || !ends_operand(i - 1)) return 0;
  const size_t right = joins ? i + 1 : i + 2, end = operand_end(right);
  size_t start = searched_.end == i ? searched_.start : operand_start(i - 1);
  const uint32_t a = search_type(start), b = search_type(right);
  if (a == oid::unknown && b == oid::unknown) return 0;
  if (joins && (operand_type(start) == "text" || operand_type(right) == "text")) return 0;
  const char* function = !joins ? "tsquery_and(" : a == oid::tsvector || b == oid::tsvector ? "tsvector_concat(" : "tsquery_or(";
  if (matches) {
    function = a == oid::tsquery || b == oid::tsvector ? "ts_match_qv(" : "ts_match_vq(";
    while (start > 1 && (symbol(start - 1, "||") || symbol(start - 1, "->>") || symbol(start - 1, "->")))
      start = operand_start(start - 2);
    if (a == oid::unknown && b == oid::tsquery) surround(start, i, "pg_searched(", ")");
  }
  replace(i, right, ",");
  surround(start, end, function, ")");
  searched_ = {start, end};
  return right - i;
}

/// length() of a tsvector, and what a definition must not call.
SqlResult<size_t> Translator::search_call(size_t i) {
  if (typed_ || !is_name(i) || !symbol(i + 1, "(") || match(i + 1) == last()) return 0;
  const size_t close = match(i + 1);
  if (is(i, "LENGTH") && search_type(i + 2) == oid::tsvector) return replace(i, i + 1, "tsvector_length"), 1;
  const std::string function = sql::to_lower(at(i));
  if (!takes_search_config(function)) return 0;
  const auto arguments = comma_parts(i + 2, close);
  if (arguments.size() == 1 && (is(0, "CREATE") || is(0, "ALTER")))
    return refuse("42P17", "functions in a definition must be marked IMMUTABLE",
                  "name the configuration: " + function + "('english', ...)");
  if (!arguments.empty() && is_json(arguments.back().first, close))
    return refuse("0A000", function + "() of JSON is not supported", "pass its texts, such as data->>'title'");
  return 0;
}

}  // namespace ddb::pg
