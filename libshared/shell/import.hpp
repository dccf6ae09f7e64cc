// Rows of a file into a table: what the file means by its lines, and what the table takes.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "shell/file_columns.hpp"
#include "shell/import_batch.hpp"
#include "shell/import_columns.hpp"
#include "shell/layout.hpp"
#include "shell/records.hpp"
#include "shell/script.hpp"

namespace ddb::shell {

struct ImportOptions {
  std::string table = {};
  RecordFormat format = RecordFormat::csv;
  std::optional<char> separator = {};  // of csv; unset: found
  char row_end = '\n';                 // of csv
  /// Zero: a point stands before decimals, and a number that has a comma, or thousands, is a bad row: nobody knows what it means.
  char decimal = '\0';
  bool header = true;            // csv, tsv: the first record names the columns; else they come in the table's order
  bool create = false;           // the table, where there is none, with columns of type TEXT
  /// With `create`: columns get the type that fits all their values (ColumnType). The text is read twice, and this is called in between.
  std::function<Result<void>()> rewind = {};
  /// As the sqlite3 shell's .import: an empty field is an empty text, missing ones are NULL, fields too many go, text stays text.
  bool as_shell = false;
  Existing existing = Existing::bad;
  uint64_t skip = 0;             // so many records before the first that counts
  uint64_t from_line = 0;        // records that begin before it are passed over, but for the one that names the columns
  uint64_t batch = 1000;         // rows to a transaction; all of its good rows go in, or none
  uint64_t bad_max = 0;          // one more ends the import, and its batch stays out
  std::function<void(std::string_view line)> report = {};  // "FILE:LINE: what is wrong with it", or is worth knowing
  std::function<void(uint64_t rows)> progress = {};
  std::string resume = {};  // the name of its ImportCheckpoint; empty: it has none
};

struct ImportCounts {
  uint64_t rows = 0;       // that went in or changed; those of batches that are committed
  uint64_t bad = 0;        // that were left out
  uint64_t next_line = 1;  // whoever goes on begins there; an object where they have numbers (RecordReader)
};

class Import {
 public:
  /// `load` checks keys at COMMIT, `careful` at once (sql::UniqueCheck). Neither is in a transaction, unless both are one session:
  /// then the rows belong to that.
  Import(sql::Session& load, sql::Session& careful, ImportOptions options);

  /// Once. `name` is for messages. `counts` is right after an error too, whose hint says how to go on.
  Result<void> run(std::string_view name, const ReadText& read, ImportCounts& counts);

 private:
  using Take = std::function<Result<void>(Record)>;
  Result<void> read_all(const ReadText& read, const Take& take);
  Result<void> open_checkpoint();
  Result<void> infer_types(const ReadText& read);
  Result<void> settle(std::string_view beginning);
  bool has_quoted_names(std::string_view beginning) const;
  Result<void> take_all(RecordReader& records, const Take& take);
  Result<void> take(Record record);
  Result<void> take_header(const Record& record);
  Result<void> find_columns(const std::vector<std::string>& names);
  Result<void> create_table(const std::vector<std::string>& names);
  Result<void> refuse_oversized(const RecordReader& records);
  std::unexpected<Error> stop_at(const Record& record) const;
  NumberStyle number_style() const;
  Result<void> flush();
  void tell(size_t line, std::string_view what) const;
  std::string_view places() const;
  std::unexpected<Error> stop(Error error) const;

  sql::Session& load_;
  const ImportOptions options_;
  std::optional<ImportCheckpoint> checkpoint_;
  ImportBatch batch_;
  std::string name_;
  ImportCounts counts_;
  RecordFormat format_;
  Layout layout_;
  std::vector<std::string> members_;  // of JSON objects at the beginning, for a table that is yet to be made
  std::optional<FileColumns> surveyed_;  // by a first reading, if types are inferred
  bool surveying_ = false;
  ImportReading reading_;
  std::optional<ImportColumns> columns_;  // once they are known
  bool numbers_ = false;                  // objects have numbers, and no lines (RecordReader)
  uint64_t skip_ = 0;                     // records yet to be passed over
};

}  // namespace ddb::shell
