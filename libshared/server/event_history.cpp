#include "server/event_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <utility>

#include "net/log_pairs.hpp"
#include "proto/version.hpp"
#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

constexpr uint64_t repeat_millis = 60'000;

bool is_start_or_stop(const proto::Event& event) {
  return event.line.starts_with("event=started") || event.line == "event=stopping" || event.line.starts_with("event=failed") ||
         event.line.starts_with("event=crashed");
}

/// A full disk loses events, and nothing else.
void append_events(const std::string& path, std::string_view lines) {
  const int file = wal::open_private(path, O_WRONLY | O_APPEND | O_CREAT);
  if (file < 0) return;
  (void)!::write(file, lines.data(), lines.size());
  ::close(file);
}

}  // namespace

EventHistory::EventHistory(const std::string& directory, std::function<uint64_t()> clock)
    : path_{directory + "/events"}, clock_{std::move(clock)} {
  has_old_ = read(path_ + ".old") > 0;
  in_file_ = read(path_);
  const auto last = std::ranges::find_if(events_.rbegin(), events_.rend(), is_start_or_stop);
  const bool killed = last != events_.rend() && last->line.starts_with("event=started");
  writer_.start([path = path_] { append_events(path, "\n"); });  // ends a line that was cut off
  add(killed, fmt::format("event=started version={}{}", proto::program_version, killed ? " killed=yes" : ""));
}

size_t EventHistory::read(const std::string& path) {
  std::ifstream file{path};
  size_t count = 0;
  for (std::string text; count < file_events_max && std::getline(file, text);) {
    std::istringstream words{text};
    proto::Event event;
    std::string level;
    if (!(words >> event.millis >> level >> std::ws) || !std::getline(words, event.line)) continue;
    if (!event.line.starts_with("event=") || event.line.size() > line_bytes_max) continue;
    event.trouble = level == "warning";
    events_.push_back(std::move(event));
    ++count;
  }
  return count;
}

void EventHistory::add(bool trouble, std::string line) {
  const uint64_t now = clock_();
  line.resize(std::min(line.size(), line_bytes_max));
  std::ranges::replace(line, '\n', ' ');
  proto::Event event{now, trouble, std::move(line)};
  const bool repeats = !events_.empty() && events_.back().line == event.line && now - events_.back().millis < repeat_millis;
  if (repeats && !is_start_or_stop(event)) return;
  if (in_file_ == file_events_max) {
    events_.erase(events_.begin(), events_.end() - file_events_max);
    in_file_ = 0;
    has_old_ = true;
    writer_.start([path = path_] { (void)std::rename(path.c_str(), (path + ".old").c_str()); });
  }
  writer_.start([path = path_, text = fmt::format("{} {} {}\n", now, trouble ? "warning" : "info", event.line)] {
    append_events(path, text);
  });
  events_.push_back(std::move(event));
  ++in_file_;
}

void EventHistory::add_trouble(std::string_view name, const std::string& text) {
  add(true, text.starts_with("event=") ? text : fmt::format("event={} text={}", name, net::log_value(text)));
}

Events EventHistory::recording(Events events) {
  events.warning = [this, tell = events.warning](const std::string& line) {
    add_trouble("trouble", line);
    if (tell) tell(line);
  };
  events.failed = [this, tell = events.failed](const Error& error) {
    add_trouble("failed", to_string(error));
    tell(error);
  };
  events.story = [this, tell = events.story](bool trouble, const std::string& line) {
    add(trouble, line);
    tell(trouble, line);
  };
  return events;
}

proto::EventsReply EventHistory::tell(const proto::EventsRequest& request) const {
  proto::EventsReply reply{.events = {}, .wall_millis = clock_(), .lacks_earlier = has_old_};
  for (const proto::Event& event : events_) {
    if (event.millis + request.age_ms >= reply.wall_millis) reply.events.push_back(event);
    else reply.lacks_earlier = false;
  }
  return reply;
}

}  // namespace ddb::server
