#include "sql/text/postings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr uint32_t postings_page_min = 64;
constexpr uint32_t postings_growth = 4;
constexpr uint32_t entries_worth_a_request = 64;

}  // namespace

Result<void> SearchMemory::take(size_t bytes) {
  bytes_ += bytes;
  if (bytes_ <= bytes_max) return {};
  return fail(Code::too_long, fmt::format("a search takes more than {} MB of memory", bytes_max >> 20),
              "use a longer prefix, or words that fewer rows have");
}

Result<void> each_page(Reader& reader, env::KeySpan span, const std::function<Result<void>(std::vector<env::KeyValue>&)>& take) {
  for (std::optional<env::KeySpan> rest = std::move(span); rest;) {
    auto page = reader.scan({.span = *std::move(rest), .reverse = false, .rows_max = 4096, .ahead = 1});
    if (!page) return std::unexpected(page.error());
    rest = std::move(page->rest);
    if (auto taken = take(page->rows); !taken) {
      if (rest) reader.leave(*rest);
      return taken;
    }
  }
  return {};
}

Postings::Postings(const TokenIndex& index, const QueryTerm& term, uint32_t page_entries_max, SearchMemory& memory)
    : index_{index},
      memory_{memory},
      is_prefix_{term.prefix},
      page_entries_max_{std::max(page_entries_max, postings_page_min)},
      rest_{term.prefix ? tokens_beginning(index.prefix, term.token) : span_of_prefix(token_prefix(index.prefix, term.token))},
      token_bytes_{term.prefix ? 0 : rest_->start.size()},
      page_entries_{postings_page_min} {}

Postings::~Postings() {
  if (rest_ && reads_ahead_) index_.reader.leave(*rest_);
}

Result<void> Postings::read_first_pages(std::span<Postings* const> all, BytesView row_parts) {
  Reader& reader = all.front()->index_.reader;
  env::BatchRequest request{.spans = {}, .rows_max = postings_page_min};
  std::vector<Postings*> asked;
  for (Postings* const one : all) {
    if (one->is_prefix_ || !one->rest_ || !one->page_.empty() || asked.size() == env::batch_spans_max) continue;
    env::KeySpan span{one->rest_->start + Bytes{row_parts}, one->rest_->end};
    if (span.start.size() > env::user_key_bytes_max) continue;
    request.spans.push_back(std::move(span));
    asked.push_back(one);
  }
  if (asked.empty() || reader.locks_scans()) return {};
  auto batch = reader.read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  auto next = std::make_move_iterator(batch->rows.begin());
  for (size_t i = 0; i < asked.size(); next += batch->spans[i++].rows) {
    if (!batch->spans[i].is_read) continue;  // seek() will read it, and wait for its locks
    env::ScanPage page;
    page.rows.assign(next, next + batch->spans[i].rows);
    page.rest = std::move(batch->spans[i].rest);
    if (auto covered = env::covered(request.spans[i], false, page.rest); !env::is_empty(covered))
      reader.note_read(std::move(covered));
    reader.add_own_writes({.span = request.spans[i], .reverse = false, .rows_max = postings_page_min}, page);
    asked[i]->page_ = std::move(page.rows);
    asked[i]->rest_ = std::move(page.rest);
  }
  return {};
}

Result<bool> Postings::seek(BytesView row_parts) {
  if (at_ < page_.size() && row() >= row_parts) return true;
  while (page_.empty() || row_at(page_.size() - 1) < row_parts) {
    if (!rest_) return at_ = page_.size(), false;
    if (auto read = is_prefix_ ? read_prefix() : read_page(row_parts); !read) return std::unexpected(read.error());
  }
  ++stops_;
  if (row() >= row_parts || row_at(++at_) >= row_parts) return true;
  const auto parts = [&](const env::KeyValue& entry) { return BytesView{entry.key}.substr(token_bytes_); };
  at_ = std::ranges::lower_bound(page_.begin() + static_cast<ptrdiff_t>(at_), page_.end(), row_parts, {}, parts) - page_.begin();
  return true;
}

/// Pages grow while they save requests, and shrink where a rarer term leads from one far row to the next.
Result<void> Postings::read_page(BytesView from) {
  if (stops_ * entries_worth_a_request > page_entries_)
    page_entries_ = std::min(page_entries_ * postings_growth, page_entries_max_);
  else page_entries_ = std::max(page_entries_ / postings_growth, postings_page_min);
  const bool in_order = !page_.empty() && stops_ == page_.size();
  Bytes start = Bytes{page_.empty() ? rest_->start : page_.back().key, 0, token_bytes_}.append(from);
  if (start > rest_->start && !in_order) {
    if (reads_ahead_) index_.reader.leave(*rest_);
    rest_->start = std::move(start);
  }
  reads_ahead_ = in_order && page_entries_ == page_entries_max_;
  auto page = index_.reader.scan(
      {.span = *std::exchange(rest_, {}), .reverse = false, .rows_max = page_entries_, .ahead = reads_ahead_ ? 2U : 0U});
  if (!page) return std::unexpected(page.error());
  page_ = std::move(page->rows);
  rest_ = std::move(page->rest);
  at_ = stops_ = 0;
  return {};
}

/// Its entries are in the order of their tokens, so all are read before the first row is known.
Result<void> Postings::read_prefix() {
  const auto read = each_page(index_.reader, *std::exchange(rest_, {}), [&](std::vector<env::KeyValue>& entries) {
    size_t bytes = 0;
    for (env::KeyValue& entry : entries) {
      BytesView parts = BytesView{entry.key}.substr(index_.prefix.size());
      codec::skip_key_part(parts);
      bytes += 2 * sizeof entry + parts.size() + entry.value.size();
      page_.push_back({Bytes{parts}, std::move(entry.value)});
    }
    return memory_.take(bytes);
  });
  std::ranges::sort(page_, {}, &env::KeyValue::key);
  return read;
}

Result<uint32_t> Postings::positions(std::vector<TokenPosition>& to) const {
  to.clear();
  auto length = read_positions(page_[at_].value, to);
  if (!is_prefix_) return length;
  for (size_t i = at_ + 1; length && i < page_.size() && row_at(i) == row(); ++i) length = read_positions(page_[i].value, to);
  std::ranges::sort(to);
  return length;
}

}  // namespace ddb::sql
