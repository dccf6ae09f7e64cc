#include "client/cluster.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/brief.hpp"
#include "base/memory_budget.hpp"
#include "client/reported_event.hpp"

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
      readers_{oracle_} {
  router_.on_suspension([this](const std::string& address, RangeId range, Duration length) {
    const std::string text = fmt::format("the node at {} was lost under a read of range {} with pushdown, which is suspended for {}",
                                         address, range.value, brief_time(length));
    if (options_.is_server && options_.warning) options_.warning(text);  // a script is to notice nothing of an ordinary kill
    report_event(oracle_, address, {0, "pushdown_suspended", text}, [](const Result<void>&) {});
  });
}

}  // namespace ddb::client
