// Finds the latest restorable time of a backup directory, from the names and last bytes of its files (J18).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "backup/storage.hpp"

namespace ddb::backup {

/// False: the file is cut off, or cannot be read. Damage within it is not noticed. Errors: with storage_away.
Result<bool> is_whole(Storage& storage, const Part& part);

/// The beginning of a file's first segment.
struct Label {
  Head head;
  std::string recipients;  // as SegmentReader's
};
/// Errors: of Storage and SegmentReader.
Result<Label> read_label(Storage& storage, const Part& part, const PrivateKeys& keys = {});

/// For a program that asks again and again: it reads each file once, unless its size changes.
class ChainCheck {
 public:
  explicit ChainCheck(Storage& storage) : storage_{storage} {}

  /// This file need not be read: the caller has just written it.
  void trust(const Part& part) { whole_[part.name()] = part.bytes; }
  /// The last moment that a restore reaches with whole files; zero: none, or the directory is gone. Errors: of Storage.
  Result<Timestamp> last_moment(Timeline timeline);
  /// The moment of the full backup that last_moment() began with.
  Timestamp base_moment() const { return base_moment_; }
  /// Why the full backup that last_moment() began with may lack rows (J22); nullopt: it is not suspect.
  const std::optional<Error>& suspect() const { return suspect_; }
  /// The keys that this full backup is encrypted to, as SegmentReader::recipients().
  const std::string& recipients() const { return recipients_; }

 private:
  Result<bool> check(const Part& part, const std::map<std::string, uint64_t>& known);
  Result<void> begin_with(const Part& base);

  Storage& storage_;
  std::map<std::string, uint64_t> whole_;  // sizes by name
  std::string base_;                       // the path of that full backup
  Timestamp base_moment_;
  std::optional<Error> suspect_;
  std::string recipients_;
};

}  // namespace ddb::backup
