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
  uint32_t oid;                 // in pg_ts_config
  bool stems = true;            // it drops the stop words of the language with its name, and reduces other words to their stems
  bool has_own_script = false;  // words of ASCII letters are taken for English

  std::string text() const { return std::string{name}; }
};
inline constexpr std::array configs{Config{"simple", 3748, false},
                                    Config{"arabic", 13'152},
                                    Config{"armenian", 13'154},
                                    Config{"basque", 13'156},
                                    Config{"catalan", 13'158},
                                    Config{"danish", 13'160},
                                    Config{"dutch", 13'162},
                                    Config{"english", 13'164},
                                    Config{"finnish", 13'166},
                                    Config{"french", 13'168},
                                    Config{"german", 13'170},
                                    Config{"greek", 13'172},
                                    Config{"hindi", 13'174, true, true},
                                    Config{"hungarian", 13'176},
                                    Config{"indonesian", 13'178},
                                    Config{"irish", 13'180},
                                    Config{"italian", 13'182},
                                    Config{"lithuanian", 13'184},
                                    Config{"nepali", 13'186},
                                    Config{"norwegian", 13'188},
                                    Config{"portuguese", 13'190},
                                    Config{"romanian", 13'192},
                                    Config{"russian", 13'194, true, true},
                                    Config{"serbian", 13'196},
                                    Config{"spanish", 13'198},
                                    Config{"swedish", 13'200},
                                    Config{"tamil", 13'202},
                                    Config{"turkish", 13'204},
                                    Config{"yiddish", 13'206}};

/// By a name as a regconfig is written, which may be quoted or have pg_catalog before it, or by its oid. Errors: not_found.
Result<Config> config_named(std::string_view name);

/// What the dictionary of a configuration makes of one word; empty: it is a stop word.
Result<std::string> lexeme_of(const Config& config, std::string_view word);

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
