// PostgreSQL's text search: documents, queries, options and binary values. A line break separates a document from a query.
#include "fuzz/fuzz.hpp"
#include "pg/type/search.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "sql/tsearch/headline.hpp"
#include "sql/tsearch/match.hpp"
#include "sql/tsearch/rank.hpp"
#include "sql/tsearch/trigrams.hpp"

using namespace ddb;
using namespace ddb::sql::tsearch;

namespace {

/// A value's text is read as the same value, and so are its bytes.
void check_stored(const std::string& text, uint32_t type) {
  if (!pg::check_utf8(text)) return;
  DDB_ASSERT(pg::search_text(text, type).value_or("?") == text);
  DDB_ASSERT(pg::search_text_of_bytes(pg::search_bytes(text, type).value_or(""), type).value_or("?") == text);
}

void check_pieces(std::string_view document) {
  std::string whole;
  const auto all = cut(document, [&](const Piece& piece) {
    if (!piece.has_parts()) whole += piece.text;
    return Result<void>{};
  });
  DDB_ASSERT(!all || whole == document);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input = fuzz::view(data, size);
  const std::string_view document = input.substr(0, input.find('\n')), asked = input.substr(document.size());
  const Config& english = configs.back();
  check_pieces(document);
  (void)shown_trigrams(document);
  for (const uint32_t type : {pg::oid::tsvector, pg::oid::tsquery})
    if (const auto text = pg::search_text_of_bytes(input, type)) check_stored(*text, type);
  const Vector vector = Vector::parse(document).value_or(Vector::of_document(english, document).value_or(Vector{}));
  check_stored(vector.text(), pg::oid::tsvector);
  const auto options = HeadlineOptions::parse(document).value_or(
      HeadlineOptions{.max_words = 3, .min_words = 1, .max_fragments = static_cast<int>(size % 3)});
  for (const auto& query : {Query::parse(asked), Query::of_operators(english, asked), Query::of_web_search(english, asked)}) {
    if (!query) continue;
    check_stored(query->text(), pg::oid::tsquery);
    DDB_ASSERT(query->nodes.empty() || matches(*query, vector) != matches(query->negated().value_or(Query{}), vector));
    DDB_ASSERT(rank(vector, *query, {}).value_or(0) >= 0);
    DDB_ASSERT(cover_density(vector, *query, {}).value_or(0) >= 0);
    (void)headline(english, document, *query, options);
  }
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  const Bytes document = "The fat-cats ate 1.5e3 <b x='y'>rats</b> &amp; a@b.com at http://b.com:80/x ../é/y.z";
  return {document + "\nfat <-> (cat:* | !rat) & the <2> ate", "'a':1A,2 b:3 'c''d'\na:A <2> b | !'c''d'",
          "MaxWords=4, MinWords=2, StartSel='<', StopSel=\">\"\n\"maxwords 4\" or -minwords",
          pg::search_bytes("a:1A,2 b", pg::oid::tsvector).value_or(""),
          pg::search_bytes("!a:* & b <2> c", pg::oid::tsquery).value_or("")};
}
