// Maps a cluster's former addresses to its current ones (Z4); see DDB_MOVED in ddb(7).
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "net/address.hpp"

namespace ddb::net {

class MovedAddresses {
 public:
  /// "OLD=NEW", with commas between several. usage: it is something else.
  static Result<MovedAddresses> parse(std::string_view text);

  /// For all connections of this process. Before it has a second thread.
  static void use(MovedAddresses moved);
  static const MovedAddresses& in_use();

  /// The address itself, unless it has moved.
  const Address& present(const Address& address) const;

 private:
  std::vector<std::pair<Address, Address>> moves_;
};

}  // namespace ddb::net
