#include "sql/row/token_entries.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "codec/row.hpp"
#include "sql/row/cell_tokens.hpp"
#include "sql/row/container_tokens.hpp"
#include "sql/tsearch/trigrams.hpp"
#include "sql/tsearch/vector.hpp"

namespace ddb::sql {

namespace {

/// As sqlite3_value_text() has it. `spare` holds the digits of a number.
std::string_view text_to_cut(const ValueView& value, std::string& spare) {
  if (const auto* text = std::get_if<std::string_view>(&value)) return *text;
  if (const auto* blob = std::get_if<codec::BlobView>(&value)) return blob->bytes;
  if (const auto* integer = std::get_if<int64_t>(&value)) return spare = std::to_string(*integer);
  const auto* real = std::get_if<double>(&value);
  std::array<char, 32> digits{};
  return spare = real == nullptr ? "" : sqlite3_snprintf(digits.size(), digits.data(), "%!.15g", *real);
}

/// ILIKE takes U+0130 for an i, and FTS5 does not.
std::string without_dotted_i(std::string_view text) {
  constexpr std::string_view dotted = "\xc4\xb0";
  std::string out;
  for (size_t at = text.find(dotted); at != text.npos; at = text.find(dotted)) {
    out.append(text.substr(0, at)).push_back('i');
    text.remove_prefix(at + dotted.size());
  }
  return out.append(text);
}

struct TokenPlaces {
  Bytes encoded;
  TokenPosition last = 0;

  void add(TokenPosition position) {
    if (column_at(position) != column_at(last)) {
      append_varint(encoded, uint64_t{column_at(position)} << 1 | 1);
      last = position_of_token(column_at(position), 0);
    }
    append_varint(encoded, static_cast<uint64_t>(position - std::exchange(last, position)) << 1);
  }
};

Bytes prefix_of_tokens(const Table& table, const Index& index) {
  Bytes prefix;
  codec::append_key_prefix(prefix, table.id, index.id);
  return prefix;
}

}  // namespace

void append_varint(Bytes& to, uint64_t number) {
  for (; number >= 0x80; number >>= 7) to.push_back(static_cast<char>(number | 0x80));
  to.push_back(static_cast<char>(number));
}

uint64_t take_varint(BytesView& from) {
  uint64_t number = 0;
  for (unsigned shift = 0; !from.empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<uint8_t>(from.front());
    from.remove_prefix(1);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) break;
  }
  return number;
}

Bytes token_prefix(BytesView index_prefix, std::string_view token) {
  Bytes key{index_prefix};
  codec::append_key_part(key, token);
  return key;
}

env::KeySpan tokens_beginning(BytesView index_prefix, std::string_view begin) {
  Bytes start = token_prefix(index_prefix, begin);
  start.pop_back();  // the byte that ends the part
  Bytes end = prefix_end(start);
  return {std::move(start), std::move(end)};
}

Result<uint32_t> read_positions(BytesView value, std::vector<TokenPosition>& to) {
  if (value.empty()) return to.push_back(0), 1;
  thread_local codec::RowReader cells;  // kept for its memory: a search reads an entry for each row
  const auto length = cells.open(value) ? cells.cell(0) : ValueView{};
  const auto places = length && !codec::is_null(*length) ? cells.cell(1) : ValueView{};
  if (!length || !places || !std::holds_alternative<int64_t>(*length) || !std::holds_alternative<codec::BlobView>(*places))
    return fail(Code::bad_data, "an entry of a token index is damaged");
  uint32_t column = 0;
  uint32_t offset = 0;
  for (BytesView rest = std::get<codec::BlobView>(*places).bytes; !rest.empty();) {
    const uint64_t step = take_varint(rest);
    const auto number = static_cast<uint32_t>(step >> 1);
    if (step % 2 == 1) column = number % (1U << 16), offset = 0;
    else to.push_back(position_of_token(column, offset += number));
  }
  return static_cast<uint32_t>(std::get<int64_t>(*length));
}

void append_listed_token(Bytes& list, std::string_view token) {
  append_varint(list, token.size());
  list.append(token);
}

