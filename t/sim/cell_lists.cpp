// Lists in the cells of a few rows: transactions read single cells in several ways, while others append to their neighbours (CV1 to CV3).
#include <algorithm>

#include "codec/archive.hpp"
#include "codec/selection.hpp"
#include "env/span.hpp"
#include "workloads.hpp"

namespace sim {

namespace {

class CellListClient final : public Loop {
 public:
  CellListClient(std::unique_ptr<Client> client, Record& record, SeenLists& seen)
      : Loop{std::move(client), {.pause_max = 40ms, .vanish = 0.005}}, record_{record}, seen_{seen} {}

 private:
  using Kind = ddb::check::StepKind;
  using Rows = ddb::Result<std::vector<ddb::env::KeyValue>>;
  static constexpr uint32_t rows = 4;
  static constexpr uint32_t lists_of_row = 3;

  static ddb::Bytes key_of(uint32_t list) { return "l" + std::to_string(list / lists_of_row); }
  ddb::Bytes key() const { return key_of(lists_[next_]); }
  uint32_t cell() const { return 1 + lists_[next_] % lists_of_row; }

  /// `row`: empty if there is none.
  static std::string text_in(ddb::BytesView row, uint32_t id) {
    if (row.empty()) return {};
    ddb::codec::RowReader reader;
    require(reader.open(row).has_value(), "a row of lists came back damaged");
    return std::string{std::get<std::string_view>(reader.cell(id).value())};
  }

  void operate() override {
    lists_.clear();
    steps_.clear();
    written_.clear();
    for (const size_t count = 2 + world().random().below(3); lists_.size() < count;) {
      const auto list = static_cast<uint32_t>(world().random().below(uint64_t{rows} * lists_of_row));
      if (std::ranges::count(lists_, list) > 0) continue;
      lists_.push_back(list);
      steps_.push_back({world().chance(0.4) ? Kind::append : Kind::read, std::to_string(list), {}});
      if (steps_.back().kind == Kind::append) steps_.back().value = ++record_.values;
    }
    called(record_, "list-append", "txn", steps_);
    client().begin();
    next_ = 0;
    step();
  }

  void step() {
    if (next_ == steps_.size()) return finish();
    if (steps_[next_].kind == Kind::append) return append();
    switch (world().random().below(3)) {
      case 0: return read_by_key();
      case 1: return read_by_scan();
      default: return read_by_condition();
    }
  }

  void advance() {
    ++next_;
    world().after(world().between(0ms, 5ms), [this] { step(); });
  }

  /// Releases its locks: with so few rows, an abandoned one stops all clients until it expires.
  void give_up() {
    heard(record_, ddb::check::EventType::fail);
    client().unlock_since({});
    done(false);
  }

  void found(const std::string& text) {
    seen_[lists_[next_]] = text;
    auto& list = steps_[next_].list.emplace();
    for (size_t at = 0, end = 0; (end = text.find(',', at)) != std::string::npos; at = end + 1)
      list.emplace_back(int64_t{std::stoll(text.substr(at, end - at))});
    advance();
  }

  void read_by_key() {
    ddb::proto::ReadRequest request;
    request.keys = {key()};
    client().read_in_parallel([&](const ddb::txn::ReadRunner& runner) {
      runner.coordinator.read_cells(ddb::env::least_cells | ddb::env::cell_bit(cell()));
      runner.await(runner.coordinator.read(key(), request), key(), [this](const ddb::Result<ddb::proto::ReadReply>& reply) {
        reply ? found(text_in(reply->values.at(0).value_or(""), cell())) : give_up();
      });
      runner.coordinator.read_cells(ddb::env::all_cells);
    });
  }

  void read_by_scan() {
    ddb::codec::Selection selection;
    selection.cells = std::vector{cell()};
    const auto take = [this](const Rows& page) {
      if (!page) return give_up();
      const auto row = std::ranges::find(*page, key(), &ddb::env::KeyValue::key);
      found(row == page->end() ? "" : text_in(row->value, cell()));
    };
    client().scan({"l", "m"}, take, ddb::codec::encode(selection));
  }

  /// Asks whether the list is still as somebody has seen it. The answer has no cell.
  void read_by_condition() {
    const std::string guess = seen_[lists_[next_]];
    ddb::codec::Selection selection;
    selection.cells.emplace();
    selection.columns.emplace_back().cell = cell();
    selection.condition.push_back({.op = ddb::codec::SelectOp::eq});
    ddb::codec::append_key_part(selection.condition.back().parts.emplace_back(), std::string_view{guess});
    const auto take = [this, guess](const Rows& page) {
      if (!page) return give_up();
      page->empty() ? read_by_key() : found(guess);
    };
    client().scan(ddb::env::point_span(key()), take, ddb::codec::encode(selection));
  }

  void append() {
    client().lock(key(), ddb::env::LockMode::no_key_update, 50ms, [this](const ddb::Result<Client::Values>& values) {
      if (!values) return give_up();
      ddb::Bytes& row = written_.try_emplace(key(), values->front().value_or("")).first->second;
      std::vector<std::string> texts;
      for (uint32_t id = 0; id <= lists_of_row; ++id) texts.push_back(text_in(row, id));
      texts[cell()] += ddb::check::to_string(steps_[next_].value) + ",";
      row = ddb::codec::encode_row(1, std::vector<ddb::codec::ValueView>(texts.begin(), texts.end()));
      advance();
    });
  }

  void finish() {
    std::vector<ddb::env::Write> writes;
    writes.reserve(written_.size());
    for (const auto& [at, row] : written_) writes.push_back({ddb::env::WriteKind::put, at, row});
    commit(std::move(writes), [this](const ddb::Result<ddb::Timestamp>& result) {
      result ? heard(record_, ddb::check::EventType::ok, steps_) : heard(record_, result.error());
      done(result.has_value());
    });
  }

  Record& record_;
  SeenLists& seen_;
  Steps steps_;
  std::vector<uint32_t> lists_;  // of the steps; none twice
  size_t next_ = 0;
  std::map<ddb::Bytes, ddb::Bytes> written_;
};

}  // namespace

std::unique_ptr<Workload> make_cell_list_client(std::unique_ptr<Client> client, Record& record, SeenLists& seen) {
  return std::make_unique<CellListClient>(std::move(client), record, seen);
}

}  // namespace sim
