// Divides a busy range into as many parts as its load needs (GR3), between tenants where possible (GR1).
#pragma once

#include <optional>
#include <vector>

#include "policy/load.hpp"

namespace ddb::policy {

class LoadDivider {
 public:
  /// `sample` must not be empty, and must outlive the divider. `load`: the range's, as a multiple of the threshold.
  /// `by_requests`: a request that spans parts counts for each; otherwise only its rows count.
  LoadDivider(const std::vector<proto::TouchedRows>& sample, double load, bool by_requests);

  // `known`: sorted keys of earlier splits, which are preferred (U6).

  /// nullopt: one tenant has nearly all of the load, and is too busy by itself. No keys: too many requests span tenants.
  std::optional<LoadCut> between_tenants(const std::vector<Bytes>& known) const;
  /// nullopt: two parts are enough, or more would separate too many requests.
  std::optional<LoadCut> between_rows(const std::vector<Bytes>& known) const;

 private:
  size_t rank(const Bytes& key) const;
  LoadCut pack(const std::vector<Bytes>& candidates, size_t parts) const;
  LoadCut pack(const std::vector<Bytes>& preferred, const std::vector<Bytes>& others, size_t parts) const;
  std::vector<double> requests_after(const LoadCut& cut) const;

  const std::vector<proto::TouchedRows>& sample_;
  const double load_;
  const bool by_requests_;
  const size_t parts_;       // that the load needs
  std::vector<Bytes> keys_;  // one for each sampled request, sorted
};

}  // namespace ddb::policy
