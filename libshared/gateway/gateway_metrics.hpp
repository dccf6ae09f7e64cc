// The metrics of a gateway in ddb-metrics(7), except those of statements.
#pragma once

#include "client/figures.hpp"
#include "gateway/sessions.hpp"
#include "net/metrics.hpp"

namespace ddb::gateway {

void add_session_metrics(net::Exposition& out, const Sessions& sessions);
void add_cluster_metrics(net::Exposition& out, const client::Figures& figures);

}  // namespace ddb::gateway
