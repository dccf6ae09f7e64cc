#include "batch/vector_builder.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

namespace ddb::batch {

namespace {

constexpr unsigned type_bit(Type type) { return 1U << static_cast<unsigned>(type); }
constexpr unsigned entry_type_bits = type_bit(Type::text) | type_bit(Type::blob);
constexpr unsigned number_type_bits = type_bit(Type::integer) | type_bit(Type::real);

constexpr size_t intern_slots = 4096;
/// Hashing stops if so many entries come with so few repeats.
constexpr uint32_t intern_trial_entries = 256;
constexpr uint32_t intern_trial_repeats = 8;

}  // namespace

void VectorBuilder::add(const Cell& cell) {
  if (cell.type < Type::text) return push(cell.type, cell.scale, cell.number);
  if ((types_ & entry_type_bits) == 0)
    if (const Cell parsed = cell.parsed(); parsed.type < Type::text) return push(parsed.type, parsed.scale, parsed.number);
  push(cell.type, 0, intern(cell));
}

size_t VectorBuilder::memory_bytes() const {
  return slots_.capacity() * sizeof(Slot) + table_.capacity() * sizeof(uint16_t) + dictionary_.memory_bytes();
}

void VectorBuilder::grow() { slots_.resize(std::max<size_t>(32, 2 * slots_.size())); }

uint32_t VectorBuilder::intern(const Cell& cell) {
  if (dictionary_.size() >= intern_trial_entries && repeats_ < intern_trial_repeats) return dictionary_.add(cell);
  if (table_.empty()) table_.resize(intern_slots);
  size_t at = std::hash<BytesView>{}(cell.bytes) % intern_slots;
  for (; table_[at] != 0; at = (at + 1) % intern_slots) {
    if (dictionary_.cell(table_[at] - 1) != cell) continue;
    ++repeats_;
    return table_[at] - 1;
  }
  const uint32_t code = dictionary_.add(cell);
  if (code < intern_slots / 2) table_[at] = static_cast<uint16_t>(code + 1);
  return code;
}

Vector VectorBuilder::finish() {
  const Slot* const slots = slots_.data();
  const unsigned types = types_ & ~type_bit(Type::null);
  Vector out{.size = size_};
  if (types != types_) out.nulls = make_array<uint8_t>(size_, [slots](size_t i) { return slots[i].type == Type::null; });

  const Type only = types == 0                   ? Type::null
                    : std::has_single_bit(types) ? static_cast<Type>(std::countr_zero(types))
                                                 : Type::mixed;
  if (only == Type::integer || is_moment(only)) {
    out.type = only;
    out.integers = make_array<int64_t>(size_, [slots](size_t i) { return slots[i].number; });
  } else if (only == Type::decimal && encode_decimals(out)) {
    out.type = Type::decimal;
  } else if ((only == Type::real || types == number_type_bits) && encode_fixed(out)) {
    out.type = Type::fixed;
  } else if (only == Type::real) {
    out.type = Type::real;
    out.reals = make_array<double>(size_, [slots](size_t i) { return std::bit_cast<double>(slots[i].number); });
  } else if (only != Type::null) {
    out.type = (types & (number_type_bits | type_bit(Type::blob))) == 0 ? Type::text : Type::mixed;
    encode_entries(out);
  }
  out.find_bounds();
  size_ = types_ = repeats_ = 0;
  table_.clear();
  return out;
}

/// Starts again with one more digit whenever a value needs it, which the first rows usually show.
bool VectorBuilder::encode_fixed(Vector& out) const {
  Array<int64_t> array;
  int64_t* const units = allocate(array, size_);
  for (uint8_t scale = 1; scale <= scale_max; ++scale) {
    const auto one = static_cast<double>(powers_of_ten[scale]);
    uint32_t row = 0;
    for (; row < size_; ++row) {
      const double real = Cell{slots_[row].type, 0, slots_[row].number}.real();
      if (std::abs(real * one) > fixed_units_max) return false;
      const bool is_whole = static_cast<double>(static_cast<int64_t>(real)) == real;
      if (is_whole && slots_[row].type == Type::real) return false;  // it would come back as an INTEGER
      units[row] = static_cast<int64_t>(real * one + std::copysign(0.5, real));
      if (static_cast<double>(units[row]) / one != real) break;
    }
    if (row < size_) continue;
    out.scale = scale;
    out.integers = std::move(array);
    return true;
  }
  return false;
}

bool VectorBuilder::encode_decimals(Vector& out) const {
  const std::span slots{slots_.data(), size_};
  const uint8_t scale = std::ranges::max(slots, {}, &Slot::scale).scale;
  Array<int64_t> array;
  int64_t* units = allocate(array, size_);
  bool has_other_scales = false;
  for (const Slot& slot : slots) {
    if (__builtin_mul_overflow(slot.number, powers_of_ten[scale - slot.scale], units++)) return false;
    has_other_scales |= slot.scale != scale && slot.type != Type::null;
  }
  out.scale = scale;
  out.integers = std::move(array);
  if (has_other_scales) out.scales = make_array<uint8_t>(size_, [slots](size_t i) { return slots[i].scale; });
  return true;
}

void VectorBuilder::encode_entries(Vector& out) {
  out.codes = make_array<uint32_t>(size_, [this](size_t row) -> int64_t {
    const Slot& slot = slots_[row];
    return slot.type == Type::null || slot.type >= Type::text ? slot.number
                                                              : dictionary_.add({slot.type, slot.scale, slot.number});
  });
  auto entries = std::make_shared<Dictionary>(dictionary_);
  entries->seal();
  out.dictionary = std::move(entries);
  const Dictionary empty;
  dictionary_ = empty;  // unlike a move, this keeps the memory for the next vector
}

}  // namespace ddb::batch
