#include "sql/text/matcher.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace ddb::sql {

namespace {

constexpr uint32_t entries_in_all_pages = 1 << 16;  // of one search
constexpr uint32_t entries_in_one_page = 8192;

using Positions = std::vector<TokenPosition>;

size_t terms_in(const TextQuery& query) {
  size_t count = 0;
  for (const QueryPhrase& phrase : query.phrases) count += phrase.terms.size();
  for (const TextQuery& child : query.children) count += terms_in(child);
  return count;
}

/// Moves all to the first row at or after `row` that they have in common. False: there is none.
Result<bool> leap(const auto& all, Bytes& row) {
  for (size_t i = 0, agreed = 0; agreed < all.size(); i = (i + 1) % all.size()) {
    const auto found = all[i]->seek(row);
    if (!found || !*found) return found;
    if (all[i]->row() != row) row = all[i]->row(), agreed = 0;
    ++agreed;
  }
  return true;
}

/// Keeps those places of each phrase at which all are near each other. Which ones FTS5 keeps decides its ranks: it slides a window from
/// left to right, and after each match moves the phrase whose next place comes first.
void keep_near(const TextQuery& query, std::vector<Positions>& places) {
  std::vector<Positions> kept(places.size());
  std::vector<size_t> at(places.size());
  const auto place = [&](size_t i, size_t ahead) {
    return at[i] + ahead < places[i].size() ? places[i][at[i] + ahead] : std::numeric_limits<TokenPosition>::max();
  };
  const auto window_fits = [&] {
    TokenPosition last = place(0, 0);
    for (size_t i = 0, fitting = 0; fitting < places.size(); i = (i + 1) % places.size()) {
      const TokenPosition first = last - std::ssize(query.phrases[i].terms) - query.distance;
      while (at[i] < places[i].size() && place(i, 0) < first) ++at[i];
      if (at[i] == places[i].size()) return false;
      if (place(i, 0) > last) last = place(i, 0), fitting = 0;
      ++fitting;
    }
    return true;
  };
  while (window_fits()) {
    size_t moves = 0;
    for (size_t i = 0; i < places.size(); ++i) {
      if (kept[i].empty() || kept[i].back() != place(i, 0)) kept[i].push_back(place(i, 0));
      if (place(i, 1) < place(moves, 1)) moves = i;
    }
    if (++at[moves] == places[moves].size()) break;
  }
  places = std::move(kept);
}

void add_phrases(const TextQuery& query, std::vector<TextQuery>& to) {
  for (const QueryPhrase& phrase : query.phrases)
    to.push_back({.kind = query.kind, .phrases = {phrase}, .columns = query.columns});
  for (const TextQuery& child : query.children) add_phrases(child, to);
}

}  // namespace

class Matcher::Node {
 public:
  struct Making {
    const TokenIndex& index;
    SearchMemory& memory;
    uint32_t page_entries_max;
    uint32_t phrases = 0;  // so far
  };

  Node(const TextQuery& query, Making& making) : query_{query}, first_phrase_{making.phrases}, places_(query.phrases.size()) {
    making.phrases += static_cast<uint32_t>(query.phrases.size());
    for (const QueryPhrase& phrase : query.phrases)
      for (const QueryTerm& term : phrase.terms)
        terms_.push_back(std::make_unique<Postings>(making.index, term, making.page_entries_max, making.memory));
    for (const TextQuery& child : query.children) children_.push_back(std::make_unique<Node>(child, making));
  }

  const Bytes& row() const { return row_; }

  Result<bool> seek(BytesView from) {
    if (ended_ || (!row_.empty() && row_ >= from)) return !ended_;
    if (auto read = row_.empty() ? read_alternatives(from) : Result<void>{}; !read) return std::unexpected(read.error());
    row_ = from;
    const auto found = find();
    ended_ = !found || !*found;
    return found;
  }

  void count(const Bytes& row, Occurrences& to) const {
    if (ended_ || row_ != row) return;
    for (const auto& child : children_) child->count(row, to);  // those after a NOT are not at a row that matches
    if (!places_.empty()) to.length = length_;
    for (size_t phrase = 0; phrase < places_.size(); ++phrase) {
      for (auto first = places_[phrase].begin(); first != places_[phrase].end();) {
        const auto end = std::lower_bound(first, places_[phrase].end(), position_of_token(column_at(*first) + 1, 0));
        append_varint(to.counts, first_phrase_ + phrase);
        append_varint(to.counts, column_at(*first));
        append_varint(to.counts, end - first);
        first = end;
      }
    }
  }

 private:
  /// Each moves row_ on to the first match from there.
  Result<bool> find() {
    switch (query_.kind) {
      case TextQuery::Kind::near: return find_near();
      case TextQuery::Kind::all: return leap(children_, row_);
      case TextQuery::Kind::any: return find_any();
      case TextQuery::Kind::some: return find_some();
      case TextQuery::Kind::but: return find_but();
      case TextQuery::Kind::nothing: break;
    }
    return false;
  }

