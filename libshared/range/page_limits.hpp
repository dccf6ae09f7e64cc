// This class shortens the pages of a replica's scans while their rows come from the disk.
//
// Each attempt after a miss begins its page anew, so a long page would be read many times (OV7).
#pragma once

#include "env/clock.hpp"
#include "proto/range.hpp"
#include "range/evaluate_read.hpp"
#include "replica/data_record.hpp"

namespace ddb::range {

class PageLimits {
 public:
  /// Notes that the request has missed. Only scans and reads of spans count.
  void note_miss(const proto::RangeRequestBody& body, Instant now);
  /// Returns `limits`, lowered for this read if a scan has missed lately.
  ReadLimits of(const proto::ReadRequest& read, ReadLimits limits, const replica::DataRecord& record, Instant now) const;

 private:
  Instant cold_until_ = Instant::min();  // scans have short pages until then
};

}  // namespace ddb::range
