#include "jobs/load_notice.hpp"

#include <algorithm>

#include "codec/archive.hpp"

namespace ddb::jobs {

namespace {

constexpr const char* load_kind = "load";
constexpr Duration load_notice_interval = std::chrono::seconds{2};

/// The load itself tells of a cluster that does not answer.
client::ClusterOptions without_warnings(client::ClusterOptions options) {
  options.warning = [](const std::string&) {};
  return options;
}

}  // namespace

LoadNotice::LoadNotice(net::Loop& loop, client::ClusterOptions cluster)
    : loop_{loop}, gateway_{loop, without_warnings(std::move(cluster))} {
  notice_.emplace(gateway_.meta(), net::Loop::now, proto::Work{.kind = load_kind, .what = "a load by ddb-route", .unit = {}});
  renew();
}

void LoadNotice::renew() {
  if (gateway_.fibers().count() == 0) gateway_.fibers().spawn([this] { notice_->tell(0, 0); });
  timer_.after(load_notice_interval, [this] { renew(); });
}

LoadNotice::~LoadNotice() {
  const auto is_idle = [this] { return gateway_.fibers().count() == 0; };
  timer_.after(load_notice_interval, [this] { gateway_.fibers().stop(); });
  loop_.run_until(is_idle);
  gateway_.fibers().spawn([this] { notice_.reset(); });
  loop_.run_until(is_idle);
}

Result<bool> is_being_loaded(env::Meta& cluster, env::Meta& database, uint64_t table) {
  const auto notices = cluster.range(proto::work_prefix, prefix_end(proto::work_prefix));
  const auto descriptor = notices ? database.range("schema/table/" + std::to_string(table), {}) : notices;
  if (!descriptor) return std::unexpected(descriptor.error());
  return !descriptor->entries.empty() && std::ranges::any_of(notices->entries, [&](const env::MetaEntry& notice) {
    const auto work = codec::decode<proto::Work>(notice.value);
    return work && work->kind == load_kind && notice.create_revision < descriptor->entries.front().create_revision;
  });
}

}  // namespace ddb::jobs
