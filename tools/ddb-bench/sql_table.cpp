#include <fmt/format.h>

#include <array>

#include "table.hpp"

namespace ddb::bench {

namespace {

/// Nothing but texts is ever stored.
std::optional<std::string> text(codec::Value& value) {
  auto* held = std::get_if<std::string>(&value);
  return held == nullptr ? std::nullopt : std::optional{std::move(*held)};
}

/// Where Layout::columns keeps a key.
struct TableCell {
  std::string row;
  uint64_t column = 0;

  static TableCell of(const std::string& key) {
    const uint64_t number = std::stoull(key.substr(key.rfind('-') + 1));
    return {fmt::format("{:02x}-{}", number / 3 * 101 % 256, number / 3), number % 3};
  }
};

/// Each reads column {1} of table {0} on another path.
constexpr std::array cell_queries{"SELECT v{1} FROM {0} WHERE k = :k", "SELECT v{1} FROM {0} WHERE u = :k",
                                  "SELECT v{1} FROM {0} WHERE k BETWEEN :k AND :k AND v{1} IS NOT NULL",
                                  "SELECT max(v{1}) FROM {0} WHERE k BETWEEN :k AND :k",
                                  "SELECT b.v{1} FROM {0} a CROSS JOIN {0} b ON b.k = a.u WHERE a.k = :k"};

class SqlTable final : public Table {
 public:
  SqlTable(client::Scheduler& scheduler, RpcClient& session, std::string name, env::Isolation isolation, Layout layout)
      : scheduler_{scheduler}, session_{session}, name_{std::move(name)}, isolation_{isolation}, layout_{layout} {}

  Result<void> create() override {
    if (auto dropped = run("DROP TABLE IF EXISTS " + name_); !dropped) return std::unexpected(dropped.error());
    const std::string create =
        layout_ == Layout::full_text ? "CREATE VIRTUAL TABLE " + name_ + " USING fts5(k, v)"
        : layout_ == Layout::columns ? "CREATE TABLE " + name_ + " (k TEXT PRIMARY KEY, u TEXT UNIQUE, v0 TEXT, v1 TEXT, v2 TEXT)"
        : layout_ == Layout::joined  ? "CREATE TABLE " + name_ + " (k TEXT UNIQUE, v TEXT)"
                                     : "CREATE TABLE " + name_ + " (k TEXT PRIMARY KEY, v TEXT)";
    if (auto created = run(create); !created) return std::unexpected(created.error());
    return {};
  }

  Result<void> begin(Span span) override {
    alone_ = span == Span::one_statement;
    if (alone_) return {};
    if (span == Span::past) {
      recent_ = !recent_;
      return change("BEGIN AS OF SYSTEM TIME '" + std::string{recent_ ? "recent " : "-"} + std::to_string(past_age.count()) + "ms'");
    }
    // Each time: the session may be another one since.
    if (isolation_ != env::Isolation::serializable) {
      const std::string level = isolation_ == env::Isolation::snapshot ? "snapshot" : "read_committed";
      if (auto set = change("PRAGMA transaction_isolation = " + level); !set) return set;
    }
    return change("BEGIN");
  }

  Result<std::vector<std::optional<std::string>>> get(std::vector<std::string> keys) override {
    if (layout_ == Layout::columns) return get_cells(keys);
    std::string list;
    Parameters parameters;
    for (size_t i = 0; i < keys.size(); ++i) {
      const std::string name = ":k" + std::to_string(i);
      list += (i == 0 ? "" : ", ") + name;
      parameters.emplace_back(name, keys[i]);
    }
    auto rows = run(select() + " WHERE k IN (" + list + ")", parameters);
    if (!rows) return std::unexpected(without_effect(rows.error()));
    std::vector<std::optional<std::string>> values(keys.size());
    for (auto& row : *rows)
      for (size_t i = 0; i < keys.size(); ++i)
        if (row.size() == 2 && row[0] == codec::Value{keys[i]}) values[i] = text(row[1]);
    return values;
  }

