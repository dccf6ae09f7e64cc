// Which steps have single and which double precision decides the last digit, so they are those of PostgreSQL's results.
#include "sql/tsearch/rank.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numbers>
#include <optional>
#include <tuple>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/match.hpp"

namespace ddb::sql::tsearch {

namespace {

/// What a rank is divided by.
enum Normalization : uint8_t {
  by_log_of_length = 1,
  by_length = 2,
  by_distance_of_covers = 4,
  by_lexemes = 8,
  by_log_of_lexemes = 16,
  by_itself_plus_one = 32,
};

std::unexpected<Error> too_much_to_rank() {
  return std::unexpected(
      Error{Code::too_long, "text is too complex for text search with this query", "use fewer words, or longer prefixes"}.with(
          SqlState::statement_too_complex));
}

double length_of(const Vector& vector) {
  size_t words = 0;
  for (const Entry& entry : vector.entries()) words += std::max<size_t>(entry.positions.size(), 1);
  return static_cast<double>(words);
}

/// For each distinct lexeme of the query, in their order, the entries that it stands for.
std::vector<std::span<const Entry>> entries_asked_for(const Vector& vector, const Query& query) {
  std::map<std::string_view, bool> prefixes;
  for (const Node& node : query.nodes)
    if (node.op == Op::lexeme) prefixes[node.lexeme] = node.prefix;
  std::vector<std::span<const Entry>> out;
  out.reserve(prefixes.size());
  for (const auto& [lexeme, prefix] : prefixes) out.push_back(vector.find(lexeme, prefix));
  return out;
}

/// An entry without positions counts as one word at the end.
std::span<const Position> positions_of(const Entry& entry) {
  static constexpr Position unknown{position_max};
  return entry.positions.empty() ? std::span{&unknown, 1} : std::span{entry.positions};
}

/// The n-th occurrence counts 1/n², but the heaviest in full; the series adds up to π²/6.
double frequency_of(const Entry& entry, const Ranking& ranking) {
  constexpr double series = 1.64493406685;
  float sum = 0, heaviest = -1, heaviest_share = 0, n = 0;
  for (const Position& position : positions_of(entry)) {
    const float weight = ranking.weights.at(position.weight);
    ++n;
    const float share = weight / (n * n);
    sum += share;
    if (weight > heaviest) heaviest = weight, heaviest_share = share;
  }
  return (heaviest + sum - heaviest_share) / series;
}

float rank_by_frequency(const std::vector<std::span<const Entry>>& asked, const Ranking& ranking) {
  float sum = 0;
  for (const std::span<const Entry> entries : asked)
    for (const Entry& entry : entries) sum = static_cast<float>(sum + frequency_of(entry, ranking));
  return sum / static_cast<float>(asked.size());
}

float nearness(int distance) {
  constexpr int far = 100;
  return distance > far ? 1e-30F : static_cast<float>(1.0 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2)));
}

/// Each pair of occurrences is an independent chance that the document is relevant.
void add_pairs(std::optional<float>& chance, const Entry& a, const Entry& b, const Ranking& ranking) {
  for (const Position& one : positions_of(a)) {
    spend(1 + b.positions.size());
    for (const Position& other : positions_of(b)) {
      const int distance = std::abs(one.at - other.at);
      if (distance == 0 && !a.positions.empty() && !b.positions.empty()) continue;
      const float pair = std::sqrt(ranking.weights.at(one.weight) * ranking.weights.at(other.weight) *
                                   nearness(distance == 0 ? position_max : distance));
      chance = chance ? static_cast<float>(1.0 - (1.0 - *chance) * (1.0 - pair)) : pair;
    }
  }
}

Result<float> rank_by_nearness(const std::vector<std::span<const Entry>>& asked, const Ranking& ranking) {
  constexpr size_t pairs_max = 500'000'000;
  std::optional<float> chance;
  std::vector<const Entry*> earlier;  // of a prefix, only the last entry
  size_t pairs = 0;
  for (const std::span<const Entry> entries : asked) {
    for (const Entry& entry : entries) {
      for (const Entry* const other : earlier) {
        pairs += positions_of(entry).size() * positions_of(*other).size();
        if (pairs > pairs_max) return too_much_to_rank();
        add_pairs(chance, entry, *other, ranking);
      }
    }
    if (!entries.empty()) earlier.push_back(&entries.back());
  }
  return chance.value_or(1e-20F);
}

/// A word of the document, and the lexemes of the query that it matches.
struct Occurrence {
  Position position;
  std::vector<size_t> nodes;
};

