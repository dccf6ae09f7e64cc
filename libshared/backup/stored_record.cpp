#include "backup/stored_record.hpp"

#include <algorithm>

namespace ddb::backup {

Result<std::vector<env::MetaEntry>> read_records(Connection& connection, BytesView prefix) {
  auto range = connection.persist([&] { return connection.meta().range(prefix, prefix_end(prefix)); });
  if (!range) return std::unexpected(range.error());
  return std::move(range->entries);
}

void evict_records(Connection& connection, std::vector<env::MetaEntry> entries, size_t kept) {
  std::ranges::sort(entries, std::greater{}, &env::MetaEntry::mod_revision);
  for (; entries.size() > kept; entries.pop_back()) {
    const env::MetaEntry& oldest = entries.back();
    if (!connection.meta().txn({{oldest.key, oldest.mod_revision}}, {{oldest.key, std::nullopt, {}, {}}})) return;
  }
}

}  // namespace ddb::backup
