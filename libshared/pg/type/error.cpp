#include "pg/type/error.hpp"

#include <algorithm>
#include <vector>

namespace ddb::pg {

std::string_view sqlstate_of(std::string_view message) {
  struct Words {
    std::string_view state;
    std::vector<std::string_view> parts;
  };
  // The first line that fits counts.
  static const std::vector<Words> known{
      {"42601", {" in tsvector: \"", " in tsquery: \""}},
      {"42P10", {"ON CONFLICT clause does not match"}},
      {"42704", {"text search configuration"}},
      {"42601", {"invalid parameter list format"}},
      {"22023",
       {"unrecognized headline parameter", "unrecognized weight", "MinWords should", " should be >= 0",
        "distance in phrase operator", "weight out of range"}},
      {"2202E", {"array of weight is too short"}},
      {"22004", {"contain nulls"}},
      {"2200F", {"may not contain empty strings"}},
      {"54000", {"is too long for ts", "word is too long", "tsquery is too large"}},
      {"54001", {"too complex for text search"}},
      {"22012", {"division by zero"}},
      {"21000", {"more than one row returned", "cannot affect row a second time"}},
      {"55P03", {"canceling statement due to lock timeout"}},
      {"57014", {"canceling statement"}},
      {"40P01", {"deadlock detected"}},
      {"22023", {"invalid value for parameter"}},
      {"22008", {"field value out of range", "date out of range", "timestamp out of range"}},
      {"22009", {"time zone displacement out of range"}},
      {"22008", {"\" in source string is out of range"}},
      {"22007",
       {"source string too short", "invalid value \"", "conflicting values for", "invalid combination of date conventions",
        "invalid format specification for an interval", "is invalid for the 12-hour clock", "cannot calculate day of year"}},
      {"0A000", {"is only supported in to_char", "not supported for input"}},
      {"42601", {"multiple decimal points", "cannot use \"", "must be ahead of \"PR\"", "\"EEEE\""}},
      {"22003", {"factorial of a negative"}},
      {"2201G", {"count must be greater than zero", "lower bound cannot equal upper bound"}},
      {"2202E", {"number of elements to trim"}},
      {"22023", {"string is not a valid identifier", "cannot get array length of a "}},
      {"42601", {"of jsonpath input", "allowed "}},
      {"2203A", {"does not contain key", "jsonpath member accessor"}},
      {"2203C", {"jsonpath wildcard member accessor"}},
      {"22039", {"array accessor can only"}},
      {"22033", {"jsonpath array subscript"}},
      {"22038", {"is not a single numeric value", "single boolean result"}},
      {"2203B", {"of unary jsonpath operator"}},
      {"22036", {"can only be applied to a numeric value", "jsonpath item method .double()"}},
      {"2203C", {"jsonpath item method .keyvalue()"}},
      {"22039", {"jsonpath item method .size()"}},
      {"42704", {"could not find jsonpath variable"}},
      {"22023", {"cannot replace existing key", "cannot set path in scalar", "cannot delete path in scalar"}},
      {"22P02", {"is not an integer"}},
      {"22004",
       {"path element at position", "array cannot be null", "dimension values cannot be null", "must not contain NULLs"}},
      {"22023",
       {"cannot delete from", "cannot extract elements from", "cannot deconstruct", "cannot call this function",
        "cannot be null: it is a key", "field name must not be null", "argument list must have"}},
      {"2202E", {"array must have even", "mismatched array dimensions", "cannot concatenate incompatible", "out of valid range"}},
      {"22023", {"character number must be positive"}},
      {"54000", {"not valid for encoding", "null character not permitted"}},
      {"22023", {"unrecognized encoding", "format()", "step size cannot equal zero"}},
      {"22008", {"interval out of range", "timestamp cannot be NaN"}},
      {"22003", {"out of range"}},
      {"22P02", {"malformed range literal", "malformed record literal"}},
      {"23514", {"violates check constraint"}},
      {"23502", {"does not allow null values"}},
      {"22021", {"invalid byte sequence for encoding"}},
      {"22P05", {"has no equivalent in encoding"}},
      {"22023", {"invalid encoding name"}},
      {"22000", {"range lower bound", "would not be contiguous"}},
      {"22003", {"numeric field overflow"}},
      {"22007",
       {"invalid input syntax for type date", "invalid input syntax for type time", "invalid input syntax for type interval"}},
      {"22P02", {"invalid input syntax for type", "invalid input value for enum"}},
      {"22023", {"channel name", "payload string too long"}},
      {"22001", {"value too long for type"}},
      {"2201F", {"square root of a negative", "raised to a"}},
      {"2201E", {"cannot take logarithm"}},
      {"22025", {"LIKE pattern must not end", "invalid escape string"}},
      {"22011", {"negative substring length"}},
      {"22023", {"field position must not be zero", "not recognized"}},
      {"42704", {"unrecognized configuration parameter"}},
      {"54000", {"requested length too large"}},
      {"2201B", {"invalid regular expression"}},
      {"42846", {"cannot cast type"}},
      {"0A000", {"not supported", "stored exactly"}},
      {"42P01", {"relation \""}},
      {"3F000", {"schema \""}},
      {"42704", {"role \""}},
  };
  for (const auto& [state, parts] : known)
    if (std::ranges::any_of(parts, [&](std::string_view part) { return message.contains(part); })) return state;
  return "HY000";
}

std::unexpected<SqlError> invalid_input(std::string_view type, std::string_view text) {
  const std::string words = "invalid input syntax for type " + std::string{type};
  return refuse(std::string{sqlstate_of(words)}, words + ": \"" + std::string{text} + "\"");
}

}  // namespace ddb::pg
