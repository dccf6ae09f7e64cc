#include "sql/read/totals_scan.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "codec/selected_cells.hpp"
#include "env/span.hpp"

namespace ddb::sql {

namespace {

constexpr uint32_t totals_page = 4096;  // groups
constexpr uint32_t totals_ahead = 16;   // pages, of a few hundred bytes mostly

/// Adds up the beginning of all pieces by one batch, and leaves in `pieces` what is still to be read.
Result<void> add_first_pages(Reader& reader, std::vector<KeyPiece>& pieces, TotalsRead& totals) {
  env::BatchRequest request{.spans = {}, .rows_max = totals_page, .select = totals.select};
  std::ranges::transform(pieces, std::back_inserter(request.spans), &KeyPiece::span);
  if (std::ranges::any_of(request.spans, env::is_point)) return {};
  const auto batch = reader.read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  // Totals are merged in key order, so everything after the first incomplete piece is read again.
  const env::Cells cells = codec::cells_of_selection(totals.select);
  auto piece = pieces.begin();
  auto answer = batch->rows.begin();
  for (const env::SpanResult& result : batch->spans) {
    if (!result.is_read) break;
    reader.note_read(env::with_cells(piece->span(), cells));
    for (const auto end = answer + result.rows; answer != end; ++answer)
      if (auto merged = totals.groups.merge(*answer); !merged) return merged;
    if (result.rest) {
      piece->start = result.rest->start;
      break;
    }
    ++piece;
  }
  totals.declined = totals.is_too_large();
  pieces.erase(pieces.begin(), totals.declined ? pieces.end() : piece);
  return {};
}

}  // namespace

Result<void> TotalsScan::start(const CursorSource& source, std::vector<KeyPiece> pieces) {
  TotalsRead& totals = *source.context().totals;
  if (source.plan().path.kind == KeyPath::Kind::column && !pieces.empty()) pieces = source.all_rows();
  totals.declined |= std::exchange(totals.asked, true) || !source.can_be_added_up(pieces);
  if (totals.declined || !source.tell(pieces, true)) pieces.clear();
  if (pieces.size() > 1 && source.context().mechanisms.has(Mechanism::batch_lookups))
    if (auto added = add_first_pages(source.reader(), pieces, totals); !added) return added;
  std::ranges::reverse(pieces);
  pieces_ = std::move(pieces);
  is_open_ = true;
  return add_page(source);
}

Result<void> TotalsScan::add_page(const CursorSource& source) {
  if (at_end()) return {};
  if (!rest_) {
    auto [start, end] = std::move(pieces_.back());
    pieces_.pop_back();
    rest_ = end.empty() ? env::point_span(start) : env::KeySpan{std::move(start), std::move(end)};
  }
  TotalsRead& totals = *source.context().totals;
  auto page = source.reader().scan({.span = *std::exchange(rest_, {}),
                                    .reverse = false,
                                    .rows_max = totals_page,
                                    .ahead = totals_ahead,
                                    .select = totals.select});
  if (!page) return std::unexpected(page.error());
  rest_ = std::move(page->rest);
  for (const auto& answer : page->rows)
    if (auto merged = totals.groups.merge(answer); !merged) return merged;
  totals.declined = totals.is_too_large();
  if (totals.declined) leave_pieces(source);
  return {};
}

void TotalsScan::close(const CursorSource& source) {
  leave_pieces(source);
  is_open_ = false;
}

void TotalsScan::leave_pieces(const CursorSource& source) {
  pieces_.clear();
  if (rest_ && source.context().reader != nullptr) source.reader().leave(*rest_);
  rest_.reset();
}

}  // namespace ddb::sql
