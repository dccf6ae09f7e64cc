// Runs functions, procedures and triggers in SQL and PL/pgSQL, and DO. README.md follows a call.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "pg/routine/cursors.hpp"
#include "pg/routine/partition_locator.hpp"
#include "pg/routine/scope.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::routines {

/// A function with its body parsed and its types resolved.
struct Function {
  Routine routine;
  uint64_t id = 0;    // of the view that holds it
  std::string space;  // its schema
  std::string label;  // its name without that
  std::shared_ptr<const Block> block;
  std::vector<Kind> types;  // as queries::signature_of()
};

/// What has been read for one version of the schema and of the settings. Calls that run keep theirs alive.
struct Cache {
  struct Site {
    std::shared_ptr<const void> owner;  // of the text, whose address is the key
    std::vector<std::shared_ptr<const Compiled>> variants;
    std::vector<std::shared_ptr<const Compiled>> guessed;  // for the variables of a Predictor; they never run
  };
  struct Trigger {
    TriggerCommand command;
    std::shared_ptr<const Function> function;
    Kind row;
    std::vector<Variable> variables;          // TG_NAME and its like
    bool varies_by_partition = false;         // it may read TG_TABLE_NAME or tableoid, or see another order of columns
    std::vector<size_t> positions = {};       // that the fields of `row` have in the root; empty: the same
    std::vector<size_t> dropping_zeros = {};  // places of the columns with DeclaredType::drops_zeros
  };

  Values values;
  std::map<std::string, std::shared_ptr<const Function>> functions = {};
  std::map<std::string, std::map<uint64_t, std::shared_ptr<const Trigger>>> triggers = {};  // by text and partition
  std::map<std::string, PartitionLocator> locators = {};                                    // by root
  std::unordered_map<const void*, Site> sites = {};
};

/// Of one session. Not thread-safe; calls may suspend the caller.
class Interpreter final : public sql::Routines {
 public:
  /// `stack_bytes`: how much of the stack nested calls may take (54001). A gateway's fibers have three times the default.
  explicit Interpreter(Host& host, size_t stack_bytes = size_t{1} << 20) : host_{host}, stack_bytes_{stack_bytes} {}

  std::optional<Traits> traits_of(const sql::Trigger& trigger) override;
  SqlResult<bool> applies(const sql::Firing& firing) override;
  SqlResult<bool> changes_partition(const sql::Firing& firing) override;
  SqlResult<uint64_t> partition_of(const sql::Trigger& stored, std::span<const Value> row) override;
  SqlResult<bool> fire(const sql::Firing& firing) override;
  SqlResult<Value> call(std::span<const codec::ValueView> arguments) override;
  /// CALL of a procedure that may end the transaction, which it cannot do within SQL. `run_sql` runs the statement, which only computes
  /// the arguments and checks the rights. The procedure runs afterwards. Returns its OUT arguments.
  SqlResult<std::vector<Value>> call_procedure(const std::function<void()>& run_sql);
  /// DO.
  SqlResult<void> run(const std::shared_ptr<const Block>& block);

  Cursors& cursors() { return cursors_; }
  /// As pg_trigger_depth().
  int64_t trigger_depth() const { return trigger_depth_; }

 private:
  friend class Activation;
  class Level;
  struct DeferredCall {
    std::shared_ptr<const Function> procedure;
    std::vector<Value> arguments;
  };

  std::shared_ptr<Cache> cache();
  std::shared_ptr<const Function> function(Cache& cache, const std::string& name, std::string_view kinds);
  std::shared_ptr<const Cache::Trigger> trigger(Cache& cache, const sql::Trigger& stored, uint64_t partition);
  std::shared_ptr<const Cache::Trigger> trigger(Cache& cache, const sql::Firing& firing);
  void within(const Function& function, const std::function<void()>& body);
  /// Lets other sessions run now and then, and ends a statement that was cancelled.
  void take_turns();

  Host& host_;
  const size_t stack_bytes_;
  const char* stack_ = nullptr;  // where the outermost call stands; nullptr: none runs
  std::shared_ptr<const sql::Schema> schema_;
  std::map<std::string, std::shared_ptr<Cache>> caches_;  // of that, by Host::settings()
  DeferredCall* deferred_ = nullptr;                      // takes the call of a procedure, which does not run then
  Cursors cursors_;
  int64_t trigger_depth_ = 0;
  uint64_t steps_ = 0;
  uint64_t savepoints_ = 0;
};

}  // namespace ddb::pg::routines
