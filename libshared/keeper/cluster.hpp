// The interface for administering a cluster's ranges. Tools implement it over the network, and the simulator in memory.
//
// Calls look synchronous, as in env/kv.hpp. Once the program is to end each of them fails at once, and whoever is lost with what he
// had begun leaves nothing that another one could not go on with.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "proto/admin.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::keeper {

class Cluster {
 public:
  virtual ~Cluster() = default;

  /// Who acts, as claims tell it to others.
  virtual std::string name() = 0;
  virtual Instant now() = 0;
  /// Errors: the program is to end.
  virtual Result<void> pause(Duration length) = 0;
  virtual bool ending() = 0;

  virtual env::Meta& meta() = 0;
  /// The oracle's.
  virtual Result<Timestamp> time() = 0;

  /// Each node itself, once, all at the same time: an answer for each, in their order.
  virtual std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>& nodes,
                                                     const proto::AdminRequest& request, Duration timeout) = 0;
  /// Once, to whoever seems to lead at the key; a repetition after a pause that grows. A Redirect has been learnt from already.
  virtual Result<proto::RangeReply> send(const Bytes& key, const proto::RangeRequestBody& body, uint32_t repeats,
                                         Instant deadline) = 0;
  /// How long requests are repeated.
  virtual Duration patience() = 0;
  virtual Result<bool> has_row(const env::KeySpan& span) = 0;
};

}  // namespace ddb::keeper
