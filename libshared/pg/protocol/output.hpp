// The bytes that wait for the client, and the end of the conversation.
#pragma once

#include <span>
#include <string>

#include "pg/protocol/rows.hpp"
#include "pg/session/notices.hpp"
#include "pg/session/state.hpp"
#include "pg/wire/reply.hpp"

namespace ddb::pg {

constexpr size_t output_batch_bytes = 64 << 10;  // rows leave as soon as there is so much of them

/// Of one client. Not thread-safe.
class Output final : public Notices {
 public:
  explicit Output(const SessionState& state) : state_{state} {}

  /// Messages are appended to this.
  Bytes& bytes() { return out_; }
  bool flush() override;
  /// Flushes if a batch is full. False: the client is gone.
  bool flush_batch() { return out_.size() < output_batch_bytes || flush(); }
  /// How often bytes have been sent.
  uint64_t flushes() const { return flushes_; }
  size_t mark() const override { return sent_bytes_ + out_.size(); }
  void take_back(size_t mark) override { out_.resize(std::min(mark - std::min(mark, sent_bytes_), out_.size())); }
  void copy_to(sql::RowSink* sink) override { copy_ = sink; }

  bool is_heard(Severity severity) const override;
  /// In the client's encoding.
  void tell(Report report) override;
  void tell_columns(std::span<const Field> fields);
  /// After an error of put_row(), nothing of the row is left.
  SqlResult<void> tell_row(std::span<const Field> fields, std::span<const sql::ValueView> values) {
    const size_t before = out_.size();
    auto put = put_row(out_, fields, values, state_.settings);
    if (!put) out_.resize(before);
    return put;
  }

  /// Sends a fatal error, and ends the conversation.
  void say_goodbye(std::string sqlstate, std::string reason, std::string hint = {});
  void close() { over_ = true; }
  bool is_open() const { return !over_ && !gone_; }
  /// The connection will end: nothing is sent before the goodbye.
  void leave_soon() { leaves_ = true; }
  bool leaves() const { return leaves_; }

 private:
  const SessionState& state_;
  Bytes out_;
  size_t sent_bytes_ = 0;  // marks count these too, or one from before a flush would cut a message
  uint64_t flushes_ = 0;
  bool gone_ = false;  // the client
  bool leaves_ = false;
  bool over_ = false;
  sql::RowSink* copy_ = nullptr;
};

}  // namespace ddb::pg
