#include "txn/row_wait.hpp"

#include <utility>
#include <variant>

namespace ddb::txn {

void RowWait::await_row(const Bytes& key, Done done) {
  locks_.begin_wait();
  row_awaited_ = key;
  ask_row(std::move(done));
}

Error RowWait::stop_waiting(const Error& why) {
  calls_.cancel(std::exchange(row_call_, 0));
  return locks_.stop_waiting(row_awaited_, why);
}

void RowWait::ask_row(Done done) {
  calls_.got_on();
  proto::ReadRequest request;
  request.keys = {row_awaited_};
  request.read_ts = timeline_.has_read() ? timeline_.read_ts() : timeline_.id();
  request.lock = env::LockMode::update;
  locks_.stamp(request);
  row_call_ = calls_.call(row_awaited_, std::move(request),
                          [this, done = std::move(done)](Answer answer) { row_answered(std::move(answer.reply), done); });
}

void RowWait::row_answered(proto::RangeReply reply, const Done& done) {
  row_call_ = 0;
  if (const auto* locked = std::get_if<proto::Locked>(&reply))
    return recovery_.clear_away(*locked, [this, done] { ask_row(done); });
  if (const auto* way = std::get_if<proto::GiveWay>(&reply)) {
    std::optional<Error> found = locks_.must_wait(row_awaited_, *way);
    return found ? done(std::move(found)) : ask_row(done);
  }
  if (std::holds_alternative<proto::ReadReply>(reply)) locks_.note_locked({&row_awaited_, 1});
  locks_.end_wait();
  done(std::nullopt);  // an error is the commit's to meet
}

}  // namespace ddb::txn
