// ddb's changes for the way back. No gateway serves them, so they come from ddb-changes(1).
#pragma once

#include <memory>

#include "move/feed_decoder.hpp"

namespace ddb::move {

/// The feed of one database. Calls throw a Failure.
class Feed {
 public:
  /// `cluster`: the options by which ddb-changes finds the cluster. Throws unless `database` there is that of the move `name`.
  Feed(const std::vector<std::string>& cluster, const std::string& database, const std::string& name);

  /// The changes from `position` on, or earlier. The cluster keeps those after the file `cursor`, which is created if it is missing.
  /// The stream throws if that file has passed changes from `position` on (MV11).
  std::unique_ptr<EventSource> stream(const std::string& cursor, Position position, FeedDecoder decoder) const;
  /// Lets the cluster forget the changes after `cursor`, and removes that file.
  void release(const std::string& cursor) const;

 private:
  std::vector<std::string> command(std::initializer_list<std::string> options) const;

  std::vector<std::string> command_;
};

}  // namespace ddb::move
