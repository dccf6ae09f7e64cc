#include "net/send_ring.hpp"

#include <liburing.h>

#include <algorithm>
#include <cerrno>

#include "base/assert.hpp"

namespace ddb::net {

namespace {

constexpr size_t ring_entries = 64;

}  // namespace

SendRing::SendRing() : ring_{std::make_unique<io_uring>()} {
  if (io_uring_queue_init(ring_entries, ring_.get(), IORING_SETUP_SUBMIT_ALL) != 0) ring_.reset();
}

SendRing::~SendRing() { close(); }

void SendRing::close() {
  if (works()) io_uring_queue_exit(ring_.get());
  ring_.reset();
}

void SendRing::send(std::span<Piece> pieces) {
  for (size_t first = 0; first < pieces.size() && works(); first += ring_entries)
    send_some(pieces.subspan(first, std::min(ring_entries, pieces.size() - first)));
}

void SendRing::send_some(std::span<Piece> pieces) {
  for (Piece& piece : pieces) {
    io_uring_sqe* const entry = io_uring_get_sqe(ring_.get());
    io_uring_prep_send(entry, piece.socket, piece.bytes.data(), piece.bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    io_uring_sqe_set_data(entry, &piece);
  }
  const int submitted = io_uring_submit(ring_.get());
  for (int ended = 0; ended < submitted;) {
    io_uring_cqe* outcome = nullptr;
    const int error = io_uring_wait_cqe(ring_.get(), &outcome);
    if (error == -EINTR) continue;
    DDB_ASSERT(error == 0);  // to go on might send bytes twice
    static_cast<Piece*>(io_uring_cqe_get_data(outcome))->sent = static_cast<size_t>(std::max(outcome->res, 0));
    io_uring_cqe_seen(ring_.get(), outcome);
    ++ended;
  }
  // The next call would submit the rest, which the caller has sent by then.
  if (submitted != static_cast<int>(pieces.size())) close();
}

}  // namespace ddb::net
