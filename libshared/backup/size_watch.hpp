// Warns before a restore fills a database to its size limit (DB3). The limit does not stop a restore, but then it stops the clients.
#pragma once

#include <cstdint>
#include <string>

#include "backup/connection.hpp"

namespace ddb::backup {

/// For the connection's job.
class SizeWatch {
 public:
  /// Measures the database unless `limit` is zero, which means none. What cannot be measured counts as empty.
  SizeWatch(Connection& connection, uint64_t database, std::string name, uint64_t limit);

  /// False if there is no limit, or once it has warned.
  bool is_counting() const { return limit_ != 0; }
  /// Call it before so many bytes of keys and values are added.
  void add(uint64_t bytes);

 private:
  Connection& connection_;
  const std::string name_;  // empty: the main one
  uint64_t limit_;
  uint64_t bytes_ = 0;
};

}  // namespace ddb::backup
