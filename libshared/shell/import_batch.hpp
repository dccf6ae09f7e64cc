// Inserts a batch of records at once, or one by one to find a bad record.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "shell/import_checkpoint.hpp"
#include "shell/records.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

/// What becomes of a row whose key is in the table.
enum class Existing : uint8_t { bad, skip, replace };

class ImportBatch {
 public:
  struct Trouble {
    size_t line = 0;
    std::string what;
  };

  /// See Import for the sessions. `checkpoint`, unless it is null, is saved with each batch, and must outlive this.
  ImportBatch(sql::Session& load, sql::Session& careful, std::string table, Existing existing, const ImportCheckpoint* checkpoint)
      : load_{load}, careful_{careful}, table_{std::move(table)}, existing_{existing}, checkpoint_{checkpoint} {}

  void add(Record record);
  bool empty() const { return records_.empty(); }
  size_t size() const { return records_.size(); }
  size_t bytes() const { return bytes_; }
  /// Records that are known to be bad before they are tried.
  size_t bad() const { return bad_; }
  size_t first_line() const { return records_.front().line; }
  size_t last_line() const { return records_.back().line; }
  void clear();

  /// Puts all good rows in, in one transaction, or in the one that is open; says how many went in. Bad ones are named in `troubles`;
  /// more than `bad_max` of them are an error, and none is in.
  sql::SqlResult<uint64_t> insert(uint64_t bad_max, std::vector<Trouble>& troubles);

 private:
  sql::SqlResult<uint64_t> insert_all();
  sql::SqlResult<uint64_t> insert_one_by_one(uint64_t bad_max, std::vector<Trouble>& troubles);
  std::string trouble_of(Error error);
  sql::SqlResult<uint64_t> insert_rows(sql::Session& session, size_t first, size_t last);

  sql::Session& load_;
  sql::Session& careful_;
  const std::string table_;
  const Existing existing_;
  const ImportCheckpoint* const checkpoint_;
  std::vector<Record> records_;
  size_t bytes_ = 0;
  size_t bad_ = 0;
};

}  // namespace ddb::shell
