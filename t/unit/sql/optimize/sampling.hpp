// A gateway that keeps statistics by itself, and what a statement costs there.
#pragma once

#include <algorithm>

#include "unit/sql/database.hpp"

namespace ddb::test {

/// Its background jobs run at once.
inline std::unique_ptr<sql::Catalog> sampling_gateway(Database& database, sql::FragmentWorkers* workers = nullptr) {
  sql::CatalogOptions options;
  options.workers = workers;
  options.lease_ttl = std::chrono::hours{1};
  options.now = [&] { return database.meta.now(); };
  options.sleep = [&](Duration by) { database.meta.advance(by); };
  options.spawn = [](const std::function<void()>& job) { job(); };
  return sql::Catalog::open(database.meta, database.kv, options).value();
}

struct SamplingDatabase : Database {
  SamplingDatabase() { catalog = sampling_gateway(*this); }
};

inline std::vector<sql::Parameter> positional(const std::vector<sql::Value>& values) {
  std::vector<sql::Parameter> parameters;
  for (const sql::Value& value : values) parameters.push_back({"", value});
  return parameters;
}

/// The result of EXPLAIN ROUTE ANALYZE.
class Analyzed {
 public:
  Analyzed(sql::Session& session, const std::string& sql, const std::vector<sql::Value>& values = {}) {
    const auto done = session.execute("EXPLAIN ROUTE ANALYZE " + sql, positional(values), lines_);
    REQUIRE_MESSAGE(done, done.error().error.message);
  }

  /// -1: there is no such figure.
  int64_t figure(std::string_view column, std::string_view object = "total") const {
    const auto place =
        static_cast<size_t>(std::ranges::find(lines_.names, column, &sql::ColumnInfo::name) - lines_.names.begin());
    for (const auto& line : lines_.rows)
      if (std::get<std::string>(line.front()) == object && !codec::is_null(line.at(place))) return std::get<int64_t>(line[place]);
    return -1;
  }

 private:
  Rows lines_;
};

}  // namespace ddb::test
