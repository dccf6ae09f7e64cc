#include "sql/tsearch/headline.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/match.hpp"

namespace ddb::sql::tsearch {

namespace {

/// A piece of the document. One that matches several lexemes of the query has a slot for each, and they all count as words.
struct Slot {
  static constexpr uint16_t no_node = UINT16_MAX;
  static_assert(nodes_max < no_node);

  Piece piece;
  uint16_t position = 0;
  uint16_t node = no_node;
  bool repeats = false;
  bool shown = false;

  bool is_hit() const { return node != no_node && !repeats; }
  bool is_word() const { return piece.kind != PieceKind::blank && piece.kind != PieceKind::tag && !piece.has_parts(); }
};

Result<std::vector<Slot>> slots_of(const Config& config, std::string_view document, const Query& query) {
  constexpr size_t slots_max = 2'000'000;
  std::multimap<std::string_view, uint16_t> exact;
  std::vector<uint16_t> prefixes;
  const auto count = static_cast<uint16_t>(query.nodes.size());
  for (uint16_t i = 0; i < count; ++i) {
    if (query.nodes[i].prefix) prefixes.push_back(i);
    else if (query.nodes[i].op == Op::lexeme) exact.emplace(query.nodes[i].lexeme, i);
  }
  std::vector<Slot> out;
  const auto read = read_words(config, document, [&](const Word& word) -> Result<void> {
    spend(query.nodes.size());
    std::vector<uint16_t> nodes;
    for (auto [one, end] = exact.equal_range(word.lexeme); one != end; ++one) nodes.push_back(one->second);
    for (const uint16_t node : prefixes)
      if (word.lexeme.starts_with(query.nodes[node].lexeme)) nodes.push_back(node);
    std::ranges::sort(nodes, std::greater{});
    if (nodes.empty()) nodes.push_back(Slot::no_node);
    for (const uint16_t node : nodes) out.push_back({word.piece, word.position, node, node != nodes.front()});
    if (out.size() <= slots_max) return {};
    return fail(Code::too_long, "string is too long for ts_headline()", "pass a part of the text, such as left(body, 1000000)");
  });
  if (!read) return std::unexpected(read.error());
  return out;
}

/// Slots from `first` to `last`, inclusive.
struct Excerpt {
  int first = 0;
  int last = -1;
  int words = 0;
  int hits = 0;
};

class Headline {
 public:
  Headline(std::vector<Slot> slots, const HeadlineOptions& options)
      : slots_{std::move(slots)}, size_{static_cast<int>(slots_.size())}, options_{options} {}

  Result<void> choose(const Query& query) {
    if (options_.highlight_all && options_.max_fragments == 0) return show({0, size_ - 1}), Result<void>{};
    const auto found = covers(query);
    if (!found) return std::unexpected(found.error());
    if (found->empty()) show(beginning());
    else if (options_.max_fragments == 0) show(best_excerpt(*found));
    else show_fragments(*found);
    return {};
  }

  Result<std::string> text() const {
    constexpr size_t bytes_max = size_t{64} << 20;
    std::string out;
    bool any = false, inside = false;
    for (const Slot& slot : slots_) {
      if (slot.repeats) continue;
      if (slot.shown && !inside && any) out += options_.fragment_delimiter;
      inside = slot.shown;
      any = any || inside;
      if (!slot.shown || slot.piece.has_parts()) continue;
      if (slot.piece.kind == PieceKind::tag && !options_.highlight_all) out += ' ';
      else if (slot.is_hit()) out.append(options_.start_sel).append(slot.piece.text).append(options_.stop_sel);
      else out += slot.piece.text;
      if (out.size() > bytes_max) return fail(Code::too_long, "string is too long for ts_headline()", "use shorter marks");
    }
    return out;
  }

 private:
  const Slot& slot(int i) const { return slots_[static_cast<size_t>(i)]; }
  void count(Excerpt& excerpt, int i, int sign = 1) const {
    excerpt.words += slot(i).is_word() ? sign : 0;
    excerpt.hits += slot(i).is_hit() ? sign : 0;
  }
  /// An excerpt should begin and end with a hit, or with a word that is neither short nor a number.
  bool is_good_end(int i) const {
    if (i < 0) return false;
    const PieceKind kind = slot(i).piece.kind;
    const bool plain = slot(i).is_word() && kind != PieceKind::number && kind != PieceKind::protocol && kind != PieceKind::entity;
    return slot(i).is_hit() || (plain && std::ssize(slot(i).piece.text) > options_.short_word);
  }
  void show(const Excerpt& excerpt) {
    for (int i = excerpt.first; i <= excerpt.last; ++i) slots_[static_cast<size_t>(i)].shown = !slot(i).repeats;
  }

