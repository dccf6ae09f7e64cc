// Keeps a store's events for ddb-status events, in memory and in its directory.
//
//   DIR/events      a line for each: "MILLISECONDS LEVEL event=NAME key=value ...", with the level info or warning
//   DIR/events.old  the same before it was last full
//
// The files are never synced, and a failed write is not reported: a power failure or a full disk loses events, and nothing else.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "proto/admin.hpp"
#include "server/events.hpp"
#include "server/worker.hpp"

namespace ddb::server {

/// Use it only on the loop's thread. It writes on a thread of its own, because a slow disk is one of the events.
class EventHistory {
 public:
  static constexpr size_t file_events_max = 2000;  // so it keeps the last 2000 at least, and twice as many at most
  static constexpr size_t line_bytes_max = 500;    // the rest is cut off

  /// Reads the files, skipping what is no event, and adds the event "started". `clock` returns Unix milliseconds.
  EventHistory(const std::string& directory, std::function<uint64_t()> clock);

  /// `line`: "event=NAME key=value ...". One that equals the last one, of less than a minute ago, is left out.
  void add(bool trouble, std::string line);
  /// The same, but its warnings, failures and story are added here first. It must have a story, and not outlive this.
  Events recording(Events events);
  proto::EventsReply tell(const proto::EventsRequest& request) const;

 private:
  size_t read(const std::string& path);
  void add_trouble(std::string_view name, const std::string& text);

  const std::string path_;
  const std::function<uint64_t()> clock_;
  std::deque<proto::Event> events_;
  size_t in_file_ = 0;    // the last so many are in DIR/events
  bool has_old_ = false;  // so earlier ones may have been dropped
  Worker writer_;
};

}  // namespace ddb::server
