#include "sql/tsearch/trigrams.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/letters.hpp"

namespace ddb::sql::tsearch {

namespace {

using ThreeBytes = std::array<signed char, 3>;

/// What PostgreSQL keeps of a trigram. If it has more bytes, that is a part of a checksum.
ThreeBytes kept_bytes(std::string_view trigram) {
  const auto narrow = [](auto byte) { return static_cast<signed char>(byte); };
  if (trigram.size() == 3) return {narrow(trigram[0]), narrow(trigram[1]), narrow(trigram[2])};
  const uint32_t sum = legacy_checksum(trigram);
  return {narrow(sum), narrow(sum >> 8), narrow(sum >> 16)};
}

/// `Trigrams`: a set, or a vector, which gets them in their written order.
template <class Trigrams>
Trigrams collected_trigrams(std::string_view text) {
  const auto separates_words = [](char32_t c) { return !is_alphanumeric(c); };
  Trigrams out;
  for (size_t at = skip(text, 0, separates_words); at < text.size(); at = skip(text, at, separates_words)) {
    const size_t end = skip(text, at, is_alphanumeric);
    const std::string word = "  " + lower_case(text.substr(at, end - at)) + " ";
    for (size_t first = 0, second = 1, third = 2; third < word.size();) {
      const size_t behind = third + character_at(word, third).size;
      spend();
      out.insert(out.end(), word.substr(first, behind - first));
      first = second, second = third, third = behind;
    }
    at = end;
  }
  return out;
}

}  // namespace

uint32_t legacy_checksum(std::string_view bytes) {
  uint32_t sum = UINT32_MAX;
  for (const char byte : bytes) {
    uint32_t entry = (sum >> 24) ^ static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) entry = (entry >> 1) ^ ((entry & 1) == 0 ? 0 : 0xedb8'8320);
    sum = entry ^ (sum << 8);
  }
  return ~sum;
}

std::vector<std::string> trigrams_of(std::string_view text) {
  const auto all = collected_trigrams<std::set<std::string>>(text);
  return {all.begin(), all.end()};
}

/// As in PostgreSQL, a run never starts before the best one of an earlier end.
float word_similarity(std::string_view wanted, std::string_view text, bool whole_words) {
  const std::vector<std::string> sought = trigrams_of(wanted), all = collected_trigrams<std::vector<std::string>>(text);
  std::map<std::string_view, size_t> places;  // the last of each trigram so far
  std::map<size_t, bool> is_sought;           // by those places
  float best = 0;
  bool has_match = false;
  for (size_t start = 0, end = 0; end < all.size(); ++end) {
    is_sought.erase(std::exchange(places.try_emplace(all[end], end).first->second, end));
    is_sought[end] = std::ranges::binary_search(sought, all[end]);
    has_match = has_match || is_sought[end];
    if (whole_words ? !all[end].ends_with(' ') : !is_sought[end]) continue;
    if (!has_match) {  // no run gains by the words so far
      start = end + 1;
      continue;
    }
    // All starts between two of those places give the same trigrams, so only the earliest is tried.
    float best_here = 0;
    size_t shared = 0, others = 0;
    const size_t earliest = start;
    for (auto next = is_sought.rbegin(); next != is_sought.rend() && next->first >= earliest;) {
      spend();
      const size_t last = next->first;
      ++(next->second ? shared : others);
      size_t first = ++next == is_sought.rend() ? earliest : std::max(earliest, next->first + 1);
      while (whole_words && first <= last && !all[first].starts_with("  ")) spend(), ++first;
      const float share = static_cast<float>(shared) / static_cast<float>(sought.size() + others);
      if (first <= last && share >= best_here) best_here = share, start = first;
    }
    best = std::max(best, best_here);
  }
  return best;
}

float similarity(std::string_view a, std::string_view b) {
  const std::vector<std::string> left = trigrams_of(a), right = trigrams_of(b);
  const auto shared =
      static_cast<size_t>(std::ranges::count_if(left, [&](const auto& one) { return std::ranges::binary_search(right, one); }));
  return shared == 0 ? 0 : static_cast<float>(shared) / static_cast<float>(left.size() + right.size() - shared);
}

std::vector<std::string> shown_trigrams(std::string_view text) {
  std::set<ThreeBytes> kept;
  for (const std::string& trigram : trigrams_of(text)) kept.insert(kept_bytes(trigram));
  std::vector<std::string> out;
  for (const ThreeBytes& bytes : kept) {
    const auto byte = [&](size_t i) { return static_cast<uint8_t>(bytes.at(i)); };
    const auto is_plain = [&](size_t i) { return byte(i) == ' ' || is_ascii_alnum(byte(i)); };
    if (is_plain(0) && is_plain(1) && is_plain(2)) out.emplace_back(bytes.begin(), bytes.end());
    else out.push_back(fmt::format("0x{:02x}{:02x}{:02x}", byte(0), byte(1), byte(2)));
  }
  return out;
}

}  // namespace ddb::sql::tsearch
