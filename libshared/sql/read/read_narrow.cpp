// A read cursor asks a token index which rows may fulfil a condition, and reads only those.
#include <utility>

#include "sql/catalog/token_conditions.hpp"
#include "sql/read/read_cursor.hpp"
#include "sql/row/container_tokens.hpp"
#include "sql/text/candidates.hpp"
#include "sql/text/matcher.hpp"

namespace ddb::sql {

namespace {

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

/// The keys of the matches that lie in the pieces.
Result<std::vector<KeyPiece>> matches_within(const TokenIndex& index, const TextQuery& query, const Bytes& rows,
                                             const std::vector<KeyPiece>& pieces) {
  SearchMemory memory;
  Matcher matcher{index, query, memory};
  std::vector<KeyPiece> keys;
  for (const KeyPiece& piece : pieces) {
    auto found = matcher.seek(BytesView{piece.start}.substr(rows.size()));
    for (; found && *found; found = matcher.next()) {
      Bytes key = rows + matcher.row();
      if (piece.point() ? key != piece.start : key >= piece.end) break;
      if (auto fits = memory.take(2 * sizeof(KeyPiece) + key.size()); !fits) return std::unexpected(fits.error());
      keys.push_back({std::move(key), {}});
    }
    if (!found) return std::unexpected(found.error());
  }
  return keys;
}

}  // namespace

/// The pieces stay as they are where the index cannot help: it is younger than what is read, or too many rows have the tokens.
Result<void> ReadCursor::narrow(sqlite3_value* condition) {
  const ValueView value = view_of(condition);
  if (codec::is_null(value)) pieces_.clear();  // each of the conditions is NULL then
  const auto* const text = std::get_if<std::string_view>(&value);
  const Index& index = *table().index(plan_->narrowing->index);
  if (text == nullptr || (context_.as_of && context_.as_of < table().readable_since(index.id))) return {};
  const auto query = candidates_of_condition(*text, table_.trigrams);
  if (!query || !*query) return query ? Result<void>{} : std::unexpected(query.error());
  context_.one_query = false;
  auto keys = matches_within({reader(), index_prefix(table(), index)}, **query, row_prefix(table()), pieces_);
  if (!keys) return keys.error().code == Code::too_long ? Result<void>{} : std::unexpected(keys.error());
  pieces_ = *std::move(keys);
  return {};
}

}  // namespace ddb::sql
