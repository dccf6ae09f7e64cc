// What the connections of one process to one database have in common.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>

#include "gateway/open_database.hpp"
#include "gateway/writers.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sqlite/prefetch.hpp"

namespace ddb::sqlite {

class WriteLock;
using gateway::Writers;

/// Needs the loop lock. It outlives the connections, because a web server opens its database again for each page.
struct SharedDatabase {
  std::string name;
  std::weak_ptr<gateway::OpenDatabase> open{};
  Instant looked_up{};          // when the cluster last said that the name means `open`
  WriteLock* holder = nullptr;  // of the write lock, if that is in this process
  std::set<const WriteLock*> lenders{};
  std::thread::id first_writer{};
  bool has_other_writers = false;                           // threads besides the first
  std::set<uint64_t> begins_readers{};                      // digests of first queries whose last transaction did not write
  std::set<std::string> reported_paths{};                   // of copied stubs
  std::map<uint64_t, sql::RowIds::Demand> rowid_demands{};  // of recent turns, by a digest of their first statement
  KnownReads known_reads{};
  TableCopies tables{};
};

}  // namespace ddb::sqlite
