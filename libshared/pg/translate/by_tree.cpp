// Which reader takes a statement. Queries and changes are written from PostgreSQL's parse tree (../query). The reader of tokens has all others, and
// those in SQLite's dialect.
#include <algorithm>
#include <array>
#include <map>

#include "pg/query/query.hpp"
#include "pg/translate/calling.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/view_source.hpp"

namespace ddb::pg {

namespace {

bool is_word_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view one) { return sql::equal_nocase(word, one); });
}

/// Where a query or a change stands in a statement.
struct Span {
  size_t begin;
  size_t end;
  bool view = false;
};

std::optional<Span> query_in(std::string_view statement) {
  const sql::Token first = sql::Lexer{statement}.next();
  const std::string_view verb = statement.substr(first.offset, first.size);
  if (is_query(statement)) return Span{0, statement.size()};
  if (!is_word_of(verb, {"DECLARE", "COPY", "CREATE"})) return std::nullopt;
  const Tokens tokens = scan(statement);
  const auto at = [&](size_t i) { return statement.substr(tokens[i].offset, tokens[i].size); };
  const auto closing = [&](size_t open) {
    for (size_t depth = 1; depth > 0 && open + 1 < tokens.size();)
      ++open, depth += at(open) == "(" ? 1 : at(open) == ")" ? -1 : 0;
    return open;
  };
  if (is_word_of(verb, {"COPY"}))
    return at(1) == "(" ? std::optional{Span{tokens[1].end(), tokens[closing(1)].offset}} : std::nullopt;
  size_t i = 1;
  const bool creates = is_word_of(verb, {"CREATE"});
  while (creates && is_word_of(at(i), {"OR", "REPLACE", "TEMP", "TEMPORARY"})) ++i;
  if (creates && !is_word_of(at(i), {"VIEW"})) return std::nullopt;
  while (i + 1 < tokens.size() && !is_word_of(at(i), {creates ? "AS" : "FOR"})) ++i;
  return Span{tokens[i + 1].offset, statement.size(), creates};
}

}  // namespace

Translation Translation::of(std::string_view statement, queries::Written written) {
  return *of_written(statement, 0, statement.size(), std::move(written));
}

SqlResult<Translation> Translation::of(std::string_view statement, const sql::Schema* schema, const ClientFacts& client) {
  const auto span = schema == nullptr ? std::nullopt : query_in(statement);
  if (!span) return by_tokens(statement, schema);
  const Reading reading{.text = statement.substr(span->begin, span->end - span->begin),
                        .schema = *schema,
                        .zone = client.zone,
                        .path = client.path,
                        .parameters = client.parameters,
                        .alias_prefix = client.alias_prefix,
                        .describe = client.describe};
  auto written = read_query(reading, Tree::of(reading.text), span->view || client.view);
  if (written) return of_written(statement, span->begin, span->end, *std::move(written));
  if (written.error().position) written.error().position->offset += span->begin;
  return std::unexpected(std::move(written.error()));
}

/// What stands around the query, such as EXPLAIN, is translated with a stand-in for it.
SqlResult<Translation> Translation::of_written(std::string_view statement, size_t begin, size_t end, queries::Written written) {
  constexpr std::string_view stand_in = "SELECT pg_written";
  if (end - begin < statement.size()) {
    const auto around = by_tokens(std::string{statement}.replace(begin, end - begin, stand_in), nullptr);
    if (!around) return around;
    written.sql = std::string{around->sql()}.replace(around->sql().find(stand_in), stand_in.size(), written.sql);
  }
  sql::Edits edits{statement};
  edits.replace(0, statement.size(), std::move(written.sql));
  Translation out{std::move(edits)};
  out.by_tree_ = written.by_tree, out.typed_ = true;
  out.lock_mode_ = written.lock_mode, out.minds_locks_ = written.minds_locks;
  for (const auto& [number, type] : written.parameters)
    if (type == oid::numeric) out.exact_parameters_.insert(number);
  out.parameter_types_ = std::move(written.parameters);
  const sql::Token verb = sql::Lexer{statement}.next();
  if (!is_word_of(statement.substr(verb.offset, verb.size), {"EXPLAIN", "CREATE"})) out.columns_ = std::move(written.columns);
  return out;
}

}  // namespace ddb::pg
