// Shapes of statements, which a gateway takes of whatever it is sent.
#include "fuzz/fuzz.hpp"
#include "gateway/statement_shape.hpp"

using namespace ddb;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView text = fuzz::view(data, size);
  for (const auto protocol : {gateway::Protocol::postgresql, gateway::Protocol::rpc}) {
    const gateway::StatementShape shape = gateway::shape_of(text, protocol);
    DDB_ASSERT(shape.text.size() <= gateway::statement_bytes_shown);
    DDB_ASSERT(gateway::shape_of("/* before */ " + Bytes{text}, protocol).id == shape.id);
  }
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {
      "WITH a AS (SELECT -1.5e+3, E'a\\'b', $x$ y $x$) SELECT \"q\" FROM t /* a /* b */ */ WHERE b IN (1, $2, 'c''d') ORDER BY "
      "1;",
      "INSERT INTO t VALUES (?, :a, x'00'), (f(2), @b, (3)), (4) -- rows", "ROLLBACK TO SAVEPOINT \"s1\""};
}
