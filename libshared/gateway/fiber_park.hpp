// The wait of sql::SingleFlight, for the fibers of a gateway.
#pragma once

#include "client/scheduler.hpp"
#include "sql/row/single_flight.hpp"

namespace ddb::gateway {

/// `fibers` must outlive the result.
sql::Park park_in(client::Scheduler& fibers);

}  // namespace ddb::gateway
