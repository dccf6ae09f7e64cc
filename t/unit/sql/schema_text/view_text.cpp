#include "sql/schema_text/view_text.hpp"

#include <doctest/doctest.h>

#include <random>

namespace ddb::sql {

TEST_CASE("a view's text keeps any names and any source, and survives any damage") {
  std::mt19937 random{1};
  const auto drawn = [&] {
    constexpr std::string_view letters = "*/\\'\" a,\n-";
    std::string text(1 + random() % 8, ' ');
    for (char& c : text) c = letters[random() % letters.size()];
    return text;
  };
  for (int i = 0; i < 500; ++i) {
    const Reference label{Reference::Kind::label, drawn(), drawn(), drawn(), {0}};
    const ViewText view{drawn(), {drawn()}, {drawn(), {label}}, {{drawn(), 1700, -1, true}}, "SELECT 1"};
    std::string text = printed_view(view);
    CAPTURE(text);
    REQUIRE((view_in(text) == view));
    const size_t at = random() % text.size();
    const ViewText damaged = view_in(text.replace(at, 2, drawn()));
    for (const Reference& one : damaged.query.references)
      for (const size_t offset : one.offsets) CHECK(offset < damaged.query.source.size());
  }
}

TEST_CASE("a reference has the name of its anchor, unless the SQL is another") {
  const std::string head =
      "CREATE VIEW v AS /* bound: 6 r 'a' 23 -1 0, o 't' '' '' 5 14, c 't' 'a' '' 3 7 */ /* query: SELECT a FROM t */ ";
  const Reference column = view_in(head + "SELECT u.b FROM u").query.references.at(1);
  CHECK(column.object + "." + column.part + " was " + column.written == "u.b was a");
  CHECK_FALSE(view_in(head + "SELECT u.b + 1 FROM u").is_bound());
}

}  // namespace ddb::sql