Result<std::vector<Occurrence>> occurrences_in(const Vector& vector, const Query& query) {
  constexpr size_t hits_max = 1'000'000;
  std::map<std::tuple<uint16_t, Weight, const Entry*>, std::vector<size_t>> found;
  size_t hits = 0;
  for (size_t i = 0; i < query.nodes.size(); ++i) {
    const Node& node = query.nodes[i];
    if (node.op != Op::lexeme) continue;
    for (const Entry& entry : vector.find(node.lexeme, node.prefix)) {
      spend(1 + entry.positions.size());
      for (const auto& [at, weight] : entry.positions)
        if (node.takes(weight)) found[{at, weight, &entry}].push_back(i);
      hits += entry.positions.size();
      if (hits > hits_max) return too_much_to_rank();
    }
  }
  std::vector<Occurrence> out;
  out.reserve(found.size());
  for (auto& [key, nodes] : found) out.push_back({{std::get<0>(key), std::get<1>(key)}, std::move(nodes)});
  return out;
}

/// Adds words to an empty stretch until it matches. How many that took; zero: it never did.
template <class Words>
Result<size_t> words_until_match(Stretch& stretch, Words first, Words last) {
  stretch.clear();
  for (Words word = first; word != last; ++word) {
    for (const size_t node : word->nodes) stretch.add(node, word->position.at);
    const auto matched = stretch.matches();
    if (!matched) return std::unexpected(matched.error());
    if (*matched) return static_cast<size_t>(word - first) + 1;
  }
  return 0;
}

Result<std::vector<std::span<const Occurrence>>> covers_of(std::span<const Occurrence> rest, const Query& query) {
  std::vector<std::span<const Occurrence>> out;
  for (Stretch stretch{query};;) {
    const auto forwards = words_until_match(stretch, rest.begin(), rest.end());
    if (!forwards) return std::unexpected(forwards.error());
    if (*forwards == 0) return out;
    const auto matching = rest.first(*forwards);
    const auto backwards = words_until_match(stretch, matching.rbegin(), matching.rend());
    if (!backwards) return std::unexpected(backwards.error());
    out.push_back(matching.last(*backwards));
    rest = rest.subspan(*forwards - *backwards + 1);
  }
}

/// The harmonic mean of its weights, less for each other word in between.
double density_of(std::span<const Occurrence> cover, const Ranking& ranking) {
  double inverses = 0;
  for (const Occurrence& word : cover) inverses += 1.0 / ranking.weights.at(word.position.weight);
  const auto steps = static_cast<int>(cover.size()) - 1;
  const int others = cover.back().position.at - cover.front().position.at - steps;
  return (steps + 1) / inverses / (1 + (others < 0 ? steps / 2 : others));  // negative where words share a position
}

/// The harmonic mean of the distances between covers; 1 if there are none.
double distance_of(const std::vector<std::span<const Occurrence>>& covers) {
  const auto middle = [&](size_t i) { return (covers[i].front().position.at + covers[i].back().position.at) / 2.0; };
  double inverses = 0;
  for (size_t i = 1; i < covers.size(); ++i)
    if (middle(i) > middle(i - 1)) inverses += 1 / (middle(i) - middle(i - 1));
  return inverses > 0 ? static_cast<double>(covers.size()) / inverses : 1;
}

/// `log_unit`: the natural logarithm of the base that the length's logarithm has.
template <class Real>
Real normalized(Real rank, const Vector& vector, int64_t how, double log_unit, double distance_of_covers) {
  const auto lexemes = static_cast<double>(vector.entries().size());
  const auto divide = [&](Normalization flag, double by) { rank = (how & flag) == 0 ? rank : static_cast<Real>(rank / by); };
  divide(by_log_of_length, std::log(length_of(vector) + 1) / log_unit);
  divide(by_length, length_of(vector));
  divide(by_distance_of_covers, distance_of_covers);
  divide(by_lexemes, lexemes);
  divide(by_log_of_lexemes, std::log(lexemes + 1) / std::numbers::ln2);
  divide(by_itself_plus_one, rank + 1);
  return rank;
}

}  // namespace

Result<float> rank(const Vector& vector, const Query& query, const Ranking& ranking) {
  if (vector.entries().empty() || query.nodes.empty()) return 0.0F;
  const auto asked = entries_asked_for(vector, query);
  const Op top = query.nodes.back().op;
  const bool wants_all = (top == Op::both || top == Op::phrase) && asked.size() > 1;
  const Result<float> plain = wants_all ? rank_by_nearness(asked, ranking) : rank_by_frequency(asked, ranking);
  return plain ? normalized(*plain, vector, ranking.normalization, std::numbers::ln2, 1) : plain;
}

Result<float> cover_density(const Vector& vector, const Query& query, const Ranking& ranking) {
  const auto words = occurrences_in(vector, query);
  if (!words) return std::unexpected(words.error());
  if (words->empty()) return 0.0F;
  const auto covers = covers_of(*words, query);
  if (!covers) return std::unexpected(covers.error());
  double sum = 0;
  for (const std::span<const Occurrence> cover : *covers) sum += density_of(cover, ranking);
  return static_cast<float>(normalized(sum, vector, ranking.normalization, 1, distance_of(*covers)));
}

}  // namespace ddb::sql::tsearch
