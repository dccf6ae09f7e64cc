// The statistics of one table in the metadata, where gateways share them. They are outside the versions of the schema.
//
//   statistics/<table id>/head   StatisticsHead, which gateways poll
//   statistics/<table id>/data   TableStatistics
#pragma once

#include <map>
#include <memory>

#include "env/meta.hpp"
#include "sql/statistics/table_statistics.hpp"

namespace ddb::sql {

/// Stored: append fields only.
struct StatisticsHead {
  Timestamp taken{};     // when the sample was begun; zero: there is none
  uint64_t rows = 0;     // at that time
  uint32_t shape = 0;    // sampled_shape() at that time
  uint64_t changes = 0;  // rows that gateways have reported as changed since
  Timestamp claimed{};   // when a gateway last said that it was taking a new sample; zero: none has

  /// So many changes call for a new sample.
  uint64_t stale_changes() const;

  static constexpr auto fields() {
    return FieldList<&StatisticsHead::taken, &StatisticsHead::rows, &StatisticsHead::shape, &StatisticsHead::changes,
                     &StatisticsHead::claimed>{};
  }
};

/// Errors are those of env::Meta. A value that cannot be decoded counts as absent. Not thread-safe.
class StoredStatistics {
 public:
  StoredStatistics(env::Meta& meta, uint64_t table) : meta_{meta}, table_{table} {}

  static env::MetaOp erasure(uint64_t table);

  struct Listed {
    StatisticsHead head;
    Bytes data;  // not decoded, because few of them will be needed
  };
  /// Of all tables, by id, in one request.
  static Result<std::map<uint64_t, Listed>> list(env::Meta& meta);
  /// nullptr: it cannot be decoded.
  static std::shared_ptr<const TableStatistics> decode_data(BytesView data);

  Result<StatisticsHead> read_head();
  /// nullptr: there are none.
  Result<std::shared_ptr<const TableStatistics>> read_data();
  /// Adds changes to an existing head, and returns it. A head that is due for a new sample is not written again.
  Result<StatisticsHead> add_changes(uint64_t rows);
  Result<void> claim(Timestamp now);
  Result<void> write(const StatisticsHead& head, const TableStatistics& data);
  Result<void> erase();

 private:
  /// False: another gateway has written the head since read_head().
  Result<bool> replace_head(const StatisticsHead& head);

  env::Meta& meta_;
  uint64_t table_;
  Revision revision_;  // of the head that was read last
};

}  // namespace ddb::sql