  /// For each slot with a lexeme of the query, the shortest stretch from there on that matches, unless it is far too long to show.
  Result<std::vector<Excerpt>> covers(const Query& query) const {
    const int64_t longest = std::max<int64_t>(int64_t{options_.max_words} * 10, 100) * std::max(options_.max_fragments, 1);
    std::vector<int> marked;
    for (int i = 0; i < size_; ++i)
      if (slot(i).node != Slot::no_node) marked.push_back(i);
    std::vector<Excerpt> out;
    Stretch stretch{query};
    for (auto first = marked.begin(); first != marked.end(); ++first) {
      stretch.clear();
      for (auto last = first; last != marked.end() && *last - *first < longest; ++last) {
        stretch.add(slot(*last).node, slot(*last).position);
        const auto matched = stretch.matches();
        if (!matched) return std::unexpected(matched.error());
        if (!*matched) continue;
        out.push_back({*first, *last});
        break;
      }
    }
    return out;
  }

  /// From `first` on, until it has so many words or reaches `last`.
  Excerpt taken(int first, int last, int words) const {
    Excerpt out{first, first - 1};
    while (out.last < last && out.words < words) count(out, ++out.last);
    return out;
  }
  Excerpt beginning() const { return taken(0, size_ - 1, options_.min_words); }

  /// A cover at a length between min_words and max_words, with good ends if possible.
  Excerpt fitted(const Excerpt& cover) const {
    Excerpt out = taken(cover.first, cover.last, options_.max_words);
    if (out.words >= options_.max_words) {
      for (int i = std::min(out.last + 1, cover.last); out.words > options_.min_words && !is_good_end(i); --i) {
        count(out, i, -1);
        out.last = i - 1;
      }
      return out;
    }
    const auto is_done = [&](int end) {
      return out.words >= options_.max_words || (out.words >= options_.min_words && is_good_end(end));
    };
    while (!is_done(out.last) && out.last + 1 < size_) count(out, ++out.last);
    if (out.words >= options_.min_words) return out;
    while (!is_done(out.first) && out.first > 0) count(out, --out.first);
    return out;
  }

  /// Best is one that shows its whole cover, then one with more hits, then one with a good end.
  Excerpt best_excerpt(const std::vector<Excerpt>& covers) const {
    Excerpt best;
    std::tuple best_merit{false, -1, false};
    for (const Excerpt& cover : covers) {
      const Excerpt one = fitted(cover);
      const std::tuple merit{one.last >= cover.last, one.hits, is_good_end(one.last)};
      if (merit > best_merit) best = one, best_merit = merit;
    }
    return best;
  }

  /// Cuts a cover into parts of at most max_words that begin and end with a hit.
  void add_fragments(const Excerpt& cover, std::vector<Excerpt>& out) const {
    for (int first = cover.first; first <= cover.last; first = out.back().last + 1) {
      while (first < cover.last && !slot(first).is_hit()) ++first;
      Excerpt one = taken(first, cover.last, options_.max_words);
      if (++one.last >= cover.last) {
        one.last = cover.last;
      } else {
        for (; one.last > first && !slot(one.last).is_hit(); --one.last) one.words -= slot(one.last).is_word() ? 1 : 0;
      }
      out.push_back(one);
    }
  }

  /// With as many words before it as behind it, up to what is shown already.
  Excerpt widened(const Excerpt& fragment) const {
    Excerpt out = fragment;
    const int with_those_before = fragment.words + (options_.max_words - fragment.words) / 2;
    while (out.first > 0 && out.words < with_those_before && !slot(out.first - 1).shown) count(out, --out.first);
    while (out.first < fragment.first && !is_good_end(out.first)) count(out, out.first++, -1);
    while (out.last + 1 < size_ && out.words < options_.max_words && !slot(out.last + 1).shown) count(out, ++out.last);
    while (out.last > fragment.last && !is_good_end(out.last)) count(out, out.last--, -1);
    return out;
  }

  /// Those with the most hits in the fewest words that do not overlap.
  void show_fragments(const std::vector<Excerpt>& covers) {
    std::vector<Excerpt> fragments;
    for (const Excerpt& cover : covers) add_fragments(cover, fragments);
    std::ranges::stable_sort(fragments, {}, [](const Excerpt& one) { return std::pair{-one.hits, one.words}; });
    std::vector<bool> used(slots_.size());
    int left = options_.max_fragments;
    for (const Excerpt& fragment : fragments) {
      if (std::any_of(used.begin() + fragment.first, used.begin() + fragment.last + 1, std::identity{})) continue;
      const Excerpt wide = widened(fragment);
      show(wide);
      std::fill(used.begin() + wide.first, used.begin() + wide.last + 1, true);
      if (--left == 0) return;
    }
  }

  std::vector<Slot> slots_;
  int size_;
  const HeadlineOptions& options_;
};

}  // namespace

Result<std::string> headline(const Config& config, std::string_view document, const Query& query,
                             const HeadlineOptions& options) {
  auto slots = slots_of(config, document, query);
  if (!slots) return std::unexpected(slots.error());
  Headline out{*std::move(slots), options};
  if (auto chosen = out.choose(query); !chosen) return std::unexpected(chosen.error());
  return out.text();
}

}  // namespace ddb::sql::tsearch
