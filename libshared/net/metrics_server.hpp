// Serves /metrics, /healthz and /readyz, on the loop of the server that it reports on: if that loop stands still, nothing answers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "net/address.hpp"
#include "net/loop.hpp"
#include "net/metrics.hpp"

namespace ddb::net {

/// For a check of readiness. Health checks commonly give up after a second, and should hear the reason first.
constexpr Duration readiness_timeout = std::chrono::milliseconds{800};

struct MetricsOptions {
  Address listen{};  // without a host: not served
  std::string program{};
  std::string version{};
};

/// Used on its loop's thread. It accepts connections as any Listener does (SE1), but asks for no certificate.
class MetricsServer {
 public:
  using Checked = std::function<void(const Result<void>& ready)>;
  struct Source {
    /// Before each answer of /readyz and /metrics, one at a time. Calls back once, within readiness_timeout; maybe at once.
    std::function<void(Checked)> check;
    /// Adds the server's own families.
    std::function<void(Exposition&)> figures;
    std::function<void(const std::string& line)> refused{};  // as in ListenOptions
    /// Lines that follow the first one in each answer of /readyz.
    std::function<std::string()> warnings{};
  };

  /// Errors: as Listener::open.
  static Result<std::unique_ptr<MetricsServer>> open(Loop& loop, const MetricsOptions& options, bool insecure, Source source);
  const Address& address() const;  // with the real port

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::net
