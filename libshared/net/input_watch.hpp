// Waits for more input on a socket that has just been read to its end, without a system call.
//
// Asio begins every wait with one, which then nearly always finds nothing. It has to: epoll reports the last bytes and the end of the
// stream as one event if they come together, so a short read does not prove that nothing is left. Here a second epoll instance reports
// the ends of streams.
#pragma once

#include "net/loop.hpp"
#include "net/socket.hpp"

namespace ddb::net {

/// On the loop's thread. It takes the place of the socket's own asynchronous reads, which must not be used afterwards.
class InputWatch {
 public:
  /// `socket` is open, and outlives it.
  InputWatch(Loop& loop, Stream::socket& socket);
  ~InputWatch();
  InputWatch(const InputWatch&) = delete;
  InputWatch& operator=(const InputWatch&) = delete;

  /// Runs `ready` from the loop when there may be something to read, or the socket is closed. One wait at a time; `ready` must keep
  /// the watch alive. `drained`: the last read got less than it asked for. The end of the stream also wakes other waits on the socket.
  void wait(bool drained, Task ready);

 private:
  class Ends;
  class Edge;

  Stream::socket& socket_;
  const int descriptor_;
  Ends& ends_;
  const std::unique_ptr<Edge> edge_;
  bool hears_end_;  // the end of the stream is yet to be reported by `ends_`
};

}  // namespace ddb::net
