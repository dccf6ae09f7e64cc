// A part of a statement's work that another gateway does (README.md). The structs are on the wire: append fields only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

class FragmentOutput;
namespace report {
struct KernelLibrary;
}

/// A query. Its output has one pair for each row: an empty key, and the cells as codec::encode_row() writes them.
struct QueryFragment {
  std::string sql{};
  Bytes parameters{};              // as pack_values() writes them
  std::vector<uint64_t> tables{};  // that it reads, by id; at least one
  uint32_t fingerprint = 0;        // of the schema and the connection that it was written for (FR3)
  std::string migration{};         // as Session::migration() takes it
  Bytes context{};                 // FragmentContext::save(); empty: the session has none

  static constexpr auto fields() {
    using T = QueryFragment;
    return FieldList<&T::sql, &T::parameters, &T::tables, &T::fingerprint, &T::migration, &T::context>{};
  }
};

/// Its output is the entries that the rows of a span have in an index, in key order.
struct IndexFragment {
  Table table{};
  uint64_t index = 0;
  env::KeySpan rows{};

  static constexpr auto fields() { return FieldList<&IndexFragment::table, &IndexFragment::index, &IndexFragment::rows>{}; }
};

struct Fragment {
  Timestamp read_ts{};
  std::variant<QueryFragment, IndexFragment> work{};
  env::RangePlace place{};  // of its first rows, as far as that is known; not sent

  static constexpr auto fields() { return FieldList<&Fragment::read_ts, &Fragment::work>{}; }
};

/// What a finished fragment reports besides its output.
struct FragmentSummary {
  env::ReadSet reads{};
  uint64_t rows_examined = 0;

  static constexpr auto fields() { return FieldList<&FragmentSummary::reads, &FragmentSummary::rows_examined>{}; }
};

/// Takes the output of a running fragment. Both calls may suspend the caller, and fail once nobody waits for the fragment.
class FragmentSink {
 public:
  virtual ~FragmentSink() = default;
  virtual Result<void> add(BytesView key, BytesView value) = 0;
  /// Lets other work run. Call it every few milliseconds.
  virtual Result<void> yield() = 0;
};

/// The functions that a protocol adds to a session, and the state that they read, such as the role and the time zone.
class FragmentContext {
 public:
  virtual ~FragmentContext() = default;
  /// Whether another gateway computes the same with the saved state. `function` is in lower case. nullopt: it is none of these.
  virtual std::optional<bool> is_portable(std::string_view function) const = 0;
  virtual Bytes save() const = 0;
  /// What batches compute in the place of these functions.
  virtual const report::KernelLibrary& kernels() const = 0;
};

/// The gateways that run fragments. Calls may suspend the caller.
class FragmentWorkers {
 public:
  /// About so many rows are worth a fragment.
  static constexpr uint64_t rows_min = 25'000;

  virtual ~FragmentWorkers() = default;
  /// As far as it is known. Only the first call that `may_wait` waits for the oracle.
  virtual size_t count(bool may_wait) = 0;
  /// Fills `output`, which has a part for each fragment. It calls `check` every few hundredths of a second, and an error of that cancels
  /// the fragments. After any other error the caller can still do the work itself (FR5).
  virtual Result<void> run(std::span<const Fragment> fragments, FragmentOutput& output,
                           const std::function<Result<void>()>& check) = 0;
};

}  // namespace ddb::sql
