// Windows and their frames.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// 0A000 for an offset of a RANGE that SQLite cannot count.
Window rewrite_window(Rewriter& rewriter, const Window& bound);

}  // namespace ddb::pg::queries
