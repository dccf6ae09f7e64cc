#include "sqlite/connection_seat.hpp"

namespace ddb::sqlite {

std::optional<Error> ConnectionSeat::obstacle() const {
  if (!unopened_.empty()) return Error{Code::refused, unopened_, "", {}};
  if (!home_->is_inherited()) return std::nullopt;
  return Error{Code::refused, "this connection is of the process before its fork()", "open the database again in the child", {}};
}

void ConnectionSeat::end_waits() const {
  if (!is_at_home()) return;
  if (auto* const session = seat_.session.get()) session->end_waits();
}

void ConnectionSeat::abandon() {
  (void)seat_.session.release();
  (void)std::make_unique<Seat>(std::move(seat_)).release();
}

}  // namespace ddb::sqlite
