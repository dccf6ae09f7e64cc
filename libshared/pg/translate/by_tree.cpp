// Which reader takes a statement. Queries and changes are written from PostgreSQL's parse tree (../query). The reader of tokens has all others, and
// those in SQLite's dialect.
#include <algorithm>
#include <array>
#include <map>

#include "pg/query/query.hpp"
#include "pg/translate/calling.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/reading.hpp"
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
  if (is_word_of(verb, {"SELECT", "UPDATE", "INSERT", "DELETE", "WITH", "VALUES", "TABLE", "("}))
    return Span{0, statement.size()};
  if (!is_word_of(verb, {"EXPLAIN", "DECLARE", "COPY", "CREATE"})) return std::nullopt;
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
  if (is_word_of(verb, {"EXPLAIN"})) {
    if (at(1) == "(" && !is_word_of(at(2), {"SELECT", "WITH", "VALUES", "("})) i = closing(1) + 1;
    while (is_word_of(at(i), {"ANALYZE", "VERBOSE", "QUERY", "PLAN", "ROUTE"})) ++i;
    return Span{tokens[i].offset, statement.size()};
  }
  const bool creates = is_word_of(verb, {"CREATE"});
  while (creates && is_word_of(at(i), {"OR", "REPLACE", "TEMP", "TEMPORARY"})) ++i;
  if (creates && !is_word_of(at(i), {"VIEW"})) return std::nullopt;
  while (i + 1 < tokens.size() && !is_word_of(at(i), {creates ? "AS" : "FOR"})) ++i;
  return Span{tokens[i + 1].offset, statement.size(), creates};
}

/// Whether SQLite may give another answer than PostgreSQL, as far as the words tell.
bool may_mean_otherwise(std::string_view statement, const sql::Schema& schema) {
  std::vector<const sql::Table*> tables;
  std::vector<std::string> names;
  for (const Token& token : scan(statement)) {
    const std::string_view word = statement.substr(token.offset, token.size);
    if (token.kind == sql::TokenKind::real || word == "/" || word == "%") return true;
    if (token.kind != sql::TokenKind::word && token.kind != sql::TokenKind::quoted) continue;
    names.push_back(sql::unquote(word));
    if (const sql::Table* const table = schema.find_table(names.back())) tables.push_back(table);
  }
  return std::ranges::any_of(tables, [&](const sql::Table* table) {
    return std::ranges::any_of(names, [&](const std::string& name) {
      const sql::Column* const column = table->find_column(name);
      return is_word_of(name, {"LIKE", "ORDER"}) || (column != nullptr && checked_type(column->type) == oid::numeric);
    });
  });
}

}  // namespace

/// For one statement, and the views that it reads.
class TreeTranslator {
 public:
  using Result = std::expected<queries::Written, queries::Refusal>;

  TreeTranslator(const sql::Schema& schema, const ClientFacts& client) : schema_{schema}, client_{client} {}

  /// nullopt: PostgreSQL's grammar does not take it.
  std::optional<Result> write(std::string_view statement, bool view) {
    std::string text;
    std::vector<sql::Edits> steps;
    const auto placed = [&](SqlError error, bool final) {
      if (error.position) error.position->offset = Translation::simpler(error.position->offset, steps);
      return Result{std::unexpect, queries::Refusal{std::move(error), final}};
    };
    const auto expands = [](const auto& entry) { return entry.second.name.ends_with(')') || Domain::of(entry.second); };
    for (size_t work = std::ranges::any_of(schema_.views, expands) ? (size_t{1} << 20) + 10 * statement.size() : 0; work > 0;) {
      if (statement.size() >= work)
        return placed(refuse("54001", "so many calls of functions in one statement are not supported").error(), true);
      work -= statement.size();
      auto step = expanded(statement, schema_);
      if (!step) return placed(step.error(), true);
      if (!*step) break;
      statement = text = steps.emplace_back(**std::move(step)).apply();
    }
    const auto tree = Tree::of(statement);
    if (!tree) return std::nullopt;
    Result written = queries::write_statement(tree->root(), statement.size(),
                                              {.schema = schema_,
                                               .zone = client_.zone,
                                               .parameters = client_.parameters,
                                               .view = view,
                                               .alias_prefix = client_.alias_prefix,
                                               .columns_of_view = [this](const sql::View& one) { return columns_of(one); }});
    return written ? std::move(written) : placed(std::move(written.error().error), written.error().final);
  }

  queries::Context context(const Reading& reading, bool view, bool portable) {
    return {.schema = schema_,
            .zone = reading.zone,
            .parameters = reading.parameters,
            .view = view,
            .portable = portable,
            .path = reading.path ? *reading.path : std::span<const std::string>{},
            .alias_prefix = reading.alias_prefix,
            .columns_of_view = [this](const sql::View& one) { return columns_of(one); }};
  }

