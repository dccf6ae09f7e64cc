// Sends to several sockets with one system call.
//
// After each send(), the client that it wakes may take the processor, while the other answers wait. With io_uring all leave first.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "base/bytes.hpp"

struct io_uring;

namespace ddb::net {

/// Only a shortcut: the caller sends whatever is left in the usual way, and finds any error then. One thread.
class SendRing {
 public:
  struct Piece {
    int socket = -1;
    BytesView bytes;
    size_t sent = 0;  // of these, by send()
  };

  SendRing();
  ~SendRing();
  SendRing(const SendRing&) = delete;
  SendRing& operator=(const SendRing&) = delete;

  /// False before Linux 5.18, where io_uring is forbidden, as in most containers, and after it has failed. Then send() does nothing.
  bool works() const { return ring_ != nullptr; }

  /// Sends what each socket takes at once, in this order. It never waits for a peer. No socket may occur twice.
  void send(std::span<Piece> pieces);

 private:
  void send_some(std::span<Piece> pieces);
  void close();

  std::unique_ptr<io_uring> ring_;
};

}  // namespace ddb::net
