#include "pg/function/memo.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <utility>

namespace ddb::pg {

static uint32_t memo_hash(uint64_t function, BytesView input) {
  return static_cast<uint32_t>(std::hash<BytesView>{}(input) + function * 0x9e3779b9);
}

std::optional<BytesView> Memo::find(uint64_t function, BytesView input) const {
  if (slots_.empty()) return std::nullopt;
  const uint32_t hash = memo_hash(function, input);
  const size_t mask = slots_.size() - 1;
  for (size_t at = hash & mask; slots_[at].input != 0; at = (at + 1) & mask) {
    if (slots_[at].hash != hash) continue;
    const char* const bytes = entries_.data() + slots_[at].input;
    Header header{};
    std::memcpy(&header, bytes - sizeof header, sizeof header);
    if (header.function == function && BytesView{bytes, header.input_bytes} == input)
      return BytesView{bytes + header.input_bytes, header.result_bytes};
  }
  return std::nullopt;
}

void Memo::add(uint64_t function, BytesView input, BytesView result) {
  const size_t bytes = sizeof(Header) + input.size() + result.size();
  if (bytes > bytes_max_ / 4) return;
  if (entries_.size() + bytes > bytes_max_) {
    entries_.clear();
    std::ranges::fill(slots_, Slot{});
    count_ = 0;
  }
  if (2 * ++count_ > slots_.size()) {
    const auto old = std::exchange(slots_, std::vector<Slot>(std::max<size_t>(64, 2 * slots_.size())));
    for (const Slot slot : old)
      if (slot.input != 0) place(slot);
  }
  const Header header{function, static_cast<uint32_t>(input.size()), static_cast<uint32_t>(result.size())};
  entries_.append(reinterpret_cast<const char*>(&header), sizeof header);
  const auto offset = static_cast<uint32_t>(entries_.size());
  entries_.append(input).append(result);
  place({memo_hash(function, input), offset});
}

void Memo::place(Slot slot) {
  const size_t mask = slots_.size() - 1;
  size_t at = slot.hash & mask;
  while (slots_[at].input != 0) at = (at + 1) & mask;
  slots_[at] = slot;
}

}  // namespace ddb::pg
