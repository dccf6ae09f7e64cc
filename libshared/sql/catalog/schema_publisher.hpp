// Publishes a version of the schema that no statement makes, again if another gateway is faster, and waits until all gateways have it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/change_shadow.hpp"

namespace ddb::sql {

/// What goes with a change of the schema.
struct BesideSchema {
  std::vector<env::KeySpan> dropped;
  AlsoInMeta also;
};

struct SchemaPublisherUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  ChangeShadow& shadow_;
};

/// The caller has the SchemaChanger's turn. An edit may be called again.
class SchemaPublisher : private SchemaPublisherUses {
 public:
  explicit SchemaPublisher(const SchemaPublisherUses& uses) : SchemaPublisherUses{uses} {}

  /// Publishes what `edit` makes of a schema. False: nothing is to be changed.
  using EditSchema = std::function<Result<bool>(const Schema& before, Schema& after, BesideSchema& beside)>;
  Result<void> publish(const EditSchema& edit);
  /// `version`: of the schema that it makes. False: nothing is to be changed.
  using Edit = std::function<bool(Table&, uint64_t version)>;
  /// Publishes a change of one table. `dropped`: what it leaves behind.
  Result<void> alter(uint64_t id, const Edit& edit, const std::vector<env::KeySpan>& dropped);

  /// SC7: publishes that the generated columns which `after` drops are unsure. False: there was nothing to do.
  Result<bool> doubt_dropped(const Schema& before, const Schema& after);
  /// SC7: once every gateway is at the version that has dropped or added them.
  Result<void> forget_bridges();

  /// SC14: the place in the queue of a change that has lost `attempts` times; nullptr: it needs none yet. Steps within it share that place.
  using Place = std::shared_ptr<env::KvTxn>;
  Place queue_after(int attempts);

 private:
  std::weak_ptr<env::KvTxn> place_;
};

}  // namespace ddb::sql
