#include "lmdb/snapshot.hpp"

namespace ddb::lmdb {

namespace {

class LmdbSnapshot final : public Snapshot {
 public:
  LmdbSnapshot(std::shared_ptr<const Environment> env, ReadTxn txn) : env_{std::move(env)}, txn_{std::move(txn)} {}

  Result<std::optional<Bytes>> get(env::Table table, BytesView key) override {
    const auto value = txn_.get(Environment::table(table), key);
    if (!value) return std::unexpected(value.error());
    if (!*value) return std::nullopt;
    return Bytes{**value};
  }

  Result<void> read(std::vector<env::TableSpan>& spans, size_t bytes_max, env::WriteBatch& chunk) override {
    size_t bytes = 0;
    while (!spans.empty() && bytes < bytes_max) {
      auto whole = read_span(spans.front(), bytes_max, bytes, chunk);
      if (!whole) return std::unexpected(whole.error());
      if (*whole) spans.erase(spans.begin());
    }
    return {};
  }

 private:
  /// True: the span is used up. Else it starts at the first row not read.
  Result<bool> read_span(env::TableSpan& span, size_t bytes_max, size_t& bytes, env::WriteBatch& chunk) {
    RowCursor at = txn_.rows(span.table);
    for (bool on = at.seek(span.start); on; on = at.next()) {
      if (!span.end.empty() && at.key() >= span.end) return true;
      if (bytes >= bytes_max) {
        span.start = at.key();
        return false;
      }
      chunk.put(span.table, at.key(), at.value());
      bytes += at.key().size() + at.value().size();
    }
    if (at.damaged() != 0) return damaged_page(at.damaged());
    return true;
  }

  std::shared_ptr<const Environment> env_;  // a shrink may replace it meanwhile (A12)
  ReadTxn txn_;
};

}  // namespace

Result<std::unique_ptr<Snapshot>> open_snapshot(std::shared_ptr<const Environment> env) {
  auto txn = ReadTxn::begin(*env);
  if (!txn) return std::unexpected(txn.error());
  return std::make_unique<LmdbSnapshot>(std::move(env), std::move(*txn));
}

}  // namespace ddb::lmdb
