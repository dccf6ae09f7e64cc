#include "sql/text/candidates.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sql/row/cell_tokens.hpp"
#include "sql/row/container_tokens.hpp"
#include "sql/tsearch/query.hpp"
#include "sql/tsearch/trigrams.hpp"

namespace ddb::sql {

namespace {

using Candidates = std::optional<TextQuery>;

constexpr size_t required_tokens_max = 16;  // each costs a request, and more of them hardly leave out a row

Candidates both_candidates(Candidates a, Candidates b) {
  if (!a || !b) return a ? std::move(a) : std::move(b);
  return TextQuery::join(TextQuery::Kind::all, *std::move(a), *std::move(b));
}

/// FTS5 folds case by Unicode 6.1, and ILIKE by a later version. They agree on these, whose capitals were all known then, or which have none.
bool folds_alike(char32_t c) {
  constexpr std::array<std::pair<char32_t, char32_t>, 7> ranges{
      {{0x1, 0x12f}, {0x131, 0x17f}, {0x386, 0x3cf}, {0x400, 0x4ff}, {0x590, 0xfff}, {0x3040, 0x9fff}, {0xac00, 0xd7a3}}};
  return std::ranges::any_of(ranges, [&](const auto& range) { return c >= range.first && c <= range.second; });
}

/// The bytes of the first character, and whether it can be looked up.
std::pair<size_t, bool> first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const size_t wanted = lead < 0x80 ? 1 : lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  char32_t c = wanted == 1 ? lead : lead & (0x7fU >> wanted);
  size_t size = 1;
  for (; size < wanted && size < text.size() && (text[size] & 0xc0) == 0x80; ++size) c = c << 6 | (text[size] & 0x3f);
  return {size, size == wanted && (lead < 0x80 || lead >= 0xc2) && folds_alike(c)};
}

Candidates candidates_of_pattern(std::string_view pattern, std::string_view wildcards, Tokenizer& trigrams) {
  std::set<std::string> found;
  const auto take = [&](std::string_view token) {
    if (found.size() < required_tokens_max) found.emplace(token);
  };
  pattern = pattern.substr(0, pattern.find('\0'));
  for (size_t begin = 0, at = 0; at <= pattern.size();) {
    const auto [size, plain] = at < pattern.size() ? first_character(pattern.substr(at)) : std::pair<size_t, bool>{1, false};
    if (plain && !wildcards.contains(pattern[at])) {
      at += size;
      continue;
    }
    if (!trigrams.cut(pattern.substr(begin, at - begin), take)) return std::nullopt;
    const bool opens_set = plain && pattern[at] == '[';  // whose first member may be a ]
    at = opens_set ? std::min(pattern.find(']', at + (pattern.substr(at).starts_with("[^") ? 3 : 2)), pattern.size()) + 1
                   : at + size;
    begin = at;
  }
  Candidates all;
  for (const std::string& token : found) all = both_candidates(std::move(all), TextQuery::of({.token = token}));
  return all;
}

/// A part of a tsquery, and the depth of its tree, through which a search recurses.
struct TsqueryPart {
  Candidates candidates;
  size_t depth = 0;
};

/// A phrase has all of its operands, too.
TsqueryPart joined_parts(tsearch::Op op, TsqueryPart a, TsqueryPart b) {
  constexpr size_t depth_max = 64;
  const auto kind = op == tsearch::Op::either ? TextQuery::Kind::any : TextQuery::Kind::all;
  if (!a.candidates || !b.candidates) return op == tsearch::Op::either ? TsqueryPart{} : std::move(a.candidates ? a : b);
  const size_t depth = std::max(a.depth + (a.candidates->kind == kind ? 0 : 1), b.depth + 1);
  if (depth > depth_max) return {};
  return {TextQuery::join(kind, *std::move(a.candidates), *std::move(b.candidates)), depth};
}

}  // namespace

std::optional<TextQuery> candidates_of_like(std::string_view pattern, Tokenizer& trigrams) {
  return candidates_of_pattern(pattern, "%_\\", trigrams);
}

std::optional<TextQuery> candidates_of_glob(std::string_view pattern, Tokenizer& trigrams) {
  return candidates_of_pattern(pattern, "*?[", trigrams);
}

std::optional<TextQuery> candidates_of_tsquery(std::string_view query) {
  const auto parsed = tsearch::Query::parse(query);
  if (!parsed || parsed->nodes.empty() || parsed->nodes.size() > query_terms_max) return std::nullopt;
  std::vector<TsqueryPart> operands;
  for (const tsearch::Node& node : parsed->nodes) {
    if (node.op == tsearch::Op::lexeme) {
      operands.push_back({TextQuery::of({node.lexeme, node.prefix})});
      continue;
    }
    TsqueryPart last = std::exchange(operands.back(), {});
    if (node.op == tsearch::Op::negation) continue;
    operands.pop_back();
    operands.back() = joined_parts(node.op, std::move(operands.back()), std::move(last));
  }
  return std::move(operands.back().candidates);
}

std::optional<TextQuery> candidates_with_all(std::vector<std::string> tokens) {
  std::erase(tokens, blank_token());  // every array contains the empty one
  std::set<std::string_view> taken;
  Candidates all;
  for (const std::string& token : tokens)
    if (taken.size() < required_tokens_max && taken.insert(token).second)
      all = both_candidates(std::move(all), TextQuery::of({.token = token}));
  return all;
}

std::optional<TextQuery> candidates_with_any(const std::vector<std::string>& tokens) {
  if (tokens.size() > query_terms_max) return std::nullopt;
  TextQuery any{.kind = TextQuery::Kind::any};
  for (const std::string& token : std::set(tokens.begin(), tokens.end())) any.children.push_back(TextQuery::of({.token = token}));
  return any;
}

std::optional<TextQuery> candidates_around(const std::string& cell) {
  if (cell.empty()) return std::nullopt;
  std::vector<std::string> tokens;
  for (size_t size = 0; size <= cell.size(); ++size) tokens.push_back(cell.substr(0, size) + cell_end);
  return candidates_with_any(tokens);
}

std::optional<TextQuery> candidates_meeting(const std::vector<std::string>& cells) {
  std::vector tokens{std::string{empty_range_cell} + cell_end};
  for (const std::string& cell : cells) {
    if (cell.empty()) return std::nullopt;
    for (size_t size = 0; size < cell.size(); ++size) tokens.push_back(cell.substr(0, size) + cell_end);
  }
  auto any = candidates_with_any(tokens);
  for (const std::string& cell : cells) any.value().children.push_back(TextQuery::of({.token = cell, .prefix = true}));
  return any;
}

std::optional<TextQuery> candidates_similar_to(std::string_view text, double threshold) {
  constexpr double rounding = 1e-6;  // similarities are floats
  const std::vector<std::string> trigrams = tsearch::trigrams_of(text);
  auto some = threshold > 0 && threshold <= 1 ? candidates_with_any(trigrams) : std::nullopt;
  if (!some) return std::nullopt;
  some->kind = TextQuery::Kind::some;
  some->least = static_cast<size_t>(std::max(std::ceil((threshold - rounding) * static_cast<double>(trigrams.size())), 1.0));
  return some;
}

}  // namespace ddb::sql
