// PostgreSQL's logical replication: every change that is decoded fits its table, and can be batched.
#include "move/pgoutput.hpp"

#include <ranges>

#include "fuzz/fuzz.hpp"
#include "move/batch.hpp"
#include "unit/move/examples.hpp"

using namespace ddb;
using namespace ddb::move::example;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  move::PgoutputDecoder decoder{tables};
  for (const Bytes& message : {item_relation, keyless_relation, begin_at(1)}) DDB_ASSERT(decoder.decode(message).has_value());
  move::Batch batch{"ctid"};
  for (const auto message : std::views::split(fuzz::view(data, size), '|')) {
    const auto event = decoder.decode({message.begin(), message.end()});
    if (!event) break;
    const auto* const one = std::get_if<move::Change>(&*event);
    if (one == nullptr) continue;
    DDB_ASSERT(one->identity || one->row);
    DDB_ASSERT(!one->identity || one->identity->size() == one->table->identity_size());
    DDB_ASSERT(!one->row || one->row->size() == one->table->columns.size());
    for (const size_t at : one->unchanged) DDB_ASSERT(one->identity && one->row && at < one->row->size());
    if (one->unchanged.empty()) batch.add(*one);
  }
  for (const move::Statement& statement : batch.take()) DDB_ASSERT(statement.rows > 0);
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {item_relation + '|' + change('I', 1, tuple('N', "lamp", "1")),
          change('U', 1, tuple('K', "n", "1") + tuple('N', "u", "2")),
          change('U', 2, tuple('O', "{}", "1") + tuple('N', "u", "n")),
          change('D', 1, tuple('K', "n", "1")),
          truncation(2),
          commit_until(2) + '|' + keepalive(3) + '|' + begin_at(4)};
}
