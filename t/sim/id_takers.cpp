// Who makes tables and databases: takes their ids from the metadata, in blocks, and writes rows under them. No id is given twice, whatever
// becomes of the oracle (N5).
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "proto/held_ids.hpp"
#include "proto/meta_keys.hpp"
#include "proto/schema_head.hpp"
#include "workloads.hpp"

namespace sim {

namespace {

using ddb::Bytes;
using ddb::env::MetaRange;
using ddb::env::MetaTxnResult;

constexpr uint64_t block_max = 4096;  // as sql/catalog/draft.cpp
constexpr uint64_t databases = 2;     // with a schema, the main one included
const Bytes next_database = "databases/next";

template <class T>
const T* reply_as(const ddb::Result<ddb::proto::OracleReply>& reply) {
  return reply ? std::get_if<T>(&*reply) : nullptr;
}

class IdTaker final : public Loop {
 public:
  IdTaker(std::unique_ptr<Client> client, const Habits& habits, GivenIds& given)
      : Loop{std::move(client), habits}, given_{given} {}

 private:
  void operate() override {
    // What was taken is used first: what nobody holds is skipped, but not any number of times.
    if (taken_ != 0) return write();
    if (world().chance(0.1)) return make_database();
    database_ = world().random().below(databases);
    key_ = (database_ == 0 ? Bytes{} : "database/" + ddb::proto::meta_id(database_) + "/") + ddb::proto::schema_head_key;
    client().oracle().call(ddb::proto::MetaRangeRequest{key_, {}}, 2s, [this](const ddb::Result<ddb::proto::OracleReply>& reply) {
      const auto* range = reply_as<MetaRange>(reply);
      range != nullptr ? take(*range) : done(false);
    });
  }

  void make_database() {
    client().oracle().call(
        ddb::proto::MetaRangeRequest{next_database, {}}, 2s, [this](const ddb::Result<ddb::proto::OracleReply>& reply) {
          const auto* range = reply_as<MetaRange>(reply);
          if (range == nullptr) return done(false);
          const bool is_first = range->entries.empty();
          const uint64_t number = is_first ? databases : *ddb::codec::decode<uint64_t>(range->entries.front().value);
          const ddb::Revision seen = is_first ? ddb::Revision{} : range->entries.front().mod_revision;
          const uint64_t first = number << ddb::proto::object_ids_log2;
          set({{{next_database, seen}}, {{next_database, ddb::codec::encode(number + 1), {}, {}}}, 0}, first, first + block_max);
        });
  }

  void take(const MetaRange& range) {
    const auto known = range.entries.empty() ? ddb::proto::SchemaHead{}
                                             : ddb::codec::decode<ddb::proto::SchemaHead>(range.entries.front().value);
    require(known.has_value(), "the head of a schema cannot be read");
    require(!range.entries.empty() || database_ == 0, "the schema of a database is gone");
    ddb::proto::SchemaHead head = *known;
    const uint64_t first = head.next_id;
    head.next_id += 1 + world().random().below(block_max);
    ddb::proto::MetaTxnRequest request;
    request.compares = {{key_, range.entries.empty() ? ddb::Revision{} : range.entries.front().mod_revision}};
    request.ops = {{key_, ddb::codec::encode(head), {}, {}}};
    set(std::move(request), first, head.next_id);
  }

  /// Ids from `first` to before `end` are this one's, if nobody was faster.
  void set(ddb::proto::MetaTxnRequest request, uint64_t first, uint64_t end) {
    client().oracle().call(std::move(request), 2s, [this, first, end](const ddb::Result<ddb::proto::OracleReply>& reply) {
      const auto* result = reply_as<MetaTxnResult>(reply);
      if (result == nullptr || !result->succeeded) return done(false);
      const auto used = given_.used.lower_bound(first);
      require(used == given_.used.end() || *used >= end,
              "id " + std::to_string(used == given_.used.end() ? 0 : *used) + " was given again (N5)");
      taken_ = end - 1;
      write();
    });
  }

  void write() {
    Bytes key;
    ddb::codec::append_key_prefix(key, taken_, 0);
    ddb::codec::append_key_part(key, int64_t{1});
    given_.used.insert(taken_);  // whatever is heard of it
    client().begin();
    commit({{ddb::env::WriteKind::put, std::move(key), "row"}}, [this](const auto& result) {
      if (result) taken_ = 0;
      done(result.has_value());
    });
  }

  GivenIds& given_;
  uint64_t database_ = 0;
  Bytes key_;
  uint64_t taken_ = 0;  // and not known to be used yet
};

}  // namespace

std::unique_ptr<Workload> make_id_taker(std::unique_ptr<Client> client, const Habits& habits, GivenIds& given) {
  return std::make_unique<IdTaker>(std::move(client), habits, given);
}

}  // namespace sim
