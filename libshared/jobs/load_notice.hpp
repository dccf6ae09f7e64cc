// Tells the cluster that a program loads tables in several transactions, so that their rows do not expire meanwhile (JB5).
#pragma once

#include <optional>

#include "gateway/gateway.hpp"
#include "sql/change/work_notice.hpp"

namespace ddb::jobs {

/// Publishes the notice in the background, whenever the loop runs. Create and destroy it outside of fibers.
class LoadNotice {
 public:
  LoadNotice(net::Loop& loop, client::ClusterOptions cluster);
  /// Runs the loop until the notice is withdrawn, or for two seconds.
  ~LoadNotice();
  LoadNotice(const LoadNotice&) = delete;
  LoadNotice& operator=(const LoadNotice&) = delete;

 private:
  void renew();

  net::Loop& loop_;
  gateway::Gateway gateway_;  // never opened: it holds no lease on a schema
  std::optional<sql::WorkNotice> notice_;
  net::Timer timer_{loop_};
};

/// Whether the table was created during a load that is still under way. `database`: the metadata as its catalog sees it. Errors: of env::Meta.
Result<bool> is_being_loaded(env::Meta& cluster, env::Meta& database, uint64_t table);

}  // namespace ddb::jobs
