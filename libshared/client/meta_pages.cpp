#include "client/meta_pages.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

namespace ddb::client {

namespace {

/// Both arguments and the result are sorted by key.
std::vector<env::MetaEntry> with_events(std::vector<env::MetaEntry> entries, std::vector<env::MetaEvent> events) {
  std::vector<env::MetaEntry> merged;
  auto next = entries.begin();
  for (env::MetaEvent& event : events) {
    while (next != entries.end() && next->key < event.entry.key) merged.push_back(std::move(*next++));
    if (next != entries.end() && next->key == event.entry.key) ++next;
    if (!event.deleted) merged.push_back(std::move(event.entry));
  }
  std::move(next, entries.end(), std::back_inserter(merged));
  return merged;
}

class PagedRange : public std::enable_shared_from_this<PagedRange> {
 public:
  PagedRange(AskOracle ask, env::MetaSpan span, Done<env::MetaRange> done)
      : ask_{std::move(ask)}, span_{std::move(span)}, done_{std::move(done)} {}

  void start() { read_from(span_.key); }

 private:
  void read_from(const Bytes& key) {
    ask_(proto::MetaRangeRequest{key, span_.end, !span_.end.empty()}, std::bind_front(&PagedRange::take, shared_from_this()));
  }

  void take(Result<proto::OracleReply> reply) {
    if (!reply) return done_(std::unexpected(reply.error()));
    auto* const page = std::get_if<proto::MetaPage>(&*reply);
    auto* const part = page != nullptr ? &page->range : std::get_if<env::MetaRange>(&*reply);
    if (part == nullptr) return done_(fail(Code::bad_data, "the oracle's reply is not of the kind asked for"));
    if (!range_.revision) range_.revision = part->revision;
    std::ranges::move(part->entries, std::back_inserter(range_.entries));
    if (page != nullptr) return read_from(page->next);
    if (part->revision == range_.revision) return done_(std::move(range_));
    read_changes_in_pages(ask_, {{span_}, range_.revision, part->revision},
                          std::bind_front(&PagedRange::finish, shared_from_this()));
  }

  void finish(Result<env::MetaChanges> changes) {
    if (!changes && changes.error().code == Code::too_old)
      return done_(fail(Code::try_again, "the metadata have changed too much while they were read", "try again"));
    if (!changes) return done_(std::unexpected(changes.error()));
    done_(env::MetaRange{changes->revision, with_events(std::move(range_.entries), std::move(changes->events))});
  }

  const AskOracle ask_;
  const env::MetaSpan span_;
  Done<env::MetaRange> done_;
  env::MetaRange range_;  // with the revision of the first page
};

class PagedChanges : public std::enable_shared_from_this<PagedChanges> {
 public:
  PagedChanges(AskOracle ask, env::MetaChangesQuery query, Done<env::MetaChanges> done)
      : ask_{std::move(ask)}, rest_{std::move(query)}, done_{std::move(done)} {}

  /// The key is for an oracle that ignores the query: any short one will do.
  void read_next() {
    ask_(proto::MetaRangeRequest{proto::level_key, {}, false, rest_}, std::bind_front(&PagedChanges::take, shared_from_this()));
  }

 private:
  void take(Result<proto::OracleReply> reply) {
    if (!reply) return done_(std::unexpected(reply.error()));
    auto* const page = std::get_if<proto::MetaChangesPage>(&*reply);
    if (page == nullptr) return done_(fail(Code::too_old, "the oracle runs a release that cannot tell changes"));  // UP4
    for (env::MetaEvent& event : std::exchange(page->changes.events, {})) {
      env::MetaEvent& slot = last_[event.entry.key];
      slot = std::move(event);
    }
    rest_.since = page->changes.revision;
    rest_.through = page->through;
    if (rest_.since < rest_.through) return read_next();
    for (auto& [key, event] : last_) page->changes.events.push_back(std::move(event));
    done_(std::move(page->changes));
  }

  const AskOracle ask_;
  env::MetaChangesQuery rest_;
  Done<env::MetaChanges> done_;
  std::map<Bytes, env::MetaEvent> last_;
};

}  // namespace

void read_in_pages(AskOracle ask, env::MetaSpan span, Done<env::MetaRange> done) {
  std::make_shared<PagedRange>(std::move(ask), std::move(span), std::move(done))->start();
}

void read_changes_in_pages(AskOracle ask, env::MetaChangesQuery query, Done<env::MetaChanges> done) {
  std::make_shared<PagedChanges>(std::move(ask), std::move(query), std::move(done))->read_next();
}

std::vector<proto::MetaTxnRequest> cut_into_pages(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  constexpr size_t item_bytes_min = proto::meta_page_bytes / env::meta_txn_ops_max;  // bounds the number of items too
  std::vector<proto::MetaTxnRequest> pages;
  size_t used = 0;
  const auto page_for = [&](const auto& item) -> proto::MetaTxnRequest& {
    const size_t bytes = std::max(env::txn_bytes(item), item_bytes_min);
    if (pages.empty() || used + bytes > proto::meta_page_bytes) {
      pages.emplace_back();
      used = 0;
    }
    used += bytes;
    return pages.back();
  };
  for (env::MetaCompare& compare : compares) page_for(compare).compares.push_back(std::move(compare));
  for (env::MetaOp& op : ops) page_for(op).ops.push_back(std::move(op));
  return pages;
}

}  // namespace ddb::client
