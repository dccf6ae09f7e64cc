// The type tid, of ctid. Its value is a rowid, so it sorts and finds rows as that does. The lowest 16 bits are shown as the place in a block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

/// "(1,2)" for 65538. The block of a rowid below 0 or from 2^48 on is outside of PostgreSQL's range.
std::string tid_text(int64_t rowid);
/// nullopt: the text is no tid.
std::optional<int64_t> rowid_of_tid(std::string_view text);

}  // namespace ddb::pg
