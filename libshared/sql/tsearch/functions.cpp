#include "sql/tsearch/functions.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <memory>

#include "sql/parse/long_call.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/tsearch/match.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::sql::tsearch {

namespace {

/// None is NULL.
struct Arguments {
  sqlite3_context* context;
  std::span<sqlite3_value*> values;

  std::string_view text(size_t i) const {
    const void* const bytes = sqlite3_value_text(values[i]);
    return {static_cast<const char*>(bytes), static_cast<size_t>(sqlite3_value_bytes(values[i]))};
  }
};

void give(sqlite3_context* context, int64_t number) { sqlite3_result_int64(context, number); }
void give(sqlite3_context* context, const auto& value)
  requires requires { value.text(); }
{
  const std::string text = value.text();
  sqlite3_result_text64(context, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

/// NULL if an argument is NULL.
template <auto body>
void as_sql_function(sqlite3_context* context, int count, sqlite3_value** values) {
  const Arguments arguments{context, {values, static_cast<size_t>(count)}};
  if (std::ranges::any_of(arguments.values, [](sqlite3_value* value) { return sqlite3_value_type(value) == SQLITE_NULL; }))
    return;
  try {
    const LongCall interruptible;
    const auto result = body(arguments);
    result ? give(context, *result) : set_error(context, {sqlstate(result.error()), to_string(result.error())});
  } catch (const Interrupted&) {
    sqlite3_result_error_code(context, SQLITE_INTERRUPT);
  } catch (const std::bad_alloc&) {
    sqlite3_result_error_nomem(context);
  } catch (const MissingLibrary& error) {
    set_error(context, error.error());
  }
}

/// A function of a configuration and a text.
template <auto make, auto... more>
auto configured(const Arguments& arguments) -> decltype(make(Config{}, {}, more...)) {
  const auto config = config_named(arguments.text(0));
  if (!config) return std::unexpected(config.error());
  return make(*config, arguments.text(1), more...);
}

template <auto parse>
auto cast_argument(const Arguments& arguments) {
  return parse(arguments.text(0));
}

template <class Change>
Result<Vector> with_entries_changed(std::string_view text, Change change) {
  auto vector = Vector::parse(text);
  if (!vector) return vector;
  std::vector<Entry> entries = vector->entries();
  std::ranges::for_each(entries, change);
  return Vector::of(std::move(entries));
}

Result<Vector> set_weight(const Arguments& arguments) {
  const std::string_view letter = arguments.text(1);
  const auto weight = letter.empty() ? std::nullopt : weight_named(letter.front());
  if (!weight)
    return fail(SqlState::invalid_parameter_value, "unrecognized weight: \"" + std::string{letter} + "\"", "use A, B, C or D");
  return with_entries_changed(arguments.text(0), [to = *weight](Entry& entry) {
    for (Position& position : entry.positions) position.weight = to;
  });
}

Result<Vector> strip(const Arguments& arguments) {
  return with_entries_changed(arguments.text(0), [](Entry& entry) { entry.positions.clear(); });
}

Result<Vector> join_vectors(const Arguments& arguments) {
  const auto left = Vector::parse(arguments.text(0)), right = Vector::parse(arguments.text(1));
  return !left ? left : !right ? right : left->followed_by(*right);
}

Result<int64_t> count_lexemes(const Arguments& arguments) {
  const auto vector = Vector::parse(arguments.text(0));
  if (!vector) return std::unexpected(vector.error());
  return std::ssize(vector->entries());
}

Result<int64_t> count_nodes(const Arguments& arguments) {
  const auto query = Query::parse(arguments.text(0));
  if (!query) return std::unexpected(query.error());
  return std::ssize(query->nodes);
}

template <Op op>
Result<Query> join_queries(const Arguments& arguments) {
  const auto left = Query::parse(arguments.text(0)), right = Query::parse(arguments.text(1));
  const int64_t distance = arguments.values.size() > 2 ? sqlite3_value_int64(arguments.values[2]) : 1;
  return !left ? left : !right ? right : left->joined(op, *right, distance);
}

Result<Query> negate_query(const Arguments& arguments) {
  const auto query = Query::parse(arguments.text(0));
  return query ? query->negated() : query;
}

/// SQLite keeps the parsed query from row to row, as long as that argument is the same.
template <int vector_at, int query_at>
Result<int64_t> match_arguments(const Arguments& arguments) {
  const auto vector = Vector::parse(arguments.text(vector_at));
  if (!vector) return std::unexpected(vector.error());
  if (const void* const kept = sqlite3_get_auxdata(arguments.context, query_at))
    return matches(*static_cast<const Query*>(kept), *vector);
  auto query = Query::parse(arguments.text(query_at));
  if (!query) return std::unexpected(query.error());
  const bool matched = matches(*query, *vector);
  sqlite3_set_auxdata(arguments.context, query_at, std::make_unique<Query>(*std::move(query)).release(),
                      [](void* kept) { std::default_delete<Query>{}(static_cast<Query*>(kept)); });
  return matched;
}

}  // namespace

void add_functions(sqlite3* db) {
  const auto add = [db](const char* name, int arguments, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
    sqlite3_create_function_v2(db, name, arguments, flags, nullptr, function, nullptr, nullptr, nullptr);
  };
  add("tsvector", 1, as_sql_function<cast_argument<Vector::parse>>);
  add("tsquery", 1, as_sql_function<cast_argument<Query::parse>>);
  add("regconfig", 1, as_sql_function<cast_argument<config_named>>);
  add("to_tsvector", 2, as_sql_function<configured<Vector::of_document>>);
  add("to_tsquery", 2, as_sql_function<configured<Query::of_operators>>);
  add("plainto_tsquery", 2, as_sql_function<configured<Query::of_words, Op::both>>);
  add("phraseto_tsquery", 2, as_sql_function<configured<Query::of_words, Op::phrase>>);
  add("websearch_to_tsquery", 2, as_sql_function<configured<Query::of_web_search>>);
  add("setweight", 2, as_sql_function<set_weight>);
  add("strip", 1, as_sql_function<strip>);
  add("numnode", 1, as_sql_function<count_nodes>);
  add("tsvector_length", 1, as_sql_function<count_lexemes>);
  // Operators, by the names of the functions behind them in PostgreSQL.
  add("tsvector_concat", 2, as_sql_function<join_vectors>);
  add("tsquery_and", 2, as_sql_function<join_queries<Op::both>>);
  add("tsquery_or", 2, as_sql_function<join_queries<Op::either>>);
  add("tsquery_phrase", 2, as_sql_function<join_queries<Op::phrase>>);
  add("tsquery_phrase", 3, as_sql_function<join_queries<Op::phrase>>);
  add("tsquery_not", 1, as_sql_function<negate_query>);
  add("ts_match_vq", 2, as_sql_function<match_arguments<0, 1>>);
  add("ts_match_qv", 2, as_sql_function<match_arguments<1, 0>>);
}

}  // namespace ddb::sql::tsearch
