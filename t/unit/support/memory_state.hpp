// The state of a store in memory: ordered tables, as env::State describes them.
#pragma once

#include <array>
#include <bit>
#include <map>

#include "base/assert.hpp"
#include "env/state.hpp"

namespace ddb::test {

class MemoryState final : public env::State {
 public:
  using Rows = std::map<Bytes, Bytes, std::less<>>;

  std::optional<BytesView> get(env::Table table, BytesView key) override {
    const Rows& rows = (*this)[table];
    const auto found = rows.find(key);
    if (found == rows.end()) return std::nullopt;
    return found->second;
  }
  std::unique_ptr<env::Cursor> cursor(env::Table table, BytesView end = {}) override {
    return std::make_unique<RowCursor>((*this)[table], end, extent_rows > 0);
  }
  void apply(const env::WriteBatch& batch) override {
    for (const env::TableSpan& span : batch.erased_spans()) {
      Rows& rows = (*this)[span.table];
      rows.erase(rows.lower_bound(span.start), span.end.empty() ? rows.end() : rows.lower_bound(span.end));
    }
    for (const env::StateOp& op : batch.ops()) {
      DDB_ASSERT(op.key.size() <= env::table_key_bytes_max);
      if (op.value) {
        (*this)[op.table].insert_or_assign(Bytes{op.key}, *op.value);
      } else {
        (*this)[op.table].erase(Bytes{op.key});
      }
    }
  }

  std::optional<env::Extent> first_extent(BytesView start, BytesView end) override {
    if (extent_rows == 0) return std::nullopt;
    env::Extent extent;
    const auto at = cursor(env::Table::data, end);
    for (at->seek(start); at->valid() && extent.rows < extent_rows; at->next(), ++extent.rows) extent.bytes += at->key().size() + at->value().size();
    extent.end = at->valid() ? at->key() : end;
    return extent;
  }

  bool has_runs(env::Table table) const override { return erases_spans && table == env::Table::data; }

  bool erases_spans = false;
  uint64_t extent_rows = 0;  // above zero, it measures spans and skips old versions, as a store with runs does

  Rows& operator[](env::Table table) { return tables_[static_cast<size_t>(table)]; }
  bool operator==(const MemoryState& other) const { return tables_ == other.tables_; }

 private:
  class RowCursor final : public env::Cursor {
   public:
    RowCursor(const Rows& rows, BytesView end, bool skips) : rows_{rows}, end_{end}, skips_{skips}, at_{rows.end()} {}
    bool seek(BytesView key) override {
      at_ = rows_.lower_bound(key);
      return is_below_end();
    }
    bool seek_newer(BytesView key, uint64_t timestamp) override {
      const uint64_t inverted = std::byteswap(~timestamp);
      const BytesView version{reinterpret_cast<const char*>(&inverted), sizeof inverted};
      for (seek(key); skips_ && valid() && at_->first.substr(at_->first.size() - version.size()) >= version;) next();
      return valid();
    }
    bool seek_before(BytesView key) override {
      at_ = rows_.lower_bound(key);
      return prev();
    }
    bool next() override {
      ++at_;
      return is_below_end();
    }
    bool prev() override {
      at_ = at_ == rows_.begin() ? rows_.end() : std::prev(at_);
      return valid();
    }
    bool valid() const override { return at_ != rows_.end(); }
    BytesView key() const override { return at_->first; }
    BytesView value() const override { return at_->second; }

   private:
    bool is_below_end() {
      if (valid() && !end_.empty() && key() >= end_) at_ = rows_.end();
      return valid();
    }

    const Rows& rows_;
    const Bytes end_;
    const bool skips_;
    Rows::const_iterator at_;
  };

  std::array<Rows, env::table_count> tables_;
};

}  // namespace ddb::test
