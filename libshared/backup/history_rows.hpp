// ddb-backup history: what can be restored, and each loss with the command that undoes it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/archive.hpp"
#include "backup/history.hpp"
#include "cli/tool.hpp"

namespace ddb::backup {

struct LossRow {
  std::string event;  // "drop table"
  Timestamp from;     // it happened then, or between the two
  std::optional<Timestamp> to;
  std::string database;  // empty: the main one
  std::string object;
  std::string undo;  // a command
};

/// Both lists have the newest first.
struct HistoryRows {
  std::vector<RestorableSpan> spans;
  std::vector<LossRow> losses;
  std::optional<Error> damage;  // a file ends a chain
  Archive::Suspects suspects{};
};

/// `path`: a directory, a file, or "-". Errors: of Archive and History.
Result<HistoryRows> read_history(const std::string& path);
/// `source`: the arguments by which a restore reads that archive.
Result<void> print_history(cli::Context& context, Archive& archive, const std::vector<std::string>& source);

}  // namespace ddb::backup