  Result<std::vector<RowPair>> scan(const std::string& prefix) override {
    auto rows = prefix.empty() ? run(select())
                : layout_ == Layout::full_text ? run(select() + " WHERE k MATCH :word", {{":word", "^\"" + prefix + "\""}})
                               : run(select() + " WHERE k >= :from AND k < :to", {{":from", prefix}, {":to", prefix_end(prefix)}});
    if (!rows) return std::unexpected(without_effect(rows.error()));
    std::vector<RowPair> pairs;
    for (auto& row : *rows)
      if (row.size() == 2) pairs.emplace_back(text(row[0]).value_or(""), text(row[1]).value_or(""));
    return pairs;
  }

  Result<void> put(const std::string& key, const std::string& value) override {
    if (layout_ == Layout::columns) return set_cell(key, value, false);
    return change("INSERT INTO " + name_ + " VALUES (:k, :v) ON CONFLICT (k) DO UPDATE SET v = excluded.v", {{":k", key}, {":v", value}});
  }
  Result<void> insert(const std::string& key, const std::string& value) override {
    return change("INSERT INTO " + name_ + " VALUES (:k, :v)", {{":k", key}, {":v", value}});
  }
  Result<void> append(const std::string& key, const std::string& value) override {
    if (layout_ == Layout::columns) return set_cell(key, value, true);
    return change("INSERT INTO " + name_ + " VALUES (:k, :v) ON CONFLICT (k) DO UPDATE SET v = v || ' ' || excluded.v", {{":k", key}, {":v", value}});
  }

  Result<void> commit() override {
    if (alone_) return {};
    auto done = run("COMMIT");
    return done ? Result<void>{} : std::unexpected(done.error());
  }

  void abandon() override {
    if (!alone_) (void)run("ROLLBACK");  // there may be nothing left to roll back
  }

 private:
  Result<std::vector<std::optional<std::string>>> get_cells(const std::vector<std::string>& keys) {
    std::vector<std::optional<std::string>> values;
    for (const std::string& key : keys) {
      const TableCell cell = TableCell::of(key);
      const char* const query = cell_queries[cell_reads_++ % cell_queries.size()];
      auto rows = run(fmt::format(fmt::runtime(query), name_, cell.column), {{":k", cell.row}});
      if (!rows) return std::unexpected(without_effect(rows.error()));
      values.push_back(rows->empty() ? std::nullopt : text(rows->front().at(0)));
    }
    return values;
  }

  Result<void> set_cell(const std::string& key, const std::string& value, bool appends) {
    const TableCell cell = TableCell::of(key);
    const std::string kept = appends ? fmt::format("coalesce(v{} || ' ', '') || ", cell.column) : "";
    return change(fmt::format("INSERT INTO {0} (k, u, v{1}) VALUES (:k, :k, :v) ON CONFLICT (k) DO UPDATE SET v{1} = {2}excluded.v{1}", name_,
                              cell.column, kept),
                  {{":k", cell.row}, {":v", value}});
  }

  std::string select() const {
    return layout_ == Layout::joined ? "SELECT k, b.v FROM " + name_ + " a CROSS JOIN " + name_ + " b USING (k)" : "SELECT k, v FROM " + name_;
  }

  Result<Rows> run(const std::string& sql, const Parameters& parameters = {}) {
    return client::await<Rows>(scheduler_, [&](client::Done<Rows> done) {
      auto shared = std::make_shared<client::Done<Rows>>(std::move(done));
      session_.query(sql, parameters, [shared](Result<Rows> rows) { (*shared)(std::move(rows)); });
    });
  }

  Result<void> change(const std::string& sql, const Parameters& parameters = {}) {
    const auto done = run(sql, parameters);
    if (done) return {};
    return std::unexpected(alone_ ? done.error() : without_effect(done.error()));
  }

  /// A session that breaks before COMMIT was sent takes its transaction with it.
  static Error without_effect(Error error) {
    if (error.code == Code::unknown_outcome) error.code = Code::unavailable;
    return error;
  }

  client::Scheduler& scheduler_;
  RpcClient& session_;
  std::string name_;
  const env::Isolation isolation_;
  const Layout layout_;
  size_t cell_reads_ = 0;
  bool alone_ = false;
  bool recent_ = false;  // the last look at the past was at what is near
};

}  // namespace

std::unique_ptr<Table> make_sql_table(client::Scheduler& scheduler, RpcClient& session, std::string name, env::Isolation isolation,
                                      Layout layout) {
  return std::make_unique<SqlTable>(scheduler, session, std::move(name), isolation, layout);
}

}  // namespace ddb::bench
