#include "runs/block.hpp"

#include <algorithm>
#include <utility>

#include "base/below.hpp"

namespace ddb::runs {

namespace {

constexpr size_t block_keys_bytes_max = 4 << 20;  // shared prefixes could make a small payload take any amount of memory

void append_number(Bytes& out, size_t number) {
  for (; number >= 0x80; number >>= 7) out.push_back(static_cast<char>(number | 0x80));
  out.push_back(static_cast<char>(number));
}

bool take_number(BytesView& in, uint32_t& number) {
  number = 0;
  for (unsigned shift = 0; shift < 32 && !in.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    number |= (byte & 0x7fU) << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

uint32_t value_size(uint32_t code) { return code == 0 ? 0 : code - 1; }

}  // namespace

void append_entry(Bytes& payload, BytesView before, const Entry& entry) {
  const auto shared = static_cast<size_t>(std::ranges::mismatch(before, entry.key).in1 - before.begin());
  append_number(payload, shared);
  append_number(payload, entry.key.size() - shared);
  append_number(payload, entry.is_tombstone ? 0 : entry.value.size() + 1);
  payload.append(entry.key.substr(shared));
  if (!entry.is_tombstone) payload.append(entry.value);
}

std::optional<Block> Block::decode(Bytes payload) {
  if (payload.empty()) return std::nullopt;
  Block block;
  Slot last{};
  for (BytesView in = payload; !in.empty();) {
    uint32_t shared = 0, rest = 0, code = 0;
    if (!take_number(in, shared) || !take_number(in, rest) || !take_number(in, code)) return std::nullopt;
    if (shared > last.key_size || size_t{rest} + value_size(code) > in.size()) return std::nullopt;
    if (!is_below(block.key_of(last).substr(shared), in.substr(0, rest))) return std::nullopt;
    if (block.keys_.size() > block_keys_bytes_max) return std::nullopt;
    block.keys_.append(block.keys_, last.key, shared).append(in.substr(0, rest));
    in.remove_prefix(rest);
    last = {last.key + last.key_size, shared + rest, static_cast<uint32_t>(payload.size() - in.size()), code};
    block.slots_.push_back(last);
    in.remove_prefix(value_size(code));
  }
  block.payload_ = std::move(payload);
  return block;
}

Entry Block::operator[](size_t number) const {
  const Slot& slot = slots_[number];
  return {key_of(slot), {payload_.data() + slot.value, value_size(slot.value_code)}, slot.value_code == 0};
}

size_t Block::lower_bound(BytesView key) const {
  const auto found = std::ranges::partition_point(slots_, [&](const Slot& slot) { return is_below(key_of(slot), key); });
  return static_cast<size_t>(found - slots_.begin());
}

}  // namespace ddb::runs
