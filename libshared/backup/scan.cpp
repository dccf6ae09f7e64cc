#include "backup/scan.hpp"

#include <memory>
#include <utility>

#include "backup/change_finder.hpp"
#include "backup/page_size.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"
#include "proto/changes.hpp"

namespace ddb::backup {

namespace {

constexpr uint32_t short_row_bytes = 64;  // shorter ones cost a node as much
constexpr uint32_t pages_ahead = 4;

Result<void> scan_pages(Connection& connection, env::KeySpan span, Timestamp at, const Bytes& select,
                        const std::function<Result<void>(env::KeyValue&)>& visit, std::span<const env::KeySpan> only = {}) {
  // Each range costs a round trip, however little it has. So many ranges get as many small pages as fit the memory of the largest.
  const bool is_wide = has_many_ranges(connection, codec::stored_span(span));
  std::unique_ptr<env::KvTxn> txn;
  PageSize size;
  const auto next_page = [&]() -> Result<env::ScanPage> {
    if (!txn) {
      auto begun = connection.pin(at);
      if (!begun) return std::unexpected(begun.error());
      txn = *std::move(begun);
    }
    const Instant asked = net::Loop::now();
    auto page = txn->scan({.span = span,
                           .rows_max = size.bytes() / short_row_bytes,
                           .bytes_max = size.bytes(),
                           .ahead = pages_ahead * (is_wide ? PageSize::bytes_max / size.bytes() : 1),
                           .select = select,
                           .only = only});
    size.waited(net::Loop::now() - asked);
    if (!page) txn.reset();
    return page;
  };
  for (;;) {
    auto page = connection.persist(next_page);
    if (!page && page.error().code == Code::usage && !select.empty())
      return fail(Code::refused, "a node runs a release that cannot tell changes",
                  "upgrade all nodes; full backups work without that");
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& pair : page->rows) {
      if (auto taken = visit(pair); !taken) return taken;
    }
    if (!page->rest) return {};
    span = *std::move(page->rest);
  }
}

}  // namespace

env::KeySpan span_of_tables(uint64_t first, uint64_t end) {
  env::KeySpan span;
  codec::append_key_prefix(span.start, first, 0);
  codec::append_key_prefix(span.end, end, 0);
  return span;
}

Result<void> scan_keys(Connection& connection, const env::KeySpan& span, Timestamp at,
                       const std::function<Result<void>(env::KeyValue& pair)>& visit) {
  return scan_pages(connection, span, at, {}, visit);
}

Result<void> scan_changes(Connection& connection, const env::KeySpan& span, Timestamp from, Timestamp to,
                          const std::function<Result<void>(const Change& change)>& visit) {
  const env::KeySpan all;
  return scan_changes(connection, span, {&all, 1}, from, to, visit);
}

Result<void> scan_changes(Connection& connection, const env::KeySpan& span, std::span<const env::KeySpan> changed, Timestamp from,
                          Timestamp to, const std::function<Result<void>(const Change& change)>& visit) {
  if (changed.empty()) return {};
  const Bytes select = proto::select_changes(from);
  Timestamp rest;  // the last key has more changes, at this time and below
  const auto tell = [&](env::KeyValue& pair) -> Result<void> {
    const auto changes = codec::decode<proto::KeyChanges>(pair.value);
    if (!changes) return fail(Code::bad_data, "a node's list of changes cannot be read");
    const auto& versions = changes->versions;
    for (size_t i = 0; i < versions.size(); ++i) {
      const auto& before = i + 1 < versions.size() ? versions[i + 1].value : changes->before;
      if (!before && !versions[i].value) continue;
      if (auto taken = visit({pair.key, versions[i].ts, before, versions[i].value}); !taken) return taken;
    }
    if (changes->cut && !versions.empty()) rest = versions.back().ts.prev();
    return {};
  };
  const auto tell_all = [&](env::KeyValue& pair) {
    auto done = tell(pair);
    while (done && rest) done = scan_pages(connection, env::point_span(pair.key), std::exchange(rest, {}), select, tell);
    return done;
  };
  return scan_pages(connection, span, to, select, tell_all, changed);
}

}  // namespace ddb::backup
