#include "net/output.hpp"

#include <utility>

#include "base/assert.hpp"

namespace ddb::net {

namespace {

constexpr size_t piece_bytes = 64 << 10;  // of small frames; larger ones have a piece each

}  // namespace

void Output::add(Bytes bytes) {
  if (bytes.size() < piece_bytes) {
    room_for(bytes.size()) += bytes;
    return;
  }
  if (size_ == 0) pieces_.clear();
  size_ += bytes.size();
  pieces_.push_back(std::move(bytes));
}

Bytes& Output::room_for(size_t size) {
  size_ += size;
  const bool has_open = pieces_.size() > (taken_ ? 1 : 0);
  if (!has_open || (!pieces_.back().empty() && pieces_.back().size() + size > piece_bytes))
    pieces_.push_back(std::exchange(spare_, {}));
  return pieces_.back();
}

BytesView Output::next() {
  if (size_ == 0) return {};
  taken_ = true;
  return BytesView{pieces_.front()}.substr(sent_);
}

void Output::drop(size_t size) {
  DDB_ASSERT(taken_ && size <= pieces_.front().size() - sent_);
  sent_ += size;
  size_ -= size;
  if (sent_ < pieces_.front().size()) return;
  sent_ = 0;
  taken_ = false;
  if (pieces_.front().capacity() <= 2 * piece_bytes) {
    pieces_.front().clear();
    if (pieces_.size() == 1) return spare_.shrink_to_fit();  // the only piece stays, for the next message
    spare_ = std::move(pieces_.front());
  }
  pieces_.pop_front();
}

}  // namespace ddb::net
