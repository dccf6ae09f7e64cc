// The lines of ddb-changes(1) as events.
#pragma once

#include <map>
#include <span>

#include "base/result.hpp"
#include "move/event.hpp"

namespace ddb::move {

struct FeedLine {
  Begin transaction{};  // to which the event belongs
  Event event{};        // no Begin; a table that is printed whole is a Truncate and inserts
};

/// No I/O.
class FeedDecoder {
 public:
  /// `tables` must outlive the decoder and its events. `ignored`: feed names of relations whose rows do not move.
  FeedDecoder(std::span<const Table> tables, std::span<const std::string> ignored);

  /// Errors: bad_data; refused: a table is not as `tables` describes it.
  Result<FeedLine> decode(std::string_view line) const;

 private:
  std::map<std::string, const Table*> tables_;  // by feed name; nullptr: ignored
};

}  // namespace ddb::move
