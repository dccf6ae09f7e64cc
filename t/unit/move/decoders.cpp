// Both sides' changes as events.
#include <doctest/doctest.h>

#include "move/feed_decoder.hpp"
#include "move/pgoutput.hpp"
#include "unit/move/examples.hpp"

using namespace ddb;
using namespace ddb::move;
using namespace ddb::move::example;

namespace {

Result<Event> in_transaction(const Bytes& message) {
  PgoutputDecoder decoder{tables};
  for (const Bytes& earlier : {begin_at(1), item_relation, keyless_relation}) REQUIRE(decoder.decode(earlier).has_value());
  return decoder.decode(message);
}

Result<FeedLine> from_feed(const std::string& members) {
  const std::vector<std::string> ignored{"stock"};
  return FeedDecoder{tables, ignored}.decode(R"({"ts":"7",)" + members + '}');
}

Code code_of(const auto& result) { return result ? Code::internal : result.error().code; }

}  // namespace

TEST_CASE("a keepalive is a position only between transactions (MV1)") {
  PgoutputDecoder decoder{tables};
  CHECK(std::get<Begin>(decoder.decode(begin_at(5)).value()).commit == 5);
  CHECK(std::holds_alternative<std::monostate>(decoder.decode(keepalive(9)).value()));
  CHECK(std::get<Reached>(decoder.decode(commit_until(6)).value()).position == 6);
  CHECK(std::get<Reached>(decoder.decode(keepalive(9)).value()).position == 9);
  CHECK(lsn_text(0x16'b374d848) == "16/B374D848");
}

TEST_CASE("an update has the old key, and says which values are missing") {
  const auto update = [](const Bytes& tuples) { return std::get<Change>(in_transaction(change('U', 1, tuples)).value()); };
  CHECK(update(tuple('N', "n", "1")).identity == Row{"1"});
  CHECK(update(tuple('N', "n", "1")).row == Row{"1", std::nullopt});
  CHECK(update(tuple('K', "n", "1") + tuple('N', "x", "2")).identity == Row{"1"});
  CHECK(update(tuple('K', "n", "1") + tuple('N', "u", "u")).unchanged == std::vector<size_t>{1});
  CHECK(update(tuple('O', "large", "1") + tuple('N', "u", "2")).row == Row{"2", "large"});
}

TEST_CASE("a truncation names the partition") {
  CHECK(std::get<Truncate>(in_transaction(truncation(2)).value()).relations.at(0).name == "public.log_1");
}

TEST_CASE("a message that is cut, too long or out of place is refused") {
  const Bytes whole = change('U', 1, tuple('K', "n", "1") + tuple('N', "lamp", "2"));
  for (size_t size = 0; size < whole.size(); ++size) CHECK(code_of(in_transaction(whole.substr(0, size))) == Code::bad_data);
  for (const Bytes& message : {whole + 'x', begin_at(2), truncation(3), change('I', 1, tuple('N', "u", "1"))})
    CHECK(code_of(in_transaction(message)) == Code::bad_data);
}

TEST_CASE("a table that is new, or has lost a column, a type or its identity, ends the stream (MV5)") {
  const Bytes id = column("id", 23, true), name = column("name", 25, false);
  for (const Bytes& message : {relation(3, id, name), relation(1, id, column("title", 25, false)),
                               relation(1, column("id", 20, true), name), relation(1, column("id", 23, false), name)})
    CHECK(code_of(in_transaction(message)) == Code::refused);
}

TEST_CASE("a line of the feed has PostgreSQL's texts, without generated columns") {
  const FeedLine line =
      from_feed(R"("op":"update","table":"item","row":{"name":"a\n","twice":2,"id":9007199254740993},"old":{"name":null,"id":1})")
          .value();
  CHECK(line.transaction.commit == 7);
  CHECK(std::get<Change>(line.event).identity == Row{"1"});
  CHECK(std::get<Change>(line.event).row == Row{"9007199254740993", "a\n"});
  CHECK(std::get<Reached>(from_feed(R"("op":"resolved")").value().event).position == 8);
  CHECK(std::holds_alternative<std::monostate>(from_feed(R"("op":"drop","table":"stock")").value().event));
  CHECK(code_of(from_feed(R"("op":)")) == Code::bad_data);
}

TEST_CASE("the feed ends at a table that PostgreSQL does not have so (MV5)") {
  const std::string columns = R"("table":"item","columns":[{"name":"id"},{"name":"name","type":"text"})";
  CHECK(std::holds_alternative<Truncate>(from_feed(R"("op":"create",)" + columns + ']').value().event));
  CHECK(code_of(from_feed(R"("op":"alter",)" + columns + R"(,{"name":"more"}])")) == Code::refused);
  CHECK(code_of(from_feed(R"("op":"drop","table":"item")")) == Code::refused);
  CHECK(code_of(from_feed(R"("op":"create","table":"other")")) == Code::refused);
}
