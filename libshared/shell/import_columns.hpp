// Maps the fields of a file to the columns of a table, and converts their values.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "shell/records.hpp"
#include "shell/written_value.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/column_types.hpp"

namespace ddb::shell {

struct ImportReading {
  RecordFormat format = RecordFormat::csv;
  NumberStyle numbers = {};
  bool as_shell = false;                                         // see ImportOptions
  std::function<void(size_t line, std::string_view what)> tell;  // what is worth knowing about a record
};

/// The name for a field that has none, by its place from 0: column1, as in VALUES.
std::string unnamed_column(size_t place);
/// The warning about a value such as 1.200.
std::string read_as_fraction(std::string_view column, std::string_view text);

class ImportColumns {
 public:
  ImportColumns(std::shared_ptr<const sql::Schema> schema, const sql::Table& table);

  /// The fields of each record, in their order. Without this they are the table's columns, in its own.
  /// A field without a name goes into the column of unnamed_column(), or is passed over if all columns have a field.
  /// Errors: bad_data, a name that is no column's, or one that is there twice.
  Result<void> name(const std::vector<std::string>& names);
  /// Columns that a record has fields for.
  size_t size() const { return columns_.size(); }

  /// Gives the record names and values for its fields, or says what is wrong with it. False: it is no row, but a line of separators
  /// alone, as spreadsheets leave them.
  bool read(Record& record, const ImportReading& reading);

 private:
  struct Column {
    std::string name;
    ColumnKind kind = ColumnKind::any;
    bool wanted = false;    // a row without a value there is none
    bool computed = false;  // from others: it takes no values
    bool absent = false;    // no column of the table, but a field without a name
    bool refuses = false;   // it takes no text for a number, and says so itself
    bool told = false;      // that it has got something else than it is for
    bool quotes_told = false;
    bool digits_told = false;
    bool points_settled = false;  // they stand before decimals, or the user has been warned
    std::string thousands = {};   // its first value such as 1.200
    size_t thousands_line = 0;
    size_t record = 0;             // the last one that had a value for it
    sql::Conversion convert = {};  // to its PostgreSQL type, if it has one
  };
  size_t place_of(std::string_view name) const;
  bool is_no_row(const Record& record, const ImportReading& reading);
  void fit(Record& record, const ImportReading& reading);
  void place(Record& record, Column& column, WrittenValue field, const ImportReading& reading);
  void place_typed(Record& record, Column& column, WrittenValue field, const ImportReading& reading);
  void tell_of_quotes(const Record& record, Column& column, const WrittenValue& field, const ImportReading& reading);
  void tell_of_spelling(const Record& record, Column& column, const ImportReading& reading);
  void watch_decimal_marks(size_t line, Column& column, const WrittenValue& field, const ImportReading& reading);
  void place_as_shell(Record& record, Column& column, WrittenValue field, const ImportReading& reading);
  void tell_of_text(const Record& record, Column& column, std::string_view text, std::string_view wanted,
                    const ImportReading& reading);
  void tell_of_date(const Record& record, Column& column, std::string_view text, const ImportReading& reading);

  std::shared_ptr<const sql::Schema> schema_;  // conversions borrow it
  std::string table_;
  bool converts_;  // a PostgreSQL client has created the table
  std::vector<Column> columns_;
  bool named_ = false;
  bool empty_lines_told_ = false;
  bool commas_ = false;  // some field has had a decimal comma
  size_t records_ = 0;
};

}  // namespace ddb::shell
