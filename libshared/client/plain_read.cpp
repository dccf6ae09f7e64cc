#include "client/plain_read.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "batch/selector.hpp"
#include "proto/pushdown.hpp"
#include "txn/calls.hpp"

namespace ddb::client {

namespace {

/// A scan that asks for one matching row would otherwise make a round trip for each row that it drops.
constexpr uint32_t plain_page_rows_min = 1024;

/// Applies a selection to the pages of a plain reply, in their order. It takes one row at a time, and so avoids the kernels.
class PageSelector {
 public:
  PageSelector(const proto::ReadRequest& read, batch::Selector selector, proto::ReadReply& reply)
      : read_{read},
        selector_{std::move(selector)},
        reply_{reply},
        rows_{std::exchange(reply.rows, {})},
        followed_{std::exchange(reply.followed, {})} {}

  /// Takes the next `page.rows` plain rows, which are those of `span`, and corrects `page` to what it has added to the reply.
  Result<void> select(const env::KeySpan& span, env::SpanResult& page) {
    if (page.rows > rows_.size() - next_) return std::unexpected(txn::bad_reply());
    const size_t first = reply_.rows.size();
    const size_t end = next_ + page.rows;
    for (size_t i = std::exchange(next_, end); i < end; ++i) {
      if (reply_.rows.size() - first + selector_.gathered() >= read_.rows_max) {
        page.rest = read_.reverse ? env::KeySpan{span.start, rows_[i].key + '\0'} : env::KeySpan{rows_[i].key, span.end};
        break;
      }
      if (auto taken = take(i); !taken) return taken;
    }
    for (env::KeyValue& row : selector_.take_gathered()) reply_.rows.push_back(std::move(row));
    if (read_.follow) reply_.followed.resize(reply_.rows.size());
    const auto selected = static_cast<uint32_t>(reply_.rows.size() - first);
    reply_.skipped += std::exchange(page.rows, selected) - selected;
    return {};
  }

 private:
  Result<void> take(size_t i) {
    const auto wanted = selector_.take(rows_[i].key, rows_[i].value);
    if (!wanted) return std::unexpected(wanted.error());
    if (!*wanted) return {};
    reply_.rows.push_back({rows_[i].key, Bytes{**wanted}});
    if (i < followed_.size()) reply_.followed.push_back(std::move(followed_[i]));
    return {};
  }

  const proto::ReadRequest& read_;
  batch::Selector selector_;
  proto::ReadReply& reply_;
  const std::vector<env::KeyValue> rows_;
  std::vector<std::optional<Bytes>> followed_;
  size_t next_ = 0;  // in `rows_`
};

}  // namespace

proto::ReadRequest plain_read(const proto::ReadRequest& read) {
  proto::ReadRequest plain = read;
  plain.select.clear();
  if (plain.follow) plain.follow->select.clear();
  if (proto::pushdown_of(read) == proto::Pushdown::program) {
    plain.rows_max = 1;  // only the reply's timestamp is of use
  } else if (read.scan) {
    const auto selector = batch::Selector::open(read.select);
    if (selector && !selector->only_projects()) plain.rows_max = std::max(read.rows_max, plain_page_rows_min);
  }
  return plain;
}

Result<void> apply_pushdown(const proto::ReadRequest& read, proto::ReadReply& reply) {
  if (proto::pushdown_of(read) == proto::Pushdown::program) {
    // The kernels that may have killed the node would kill this process too.
    reply.rows = {{"pushdown is suspended after the loss of a node", {}}};
    reply.lease.reset();
    return {};
  }
  if (read.select.empty() || (!read.scan && read.spans.empty())) return {};
  auto selector = batch::Selector::open(read.select);
  if (!selector) return std::unexpected(std::move(selector.error()));
  env::SpanResult page{.is_read = true, .rows = static_cast<uint32_t>(reply.rows.size()), .rest = reply.rest};
  PageSelector pages{read, *std::move(selector), reply};
  for (size_t i = 0; i < std::min(read.spans.size(), reply.spans.size()); ++i)
    if (auto selected = pages.select(read.spans[i], reply.spans[i]); !selected) return selected;
  if (!read.scan) return {};
  if (auto selected = pages.select(*read.scan, page); !selected) return selected;
  if (page.rest != reply.rest) reply.index.reset();  // F15: it was given for the shorter rest
  reply.rest = std::move(page.rest);
  return {};
}

}  // namespace ddb::client
