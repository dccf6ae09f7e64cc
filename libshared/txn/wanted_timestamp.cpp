#include "txn/wanted_timestamp.hpp"

#include <utility>

namespace ddb::txn {

void WantedTimestamp::ask(Timestamp known_above) {
  if (std::exchange(is_wanted_, true)) return;
  notice_.want_timestamp = true;
  notice_.known_above = known_above;
}

}  // namespace ddb::txn
