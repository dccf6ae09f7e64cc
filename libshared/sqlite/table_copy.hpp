// All rows and index entries of a small table at one timestamp. It answers reads as the table's range would.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "env/kv.hpp"

namespace ddb::batch {
class Selector;
}

namespace ddb::sqlite {

struct GetRequest {
  std::vector<Bytes> keys;
  Bytes select;
};
using ReadRequest = std::variant<GetRequest, env::ScanRequest, env::BatchRequest>;
using ReadResult = std::variant<std::vector<std::optional<Bytes>>, env::ScanPage, env::BatchPage>;

/// The keys of a table that is in no group.
env::KeySpan span_of_table(uint64_t table);

class TableCopy {
 public:
  /// `rows`: all that the table's span has.
  TableCopy(uint64_t table, std::vector<env::KeyValue> rows);

  /// nullopt erases the key.
  void set(const Bytes& key, std::optional<Bytes> value);
  size_t keys() const { return rows_.size(); }
  size_t bytes() const { return bytes_; }

  /// Adds the keys that it looks at to `examined`. nullopt: the request needs a node, such as for a key of another table.
  std::optional<ReadResult> answer(const ReadRequest& request, uint64_t& examined) const;

 private:
  std::optional<ReadResult> get(const GetRequest& request, uint64_t& examined) const;
  std::optional<ReadResult> read_batch(const env::BatchRequest& request, uint64_t& examined) const;
  std::optional<env::ScanPage> scan(const env::ScanRequest& request, batch::Selector* selector, uint64_t& examined) const;

  env::KeySpan span_;
  std::map<Bytes, Bytes> rows_;
  size_t bytes_ = 0;  // of keys and values
};

}  // namespace ddb::sqlite
