#include "sql/read/token_search.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/condition/token_conditions.hpp"
#include "sql/row/cell_tokens.hpp"
#include "sql/row/container_tokens.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/text/candidates.hpp"
#include "sql/text/matcher.hpp"

namespace ddb::sql {

namespace {

constexpr size_t first_matches = 64;
constexpr size_t matches_growth = 8;
constexpr size_t matches_at_once_max = 32768;

Result<std::optional<TextQuery>> candidates_of_condition(std::string_view condition, std::unique_ptr<Tokenizer>& trigrams) {
  const auto kind = static_cast<TokenCondition>(condition.front());
  condition.remove_prefix(1);
  switch (kind) {
    case TokenCondition::tsquery: return candidates_of_tsquery(condition);
    case TokenCondition::contains_json: return candidates_with_all(json_tokens(condition).values);
    case TokenCondition::has_key: return candidates_with_all(element_tokens(condition));
    case TokenCondition::has_all: return candidates_with_all(array_tokens(condition));
    case TokenCondition::has_any: return candidates_with_any(array_tokens(condition));
    case TokenCondition::within: {
      std::vector<std::string> tokens = array_tokens(condition);
      tokens.push_back(blank_token());  // the empty array is within every other
      return candidates_with_any(tokens);
    }
    case TokenCondition::has_network: return candidates_around(network_cell(condition));
    case TokenCondition::meets_network: return candidates_meeting({network_cell(condition)});
    case TokenCondition::has_range: return candidates_around(cell_of_an_end(condition).value_or(""));
    case TokenCondition::meets_range: return candidates_meeting(cells_of_range(condition));
    case TokenCondition::similar: {
      const size_t space = std::min(condition.find(' '), condition.size());
      double threshold = 0;
      const bool is_number =
          std::from_chars(condition.data(), condition.data() + space, threshold).ptr == condition.data() + space;
      return candidates_similar_to(condition.substr(space), is_number ? threshold : 0);
    }
    case TokenCondition::like:
    case TokenCondition::glob: break;
  }
  if (trigrams == nullptr) {
    auto opened = trigram_tokenizer();
    if (!opened) return std::unexpected(opened.error());
    trigrams = *std::move(opened);
  }
  return kind == TokenCondition::like ? candidates_of_like(condition, *trigrams) : candidates_of_glob(condition, *trigrams);
}

/// The keys of the matches that lie in the pieces. After `keys_max` of them, the rest of the pieces follows unsearched.
Result<std::vector<KeyPiece>> matches_within(const TokenIndex& index, const TextQuery& query, const Bytes& rows,
                                             const std::vector<KeyPiece>& pieces, size_t keys_max) {
  SearchMemory memory;
  Matcher matcher{index, query, memory};
  std::vector<KeyPiece> keys;
  for (const KeyPiece& piece : pieces) {
    if (keys.size() >= keys_max && !piece.point()) {
      keys.push_back(piece);
      continue;
    }
    auto found = matcher.seek(BytesView{piece.start}.substr(rows.size()));
    for (; found && *found; found = matcher.next()) {
      Bytes key = rows + matcher.row();
      if (piece.point() ? key != piece.start : key >= piece.end) break;
      if (keys.size() >= keys_max) {
        keys.push_back({std::move(key), piece.end});
        break;
      }
      if (auto fits = memory.take(2 * sizeof(KeyPiece) + key.size()); !fits) return std::unexpected(fits.error());
      keys.push_back({std::move(key), {}});
    }
    if (!found) return std::unexpected(found.error());
  }
  return keys;
}

}  // namespace

Result<void> TokenSearch::narrow(const CursorSource& source, sqlite3_value* condition, std::vector<KeyPiece>& pieces) {
  ReadContext& context = source.context();
  const ValueView value = view_of(condition);
  if (codec::is_null(value)) pieces.clear();  // each of the conditions is NULL then
  const auto* const text = std::get_if<std::string_view>(&value);
  const Index& index = *source.table().index(source.plan().narrowing->index);
  if (text == nullptr || (context.as_of && context.as_of < source.table().readable_since(index.id))) return {};
  auto query = candidates_of_condition(*text, source.read_table().trigrams);
  if (!query || !*query) return query ? Result<void>{} : std::unexpected(query.error());
  context.one_query = false;
  tokens_ = *std::move(query);
  matches_max_ = source.plan().reverse ? SIZE_MAX : first_matches;  // a Matcher only goes up
  return find_matches(source, pieces);
}

Result<void> TokenSearch::find_matches(const CursorSource& source, std::vector<KeyPiece>& pieces) {
  const Table& table = source.table();
  const Index& index = *table.index(source.plan().narrowing->index);
  auto keys = matches_within({source.reader(), index_prefix(table, index)}, *tokens_, row_prefix(table), pieces, matches_max_);
  matches_max_ = std::min(matches_max_, matches_at_once_max / matches_growth) * matches_growth;
  if (!keys || std::ranges::all_of(*keys, &KeyPiece::point)) tokens_.reset();
  if (!keys) return keys.error().code == Code::too_long ? Result<void>{} : std::unexpected(keys.error());
  pieces = *std::move(keys);
  return {};
}

}  // namespace ddb::sql
