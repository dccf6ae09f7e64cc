#include "tpcc.hpp"

#include "bench/tpcc_tables.hpp"
#include "tpcc_conditions.hpp"
#include "tpcc_transactions.hpp"

namespace ddb::bench {

namespace {

/// As it was loaded.
Result<tpcc::Scale> stored_scale(PgBench& bench) {
  tpcc::Scale scale;
  const auto read = bench.once([&](PgClient& client) {
    const auto number = [&](const char* sql) { return static_cast<uint32_t>(client.one(sql).number(0, 0)); };
    scale = {.warehouses = number("SELECT max(w_id) FROM tpcc_warehouse"),
             .items = number("SELECT max(i_id) FROM tpcc_item"),
             .customers = number("SELECT max(c_id) FROM tpcc_customer WHERE c_w_id = 1 AND c_d_id = 1")};
  });
  if (!read) return std::unexpected(read.error());
  if (scale.warehouses == 0 || scale.items == 0 || scale.names() == 0 || scale.customers > tpcc::Scale{}.customers)
    return fail(Code::failed, "the tables are not those of a complete load", "run the step load first");
  return scale;
}

std::string begin_statement(const std::string& isolation) {
  if (isolation == "serializable") return "BEGIN ISOLATION LEVEL SERIALIZABLE";
  return isolation == "snapshot" ? "BEGIN ISOLATION LEVEL REPEATABLE READ" : "BEGIN ISOLATION LEVEL READ COMMITTED";
}

}  // namespace

Result<void> run_tpcc(cli::Context& context, const TpccOptions& options) {
  PgBench bench{context, options.pg};
  if (auto connected = bench.connect(); !connected) return connected;
  if (options.step == "load") {
    constexpr tpcc::Scale full;
    const tpcc::Scale scale{options.warehouses, full.items / options.shrink, full.customers / options.shrink};
    return bench.load(tpcc::tables(scale, options.pg.seed));
  }
  const auto scale = stored_scale(bench);
  if (!scale) return std::unexpected(scale.error());
  if (options.step == "check") return tpcc::check_conditions(context, bench, *scale);

  const std::string begin = begin_statement(options.isolation);
  return bench.measure("tpcc", {"new-order", "payment", "order-status", "delivery", "stock-level"},
                       [&](uint32_t terminal, Random& random) {
                         const tpcc::Input input = tpcc::next_input(random, *scale, terminal);
                         return PgOperation{.kind = input.index(),
                                            .run = [&begin, input](PgClient& client) { tpcc::transact(client, begin, input); }};
                       });
}

}  // namespace ddb::bench
