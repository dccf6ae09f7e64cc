#include "sql/bind/database_names.hpp"

#include "sql/bind/sources.hpp"

namespace ddb::sql {

std::set<size_t> database_qualifiers(const ParsedStatement& s) {
  std::set<size_t> out;
  const Head head = explained_head(s);
  for (const SourceName& source : sources_of(s))
    if (source.schema != source.name) out.insert(source.schema);
  for (const TokenSpan name : {head.dml.target, head.name, head.on_table})
    if (name.last > name.first + 1) out.insert(name.first);
  const bool has_subject = head.kind == StatementKind::pragma || head.kind == StatementKind::analyze;
  if (has_subject && s.symbol(s.head.explained + 2, ".")) out.insert(s.head.explained + 1);
  for (size_t i = 0; i + 3 < s.tokens.size(); ++i)  // only a column has three parts
    if (s.symbol(i + 1, ".") && s.symbol(i + 3, ".")) out.insert(i);
  return out;
}

AttachHead AttachHead::of(const ParsedStatement& s) {
  const size_t first = s.is(1, "DATABASE") && s.tokens.size() > 2 && !s.is(2, "AS") ? 2 : 1;
  const size_t as = find_word(s, {first, s.tokens.size()}, "AS");
  return {s.is(0, "ATTACH"), {first, as}, {as + 1, find_word(s, {as + 2, s.tokens.size()}, "KEY")}};
}

}  // namespace ddb::sql