 private:
  /// By the words of its maker, if they were kept and still fit the schema; else by those that SQLite runs.
  std::vector<NamedKind> columns_of(const sql::View& view) {
    constexpr size_t depth_max = 16;
    if (const auto known = views_.find(view.id); known != views_.end()) return known->second;
    if (depth_ == depth_max) return {};
    views_[view.id] = {};  // it may read itself
    ++depth_;
    const std::string source = kept_query(view);
    const auto written = source.empty() ? std::nullopt : write(source, true);
    --depth_;
    const auto read = written && *written ? SqlResult<Translation>{Translation::none("")}
                                          : Translation::by_tokens("SELECT * FROM " + sql::quote_name(view.name), &schema_);
    std::vector<NamedKind> columns = written && *written ? (*written)->columns
                                     : read              ? read->columns()
                                                         : std::vector<NamedKind>{};
    const sql::ParsedStatement s = sql::parse_statement(view.sql);
    const size_t as = sql::find_word(s, {0, s.tokens.size()}, "AS");
    if (s.symbol(as - 1, ")") && (as <= 2 * columns.size() || !s.symbol(as - 1 - 2 * columns.size(), "("))) return {};
    for (size_t i = 0; s.symbol(as - 1, ")") && i < columns.size(); ++i) columns[i].name = s.name(as - 2 * (columns.size() - i));
    for (const NamedKind& column : columns) {
      const auto is_like = [&](const NamedKind& other) { return sql::same_name(other.name, column.name); };
      if (column.name == "?column?" || std::ranges::count_if(columns, is_like) > 1) return {};
    }
    return views_[view.id] = std::move(columns);
  }

  const sql::Schema& schema_;
  const ClientFacts& client_;
  std::map<uint64_t, std::vector<NamedKind>> views_;
  size_t depth_ = 0;
};

SqlResult<queries::Written> Reading::query(const Node& node) const {
  const ClientFacts client{zone};
  auto written = queries::write_statement(node, text.size(), TreeTranslator{schema, client}.context(*this, false, false));
  if (!written) return std::unexpected(std::move(written.error().error));
  return *std::move(written);
}

SqlResult<queries::Written> Reading::view(const Node& node) const {
  const ClientFacts client{zone};
  auto written = queries::write_statement(node, text.size(), TreeTranslator{schema, client}.context(*this, true, false));
  if (!written) return std::unexpected(std::move(written.error().error));
  return *std::move(written);
}

queries::Value Reading::part(const Node& node, std::vector<queries::Source> rows, bool portable,
                             const sql::Column* column) const {
  const ClientFacts client{zone};
  return queries::write_part(node, text.size(), TreeTranslator{schema, client}.context(*this, false, portable), std::move(rows),
                             column);
}

Translation Translation::of(std::string_view statement, queries::Written written) {
  return *of_written(statement, 0, statement.size(), std::move(written));
}

SqlResult<Translation> Translation::of(std::string_view statement, const sql::Schema* schema, const ClientFacts& client) {
  const auto span = schema == nullptr ? std::nullopt : query_in(statement);
  auto written = span ? TreeTranslator{*schema, client}.write(statement.substr(span->begin, span->end - span->begin), span->view)
                      : std::nullopt;
  if (!written) return by_tokens(statement, schema);
  if (*written) return of_written(statement, span->begin, span->end, **std::move(written));
  auto& [error, final] = written->error();
  if (error.position) error.position->offset += span->begin;
  if (final) return std::unexpected(std::move(error));
  // It may be in SQLite's dialect. But if the tokens tell no types either, it runs only where that cannot change its answer.
  auto other = by_tokens(statement, schema);
  const bool unknown = other ? !other->typed_ && may_mean_otherwise(statement, *schema) : other.error().sqlstate == "42601";
  if (unknown) return std::unexpected(std::move(error));
  if (other) other->without_tree_ = std::move(error.error.message);
  return other;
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
  out.by_tree_ = out.typed_ = true;
  out.lock_mode_ = written.lock_mode, out.minds_locks_ = written.minds_locks;
  for (const auto& [number, type] : written.parameters)
    if (type == oid::numeric) out.exact_parameters_.insert(number);
  out.parameter_types_ = std::move(written.parameters);
  const sql::Token verb = sql::Lexer{statement}.next();
  if (!is_word_of(statement.substr(verb.offset, verb.size), {"EXPLAIN", "CREATE"})) out.columns_ = std::move(written.columns);
  return out;
}

}  // namespace ddb::pg
