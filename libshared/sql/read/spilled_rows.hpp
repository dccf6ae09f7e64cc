// The rows of a loaded table in a temporary file, in the order of one path, with the statement's later writes on top.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "sql/read/key_ranges.hpp"
#include "sql/row/sorted_file.hpp"

namespace ddb::sql {

/// Not thread-safe. Errors: as of SortedFile.
class SpilledRows {
 public:
  /// Unless the path is that of the rows, the file's keys end with the row's key, and its values are those of file_value().
  SpilledRows(KeyPath path, std::shared_ptr<SortedFile> file) : path_{std::move(path)}, file_{std::move(file)} {}
  static Bytes file_value(env::KeyValue row);

  const KeyPath& path() const { return path_; }
  env::KeySpan span_of(const KeyPiece& piece) const;
  /// One page of rows, which may be empty. The request's span is the rest of the previous page, or span_of().
  Result<env::ScanPage> scan(const env::ScanRequest& request);

  void erase(const Bytes& row_key);
  /// `place`: the key that the row would have in the file. Only after erase() of that row.
  void add(const Bytes& place, env::KeyValue row);

 private:
  env::KeyValue row_of(const Bytes& place, Bytes value) const;

  const KeyPath path_;
  const std::shared_ptr<SortedFile> file_;
  std::map<Bytes, env::KeyValue> added_;  // by place
  std::map<Bytes, Bytes> places_;         // by the key of each row that is outdated in the file; empty: it has none in added_
};

}  // namespace ddb::sql
