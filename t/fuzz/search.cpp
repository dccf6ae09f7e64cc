// Full-text queries, patterns, and what token indexes store.
#include "fuzz/example.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/row/token_entries.hpp"
#include "sql/text/candidates.hpp"
#include "sql/text/scratch_table.hpp"

using namespace ddb;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const sql::TextDefinition table = *sql::parse_text_definition("CREATE VIRTUAL TABLE t USING fts5(a, b)");
  static const auto words = *sql::Tokenizer::open(table.options.tokenizer);
  static const auto trigrams = *sql::trigram_tokenizer();
  static const auto fts5 = *sql::ScratchTable::open(table);
  const std::string text{fuzz::view(data, size)};

  // What FTS5 takes for a query is one. Its special queries are not.
  const auto query = sql::parse_text_query(text, table.columns, *words);
  const bool special = text.starts_with('*');
  DDB_ASSERT(query || query.error().code == Code::too_long || special || !fts5->check_query(text));
  (void)fts5->weights_of(text);
  (void)sql::parse_text_definition(text);
  (void)sql::candidates_of_like(text, *trigrams);
  (void)sql::candidates_of_glob(text, *trigrams);
  (void)sql::candidates_of_tsquery(text);
  std::vector<sql::TokenPosition> positions;
  (void)sql::read_positions(text, positions);
  sql::each_listed_token(text, [](std::string_view token) { DDB_ASSERT(token.size() <= sql::token_bytes_max); });
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {"- {a b} : (NEAR(\"x y\" z* + w, 3) OR ^first) NOT b:\"it\"\"s\" AND é",
          "'a':*AB & !( 'it''s' | 'b\\\\' ) <2> 'c'",
          "%lamp_sh\\%de*[]a-z]?ёлка",
          "bm25(10.0, -5, 'x', NULL)",
          "CREATE VIRTUAL TABLE main.t USING fts5(a UNINDEXED, tokenize = \"porter 'unicode61' 'it''s'\", content = '')",
          Bytes{"\x93\x00\x05\xc4\x03\x02\x03\x04", 8}};
}
