// ts_headline(): the part of a document that fits a query best, with the query's words marked (PostgreSQL 15 documentation, section 12.3.4).
#pragma once

#include <string>
#include <string_view>

#include "sql/tsearch/query.hpp"

namespace ddb::sql::tsearch {

struct HeadlineOptions {
  int max_words = 35;
  int min_words = 15;
  int short_word = 3;     // words of at most so many bytes are dropped at the ends
  int max_fragments = 0;  // zero: one stretch, chosen in another way
  bool highlight_all = false;
  std::string start_sel = "<b>";
  std::string stop_sel = "</b>";
  std::string fragment_delimiter = " ... ";

  /// MaxWords=10, StartSel='<em>'
  static Result<HeadlineOptions> parse(std::string_view text);
};

/// The document's text is not escaped, as in PostgreSQL. Errors: too_long, above two million words and blanks, or 64 MB of result.
Result<std::string> headline(const Config& config, std::string_view document, const Query& query, const HeadlineOptions& options);

}  // namespace ddb::sql::tsearch
