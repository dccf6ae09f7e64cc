#include "batch/pattern.hpp"

#include <algorithm>
#include <cstring>

#include "batch/characters.hpp"

namespace ddb::batch {

namespace {

/// Removes the segment from the start of the text, if it is there.
inline bool take_segment(std::string_view& text, std::string_view segment) {
  size_t at = 0;
  for (const char wanted : segment) {
    if (at == text.size() || (wanted != text[at] && wanted != 0)) return false;
    at += wanted != 0 ? 1 : character_bytes(text.substr(at), 1);
  }
  text.remove_prefix(at);
  return true;
}

/// Returns a position before which the literal does not occur. It tests eight positions at a time for its first and last byte.
size_t earliest_start(std::string_view text, std::string_view literal) {
  constexpr uint64_t ones = 0x0101'0101'0101'0101;
  const auto differences = [&](size_t at, uint8_t wanted) {
    uint64_t word = 0;
    std::memcpy(&word, text.data() + at, sizeof word);
    return word ^ ones * wanted;
  };
  if (text.size() < literal.size() + 7) return 0;
  for (size_t at = 0, last = text.size() - literal.size() - 7;; at = std::min(at + 8, last)) {
    const uint64_t word = differences(at, literal.front()) | differences(at + literal.size() - 1, literal.back());
    if (((word - ones) & ~word & ones << 7) != 0) return at;  // a byte of it is zero
    if (at == last) return text.size();
  }
}

/// Removes all up to the end of the first occurrence of a segment that is not empty.
bool skip_past_segment(std::string_view& text, std::string_view segment) {
  const std::string_view literal{segment.begin(), std::ranges::find(segment, '\0')};
  for (;; text.remove_prefix(1)) {
    if (literal.size() > 1) text.remove_prefix(earliest_start(text, literal));
    const size_t start = segment.front() != 0 ? text.find(segment.front()) : character_bytes(text, 0);
    if (start >= text.size()) return false;
    text.remove_prefix(start);
    if (take_segment(text, segment)) return true;
  }
}

bool ends_with_segment(std::string_view text, std::string_view segment) {
  size_t start = text.size();
  for (int64_t left = count_characters(segment); left > 0 && start > 0;) left -= starts_character(text[--start]);
  text.remove_prefix(start);
  return take_segment(text, segment);
}

}  // namespace

std::optional<Pattern> Pattern::compile(std::string_view pattern, std::string_view escape, PatternKind kind) {
  Pattern out{kind};
  const bool is_glob = kind == PatternKind::glob;
  const char many = is_glob ? '*' : '%', one = is_glob ? '?' : '_', quote = escape.empty() ? '\0' : escape.front();
  const bool is_foldable = kind == PatternKind::ilike ? is_ascii(pattern) : is_plain_text(pattern);
  if (pattern.size() > bytes_max || !is_foldable || (is_glob && pattern.contains('['))) return std::nullopt;
  if (escape.size() > 1 || !is_ascii(escape) || quote == many || quote == one || ascii_lower(quote) != ascii_upper(quote))
    return std::nullopt;
  for (size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] == many) {
      if (out.segments_.size() == 1 || !out.segments_.back().empty()) out.segments_.emplace_back();
    } else if (pattern[at] == one) {
      out.segments_.back() += '\0';
    } else {
      if (pattern[at] == quote && ++at == pattern.size()) return std::nullopt;
      out.segments_.back() += out.folds() ? ascii_lower(pattern[at]) : pattern[at];
    }
  }
  return out;
}

bool Pattern::accepts(std::string_view text) const {
  // Only these two characters beyond ASCII have a lower case within it.
  return kind_ != PatternKind::ilike || (!text.contains("\u0130") && !text.contains("\u212a"));
}

bool Pattern::matches(std::string_view text) {
  if (folds()) {
    if (folded_.size() < text.size()) folded_.resize(text.size());
    std::ranges::transform(text, folded_.begin(), ascii_lower);
    text = {folded_.data(), text.size()};
  }
  if (!take_segment(text, segments_.front())) return false;
  if (segments_.size() == 1) return text.empty();
  for (size_t i = 1; i + 1 < segments_.size(); ++i)
    if (!skip_past_segment(text, segments_[i])) return false;
  return ends_with_segment(text, segments_.back());
}

}  // namespace ddb::batch
