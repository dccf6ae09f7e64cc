#include "table.hpp"

namespace ddb::bench {

namespace {

/// Nothing but texts is ever stored.
std::optional<std::string> text(codec::Value& value) {
  auto* held = std::get_if<std::string>(&value);
  return held == nullptr ? std::nullopt : std::optional{std::move(*held)};
}

class SqlTable final : public Table {
 public:
  SqlTable(client::Scheduler& scheduler, RpcClient& session, std::string name, env::Isolation isolation, Layout layout)
      : scheduler_{scheduler}, session_{session}, name_{std::move(name)}, isolation_{isolation}, layout_{layout} {}

  Result<void> create() override {
    if (auto dropped = run("DROP TABLE IF EXISTS " + name_); !dropped) return std::unexpected(dropped.error());
    const std::string create =
        layout_ == Layout::full_text ? "CREATE VIRTUAL TABLE " + name_ + " USING fts5(k, v)"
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
    return change("INSERT INTO " + name_ + " VALUES (:k, :v) ON CONFLICT (k) DO UPDATE SET v = excluded.v", {{":k", key}, {":v", value}});
  }
  Result<void> insert(const std::string& key, const std::string& value) override {
    return change("INSERT INTO " + name_ + " VALUES (:k, :v)", {{":k", key}, {":v", value}});
  }
  Result<void> append(const std::string& key, const std::string& value) override {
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
  bool alone_ = false;
  bool recent_ = false;  // the last look at the past was at what is near
};

}  // namespace

std::unique_ptr<Table> make_sql_table(client::Scheduler& scheduler, RpcClient& session, std::string name, env::Isolation isolation,
                                      Layout layout) {
  return std::make_unique<SqlTable>(scheduler, session, std::move(name), isolation, layout);
}

}  // namespace ddb::bench
