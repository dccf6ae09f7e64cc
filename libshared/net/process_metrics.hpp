// The figures that every server has: what the kernel knows of the process, and when its certificate ends.
#pragma once

#include "net/metrics.hpp"

namespace ddb::net {

/// Under the names that Prometheus' own libraries use. What cannot be read is zero.
void add_process_metrics(Exposition& out);

}  // namespace ddb::net
