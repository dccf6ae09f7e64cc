// Multiranges as text, {[1,3),[5,9)}, in which SQL here keeps them; and the binary forms of ranges and multiranges.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "pg/type/range.hpp"

namespace ddb::pg {

struct Multirange {
  uint32_t type = 0;               // of its ranges
  std::vector<Range> ranges = {};  // ascending, not empty, and with gaps between them

  /// The union of any ranges.
  static Multirange of(uint32_t type, std::vector<Range> ranges);
  /// Errors: those of Range::of().
  static SqlResult<Multirange> of(std::string_view text, uint32_t type, const Zone& zone = {});
  /// Returns the texts of its ranges, unchecked. 22P02.
  static SqlResult<std::vector<std::string_view>> split(std::string_view text);

  /// Its moments are as the zone's clocks show them.
  std::string text(const Zone& zone = {}) const;
  /// The smallest range that contains it.
  Range hull() const;
  Multirange common(const Multirange& other) const;
  Multirange without(const Multirange& other) const;
};

/// `type` is that of a range or a multirange. Errors: those of put_binary().
SqlResult<void> put_ranges(Bytes& out, uint32_t type, std::string_view text);
/// Returns the text. 22P03, and the errors of Range::of().
SqlResult<std::string> take_ranges(BytesView bytes, uint32_t type);

}  // namespace ddb::pg
