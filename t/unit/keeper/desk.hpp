// The smallest keeper::Cluster.
#pragma once

#include "keeper/cluster.hpp"
#include "unit/sql/memory_meta.hpp"

namespace ddb::test {

/// Metadata and a clock; no nodes.
struct Desk : keeper::Cluster {
  Desk(MemoryMeta& shared, std::string own) : store{shared}, who{std::move(own)} {}

  std::string name() override { return who; }
  Instant now() override { return store.now(); }
  Result<void> pause(Duration length) override {
    store.advance(length);
    return {};
  }
  bool ending() override { return false; }
  env::Meta& meta() override { return store; }
  Result<Timestamp> time() override { return Timestamp{1}; }
  std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>&, const proto::AdminRequest&, Duration) override {
    return {};
  }
  Result<proto::RangeReply> send(const Bytes&, const proto::RangeRequestBody&, uint32_t, Instant) override {
    return fail(Code::unavailable, "no nodes");
  }
  Duration patience() override { return {}; }
  Result<bool> has_row(const env::KeySpan&) override { return false; }

  MemoryMeta& store;
  const std::string who;
};

}  // namespace ddb::test
