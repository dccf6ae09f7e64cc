#include "lmdb/snapshot.hpp"

#include "lmdb/run_view.hpp"

namespace ddb::lmdb {

namespace {

class LmdbSnapshot final : public Snapshot {
 public:
  LmdbSnapshot(std::shared_ptr<const Environment> env, ReadTxn txn, RunStore::ManifestPtr manifest)
      : env_{std::move(env)}, txn_{std::move(txn)}, runs_{txn_, std::move(manifest)} {}

  Result<std::optional<Bytes>> get(env::Table table, BytesView key) override {
    if (has_runs(table)) return runs_.get({}, key);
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
  bool has_runs(env::Table table) const { return table == env::Table::data && runs_.manifest().generation != 0; }

  /// True: the span is used up. Else it starts at the first row not read.
  Result<bool> read_span(env::TableSpan& span, size_t bytes_max, size_t& bytes, env::WriteBatch& chunk) {
    if (has_runs(span.table)) {
      runs::MergeCursor at{{.end = span.end}};
      runs_.open(at);
      const bool is_used_up = read_rows(at, span, bytes_max, bytes, chunk);
      if (!at.status()) return std::unexpected(at.status().error());
      return is_used_up;
    }
    RowCursor at = txn_.rows(span.table);
    const bool is_used_up = read_rows(at, span, bytes_max, bytes, chunk);
    if (at.damaged() != 0) return damaged_page(at.damaged());
    return is_used_up;
  }

  static bool read_rows(auto& at, env::TableSpan& span, size_t bytes_max, size_t& bytes, env::WriteBatch& chunk) {
    for (bool on = at.seek(span.start); on; on = at.next()) {
      if (!span.end.empty() && at.key() >= span.end) return true;
      if (bytes >= bytes_max) {
        span.start = at.key();
        return false;
      }
      chunk.put(span.table, at.key(), at.value());
      bytes += at.key().size() + at.value().size();
    }
    return true;
  }

  std::shared_ptr<const Environment> env_;  // a shrink may replace it meanwhile (A12)
  ReadTxn txn_;
  RunView runs_;
};

}  // namespace

Result<std::unique_ptr<Snapshot>> open_snapshot(std::shared_ptr<const Environment> env, RunStore& runs) {
  auto txn = ReadTxn::begin(*env);
  if (!txn) return std::unexpected(txn.error());
  auto manifest = runs.manifest_of(*txn);
  if (!manifest) return std::unexpected(manifest.error());
  return std::make_unique<LmdbSnapshot>(std::move(env), std::move(*txn), *std::move(manifest));
}

}  // namespace ddb::lmdb
