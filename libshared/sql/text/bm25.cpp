#include "sql/text/bm25.hpp"

#include <cmath>
#include <utility>

#include "sql/row/spans.hpp"
#include "sql/text/totals.hpp"

namespace ddb::sql {

namespace {

constexpr double bm25_k1 = 1.2;
constexpr double bm25_b = 0.75;
constexpr double idf_min = 1e-6;  // of a phrase that half of all rows have, or more

Result<int64_t> rows_of_phrase(const TokenIndex& index, const TextQuery& query) {
  const QueryPhrase& phrase = query.phrases.front();
  if (phrase.terms.size() == 1 && !phrase.terms.front().prefix && !phrase.first && !query.columns) {
    const Bytes prefix = token_prefix(index.prefix, phrase.terms.front().token);
    if (!index.reader.has_own(span_of_prefix(prefix))) return index.reader.count_stored(span_of_prefix(prefix));
  }
  SearchMemory memory;
  Matcher matcher{index, query, memory};
  int64_t count = 0;
  auto found = matcher.seek({});
  for (; found && *found; found = matcher.next()) ++count;
  return found ? Result<int64_t>{count} : std::unexpected(found.error());
}

}  // namespace

Result<Bm25> Bm25::of(const TokenIndex& index, const TextQuery& query, std::optional<int64_t> matches) {
  const auto totals = read_totals(index);
  if (!totals) return std::unexpected(totals.error());
  Bm25 out;
  out.average_length_ = static_cast<double>(totals->tokens) / static_cast<double>(totals->rows);
  for (const TextQuery& phrase : phrases_of(query)) {
    const auto rows = matches && query.phrases.size() == 1 ? Result<int64_t>{*matches} : rows_of_phrase(index, phrase);
    if (!rows) return std::unexpected(rows.error());
    const double idf = std::log((static_cast<double>(totals->rows - *rows) + 0.5) / (static_cast<double>(*rows) + 0.5));
    out.idf_.push_back(idf > 0 ? idf : idf_min);
  }
  return out;
}

double Bm25::rank(const Occurrences& row, std::span<const double> weights) const {
  const double saturation = bm25_k1 * (1 - bm25_b + bm25_b * row.length / average_length_);
  double score = 0;
  double frequency = 0;
  for (BytesView counts = row.counts; !counts.empty();) {
    const uint64_t phrase = take_varint(counts);
    const uint64_t column = take_varint(counts);
    frequency += (column < weights.size() ? weights[column] : 1.0) * static_cast<double>(take_varint(counts));
    if (BytesView next = counts; !next.empty() && take_varint(next) == phrase) continue;
    score += idf_[phrase] * (frequency * (bm25_k1 + 1) / (frequency + saturation));
    frequency = 0;
  }
  return -score;
}

}  // namespace ddb::sql
