#include "sql/tsearch/vector.hpp"

#include <algorithm>
#include <map>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/letters.hpp"

namespace ddb::sql::tsearch {

namespace {

constexpr size_t vector_bytes_max = (size_t{1} << 20) - 1;
constexpr size_t positions_max = 256;

std::unexpected<Error> vector_too_long() {
  return fail(Code::too_long, "string is too long for tsvector (max " + std::to_string(vector_bytes_max) + " bytes)",
              "search a part of the text, such as left(body, 500000)");
}

/// Collects lexemes in any order, in bounded memory.
class Entries {
 public:
  explicit Entries(size_t positions_each) : positions_each_{positions_each} {}

  Result<void> add(std::string lexeme, std::span<const Position> positions) {
    if (lexeme.size() > lexeme_bytes_max)
      return fail(Code::too_long, "word is too long (" + std::to_string(lexeme.size()) + " bytes, max 2046 bytes)");
    const auto [entry, is_new] = all_.try_emplace(std::move(lexeme));
    bytes_ -= is_new ? 0 : stored_bytes(entry->first, entry->second);
    for (const Position& position : positions) insert(entry->second, position);
    bytes_ += stored_bytes(entry->first, entry->second);
    return bytes_ > vector_bytes_max ? vector_too_long() : Result<void>{};
  }

  std::vector<Entry> take() {
    std::vector<Entry> out;
    out.reserve(all_.size());
    for (auto& [lexeme, positions] : all_) out.push_back({lexeme, std::move(positions)});
    return out;
  }

 private:
  /// In PostgreSQL, which aligns the positions and counts them.
  static size_t stored_bytes(const std::string& lexeme, const std::vector<Position>& positions) {
    return lexeme.size() + (positions.empty() ? 0 : lexeme.size() % 2 + 2 * (positions.size() + 1));
  }

  void insert(std::vector<Position>& positions, const Position& position) const {
    const auto place = std::ranges::lower_bound(positions, position.at, {}, &Position::at);
    if (place != positions.end() && place->at == position.at) place->weight = std::max(place->weight, position.weight);
    else positions.insert(place, position);
    if (positions.size() > positions_each_) positions.pop_back();
  }

  size_t positions_each_;
  size_t bytes_ = 0;
  std::map<std::string, std::vector<Position>> all_;
};

std::unexpected<Error> not_a_vector(std::string_view what, std::string_view text) {
  return fail(SqlState::syntax_error, std::string{what} + " in tsvector: \"" + std::string{text} + "\"");
}

/// 1A,2 behind the colon at `at`.
Result<std::vector<Position>> take_positions(std::string_view text, size_t& at) {
  std::vector<Position> out;
  do {
    const size_t end = skip(text, ++at, is_ascii_digit);
    if (end == at) return not_a_vector("syntax error", text);
    int number = 0;
    for (; at < end; ++at) number = std::min<int>(number * 10 + (text[at] - '0'), position_max);
    if (number == 0) return not_a_vector("wrong position info", text);
    while (at < text.size() && weight_named(text[at]) == 0) ++at;  // another weight may follow the default
    const auto weight = at < text.size() ? weight_named(text[at] == '*' ? 'A' : text[at]) : std::nullopt;
    at += weight ? 1 : 0;
    out.push_back({static_cast<uint16_t>(number), weight.value_or(0)});
  } while (at < text.size() && text[at] == ',');
  if (at < text.size() && !is_white(character_at(text, at).code)) return not_a_vector("syntax error", text);
  return out;
}

}  // namespace

std::optional<Weight> weight_named(char letter) {
  const int lower = letter | 32;
  return lower >= 'a' && lower <= 'd' ? std::optional{static_cast<Weight>('d' - lower)} : std::nullopt;
}

void put_lexeme(std::string& out, std::string_view lexeme) {
  out += '\'';
  for (const char c : lexeme) out.append(c == '\'' || c == '\\' ? 2 : 1, c);
  out += '\'';
}

std::optional<std::string> take_lexeme(std::string_view text, size_t& at, std::string_view ends) {
  const bool quoted = text.substr(at).starts_with('\'');
  std::string out;
  for (at += quoted ? 1 : 0; at < text.size();) {
    const char c = text[at];
    if (quoted && c == '\'' && !text.substr(++at).starts_with('\''))
      return out.empty() ? std::nullopt : std::optional{std::move(out)};
    if (!quoted && !out.empty() && (ends.contains(c) || is_white(character_at(text, at).code))) return out;
    if (c == '\\' && ++at == text.size()) return std::nullopt;
    out += text[at++];
  }
  return quoted || out.empty() ? std::nullopt : std::optional{std::move(out)};
}

Result<Vector> Vector::of(std::vector<Entry> entries) {
  Entries all{positions_max};
  for (Entry& entry : entries)
    if (auto added = all.add(std::move(entry.lexeme), entry.positions); !added) return std::unexpected(added.error());
  Vector out;
  out.entries_ = all.take();
  return out;
}

Result<Vector> Vector::parse(std::string_view text) {
  Entries all{positions_max};
  for (size_t at = skip(text, 0, is_white); at < text.size(); at = skip(text, at, is_white)) {
    spend();
    auto lexeme = take_lexeme(text, at, ":");
    if (!lexeme) return not_a_vector("syntax error", text);
    const auto positions = text.substr(at).starts_with(':') ? take_positions(text, at) : std::vector<Position>{};
    if (!positions) return std::unexpected(positions.error());
    if (auto added = all.add(*std::move(lexeme), *positions); !added) return std::unexpected(added.error());
  }
  Vector out;
  out.entries_ = all.take();
  return out;
}

Result<Vector> Vector::of_document(const Config& config, std::string_view text) {
  Entries all{positions_max - 1};  // as in PostgreSQL
  const auto read = read_words(config, text, [&](Word& word) {
    return word.lexeme.empty() ? Result<void>{} : all.add(std::move(word.lexeme), std::array{Position{word.position}});
  });
  if (!read) return std::unexpected(read.error());
  Vector out;
  out.entries_ = all.take();
  return out;
}

std::string Vector::text() const {
  std::string out;
  for (const auto& [lexeme, positions] : entries_) {
    if (!out.empty()) out += ' ';
    put_lexeme(out, lexeme);
    for (const Position& position : positions) {
      out += &position == positions.data() ? ':' : ',';
      out += std::to_string(position.at);
      if (position.weight > 0) out += letter_of(position.weight);
    }
  }
  return out;
}

std::span<const Entry> Vector::find(std::string_view lexeme, bool prefix) const {
  const auto first = std::ranges::lower_bound(entries_, lexeme, {}, &Entry::lexeme);
  const auto is_wanted = [&](const Entry& entry) { return prefix ? entry.lexeme.starts_with(lexeme) : entry.lexeme == lexeme; };
  return {first, std::partition_point(first, entries_.end(), is_wanted)};
}

Result<Vector> Vector::followed_by(const Vector& other) const {
  int last = 0;
  for (const Entry& entry : entries_)
    if (!entry.positions.empty()) last = std::max<int>(last, entry.positions.back().at);
  std::vector<Entry> both = entries_;
  for (Entry entry : other.entries_) {
    for (Position& position : entry.positions)
      position.at = static_cast<uint16_t>(std::min<int>(position.at + last, position_max));
    both.push_back(std::move(entry));
  }
  return of(std::move(both));
}

}  // namespace ddb::sql::tsearch
