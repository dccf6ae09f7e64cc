// The trigrams of PostgreSQL's extension pg_trgm (PostgreSQL 15 documentation, appendix F.35).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql::tsearch {

/// Three characters in a row of each word in lower case, with two spaces before it and one behind. Ascending, each once.
std::vector<std::string> trigrams_of(std::string_view text);

/// The share of their trigrams that both have, from 0 to 1.
float similarity(std::string_view a, std::string_view b);

/// The greatest similarity between `wanted` and a run of the trigrams of `text`. With `whole_words` the run has only such.
float word_similarity(std::string_view wanted, std::string_view text, bool whole_words);

/// PostgreSQL's variant of CRC-32, which applies the table from the top bit.
uint32_t legacy_checksum(std::string_view bytes);

/// As show_trgm() lists them: those with other than ASCII letters as a hash, such as 0x1f3a9c.
std::vector<std::string> shown_trigrams(std::string_view text);

}  // namespace ddb::sql::tsearch
