#include "gateway/reference_time.hpp"

#include <algorithm>

#include "proto/cluster_time.hpp"
#include "sql/row/sql_clock.hpp"

namespace ddb::gateway {

namespace {
constexpr Duration reference_age_max = std::chrono::seconds{10};  // the process may have been paused
}

void refresh_reference_time(client::OracleClient& oracle) {
  if (!sql::wants_reference_time()) return;
  oracle.range(proto::cluster_time_key, {}, [asked = net::Loop::now()](const Result<env::MetaRange>& read) {
    const auto time = proto::read_cluster_time(read);
    if (!time || net::Loop::now() - asked > reference_age_max) return;
    const size_t heard = time->clocks.size();
    const auto false_ones = static_cast<size_t>(std::ranges::count_if(time->clocks, &proto::ServerClock::is_false));
    const bool has_no_witnesses = heard == 0 ? !time->is_gathering : heard == 1 && time->has_majority;
    if (has_no_witnesses) sql::set_reference_time(std::nullopt);
    else if (time->has_majority && 2 * false_ones < heard) sql::set_reference_time(std::chrono::milliseconds{time->trusted_ms});
  });
}

}  // namespace ddb::gateway
