// SQL text as it comes, statement by statement, through one session; rows to an Output.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "cli/output.hpp"
#include "shell/complaint.hpp"
#include "shell/row_group.hpp"
#include "shell/text_decoder.hpp"
#include "shell/dumped_text.hpp"
#include "shell/virtual_tables.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

/// Gives the next piece of text, valid until the next call; empty at the end. Errors: io.
using ReadText = std::function<Result<std::string_view>()>;

/// As a batch: all of the text is one transaction, and what cannot be in one is refused.
constexpr uint64_t batch_whole = UINT64_MAX;

/// What commands change about the statements after them.
struct ScriptSettings {
  bool keep_going = false;  // after a failed statement
  bool echo = false;        // statements and commands are printed before they run
  bool changes = false;     // how many rows each statement changed
  bool timer = false;       // how long it took
  bool plans = false;       // its query plan comes first
  bool exact = false;       // reals of tables have all their digits in tsv and csv
  std::optional<bool> trees = {};  // query plans are drawn; unset: where the output is for people
  std::map<std::string, sql::Value> parameters = {};  // of statements: ":name", "@name", "$name", "?1"
};

struct ScriptOptions {
  bool keep_going = false;  // as the setting, at first
  /// For loads. Not zero: this many statements make a transaction, whatever BEGIN and COMMIT say; ROLLBACK and SAVEPOINT
  /// are refused. An error leaves the batches before it.
  uint64_t batch = 0;
  std::function<void(const Complaint&)> report;            // an error each
  std::function<void(std::string_view line)> note = {};    // "FILE:LINE: what is worth knowing"; may be empty
  std::function<void()> progress = {};                     // after each statement; may be empty
  bool read_only = false;     // the session is (PRAGMA query_only), and stays so
  bool skip_virtual = false;  // CREATE VIRTUAL TABLE, and what uses such tables, is told and left out
  /// Runs a line that begins with a dot; empty: there is no such thing. An error without a message has been told.
  std::function<Result<void>(std::string_view line)> command = {};
  /// Around each statement; may be empty. Errors of `after`: its rows got lost.
  std::function<void()> before = {};
  std::function<Result<void>()> after = {};
};

/// Runs texts one after the other in one session, as the sqlite3 shell does: a transaction may span them.
class Script {
 public:
  Script(sql::Session& session, cli::Output& out, ScriptOptions options);

  /// `name` is for messages. The first error ends it and rolls back an open transaction; with keep_going the rest is run,
  /// and the first error returned at the end. Errors were reported, so they come back without message, for their code.
  /// Text that may be cut off anywhere needs a semicolon after a last statement that writes.
  /// A user types on after any error. Commands may run another text meanwhile.
  enum class Ending : uint8_t { whole, may_be_cut, typed };
  Result<void> run(std::string_view name, const ReadText& read, Ending ending);

  /// No more text: a batch is committed; a transaction that is still open is rolled back, and that is an error (bad_data).
  Result<void> finish();

  /// Leaves the rest of all texts.
  void stop() { stopping_ = true; }
  ScriptSettings& settings() { return settings_; }
  bool batches() const { return options_.batch > 0; }
  /// A user has given the text in hand, at a prompt or as an argument: it is no file's.
  bool typed() const { return text_.ending != Ending::may_be_cut; }
  bool at_prompt() const { return text_.ending == Ending::typed; }

  /// The text so far ends inside a statement. For prompts.
  bool inside_statement() const;
  /// Drops an unfinished statement. For prompts, while they wait for text.
  void forget();

 private:
  struct Place {  // in the text; from 1, columns in bytes
    size_t line = 1;
    size_t column = 1;
  };
  struct Text {
    std::string name;
    Ending ending = Ending::whole;
    sql::StatementSplitter splitter;
    Place place;  // of the statement in hand
    Utf8Watch encoding;
    std::optional<Place> rolled_back = {};  // a ROLLBACK there was the last statement
  };
  Place ahead(std::string_view text) const;
  Result<void> run_text(const ReadText& read);
  Result<void> look_at(std::string_view text);
  Result<void> check_length();
  Result<void> look_behind_rollback(std::string_view text);
  std::optional<Result<void>> run_next(bool ended);
  Result<void> run_command(std::string_view text);
  Result<void> run_statement(std::string_view text);
  Result<void> run_own(std::string_view text, Place place);
  Result<void> load_text_before(std::string_view text, Place place);
  bool groups_rows() const;
  bool take_row();
  Result<void> put_rows_in(bool all);
  Result<void> run_one_by_one(std::string_view text);
  Result<void> run_rest(std::string_view text);
  Result<void> execute(std::string_view text, Place place);
  sql::SqlResult<sql::StatementResult> execute_shown(std::string_view text);
  sql::SqlResult<std::vector<sql::Parameter>> parameters_of(std::string_view text) const;
  bool waits_for_parent(std::string_view text, Place place, const sql::SqlError& error);
  Result<void> end_waiting();
  Result<void> end_waiting_before(std::string_view statement);
  Result<void> execute_in_batch(std::string_view text, Place place);
  Result<void> end_batch();
  Result<void> execute_commit();
  std::unexpected<Error> complain(Place place, sql::SqlError error, std::string_view statement = {}, bool kept = false);
  std::unexpected<Error> complain(Place place, Error error);

  sql::Session& session_;
  cli::Output& out_;
  ScriptOptions options_;
  ScriptSettings settings_;
  Text text_;
  int running_ = 0;  // texts, one within the other
  bool stopping_ = false;
  VirtualTables virtual_{options_.skip_virtual};
  DumpedText dumped_text_;
  sql::CommentScreen batch_screen_;  // in batches the session sees no BEGIN of the text, and so recognizes no dump
  RowGroup rows_;         // of the text in hand, in front of its next statement; its place is that of the first
  uint64_t batched_ = 0;  // statements of the open batch
  uint64_t batch_size_ = 0;  // that it has before its next commit
  Place batch_place_;     // where it began
  bool defers_keys_ = false;           // foreign keys, for the rest of the open transaction
  std::optional<Place> waits_since_;   // rows wait for others, in a transaction that the text has not begun
  size_t statements_ = 0;              // of files, so far
  bool only_begins_dump_ = false;      // the last of them is what dumps begin with
  bool begun_ = false;    // by a BEGIN of a file that no COMMIT has followed; for batches, which have their own
};

}  // namespace ddb::shell
