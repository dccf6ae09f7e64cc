// COPY FROM STDIN: takes the client's data, and inserts it in batches.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pg/execute/executor.hpp"
#include "pg/protocol/copy.hpp"
#include "pg/protocol/output.hpp"
#include "pg/session/monitor.hpp"
#include "sql/row/column_types.hpp"

namespace ddb::pg {

struct CopyInUses {
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  TriggerSwitches& switches_;
  ErrorReports& errors_;
  Monitor& monitor_;
  Planner& planner_;
  Executor& executor_;
  Output& output_;
};

/// Of one client. Not thread-safe; calls may suspend the caller.
class CopyIn : private CopyInUses {
 public:
  explicit CopyIn(const CopyInUses& uses) : CopyInUses{uses} {}

  /// Asks the client for data. `last`: no statement follows it in its Query.
  SqlResult<void> begin(const Statement& statement, const CopyCommand& command, bool last);
  bool is_active() const { return copy_ != nullptr; }
  /// Whether a message belongs to a COPY. Any other one ends it with an error.
  static bool expects(const Message& message);
  /// While it is active. Once it is over, it returns its tag or its error.
  std::optional<Tag> take(const Message& message);

 private:
  struct Progress {
    explicit Progress(const CopyCommand& with) : command{with}, reader{command} {}

    const CopyCommand command;
    const Instant began = net::Loop::now();
    CopyReader reader;
    Encoding encoding = {};
    std::string unread = {};  // in it: a line that has not come as a whole
    std::vector<std::string> columns;
    std::shared_ptr<Statement> filter;  // nullptr: there is no WHERE
    std::vector<uint32_t> types;
    std::vector<DeclaredType> declared;  // with their lengths
    std::shared_ptr<const sql::Schema> schema;
    std::vector<sql::Conversion> checks;   // of labels, records and arrays, which borrow `schema`; empty for other columns
    std::vector<bool> filled;              // they take no NULL: known before a batch of rows is complete
    std::vector<bool> has_relations = {};  // for each column: its type is regclass
    size_t serial_key = SIZE_MAX;          // the place of the one for whose NULL SQLite would draw a number
    size_t batch_rows = 1;                 // of one INSERT
    std::string insert = {};               // its text; only the last batch needs another
    std::vector<sql::Parameter> values;    // of rows that wait to be inserted
    size_t waiting = 0;                    // how many
    uint64_t rows = 0;                     // inserted
    uint64_t committed = 0;                // of them, with FREEZE
    bool commits = false;                  // no statement follows it in its transaction
    bool gives_keys = false;               // for sql::StatementOptions
    bool has_triggers = false;             // the schema has some that call functions
  };

  SqlResult<void> read_copied(BytesView bytes, bool all);
  SqlResult<sql::Table> target_of(const CopyCommand& command, const sql::Schema& schema);
  SqlResult<bool> passes_filter(CopyRow fields);
  SqlResult<void> copy_rows();
  SqlResult<void> insert_copied(bool is_last);
  SqlResult<void> finish();
  Tag end(const SqlResult<void>& done);

  std::unique_ptr<Progress> copy_;
};

}  // namespace ddb::pg
