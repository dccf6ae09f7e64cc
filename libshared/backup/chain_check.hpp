// Finds the latest restorable time of a backup directory, from the names and last bytes of its files (J18).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "backup/directory.hpp"

namespace ddb::backup {

/// False: the file is cut off, or cannot be read. Damage within it is not noticed.
bool is_whole(const std::string& directory, const Part& part);

/// For a program that asks again and again: it reads each file once, unless its size changes.
class ChainCheck {
 public:
  explicit ChainCheck(std::string directory) : directory_{std::move(directory)} {}

  /// The last moment that a restore reaches with whole files; zero: none, or the directory is gone. Errors: io.
  Result<Timestamp> last_moment();
  /// Why the full backup that last_moment() began with may lack rows (J22); nullopt: it is not suspect.
  const std::optional<Error>& suspect() const { return suspect_; }

 private:
  const std::string directory_;
  std::map<std::string, uint64_t> whole_;  // sizes by name
  std::string base_;                       // the path of that full backup
  std::optional<Error> suspect_;
};

}  // namespace ddb::backup
