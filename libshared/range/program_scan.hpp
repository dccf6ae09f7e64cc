// Answers one page of a scan that carries a batch::ScanProgram.
#pragma once

#include "mvcc/column_cache.hpp"
#include "mvcc/reader.hpp"
#include "mvcc/tentative.hpp"
#include "proto/range.hpp"

namespace ddb::range {

struct ProgramPage {
  mvcc::Page page;        // its rows are those of batch/scan_answer.hpp
  bool is_cached = true;  // false: the cache has refused some of its segments
};

/// The page ends with the segment at which its output reaches `bytes_max`, or its work `versions_max` (CC8).
/// `passed` may be null. Errors: usage, bad_data.
Result<ProgramPage> scan_by_program(env::State& state, const mvcc::Tentatives& tentatives, mvcc::RangeColumns& columns,
                                    const proto::ReadRequest& request, const mvcc::ScanBounds& bounds, mvcc::KeySampler* passed);

}  // namespace ddb::range
