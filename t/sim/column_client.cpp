// Writes rows, and scans them twice at one timestamp: through the column caches, and as rows.
#include "unit/support/program_rows.hpp"
#include "workloads.hpp"

namespace sim {

namespace {

class ColumnClient final : public Loop {
 public:
  using Loop::Loop;

 private:
  using Rows = ddb::Result<std::vector<ddb::env::KeyValue>>;
  static constexpr uint64_t key_count = 60;

  /// The splitter cuts before "c0" to "c9".
  static ddb::Bytes key_of(uint64_t number) {
    return {'c', static_cast<char>('0' + number / 6), static_cast<char>('0' + number % 6)};
  }

  void operate() override {
    if (world().chance(0.3)) return write();
    const bool is_past = earlier_ && world().chance(0.4);
    client().begin(8s, is_past ? ddb::env::Past{earlier_, world().chance(0.5)} : ddb::env::Past{});
    ddb::env::KeySpan span{"c", "cz"};
    if (world().chance(0.3))
      span = {key_of(world().random().below(key_count / 2)), key_of(key_count - world().random().below(key_count / 2))};
    const auto columns = ddb::test::random_columns(world().random());
    client().scan(
        span, [=, this](const Rows& pages) { pages ? compare(span, columns, *pages) : done(false); },
        ddb::test::select_columns(columns));
  }

  void compare(const ddb::env::KeySpan& span, const std::vector<ddb::codec::SelectColumn>& columns,
               const std::vector<ddb::env::KeyValue>& pages) {
    const ddb::Timestamp at = client().read_ts();
    if (world().chance(0.2)) earlier_ = at;
    client().scan(span, [=, this](const Rows& rows) {
      if (!rows || client().read_ts() != at) return done(false);
      require(ddb::test::values_of_pages(pages) == ddb::test::values_of_rows(*rows, columns),
              "cached columns differ from their rows");
      done(true);
    });
  }

  /// A few keys, or so many that the commit is a large one.
  void write() {
    const uint64_t gap_max = world().chance(0.1) ? 4 : key_count;
    std::vector<ddb::env::Write> writes;
    for (uint64_t key = world().random().below(gap_max); key < key_count; key += 1 + world().random().below(gap_max)) {
      if (world().chance(0.2)) writes.push_back({ddb::env::WriteKind::erase, key_of(key), {}});
      else writes.push_back({ddb::env::WriteKind::put, key_of(key), ddb::test::random_cells(world().random())});
    }
    client().begin();
    commit(std::move(writes), [this](const auto& result) { done(result.has_value()); });
  }

  ddb::Timestamp earlier_;
};

}  // namespace

std::unique_ptr<Workload> make_column_client(std::unique_ptr<Client> client, const Habits& habits) {
  return std::make_unique<ColumnClient>(std::move(client), habits);
}

}  // namespace sim
