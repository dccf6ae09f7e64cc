// Text search: the functions that change or take apart a tsvector or a tsquery, and those that read JSON.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "pg/function/call.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/query_rewrite.hpp"
#include "pg/type/to_json.hpp"
#include "sql/tsearch/headline.hpp"

namespace ddb::pg {

namespace ts = sql::tsearch;

template <class Parsed>
static bool take_parsed(const Call& call, Result<Parsed> result, Parsed& out) {
  return result ? (out = *std::move(result), true) : (call.fail(result.error()), false);
}
static bool read_argument(const Call& call, int i, ts::Vector& out) {
  return take_parsed(call, ts::Vector::parse(call.bytes(i)), out);
}
static bool read_argument(const Call& call, int i, ts::Query& out) {
  return take_parsed(call, ts::Query::parse(call.bytes(i)), out);
}
static bool read_argument(const Call& call, int i, ts::Config& out) {
  return take_parsed(call, ts::config_named(call.bytes(i)), out);
}
static bool read_argument(const Call& call, int i, ts::HeadlineOptions& out) {
  return take_parsed(call, ts::HeadlineOptions::parse(call.bytes(i)), out);
}

namespace {

bool has_lexeme_of(const Array& lexemes, const ts::Entry& one) {
  sql::spend(lexemes.size());
  return std::ranges::count(lexemes, one.lexeme) > 0;
}

Result<ts::Weight> weight_in(const std::optional<std::string>& letter) {
  if (!letter) return ddb::fail(SqlState::null_value_not_allowed, "weight array may not contain nulls");
  if (const auto weight = ts::weight_named((*letter)[0])) return *weight;
  return ddb::fail(SqlState::invalid_parameter_value, fmt::format("unrecognized weight: \"{}\"", *letter));
}

Result<ts::Vector> without_lexemes(const ts::Vector& given, const Array& lexemes) {
  std::vector<ts::Entry> entries = given.entries();
  std::erase_if(entries, [&](const ts::Entry& one) { return has_lexeme_of(lexemes, one); });
  return ts::Vector::of(std::move(entries));
}

Result<ts::Vector> with_weight_for(const ts::Vector& given, const std::string& letter, const Array& lexemes) {
  const auto weight = weight_in(letter);
  if (!weight) return std::unexpected(weight.error());
  std::vector<ts::Entry> entries = given.entries();
  for (ts::Entry& one : entries)
    if (has_lexeme_of(lexemes, one))
      for (ts::Position& position : one.positions) position.weight = *weight;
  return ts::Vector::of(std::move(entries));
}

Result<ts::Vector> with_only_weights(const ts::Vector& given, const Array& letters) {
  std::array<bool, 4> is_wanted{};
  for (const auto& letter : letters) {
    const auto weight = weight_in(letter);
    if (!weight) return std::unexpected(weight.error());
    is_wanted.at(*weight) = true;
  }
  std::vector<ts::Entry> entries;
  for (ts::Entry one : given.entries()) {
    std::erase_if(one.positions, [&](const ts::Position& position) { return !is_wanted.at(position.weight); });
    if (!one.positions.empty()) entries.push_back(std::move(one));
  }
  return ts::Vector::of(std::move(entries));
}

/// For each lexeme an array of its positions, or of their weights.
Array lexeme_positions(const ts::Vector& given, bool weights) {
  Array out;
  for (const ts::Entry& one : given.entries()) {
    Array all;
    for (const auto& [at, weight] : one.positions)
      all.emplace_back(weights ? std::string{ts::letter_of(weight)} : std::to_string(at));
    out.push_back(all.empty() ? std::nullopt : std::optional{array_text(all)});
  }
  return out;
}

/// One column of ts_stat(): the words, their numbers of documents, or their numbers of occurrences.
Result<Array> lexeme_statistics(int64_t column, const Array& vectors, std::string_view weights) {
  Array letters;
  for (const char letter : weights)
    if (ts::weight_named(letter)) letters.emplace_back(std::string{letter});
  std::map<std::string, std::pair<size_t, size_t>> counts;
  for (const auto& text : vectors) {
    auto document = ts::Vector::parse(text.value_or(""));
    if (document && !letters.empty()) document = with_only_weights(*document, letters);
    if (!document) return std::unexpected(document.error());
    for (const auto& [lexeme, positions] : document->entries())
      ++counts[lexeme].first, counts[lexeme].second += std::max<size_t>(positions.size(), 1);
  }
  Array out;
  for (const auto& [word, count] : counts)
    out.emplace_back(column == 0 ? word : std::to_string(column == 1 ? count.first : count.second));
  std::ranges::reverse(out);
  return out;
}

/// ts_lexize('english_stem', word)
void look_up_word(const Call& call, std::string_view dictionary, const std::string& word) {
  const std::string_view name = dictionary.substr(dictionary.rfind('.') + 1);
  if (name == "unaccent") return without_accents(word) == word ? void() : call.give(Array{without_accents(word)});
  const auto config = ts::config_named(name.substr(0, name.rfind("_stem")));
  if (!config || config->stems != name.ends_with("_stem"))
    return call.fail(refuse("42704", fmt::format("text search dictionary \"{}\" does not exist", dictionary)));
  if (std::string lexeme; take_parsed(call, ts::lexeme_of(*config, word), lexeme))
    call.give(lexeme.empty() ? Array{} : Array{lexeme});
}

bool has_all_lexemes(const ts::Query& whole, const ts::Query& part) {
  std::set<std::string_view> known{""};  // that of operators
  for (const ts::Node& node : whole.nodes) known.insert(node.lexeme);
  return std::ranges::all_of(part.nodes, [&](const ts::Node& node) { return known.contains(node.lexeme); });
}

std::string indexable_text(const ts::Query& query) {
  const ts::Query part = indexable_part(query);
  return part.nodes.empty() && !query.nodes.empty() ? "T" : part.text();
}

/// Adds the keys and scalars of these kinds, in their written order.
void add_json_texts(codec::JsonReader& in, const std::set<std::string>& kinds, std::vector<std::string>& out) {
  const auto add = [&](const char* of_kind, std::string_view text) {
    if (kinds.contains(of_kind) || kinds.contains("all")) out.emplace_back(text);
  };
  const char first = in.peek();
  if (first == '{') in.object([&](std::string_view name) { add("key", name), add_json_texts(in, kinds, out); });
  else if (first == '[') in.array([&] { add_json_texts(in, kinds, out); });
  else if (first == '"') add("string", in.string());
  else if (!in.null()) add(first == 't' || first == 'f' ? "boolean" : "numeric", take_json_value(in));
}

/// One position is left out behind each text that has a lexeme, so that no phrase spans two texts.
Result<ts::Vector> vector_of_texts(const ts::Config& config, std::span<const std::string> texts) {
  constexpr size_t positions_max = 255;
  std::map<std::string, std::vector<ts::Position>> all;
  for (int start = 0; const std::string& text : texts) {
    int last = start, gap = 0;
    const auto read = ts::read_words(config, text, [&](ts::Word& word) -> Result<void> {
      last = std::min<int>(start + word.position, ts::position_max);
      if (word.lexeme.empty()) return {};
      gap = 1;
      if (auto& positions = all[word.lexeme]; positions.size() < positions_max)
        positions.push_back({static_cast<uint16_t>(last)});
      return {};
    });
    if (!read) return std::unexpected(read.error());
    start = last + gap;
  }
  std::vector<ts::Entry> entries;
  for (auto& [lexeme, positions] : all) entries.push_back({lexeme, std::move(positions)});
  return ts::Vector::of(std::move(entries));
}

Result<ts::Vector> vector_of_json(const ts::Config& config, std::string_view document, const Json& filter) {
  static constexpr std::array<std::string_view, 5> known{"all", "key", "string", "numeric", "boolean"};
  std::set<std::string> kinds;
  for (const Json& one : filter.kind == JsonKind::array ? std::span{filter.items} : std::span{&filter, 1})
    if (std::ranges::count(known, *kinds.insert(sql::to_lower(one.text)).first) == 0)
      return ddb::fail(SqlState::invalid_parameter_value,
                       fmt::format("wrong flag {}: use {}", json_text(one), fmt::join(known, ", ")));
  std::vector<std::string> texts;
  codec::JsonReader in{document};
  add_json_texts(in, kinds, texts);
  if (!in.ok()) return ddb::fail(SqlState::invalid_text_representation, "invalid input syntax for type json");
  return vector_of_texts(config, texts);
}

/// Replaces each string by its headline.
Result<std::string> json_headline(const ts::Config& config, std::string_view document, const ts::Query& query,
                                  const ts::HeadlineOptions& options) {
  codec::JsonReader in{document};
  const char first = in.peek();
  if (first == '"') {
    const auto text = ts::headline(config, in.string(), query, options);
    return text ? json_text(text_item(*text)) : text;
  }
  const auto items = json_items(document);
  if (!items) return std::string{take_json_value(in)};
  std::string out{first};
  for (const auto& [name, value] : *items) {
    auto inner = json_headline(config, value, query, options);
    if (!inner) return inner;
    if (out.size() > 1) out += ',';
    if (first == '{') (out += json_text(text_item(name))) += ':';
    out += *inner;
  }
  return out + (first == '{' ? '}' : ']');
}

}  // namespace

constinit const FunctionList lexeme_functions{
    Function{"ts_delete", strict<without_lexemes>},
    Function{"ts_filter", strict<with_only_weights>},
    Function{"ts_rewrite", strict<rewritten_query>},
    Function{"ts_lexize", strict<look_up_word>},
    Function{"querytree", strict<indexable_text>},
    Function{"pg_set_weights", strict<with_weight_for>},
    Function{"pg_lexeme_positions", 2, strict<lexeme_positions>},
    Function{"pg_lexeme_statistics", -1, strict<lexeme_statistics>},
    Function{"pg_has_lexemes", strict<has_all_lexemes>},
    Function{"pg_json_tsvector", strict<vector_of_json>},
    Function{"pg_json_headline", strict<json_headline>},
};

}  // namespace ddb::pg
