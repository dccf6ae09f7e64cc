// Text search and pg_trgm: the functions that depend on a session's settings or on arrays, and those that rank and show what was found.
// Every connection has the others (sql/tsearch/functions.hpp).

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/values.hpp"
#include "sql/tsearch/headline.hpp"
#include "sql/tsearch/rank.hpp"
#include "sql/tsearch/trigrams.hpp"

namespace ddb::pg {

namespace {

namespace ts = sql::tsearch;

/// The message has the hint, as that of the same function for SQLite's clients.
template <class Value>
SqlResult<Value> with_hint(Result<Value> result) {
  return result ? SqlResult<Value>{*std::move(result)} : refuse(sql::sqlstate(result.error()), to_string(result.error()));
}

SqlResult<ts::Config> default_config(const Call& call) {
  return with_hint(ts::config_named(call.environment().settings->get("default_text_search_config").value_or("")));
}

void config_number(const Call& call, std::string_view name) {
  const auto config = with_hint(ts::config_named(name));
  config ? call.give(config->oid) : call.fail(config.error());
}

template <auto make, auto... more>
void with_default_config(const Call& call) {
  const auto config = default_config(call);
  config ? call.give(with_hint(make(*config, call.text(0), more...))) : call.fail(config.error());
}

/// Makes the call fail at the first result that is an error.
bool are_good(const Call& call, const auto&... results) {
  return ((results || (call.fail(sql::sqlstate(results.error()), to_string(results.error())), false)) && ...);
}

/// The left side of @@ where its type is not known, as in a temporary table: a tsvector if it is written exactly as one, else a document.
void searched_value(const Call& call) {
  const std::string text = call.text(0);
  const auto vector = ts::Vector::parse(text);
  vector && vector->text() == text ? call.give(text) : with_default_config<ts::Vector::of_document>(call);
}

/// {0.1,0.2,0.4,1.0}, where a negative one leaves the default.
Result<ts::Ranking> ranking_with(std::string_view weights) {
  ts::Ranking out;
  const Array given = array_of(weights);
  if (given.size() < out.weights.size()) return ddb::fail(SqlState::array_subscript_error, "array of weight is too short");
  for (size_t i = 0; i < out.weights.size(); ++i) {
    const std::optional<std::string>& text = given[i];
    if (!text) return ddb::fail(SqlState::null_value_not_allowed, "array of weight must not contain nulls");
    const auto value = take_value(*text, oid::float4, Format::text);
    if (!value) return std::unexpected(value.error().error);
    const auto* const weight = std::get_if<double>(&*value);
    if (weight != nullptr && *weight > 1) return ddb::fail(SqlState::invalid_parameter_value, "weight out of range");
    if (weight != nullptr && *weight >= 0) out.weights.at(i) = static_cast<float>(*weight);
  }
  return out;
}

/// ([weights,] vector, query [, normalization])
template <auto rank>
void search_rank(const Call& call) {
  const int first = call.count() == 4 || (call.count() == 3 && call.type(2) != SQLITE_INTEGER) ? 1 : 0;
  auto ranking = first == 1 ? ranking_with(call.text(0)) : ts::Ranking{};
  const auto vector = ts::Vector::parse(call.text(first));
  const auto query = ts::Query::parse(call.text(first + 1));
  if (!are_good(call, ranking, vector, query)) return;
  ranking->normalization = call.integer(first + 2);
  if (const auto found = rank(*vector, *query, *ranking); are_good(call, found)) call.give_value(double{*found});
}

/// (config, document, query [, options]), or (document, query). Typing adds the configuration to (document, query, options).
void search_headline(const Call& call) {
  const int first = call.count() > 2 ? 1 : 0;
  const auto config = first == 1 ? with_hint(ts::config_named(call.text(0))) : default_config(call);
  if (!config) return call.fail(config.error());
  const auto query = ts::Query::parse(call.text(first + 1));
  const auto options = ts::HeadlineOptions::parse(call.text(3));
  if (are_good(call, query, options)) call.give(with_hint(ts::headline(*config, call.text(first), *query, *options)));
}

void vector_to_array(const Call& call) {
  const auto vector = ts::Vector::parse(call.text(0));
  if (!are_good(call, vector)) return;
  Array out;
  for (const ts::Entry& one : vector->entries()) out.emplace_back(one.lexeme);
  call.give(out);
}

void array_to_vector(const Call& call) {
  std::vector<ts::Entry> entries;
  for (const auto& lexeme : array_of(call.text(0))) {
    if (!lexeme) return call.fail(SqlState::null_value_not_allowed, "lexeme array may not contain nulls");
    if (lexeme->empty()) return call.fail(SqlState::zero_length_character_string, "lexeme array may not contain empty strings");
    entries.push_back({*lexeme});
  }
  call.give(with_hint(ts::Vector::of(std::move(entries))));
}

void trigram_similarity(const Call& call) { call.give_value(double{ts::similarity(call.text(0), call.text(1))}); }
void trigram_distance(const Call& call) { call.give_value(double{1 - ts::similarity(call.text(0), call.text(1))}); }

double similarity_threshold(const Call& call) {
  return std::strtod(call.environment().settings->get("pg_trgm.similarity_threshold").value_or("").c_str(), nullptr);
}
void is_similar_enough(const Call& call) { call.give(ts::similarity(call.text(0), call.text(1)) >= similarity_threshold(call)); }
void show_threshold(const Call& call) { call.give_value(double{static_cast<float>(similarity_threshold(call))}); }

bool has_similar_words(const Call& call, std::string_view wanted, std::string_view text, bool whole_words) {
  const char* const name = whole_words ? "pg_trgm.strict_word_similarity_threshold" : "pg_trgm.word_similarity_threshold";
  const double threshold = std::strtod(call.environment().settings->get(name).value_or("").c_str(), nullptr);
  return ts::word_similarity(wanted, text, whole_words) >= threshold;
}

void show_trigrams(const Call& call) {
  const std::vector<std::string> trigrams = ts::shown_trigrams(call.text(0));
  call.give(array_text({trigrams.begin(), trigrams.end()}));
}

/// ([dictionary,] text)
void remove_accents(const Call& call) {
  if (const std::string name = call.text(0); call.count() > 1 && name.substr(name.rfind('.') + 1) != "unaccent")
    return call.fail(refuse("42704", "text search dictionary \"" + name + "\" does not exist"));
  call.give(without_accents(call.text(call.count() - 1)));
}

}  // namespace

constinit const FunctionList search_functions{
    Function{"unaccent", strict<remove_accents>}.steadily(),
    Function{"get_current_ts_config", entry<default_config>}.steadily().needing(Needs::moment),
    Function{"pg_config_number", 1, strict<config_number>},
    Function{"pg_searched", 1, strict<searched_value>},
    Function{"to_tsvector", 1, strict<with_default_config<ts::Vector::of_document>>}.steadily().needing(Needs::moment),
    Function{"to_tsquery", 1, strict<with_default_config<ts::Query::of_operators>>}.steadily().needing(Needs::moment),
    Function{"plainto_tsquery", 1, strict<with_default_config<ts::Query::of_words, ts::Op::both>>}.steadily().needing(
        Needs::moment),
    Function{"phraseto_tsquery", 1, strict<with_default_config<ts::Query::of_words, ts::Op::phrase>>}.steadily().needing(
        Needs::moment),
    Function{"websearch_to_tsquery", 1, strict<with_default_config<ts::Query::of_web_search>>}.steadily().needing(Needs::moment),
    Function{"ts_rank", strict<search_rank<ts::rank>>},
    Function{"ts_rank_cd", strict<search_rank<ts::cover_density>>},
    Function{"ts_headline", 2, strict<search_headline>},
    Function{"ts_headline", 3, strict<search_headline>},
    Function{"ts_headline", 4, strict<search_headline>},
    Function{"tsvector_to_array", strict<vector_to_array>},
    Function{"array_to_tsvector", strict<array_to_vector>},
    Function{"similarity", strict<trigram_similarity>},
    Function{"similarity_dist", strict<trigram_distance>},
    Function{"similarity_op", strict<is_similar_enough>}.needing(Needs::moment),
    Function{"show_limit", entry<show_threshold>}.needing(Needs::moment),
    Function{"pg_word_similarity", 3, strict<ts::word_similarity>},
    Function{"pg_has_similar_words", 3, strict<has_similar_words>}.needing(Needs::moment),
    Function{"show_trgm", strict<show_trigrams>},
};

}  // namespace ddb::pg
