// A state whose rows are not all in memory: attempts miss them until they are fetched (OV6).
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "env/state.hpp"

namespace ddb::test {

/// Each row is a page of its own, and so is each absent key that is looked up.
class ColdState final : public env::State, private env::Fetcher {
 public:
  using Page = std::pair<env::Table, Bytes>;

  /// `is_cold` is asked once for each page between two calls of evict(). `submit` gets a function that ends a fetch.
  ColdState(env::State& rows, std::function<bool()> is_cold, std::function<void(std::function<void()>)> submit)
      : rows_{rows}, is_cold_{std::move(is_cold)}, submit_{std::move(submit)} {}

  /// Until this call nothing is missed.
  void cool() { set_fetcher(this); }
  void evict() { resident_.clear(); }

  std::optional<BytesView> get(env::Table table, BytesView key) override {
    return has(table, key) ? rows_.get(table, key) : std::nullopt;
  }
  std::unique_ptr<env::Cursor> cursor(env::Table table, BytesView end) override {
    return std::make_unique<ColdCursor>(*this, table, rows_.cursor(table, end));
  }
  std::optional<env::Extent> first_extent(BytesView start, BytesView end) override { return rows_.first_extent(start, end); }
  void apply(const env::WriteBatch& batch) override {
    DDB_ASSERT(!is_attempt_);
    rows_.apply(batch);
  }

 private:
  class ColdCursor final : public env::Cursor {
   public:
    ColdCursor(ColdState& state, env::Table table, std::unique_ptr<env::Cursor> rows)
        : state_{state}, table_{table}, rows_{std::move(rows)} {}

    bool seek(BytesView key) override { return moved(rows_->seek(key)); }
    bool seek_before(BytesView key) override { return moved(rows_->seek_before(key)); }
    bool next() override { return moved(placed().next()); }
    bool prev() override { return moved(placed().prev()); }
    bool valid() const override { return valid_; }
    BytesView key() const override { return placed().key(); }
    BytesView value() const override { return placed().value(); }

   private:
    bool moved(bool on) { return valid_ = on && state_.has(table_, rows_->key()); }
    env::Cursor& placed() const {
      DDB_ASSERT(valid_);
      return *rows_;
    }

    ColdState& state_;
    const env::Table table_;
    const std::unique_ptr<env::Cursor> rows_;
    bool valid_ = false;
  };

  bool has(env::Table table, BytesView key) {
    if (!is_attempt_) return true;
    Page page{table, key};
    if (resident_.contains(page)) return true;
    if (!missed_.contains(page) && !is_cold_()) return resident_.insert(std::move(page)).second;
    missed_.insert(std::move(page));
    return false;
  }

  void begin(uint32_t) override { DDB_ASSERT(!std::exchange(is_attempt_, true)); }
  uint32_t misses() const override { return static_cast<uint32_t>(missed_.size()); }
  std::shared_ptr<const env::Fetch> end(env::Priority) override {
    is_attempt_ = false;
    if (missed_.empty()) return nullptr;
    auto fetch = std::make_shared<env::Fetch>();
    submit_([this, fetch, pages = std::exchange(missed_, {})] {
      resident_.insert(pages.begin(), pages.end());
      fetch->is_done = true;
    });
    return fetch;
  }

  env::State& rows_;
  const std::function<bool()> is_cold_;
  const std::function<void(std::function<void()>)> submit_;
  std::set<Page> resident_;
  std::multiset<Page> missed_;  // by the attempt under way
  bool is_attempt_ = false;
};

}  // namespace ddb::test
