#include "backup/loader.hpp"

#include "base/assert.hpp"
#include "client/load.hpp"
#include "sql/change/work_notice.hpp"

namespace ddb::backup {

namespace {

std::unique_ptr<env::KvLoad> load_under(Connection& connection, std::shared_ptr<const env::Lease> lease) {
  auto load = std::make_unique<client::Load>(connection.client(), connection.scheduler());
  load->commit_under(std::move(lease));
  return load;
}

}  // namespace

Loader::Loader(Connection& connection, const RestoreOptions& options, Checkpoints& checkpoints,
               std::shared_ptr<const env::Lease> lease)
    : connection_{connection},
      checkpoints_{checkpoints},
      load_{load_under(connection, std::move(lease))},
      throttle_{options.rate, net::Loop::now()},
      bytes_{checkpoints.last().bytes},
      may_exist_{bytes_ > 0} {
  if (options.splits) splitter_.emplace(connection);
}

Result<void> Loader::run(const KeySource& keys, const Selected& selected, const KeyMap& key_of, Markers& markers) {
  const Position start = checkpoints_.last().position;
  sql::WorkNotice notice{
      connection_.meta(), net::Loop::now, {.kind = "restore", .what = "restore from " + keys.name, .unit = "keys"}};
  const auto take = [&](Record& record, bool is_first) -> Result<void> {
    auto key = key_of(record.key);
    if (!key) return markers.add(record);
    return start.covers(record) ? Result<void>{} : add(*std::move(key), std::move(record.value), is_first);
  };
  const auto pause = [&](const Position& position) {
    if (notice.is_due()) notice.tell(position.records, selected.records);
    connection_.sleep({});  // leases are renewed even while nothing is loaded
    return save_if_due(position);
  };
  if (auto walked = keys.walk(take, pause); !walked) return walked;
  if (auto loaded = load_.finish(); !loaded) return loaded;
  return markers.write(connection_, load_);
}

Result<void> Loader::add(Bytes key, std::optional<Bytes> value, bool is_first) {
  const size_t bytes = key.size() + (value ? value->size() : 0);
  bytes_ += bytes;
  if (throttle_.passed(bytes)) connection_.sleep(throttle_.pause(net::Loop::now()));
  if (splitter_ && is_first) splitter_->add(key, bytes);
  return load_.add(std::move(key), std::move(value), is_first && !may_exist_);
}

Result<void> Loader::save_if_due(const Position& position) {
  DDB_ASSERT(bytes_ >= checkpoints_.last().bytes);
  if (bytes_ - checkpoints_.last().bytes < checkpoints_.last().interval()) return {};
  if (auto loaded = load_.finish(); !loaded) return loaded;
  may_exist_ = false;
  return checkpoints_.save(position, bytes_);
}

}  // namespace ddb::backup
