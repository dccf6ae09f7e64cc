// The metrics of every server: the kernel's statistics of the process, and the expiry of its certificate.
#pragma once

#include "net/metrics.hpp"

namespace ddb::net {

/// Under the names that Prometheus' own libraries use. What cannot be read is zero.
void add_process_metrics(Exposition& out);

}  // namespace ddb::net
