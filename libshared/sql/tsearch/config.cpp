#include "sql/tsearch/config.hpp"

#include <libstemmer.h>

#include <algorithm>
#include <bit>
#include <memory>

#include "sql/tsearch/letters.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::sql::tsearch {

namespace {

/// The Snowball project's English stop words, as far as PostgreSQL uses them.
constexpr auto stop_words = std::to_array<std::string_view>(
    {"a",         "about",   "above",  "after",   "again",    "against",   "all",    "am",         "an",     "and",     "any",
     "are",       "as",      "at",     "be",      "because",  "been",      "before", "being",      "below",  "between", "both",
     "but",       "by",      "can",    "did",     "do",       "does",      "doing",  "don",        "down",   "during",  "each",
     "few",       "for",     "from",   "further", "had",      "has",       "have",   "having",     "he",     "her",     "here",
     "hers",      "herself", "him",    "himself", "his",      "how",       "i",      "if",         "in",     "into",    "is",
     "it",        "its",     "itself", "just",    "me",       "more",      "most",   "my",         "myself", "no",      "nor",
     "not",       "now",     "of",     "off",     "on",       "once",      "only",   "or",         "other",  "our",     "ours",
     "ourselves", "out",     "over",   "own",     "s",        "same",      "she",    "should",     "so",     "some",    "such",
     "t",         "than",    "that",   "the",     "their",    "theirs",    "them",   "themselves", "then",   "there",   "these",
     "they",      "this",    "those",  "through", "to",       "too",       "under",  "until",      "up",     "very",    "was",
     "we",        "were",    "what",   "when",    "where",    "which",     "while",  "who",        "whom",   "why",     "will",
     "with",      "you",     "your",   "yours",   "yourself", "yourselves"});
static_assert(std::ranges::is_sorted(stop_words));

/// Of a word in lower case.
Result<std::string> english_stem(std::string word) {
  constexpr size_t stemmed_bytes_max = 1000;  // longer ones are not words of the language
  if (std::ranges::binary_search(stop_words, word)) return std::string{};
  if (word.size() > stemmed_bytes_max) return word;
  thread_local const std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer{DDB_STEMMER(sb_stemmer_new)("english", "UTF_8"),
                                                                                DDB_STEMMER(sb_stemmer_delete)};
  const sb_symbol* const stem = stemmer
                                    ? DDB_STEMMER(sb_stemmer_stem)(stemmer.get(), std::bit_cast<const sb_symbol*>(word.data()),
                                                                   static_cast<int>(word.size()))
                                    : nullptr;
  if (stem == nullptr) return fail(Code::internal, "out of memory in the stemmer");
  return std::string{stem, stem + DDB_STEMMER(sb_stemmer_length)(stemmer.get())};
}

bool is_searched(PieceKind kind) {
  return kind != PieceKind::blank && kind != PieceKind::tag && kind != PieceKind::entity && kind != PieceKind::protocol;
}

}  // namespace

Result<Config> config_named(std::string_view name) {
  constexpr std::string_view schema = "pg_catalog.";
  std::string bare = name.contains('"') ? std::string{name} : lower_case(name);
  std::erase(bare, '"');
  if (bare.starts_with(schema)) bare.erase(0, schema.size());
  for (const Config& config : configs)
    if (bare == config.name || name == std::to_string(config.oid)) return config;
  return fail(Code::not_found, "text search configuration \"" + bare + "\" does not exist", "ddb has simple and english");
}

Result<void> read_words(const Config& config, std::string_view text, const std::function<Result<void>(Word&)>& take) {
  uint16_t position = 0;
  return cut(text, [&](const Piece& piece) -> Result<void> {
    if (piece.text.size() > lexeme_bytes_max) return {};
    const bool searched = is_searched(piece.kind);
    if (searched && position < position_max) ++position;
    Word word{piece, searched ? lower_case(piece.text) : std::string{}, position};
    if (config.stems && (piece.kind == PieceKind::word || piece.kind == PieceKind::compound)) {
      auto stem = english_stem(std::move(word.lexeme));
      if (!stem) return std::unexpected(stem.error());
      word.lexeme = *std::move(stem);
    }
    if (word.lexeme.size() > lexeme_bytes_max) word.lexeme.clear();  // some letters take more bytes in lower case
    return take(word);
  });
}

}  // namespace ddb::sql::tsearch
