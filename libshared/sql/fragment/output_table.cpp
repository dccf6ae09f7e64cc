#include "sql/fragment/output_table.hpp"

#include <algorithm>
#include <utility>

#include "codec/row.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

struct OutputTable::Contents {
  std::string columns;
  double rows;
  std::weak_ptr<FragmentOutput> output{};
};

namespace {

struct OutputModule : FallibleTable {
  static std::unique_ptr<OutputModule> connect(void* aux, const char*, std::string& declaration) {
    auto table = std::make_unique<OutputModule>();
    table->contents = static_cast<OutputTable::Contents*>(aux);
    declaration = "CREATE TABLE x(" + table->contents->columns + ")";
    return table;
  }
  int best_index(sqlite3_index_info& info) const {
    info.estimatedCost = std::clamp(contents->rows, 1.0, 1e12);
    info.estimatedRows = static_cast<int64_t>(info.estimatedCost);
    return SQLITE_OK;
  }

  const OutputTable::Contents* contents = nullptr;
};

class OutputCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*>) {
    output_ = static_cast<OutputModule*>(pVtab)->contents->output.lock();
    fragment_ = 0;
    reader_.reset();
    return output_ != nullptr ? next() : report({SqlState::internal_error, "the fragments of the query have not run"});
  }
  int next() {
    for (++rowid_; !at_end(); ++fragment_, reader_.reset()) {
      if (!reader_) reader_.emplace(*output_, fragment_);
      const auto pair = reader_->next();
      if (!pair) return report(pair.error());
      if (!*pair) continue;
      const auto opened = row_.open((*pair)->value);
      return opened ? SQLITE_OK : report(opened.error());
    }
    return SQLITE_OK;
  }
  bool at_end() const { return fragment_ == output_->parts().size(); }
  void column(sqlite3_context* context, int column) {
    const auto id = static_cast<uint32_t>(column);
    if (codec::ValueView cell; id < row_.cells() && row_.read(id, cell)) set_result(context, cell);
    else set_error(context, {SqlState::data_corrupted, "a fragment has returned a damaged row"});
  }
  int64_t rowid() const { return rowid_; }

 private:
  int report(Error error) { return static_cast<OutputModule*>(pVtab)->report(std::move(error)); }

  std::shared_ptr<FragmentOutput> output_;
  size_t fragment_ = 0;
  std::optional<FragmentOutput::Reader> reader_;
  codec::RowReader row_;
  int64_t rowid_ = 0;
};

}  // namespace

OutputTable::OutputTable(sqlite3* db, std::string name, std::string columns, double rows)
    : db_{db}, name_{std::move(name)}, contents_{std::make_unique<Contents>(Contents{std::move(columns), rows})} {
  sqlite3_create_module_v2(db_, name_.c_str(), &table_module<OutputModule, OutputCursor>, contents_.get(), nullptr);
}

OutputTable::~OutputTable() { sqlite3_create_module_v2(db_, name_.c_str(), nullptr, nullptr, nullptr); }

void OutputTable::show(const std::shared_ptr<FragmentOutput>& output) { contents_->output = output; }

}  // namespace ddb::sql
