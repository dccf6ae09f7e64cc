// Text search configurations: which lexeme a piece of text becomes (PostgreSQL 15 documentation, sections 12.6 and 12.7).
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/tsearch/pieces.hpp"

namespace ddb::sql::tsearch {

struct Config {
  std::string_view name;
  uint32_t oid;  // in pg_ts_config
  bool stems;    // it drops English stop words, and reduces other words to their stems

  std::string text() const { return std::string{name}; }
};
inline constexpr std::array configs{Config{"simple", 3748, false}, Config{"english", 13'164, true}};

/// By a name as a regconfig is written, which may be quoted or have pg_catalog before it, or by its oid. Errors: not_found.
Result<Config> config_named(std::string_view name);

constexpr size_t lexeme_bytes_max = 2046;
constexpr uint16_t position_max = 16'383;  // all later words have it, too

struct Word {
  Piece piece;
  std::string lexeme;  // empty: the piece is a stop word, or is not searched for
  uint16_t position;   // from 1; stop words count
};

/// Calls `take` with each piece of the text in order, until it returns an error. Pieces of more than lexeme_bytes_max are left out.
Result<void> read_words(const Config& config, std::string_view text, const std::function<Result<void>(Word&)>& take);

}  // namespace ddb::sql::tsearch
