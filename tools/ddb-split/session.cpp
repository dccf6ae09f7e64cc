#include "session.hpp"

namespace ddb::split {

struct Session::Own {
  explicit Own(const client::ClusterOptions& options) : cluster{loop, options} {}

  net::Loop loop;
  client::ClusterClient cluster;
  client::LoopScheduler scheduler{loop};
};

Session::Session(cli::Context& the_context, const client::ClusterOptions& options)
    : own_{std::make_unique<Own>(options)}, context{the_context}, cluster{own_->cluster}, scheduler{own_->scheduler}, hands{cluster, scheduler} {}

Session::Session(Session& other, client::Scheduler& fibers) : context{other.context}, cluster{other.cluster}, scheduler{fibers}, hands{cluster, scheduler} {}

Session::~Session() = default;

Result<const sql::Table*> Session::table(std::string_view name) {
  const auto all = schema();
  if (!all) return std::unexpected(all.error());
  const sql::Table* found = (*all)->find_table(name);
  if (found == nullptr) return fail(Code::not_found, "there is no table " + std::string{name});
  return found;
}

}  // namespace ddb::split