void each_listed_token(BytesView list, const Tokenizer::Take& take) {
  while (!list.empty()) {
    const uint64_t size = take_varint(list);
    const BytesView token = list.substr(0, size);
    take(token.substr(0, token_bytes_max));
    list.remove_prefix(token.size());
  }
}

Result<std::unique_ptr<Tokenizer>> trigram_tokenizer() { return Tokenizer::open(std::array{std::string{"trigram"}}); }

TokenMaker::TokenMaker(const Table& table, const Index& index)
    : prefix_{prefix_of_tokens(table, index)},
      name_{"index " + index.name},
      kind_{index.tokens},
      unindexed_{table.text ? table.text->unindexed : std::vector<uint32_t>{}} {}

Result<std::unique_ptr<TokenMaker>> TokenMaker::open(const Table& table, const Index& index) {
  std::unique_ptr<TokenMaker> maker{new TokenMaker{table, index}};
  if (index.tokens != Tokens::fts5 && index.tokens != Tokens::trigrams && index.tokens != Tokens::word_trigrams) return maker;
  auto tokenizer = table.text ? Tokenizer::open(table.text->tokenizer) : trigram_tokenizer();
  if (!tokenizer) return std::unexpected(tokenizer.error());
  maker->tokenizer_ = *std::move(tokenizer);
  return maker;
}

Result<void> TokenMaker::cut(std::string_view text, const Tokenizer::Take& take) {
  if (kind_ == Tokens::fts5) return tokenizer_->cut(text, take);
  if (kind_ == Tokens::word_trigrams) std::ranges::for_each(tsearch::trigrams_of(text), take);
  if (tokenizer_ != nullptr) return tokenizer_->cut(without_dotted_i(text), take);
  // SQLite's clients may have stored any text. A search that reads such a row reports it.
  if (kind_ == Tokens::networks) {
    take(network_cell(text) + cell_end);
  } else if (kind_ == Tokens::ranges) {
    for (const std::string& cell : cells_of_range(text)) take(cell + cell_end);
  } else if (kind_ == Tokens::elements) {
    std::ranges::for_each(array_tokens(text), take);
  } else if (kind_ != Tokens::lexemes) {
    const JsonTokens tokens = json_tokens(text);
    std::ranges::for_each(tokens.values, take);
    if (kind_ == Tokens::json) std::ranges::for_each(tokens.keys, take);
  } else if (const auto vector = tsearch::Vector::parse(text)) {
    for (const tsearch::Entry& entry : vector->entries()) take(entry.lexeme);
  }
  return {};
}

Result<RowTokens> TokenMaker::entries(std::span<const ValueView> values, BytesView row_parts, bool listed) {
  RowTokens out;
  std::map<std::string, TokenPlaces, std::less<>> found;
  TokenPosition next = 0;
  const Tokenizer::Take take = [&](std::string_view token) {
    auto at = found.lower_bound(token);
    if (at == found.end() || at->first != token) at = found.emplace_hint(at, token, TokenPlaces{});
    if (kind_ == Tokens::fts5) at->second.add(next++);
    ++out.length;
  };
  for (uint32_t column = 0; column < values.size(); ++column) {
    if (codec::is_null(values[column]) || std::ranges::find(unindexed_, column) != unindexed_.end()) continue;
    std::string spare;
    const std::string_view text = text_to_cut(values[column], spare);
    next = position_of_token(column, 0);
    if (listed) each_listed_token(text, take);
    else if (auto done = cut(text, take); !done) return std::unexpected(done.error());
  }
  out.entries.reserve(found.size());
  for (const auto& [token, places] : found) {
    env::KeyValue& entry = out.entries.emplace_back(token_prefix(prefix_, token).append(row_parts), Bytes{});
    if (auto fits = codec::check_key_length(entry.key, name_); !fits) return std::unexpected(fits.error());
    if (kind_ == Tokens::fts5)
      entry.value = codec::encode_row(0, std::array{ValueView{int64_t{out.length}}, ValueView{codec::BlobView{places.encoded}}});
  }
  return out;
}

}  // namespace ddb::sql
