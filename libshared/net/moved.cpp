#include "net/moved.hpp"

#include <algorithm>
#include <ranges>
#include <string>

namespace ddb::net {

namespace {

MovedAddresses& moved_of_process() {
  static MovedAddresses moved;
  return moved;
}

}  // namespace

Result<MovedAddresses> MovedAddresses::parse(std::string_view text) {
  MovedAddresses moved;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view pair{part.begin(), part.end()};
    const size_t sign = std::min(pair.find('='), pair.size());
    auto from = parse_address(pair.substr(0, sign));
    auto to = parse_address(pair.substr(std::min(sign + 1, pair.size())));
    if (!from || !to)
      return fail(Code::usage, "DDB_MOVED has \"" + std::string{pair} + "\"",
                  "write OLDHOST:PORT=NEWHOST:PORT, with commas between several");
    moved.moves_.emplace_back(*std::move(from), *std::move(to));
  }
  return moved;
}

void MovedAddresses::use(MovedAddresses moved) { moved_of_process() = std::move(moved); }

const MovedAddresses& MovedAddresses::in_use() { return moved_of_process(); }

const Address& MovedAddresses::present(const Address& address) const {
  const auto move = std::ranges::find(moves_, address, &std::pair<Address, Address>::first);
  return move == moves_.end() ? address : move->second;
}

}  // namespace ddb::net
