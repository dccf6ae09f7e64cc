// The placement rules, as used by the commands of ddb-split (Y2).
#pragma once

#include "policy/placement.hpp"
#include "session.hpp"

namespace ddb::split {

Result<policy::Places> read_places(Session& session);

/// "eu:3", "eu:2,us:2,apac:1"
std::string text_of(const std::vector<policy::Quota>& quotas);
/// "orders", "orders.by_day", "orders 'eu'"; in hexadecimal if it is none of the schema's.
std::string name_of_prefix(Session& session, const Bytes& prefix);

/// How ranges stand to their rules, for who prints them.
class Standing {
 public:
  static Result<Standing> look(Session& session);

  /// Empty: it has no rule. "eu:3", and behind it why it is not so, or not yet.
  std::string of(const proto::RangeDescriptor& range) const;

 private:
  policy::Places places_;
  std::vector<policy::StoreState> stores_;
};

}  // namespace ddb::split
