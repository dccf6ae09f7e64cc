// The records and the core workloads of YCSB (Cooper et al., Benchmarking Cloud Serving Systems with YCSB, 2010).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "bench/keys.hpp"
#include "bench/table_source.hpp"
#include "env/random.hpp"

namespace ddb::bench::ycsb {

constexpr uint32_t fields = 10, field_bytes = 100, scan_max = 100;

/// The key of a record (from 0). Keys are all different, and in no order.
std::string key_of(uint64_t record);

/// "ycsb_record": a key, and field0 to field9.
TableSource table(uint64_t records, uint64_t seed);

enum class Kind : uint8_t { read, update, insert, scan, read_modify_write };

enum class Choice : uint8_t {
  uniform,
  zipf,    // some of the records that were there at the start are hot
  latest,  // the newer a record, the hotter
};

struct Mix {
  Kind common;
  Kind other;
  uint32_t other_percent;
  Choice choice;
};

/// `workload` from 'a' to 'f'.
Mix mix_of(char workload);

struct Operation {
  Kind kind = Kind::read;
  uint64_t record = 0;
  uint32_t field = 0;   // that is written
  uint32_t length = 0;  // of a scan, from 1
};

/// Shared by all clients of a run.
class Workload {
 public:
  /// `records`: those that exist, at least 1.
  Workload(const Mix& mix, uint64_t records);

  /// Except for an insert, its record exists, and so do all before it.
  Operation next(Random& random);
  /// An insert has ended. If its record is not `stored`, the next insert tries that one again, so that no gap remains.
  void inserted(uint64_t record, bool stored);

 private:
  uint64_t existing(Random& random);

  Mix mix_;
  uint64_t records_;          // all below exist
  uint64_t unused_;           // none from here on was tried
  std::set<uint64_t> ahead_;  // stored, while one before them is not
  std::set<uint64_t> failed_;
  std::optional<KeyChooser> hot_;
  std::optional<Zipf> age_;
};

}  // namespace ddb::bench::ycsb
