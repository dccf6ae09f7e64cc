// The measured load of ranges (U1), and the split keys that would divide it (U6, U7).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "policy/thresholds.hpp"
#include "proto/figures.hpp"

namespace ddb::policy {

/// In shares of the thresholds: 1 is as much as one range is to have.
struct Load {
  double requests = 0;
  double core = 0;
  double network = 0;

  double most() const;
  Load& operator+=(const Load& other);
  Load& operator-=(const Load& other);
  bool operator==(const Load&) const = default;
};

constexpr size_t steps_to_split = 6;  // U4: so many new ones, of ten seconds each
constexpr size_t steps_to_merge = 30;

Load load_of(const proto::LoadStep& step, const Thresholds& limits);
/// The mean of all steps.
Load mean_load(const std::vector<proto::LoadStep>& steps, const Thresholds& limits);

/// The mean of the newest six steps, or of fewer if there are no more.
Load load_of_minute(const std::vector<proto::LoadStep>& steps, const Thresholds& limits);
/// The sum of the newest six steps.
double requests_of_minute(const std::vector<proto::LoadStep>& steps);

/// What a range has had to do for the last hour, about: figures that are wrong by chance come to nothing in so long a time.
class KnownLoad {
 public:
  void add(const Load& load);
  const Load& mean() const { return mean_; }

 private:
  Load mean_;
  uint32_t count_ = 0;
};

/// Which threshold the range has exceeded for long enough (U6), and how that reads; nullopt: none.
///
/// `is_old`: it has borne its load for long. Then a minute is enough only if the load has doubled, and else five: figures that are
/// wrong by chance would cut any range in the end.
struct Excess {
  bool by_requests = false;  // else by the work that they make
  std::string text;          // "14200 requests/s for 60 s"
};
std::optional<Excess> find_excess(const std::vector<proto::LoadStep>& steps, const Thresholds& limits, bool is_old);
/// The same without the threshold for requests.
std::optional<Excess> find_excess_work(const std::vector<proto::LoadStep>& steps, const Thresholds& limits);

/// U7: most of the sample is for one key.
bool has_hot_key(const std::vector<proto::TouchedRows>& sample);

/// Whether most requests append rows. Their load moves on to new keys, so a split at sampled keys does not divide it.
bool is_ascending(const proto::RangeFigures& figures);

/// What a split for load separates.
enum class CutKind : uint8_t { rows, tenants, hot_key };

/// Where to cut a range for its load; no keys: nowhere.
struct LoadCut {
  std::vector<Bytes> keys{};
  std::vector<double> shares{};  // of the load, for each part
  std::string reason{};          // why there, or why not
  CutKind kind = CutKind::rows;
};
/// `known`: where it was cut before, in order. There it is cut again, if that shares the load out well enough.
/// `load`: the range's, as a multiple of the threshold.
LoadCut find_cut(const std::vector<proto::TouchedRows>& sample, const env::KeySpan& span, bool by_requests,
                 const std::vector<Bytes>& known, double load = 1);

}  // namespace ddb::policy
