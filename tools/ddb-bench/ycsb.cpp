#include "ycsb.hpp"

#include <fmt/core.h>

#include <utility>
#include <vector>

#include "bench/random_text.hpp"
#include "bench/ycsb_workload.hpp"

namespace ddb::bench {

namespace {

void scan_records(PgClient& db, const std::string& key, uint32_t length) {
  constexpr std::string_view sql = "SELECT * FROM ycsb_record WHERE ycsb_key >= $1 ORDER BY ycsb_key LIMIT $2";
  const PgRows rows = db.query(sql, {key, length});
  if (rows.text(0, 0) != key || rows.count() > length) db.fail(Code::failed, fmt::format("wrong rows from {}, in: {}", key, sql));
}

void insert_record(PgClient& db, const std::string& key, Random& random) {
  std::vector<PgClient::Parameter> values{key};
  for (uint32_t field = 0; field < ycsb::fields; ++field) values.emplace_back(random_text(random, ycsb::field_bytes));
  db.query("INSERT INTO ycsb_record VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)", values);
}

/// Each statement is a transaction, as in YCSB: also the two of a read-modify-write.
void operate_on_record(PgClient& db, const ycsb::Operation& operation, Random& random) {
  const std::string key = ycsb::key_of(operation.record);
  if (operation.kind == ycsb::Kind::scan) return scan_records(db, key, operation.length);
  if (operation.kind == ycsb::Kind::insert) return insert_record(db, key, random);
  if (operation.kind != ycsb::Kind::update) db.one("SELECT * FROM ycsb_record WHERE ycsb_key = $1", {key});
  if (operation.kind != ycsb::Kind::read)
    db.one(fmt::format("UPDATE ycsb_record SET field{} = $2 WHERE ycsb_key = $1", operation.field),
           {key, random_text(random, ycsb::field_bytes)});
}

ycsb::Mix chosen_mix(const YcsbOptions& options) {
  ycsb::Mix mix = ycsb::mix_of(options.step.front());
  if (options.distribution == "uniform") mix.choice = ycsb::Choice::uniform;
  if (options.distribution == "zipf") mix.choice = ycsb::Choice::zipf;
  if (options.distribution == "latest") mix.choice = ycsb::Choice::latest;
  return mix;
}

}  // namespace

Result<void> run_ycsb(cli::Context& context, const YcsbOptions& options) {
  PgBench bench{context, options.pg};
  if (auto connected = bench.connect(); !connected) return connected;
  if (options.step == "load") return bench.load({ycsb::table(options.records, options.pg.seed)});

  uint64_t records = 0;
  auto counted = bench.once([&](PgClient& client) { records = client.one("SELECT count(*) FROM ycsb_record").number(0, 0); });
  if (!counted) return counted;
  if (records == 0) return fail(Code::failed, "ycsb_record is empty", "run the step load first");

  ycsb::Workload workload{chosen_mix(options), records};
  return bench.measure(
      "ycsb-" + options.step, {"read", "update", "insert", "scan", "read-modify-write"}, [&](uint32_t, Random& random) {
        const ycsb::Operation next = workload.next(random);
        PgOperation operation{.kind = std::to_underlying(next.kind),
                              .run = [next, &random](PgClient& client) { operate_on_record(client, next, random); }};
        if (next.kind == ycsb::Kind::insert)
          operation.ended = [&workload, next](const Result<void>& outcome) {
            workload.inserted(next.record, outcome || outcome.error().code == Code::exists);
          };
        return operation;
      });
}

}  // namespace ddb::bench
