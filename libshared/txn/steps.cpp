#include "txn/steps.hpp"

#include <iterator>
#include <utility>

namespace ddb::txn {

void Steps::add(Bytes key) {
  keys_.insert(std::move(key));
  if (keys_.size() <= keys_max) return;
  for (auto at = keys_.begin(); at != keys_.end() && std::next(at) != keys_.end(); ++at) at = keys_.erase(at);
}

std::vector<std::vector<env::KeySpan>> Steps::cut(std::vector<env::KeySpan> spans) const {
  std::vector<std::vector<env::KeySpan>> parts(1);
  for (env::KeySpan& span : spans) {
    for (auto key = keys_.upper_bound(span.start); key != keys_.end() && (span.end.empty() || *key < span.end); ++key) {
      parts.back().push_back({std::exchange(span.start, *key), *key, span.member, span.cells});
      parts.emplace_back();
    }
    parts.back().push_back(std::move(span));
  }
  return parts;
}

}  // namespace ddb::txn
