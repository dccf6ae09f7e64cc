#include "can_stop.hpp"

#include <sstream>
#include <thread>

#include "keeper/stop_check.hpp"
#include "status/look.hpp"

namespace ddb::status {

Result<void> can_stop(const std::vector<net::Address>& oracles, const std::string& list) {
  std::vector<std::string> places;
  std::istringstream words{list};
  for (std::string place; std::getline(words, place, ',');) places.push_back(place);
  if (places.empty()) return fail(Code::usage, "no server is named", "write HOST or HOST:PORT");

  const keeper::ClusterHealth earlier = look(oracles).health;
  std::this_thread::sleep_for(std::chrono::seconds{1});
  return keeper::check_stop(earlier, look_closely(oracles, {}), places);
}

}  // namespace ddb::status
