#include "sql/tsearch/config.hpp"

#include <libstemmer.h>

#include <algorithm>
#include <bit>
#include <map>
#include <memory>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/letters.hpp"
#include "sql/tsearch/on_demand.hpp"
#include "sql/tsearch/stop_words.hpp"

namespace ddb::sql::tsearch {

namespace {

struct StemmerDeleter {
  void operator()(sb_stemmer* stemmer) const { DDB_STEMMER(sb_stemmer_delete)(stemmer); }
};

/// Of a word in lower case. `language` is the name of one of the configs.
Result<std::string> stem_of(std::string_view language, std::string word) {
  constexpr size_t stemmed_bytes_max = 1000;  // longer ones are not words of the language
  if (is_stop_word(language, word)) return std::string{};
  if (word.size() > stemmed_bytes_max) return word;
  thread_local std::map<std::string_view, std::unique_ptr<sb_stemmer, StemmerDeleter>> stemmers;
  auto& stemmer = stemmers[language];
  if (!stemmer) stemmer.reset(DDB_STEMMER(sb_stemmer_new)(std::string{language}.c_str(), "UTF_8"));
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
  return std::unexpected(
      Error{Code::not_found, "text search configuration \"" + bare + "\" does not exist", "pg_ts_config lists them"}.with(
          SqlState::undefined_object));
}

Result<std::string> lexeme_of(const Config& config, std::string_view word) {
  return config.stems ? stem_of(config.name, lower_case(word)) : lower_case(word);
}

Result<void> read_words(const Config& config, std::string_view text, const std::function<Result<void>(Word&)>& take) {
  uint16_t position = 0;
  return cut(text, [&](const Piece& piece) -> Result<void> {
    spend(piece.text.size());
    if (piece.text.size() > lexeme_bytes_max) return {};
    const bool searched = is_searched(piece.kind);
    if (searched && position < position_max) ++position;
    Word word{piece, searched ? lower_case(piece.text) : std::string{}, position};
    if (config.stems && (piece.kind == PieceKind::word || piece.kind == PieceKind::compound)) {
      const bool english = config.has_own_script && std::ranges::all_of(piece.text, [](char c) { return (c & 0x80) == 0; });
      auto stem = stem_of(english ? "english" : config.name, std::move(word.lexeme));
      if (!stem) return std::unexpected(stem.error());
      word.lexeme = *std::move(stem);
    }
    if (word.lexeme.size() > lexeme_bytes_max) word.lexeme.clear();  // some letters take more bytes in lower case
    return take(word);
  });
}

}  // namespace ddb::sql::tsearch
