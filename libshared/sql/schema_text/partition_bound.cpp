#include "sql/schema_text/partition_bound.hpp"

#include <charconv>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// The list that begins at token `open`, which is moved behind it.
static std::vector<PartitionBound::Value> bound_values(const ParsedStatement& s, size_t& open) {
  std::vector<PartitionBound::Value> out;
  const size_t behind = skip_parentheses(s, open, s.tokens.size());
  for (size_t i = open + 1; i + 1 < behind; i += 2) {
    if (s.is(i, "MINVALUE")) out.push_back({PartitionBound::Value::Kind::minimum});
    else if (s.is(i, "MAXVALUE")) out.push_back({PartitionBound::Value::Kind::maximum});
    else if (s.is(i, "NULL")) out.push_back({PartitionBound::Value::Kind::null});
    else out.push_back({.text = s.is(i, "true") ? "1" : s.is(i, "false") ? "0" : s.name(i)});
  }
  open = behind;
  return out;
}

PartitionBound PartitionBound::decode(std::string_view words) {
  const ParsedStatement s = parse_statement(words);
  PartitionBound out;
  size_t open = 3;
  if (s.is(2, "IN")) out.listed = bound_values(s, open);
  if (s.is(2, "WITH")) {  // (modulus 4, remainder 1)
    std::from_chars(s.at(5).begin(), s.at(5).end(), out.modulus);
    std::from_chars(s.at(8).begin(), s.at(8).end(), out.remainder);
  }
  if (!s.is(2, "FROM")) return out;
  out.from = bound_values(s, open);
  out.to = bound_values(s, ++open);
  return out;
}

}  // namespace ddb::sql
