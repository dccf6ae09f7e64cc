// A connection's send queue. Small frames share a buffer; a large frame is never copied or moved.
#pragma once

#include <deque>

#include "base/bytes.hpp"

namespace ddb::net {

class Output {
 public:
  void add(Bytes bytes);
  /// Where the caller appends exactly so many bytes, at once.
  Bytes& room_for(size_t size);

  size_t size() const { return size_; }
  /// What comes next; empty: there is nothing. Stays where it is until it is dropped, whatever is added.
  BytesView next();
  /// The first `size` bytes of next() are sent.
  void drop(size_t size);

 private:
  std::deque<Bytes> pieces_;
  size_t sent_ = 0;  // bytes of the first piece
  size_t size_ = 0;
  bool taken_ = false;  // the first piece is being sent: nothing is added to it
  Bytes spare_;         // an empty one, to be filled again
};

}  // namespace ddb::net
