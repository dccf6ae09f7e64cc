#include "pg/parse/scan.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("statements are split where PostgreSQL and SQLite end them") {
  using Parts = std::vector<std::string_view>;
  CHECK(split("SELECT 1; SELECT ';' ;; -- none\n") == Parts{"SELECT 1", "SELECT ';'"});
  CHECK(split("SELECT $$;$$; SELECT $a$;$$;$a$; SELECT E'\\';'") == Parts{"SELECT $$;$$", "SELECT $a$;$$;$a$", "SELECT E'\\';'"});
  CHECK(split("CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; SELECT 2; END; SELECT 3").size() == 2);
  CHECK(split(" /* ; */ ").empty());
  CHECK(split("SELECT 'unfinished; SELECT 1").size() == 1);
  CHECK(split("SELECT $$unfinished; SELECT 1").size() == 1);
}
