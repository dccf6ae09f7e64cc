// Collects writes to the metadata instead of sending them.
#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

#include "backup/moment.hpp"

namespace ddb::backup {

/// Every transaction succeeds, and is appended to the members. Reads go to `source`, and do not see these writes.
class GatheredTxn final : public ReadOnlyMeta {
 public:
  explicit GatheredTxn(env::Meta& source) : source_{source} {}

  Result<env::MetaRange> range(BytesView key, BytesView end) override { return source_.range(key, end); }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> more_compares, std::vector<env::MetaOp> more_ops) override {
    std::ranges::move(more_compares, std::back_inserter(compares));
    std::ranges::move(more_ops, std::back_inserter(ops));
    return env::MetaTxnResult{true, Revision{1}};
  }

  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;

 private:
  env::Meta& source_;
};

}  // namespace ddb::backup
