#include "sql/tsearch/match.hpp"

#include <algorithm>
#include <iterator>

#include "sql/parse/long_call.hpp"

namespace ddb::sql::tsearch {

namespace {

/// Where an operand within a phrase matches.
struct Places {
  std::vector<int> ends = {};  // ascending
  bool inverted = false;       // it matches everywhere but there
  bool unknown = false;        // positions are missing
  int width = 0;               // from the first to the last position of a match

  bool nowhere() const { return !unknown && !inverted && ends.empty(); }
  void invert() { inverted = !inverted; }
  void shift(int by) {
    for (int& end : ends) end += by;
  }
};

Places intersection(const Places& a, const Places& b) {
  Places out{.inverted = a.inverted && b.inverted};
  const auto to = std::back_inserter(out.ends);
  if (out.inverted) std::ranges::set_union(a.ends, b.ends, to);
  else if (a.inverted) std::ranges::set_difference(b.ends, a.ends, to);
  else if (b.inverted) std::ranges::set_difference(a.ends, b.ends, to);
  else std::ranges::set_intersection(a.ends, b.ends, to);
  return out;
}

/// Operands of & and | within a phrase begin at the same position.
Places combined(const Node& node, Places left, Places right) {
  const bool either = node.op == Op::either;
  if (either ? left.nowhere() && right.nowhere() : left.nowhere() || right.nowhere()) return {};
  if (left.unknown || right.unknown) return {.unknown = true};
  if (left.nowhere()) left.width = 0;
  if (right.nowhere()) right.width = 0;
  const bool phrase = node.op == Op::phrase;
  const int width = phrase ? left.width + node.distance + right.width : std::max(left.width, right.width);
  left.shift(width - left.width);
  if (!phrase) right.shift(width - right.width);
  if (either) left.invert(), right.invert();  // De Morgan
  Places out = intersection(left, right);
  if (either) out.invert();
  out.width = width;
  return out;
}

/// By node: whether it is a phrase, or a part of one.
std::vector<bool> within_phrases(const Query& query) {
  std::vector<bool> out(query.nodes.size());
  std::vector<bool> operands{false};  // that are yet to come, from the end
  for (size_t i = query.nodes.size(); i-- > 0;) {
    const Op op = query.nodes[i].op;
    out[i] = operands.back() || op == Op::phrase;
    operands.pop_back();
    operands.insert(operands.end(), op == Op::lexeme ? 0 : op == Op::negation ? 1 : 2, out[i]);
  }
  return out;
}

/// Outside of phrases an operand matches everywhere or nowhere.
Places everywhere_if(bool matches) { return {.inverted = matches}; }
bool is_match(const Places& places) { return !places.unknown && !places.nowhere(); }

}  // namespace

bool matches(const Query& query, const std::function<Hits(size_t node)>& hits_of) {
  const std::vector<bool> in_phrase = within_phrases(query);
  std::vector<Places> stack;
  for (size_t i = 0; i < query.nodes.size(); ++i) {
    const Node& node = query.nodes[i];
    if (node.op == Op::lexeme) {
      Hits hits = hits_of(i);
      spend(1 + hits.positions.size());
      if (in_phrase[i]) stack.push_back({.ends = std::move(hits.positions), .unknown = hits.unplaced});
      else stack.push_back(everywhere_if(hits.unplaced || !hits.positions.empty()));
    } else if (node.op == Op::negation) {
      if (in_phrase[i]) stack.back().invert();
      else stack.back() = everywhere_if(!is_match(stack.back()));
    } else {
      Places right = std::move(stack.back());
      stack.pop_back();
      Places& left = stack.back();
      if (in_phrase[i]) left = combined(node, std::move(left), std::move(right));
      else left = everywhere_if(node.op == Op::both ? is_match(left) && is_match(right) : is_match(left) || is_match(right));
    }
  }
  return !stack.empty() && is_match(stack.back());
}

bool matches(const Query& query, const Vector& vector) {
  return matches(query, [&](size_t i) {
    const Node& node = query.nodes[i];
    Hits hits;
    for (const Entry& entry : vector.find(node.lexeme, node.prefix)) {
      spend(1 + entry.positions.size());
      hits.unplaced = hits.unplaced || entry.positions.empty();
      for (const auto& [at, weight] : entry.positions)
        if (node.takes(weight)) hits.positions.push_back(at);
    }
    std::ranges::sort(hits.positions);
    hits.positions.erase(std::ranges::unique(hits.positions).begin(), hits.positions.end());
    return hits;
  });
}

void Stretch::clear() {
  for (std::vector<int>& positions : positions_) positions.clear();
  size_ = 0;
}

void Stretch::add(size_t node, int position) {
  std::vector<int>& positions = positions_[node];
  const auto place = std::ranges::lower_bound(positions, position);
  if (place != positions.end() && *place == position) return;
  positions.insert(place, position);
  ++size_;
}

Result<bool> Stretch::matches() {
  constexpr size_t steps_max = 100'000'000, positions_a_step = 16;
  steps_ += query_.nodes.size() + size_ / positions_a_step;
  if (steps_ > steps_max)
    return std::unexpected(Error{Code::too_long, "text is too complex for text search with this query", "use fewer words"}.with(
        SqlState::statement_too_complex));
  return tsearch::matches(query_, [this](size_t node) { return Hits{positions_[node]}; });
}

}  // namespace ddb::sql::tsearch
