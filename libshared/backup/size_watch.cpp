#include "backup/size_watch.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/size_text.hpp"
#include "gateway/size_meter.hpp"

namespace ddb::backup {

SizeWatch::SizeWatch(Connection& connection, uint64_t database, std::string name, uint64_t limit)
    : connection_{connection}, name_{std::move(name)}, limit_{limit} {
  if (limit_ == 0) return;
  const auto sizes = gateway::SizeMeter{connection.client(), connection.scheduler()}.measure({&database, 1});
  if (sizes) bytes_ = sizes->front().value_or(0);
}

void SizeWatch::add(uint64_t bytes) {
  bytes_ += bytes;
  // The nodes measure by samples, and count some bytes more for each key.
  if (limit_ == 0 || bytes_ < limit_ / 5 * 4) return;
  connection_.note(
      fmt::format("warning: this restore takes database {} near or above its size limit of {}, where its writes fail: "
                  "raise that with ALTER DATABASE ... SET ddb.size_limit",
                  name_.empty() ? "ddb" : name_, size_text(std::exchange(limit_, 0))));
}

}  // namespace ddb::backup
