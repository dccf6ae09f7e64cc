#include "move/feed.hpp"

#include <unistd.h>

#include <filesystem>
#include <utility>

#include "move/child.hpp"
#include "move/failure.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::move {

namespace {

/// Like must(), but a full disk is an I/O error too: store_full would tell the user's script that the failure is temporary.
template <class T>
T must_spill(Result<T> result) {
  if (!result) stop(Code::io, result.error().message, "set TMPDIR to a directory with room");
  return must(std::move(result));
}

/// The changes of one timestamp are one transaction. They come in the order of keys, so their new rows are held back until
/// all old ones are gone (MV3).
class FeedStream final : public EventSource {
 public:
  FeedStream(std::vector<std::string> command, Position position, FeedDecoder decoder)
      : child_{std::move(command)}, decoder_{std::move(decoder)}, acknowledged_{position} {}

  Event next() override {
    if (!line_ && !read()) return {};
    const bool resolved = std::holds_alternative<Reached>(line_->event),
               truncates = std::holds_alternative<Truncate>(line_->event);
    const bool ends = open_ && (resolved || line_->transaction.commit != *open_);
    if ((ends || truncates) && !held_back_.empty()) {
      Event insert = must(decoder_.decode(must_spill(held_back_.pop()).value)).event;
      std::get<Change>(insert).identity.reset();
      return insert;
    }
    if (ends) return Reached{*std::exchange(open_, std::nullopt) + 1};
    if (!open_ && !resolved) {
      open_ = line_->transaction.commit;
      in_history_ = false;
      return line_->transaction;
    }
    Event event = std::exchange(line_, std::nullopt)->event;
    if (resolved) {
      batch_end_ = std::get<Reached>(event).position;
      acknowledge(acknowledged_);
    } else if (truncates) {
      in_history_ = true;
    } else if (auto& change = std::get<Change>(event); change.row && !in_history_) {
      must_spill(held_back_.push({{}, text_}));
      change.row.reset();
    }
    return event;
  }

  void acknowledge(Position position) override {
    acknowledged_ = position;
    if (!batch_end_ || *batch_end_ > position) return;
    child_.reply("\n");
    batch_end_.reset();
  }

  bool is_stalled() const override { return batch_end_.has_value(); }

 private:
  bool read() {
    auto text = child_.read_line(wait_max);
    if (!text) return false;
    text_ = *std::move(text);
    line_ = must(decoder_.decode(text_));
    if (std::holds_alternative<std::monostate>(line_->event)) line_.reset();
    return line_.has_value();
  }

  Child child_;
  const FeedDecoder decoder_;
  Position acknowledged_;
  std::optional<Position> batch_end_;  // ddb-changes waits until this is acknowledged
  std::optional<FeedLine> line_;       // read, and not yet delivered
  std::string text_;                   // of line_
  std::optional<Position> open_;       // the timestamp of the transaction that has begun
  bool in_history_ = false;            // a table that is printed whole has its changes under one timestamp, several for a row
  sql::SpillQueue held_back_{MemoryUse::transaction};
};

}  // namespace

Feed::Feed(const std::vector<std::string>& cluster, const std::string& database, const std::string& name)
    : command_{std::filesystem::read_symlink("/proc/self/exe").replace_filename("ddb-changes"), "--database", database} {
  command_.insert(command_.end(), cluster.begin(), cluster.end());
  if (!Child{command({"--once", "--snapshot", "--table", "ddb_move.state"})}.read_all().contains(name))
    stop(Code::refused, "the oracles and the connection string belong to different clusters", "correct --oracle");
}

/// ddb-changes saves its cursor when the command has succeeded, which waits for acknowledge() (MV1).
std::unique_ptr<EventSource> Feed::stream(const std::string& cursor, Position position, FeedDecoder decoder) const {
  const std::string last = std::to_string(position - 1);
  return std::make_unique<FeedStream>(
      command({"--cursor", cursor, "--from", last, "--applied", last, "--exec", "cat && read -r applied <&1"}), position,
      std::move(decoder));
}

void Feed::release(const std::string& cursor) const {
  Child{command({"--cursor", cursor, "--hold", "0", "--once", "--table", "ddb_move.state"})}.read_all();
  for (const char* const suffix : {"", ".new", ".lock"}) ::unlink((cursor + suffix).c_str());
}

std::vector<std::string> Feed::command(std::initializer_list<std::string> options) const {
  std::vector<std::string> words = command_;
  words.insert(words.end(), options);
  return words;
}

}  // namespace ddb::move