  Result<bool> find_any() {
    const Bytes* lowest = nullptr;
    for (const auto& child : children_) {
      const auto found = child->seek(row_);
      if (!found) return found;
      if (*found && (lowest == nullptr || child->row_ < *lowest)) lowest = &child->row_;
    }
    if (lowest != nullptr) row_ = *lowest;
    return lowest != nullptr;
  }

  /// No row before that of the k-th child can have k of them, so the others leap there.
  Result<bool> find_some() {
    for (std::vector<BytesView> rows;; rows.clear()) {
      for (const auto& child : children_) {
        const auto found = child->seek(row_);
        if (!found) return found;
        if (*found) rows.emplace_back(child->row_);
      }
      if (rows.size() < query_.least) return false;
      std::ranges::sort(rows);
      row_ = rows[query_.least - 1];
      if (rows.front() == row_) return true;
    }
  }

  /// Each alternative is sure to be read, so all those of one token share their first request.
  Result<void> read_alternatives(BytesView from) {
    constexpr size_t shared_terms_min = 4;
    if (query_.kind != TextQuery::Kind::any && query_.kind != TextQuery::Kind::some) return {};
    std::vector<Postings*> terms;
    for (const auto& child : children_)
      if (child->terms_.size() == 1 && child->children_.empty()) terms.push_back(child->terms_.front().get());
    return terms.size() < shared_terms_min ? Result<void>{} : Postings::read_first_pages(terms, from);
  }

  Result<bool> find_but() {
    for (;; row_.push_back('\0')) {
      auto found = children_.front()->seek(row_);
      if (!found || !*found) return found;
      row_ = children_.front()->row_;
      bool excluded = false;
      for (size_t i = 1; i < children_.size() && !excluded; ++i) {
        found = children_[i]->seek(row_);
        if (!found) return found;
        excluded = *found && children_[i]->row_ == row_;
      }
      if (!excluded) return true;
    }
  }

  Result<bool> find_near() {
    for (;; row_.push_back('\0')) {
      auto found = leap(terms_, row_);
      if (!found || !*found) return found;
      for (size_t phrase = 0, term = 0; found && *found && phrase < places_.size(); term += query_.phrases[phrase++].terms.size())
        found = place(phrase, term);
      if (!found) return found;
      if (*found && places_.size() > 1) keep_near(query_, places_);
      if (*found && !places_.front().empty()) return true;
    }
  }

  /// Where a phrase begins in the row that all terms stand at. False: nowhere.
  Result<bool> place(size_t number, size_t first_term) {
    const QueryPhrase& phrase = query_.phrases[number];
    Positions& places = places_[number];
    const auto length = terms_[first_term]->positions(places);
    if (!length) return std::unexpected(length.error());
    length_ = *length;
    std::erase_if(places, [&](TokenPosition at) {
      return (phrase.first && offset_at(at) != 0) ||
             (query_.columns && !std::ranges::binary_search(*query_.columns, column_at(at)));
    });
    for (size_t i = 1; i < phrase.terms.size() && !places.empty(); ++i) {
      if (auto read = terms_[first_term + i]->positions(following_); !read) return std::unexpected(read.error());
      std::erase_if(
          places, [&](TokenPosition at) { return !std::ranges::binary_search(following_, at + static_cast<TokenPosition>(i)); });
    }
    return !places.empty();
  }

  const TextQuery& query_;
  const uint32_t first_phrase_;
  std::vector<std::unique_ptr<Node>> children_;
  std::vector<std::unique_ptr<Postings>> terms_;  // of all phrases, in order
  Bytes row_;                                     // empty: it has not begun
  bool ended_ = false;
  uint32_t length_ = 0;
  std::vector<Positions> places_;  // by phrase
  Positions following_;
};

Matcher::Matcher(const TokenIndex& index, const TextQuery& query, SearchMemory& memory) {
  const auto share = static_cast<uint32_t>(entries_in_all_pages / std::max<size_t>(terms_in(query), 1));
  Node::Making making{index, memory, std::min(share, entries_in_one_page)};
  root_ = std::make_unique<Node>(query, making);
}

Matcher::~Matcher() = default;

Result<bool> Matcher::seek(BytesView row_parts) { return root_->seek(row_parts); }
const Bytes& Matcher::row() const { return root_->row(); }

Occurrences Matcher::occurrences() const {
  Occurrences out;
  root_->count(row(), out);
  return out;
}

std::vector<TextQuery> phrases_of(const TextQuery& query) {
  std::vector<TextQuery> phrases;
  add_phrases(query, phrases);
  return phrases;
}

}  // namespace ddb::sql
