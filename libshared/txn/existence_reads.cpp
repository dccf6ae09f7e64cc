#include "txn/existence_reads.hpp"

#include "env/span.hpp"

namespace ddb::txn {

std::vector<Bytes> existence_reads_in(const ExistenceReads& there, const std::vector<env::KeySpan>& spans) {
  std::vector<Bytes> keys;
  if (there == nullptr) return keys;
  for (const env::KeySpan& span : spans) {
    if (env::is_point(span) && there->contains(span.start)) keys.push_back(span.start);
  }
  return keys;
}

}  // namespace ddb::txn
