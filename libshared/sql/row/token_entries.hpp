// Entries of token indexes as keys and values: one for each token of each row, so that no two rows share a key (FT1).
//
// Key:   prefix(table, index), the token as a TEXT part, the row key's parts.
// Value: of a full-text table codec/row: the row's length in tokens, and a BLOB of the token's positions. Of others empty.
//        Positions are varints: 2 * column + 1 begins a column, and 2 * n is a token n further on in it.
//
// A full-text table has keys that begin with a number, too. They sort before all tokens (text/totals.hpp).
// These forms are on disk: never change.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/tokenizer.hpp"

namespace ddb::sql {

/// A column's number in the upper half, and a token's number in that column in the lower one. Both count from zero.
using TokenPosition = int64_t;
constexpr TokenPosition position_of_token(uint32_t column, uint32_t offset) { return TokenPosition{column} << 32 | offset; }
constexpr uint32_t column_at(TokenPosition position) { return static_cast<uint32_t>(position >> 32); }
constexpr uint32_t offset_at(TokenPosition position) { return static_cast<uint32_t>(position); }

void append_varint(Bytes& to, uint64_t number);
/// Cuts it off. Zero at the end of the bytes.
uint64_t take_varint(BytesView& from);

/// What the keys of this token's entries begin with.
Bytes token_prefix(BytesView index_prefix, std::string_view token);
/// The entries of all tokens that begin so.
env::KeySpan tokens_beginning(BytesView index_prefix, std::string_view begin);

/// Appends an entry's positions, ascending, and returns the length of its row. An empty value has position zero. bad_data.
Result<uint32_t> read_positions(BytesView value, std::vector<TokenPosition>& to);

/// A column as its tokens, each after its size as a varint: how documents that are stored nowhere enter and leave.
void append_listed_token(Bytes& list, std::string_view token);
void each_listed_token(BytesView list, const Tokenizer::Take& take);

struct RowTokens {
  std::vector<env::KeyValue> entries;  // by key
  uint32_t length = 0;                 // tokens in all columns
};

/// Makes the entries of one token index. Borrows nothing. Not thread-safe.
class TokenMaker {
 public:
  /// Errors: as Tokenizer::open().
  static Result<std::unique_ptr<TokenMaker>> open(const Table& table, const Index& index);

  /// `values`: all columns of a full-text table, else the index's one value. `listed`: they are lists of tokens already.
  /// `row_parts`: the row's key without its prefix. too_long: token and key together are.
  Result<RowTokens> entries(std::span<const ValueView> values, BytesView row_parts, bool listed = false);

 private:
  TokenMaker(const Table& table, const Index& index);
  Result<void> cut(std::string_view text, const Tokenizer::Take& take);

  const Bytes prefix_;
  const std::string name_;
  const Tokens kind_;
  const std::vector<uint32_t> unindexed_;
  std::unique_ptr<Tokenizer> tokenizer_;  // none for lexemes
};

/// The tokenizer of Tokens::trigrams.
Result<std::unique_ptr<Tokenizer>> trigram_tokenizer();

}  // namespace ddb::sql
