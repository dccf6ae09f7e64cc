#include "client/cluster.hpp"

#include <algorithm>

#include "base/memory_budget.hpp"

namespace ddb::client {

ClusterClient::ClusterClient(net::Loop& loop, const ClusterOptions& options)
    : loop_{loop},
      options_{options},
      read_cache_{std::min<size_t>(32 << 20, MemoryBudget::of_process().limit() / 32)},
      oracle_{loop,
              identity_,
              {.addresses = options.oracles,
               .timeout = options.timeout,
               .attempt_timeout = options.attempt_timeout,
               .figures = &figures_,
               .warning = options.warning}},
      ranges_{oracle_},
      router_{ranges_, loop, identity_, {.attempt_timeout = options.attempt_timeout, .figures = &figures_, .locality = options.locality}},
      readers_{oracle_} {}

}  // namespace ddb::client
