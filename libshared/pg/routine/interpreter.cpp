#include "pg/routine/interpreter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/missing_types.hpp"
#include "pg/parse/escaped_strings.hpp"
#include "pg/parse/scan.hpp"
#include "pg/query/bind/bodies.hpp"
#include "pg/query/tree/built_in_routines.hpp"
#include "pg/routine/activation.hpp"
#include "pg/type/array.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/execute/restore.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::routines {

namespace {

std::vector<Variable> trigger_variables(const TriggerCommand& command, Place place, uint64_t relation) {
  std::vector<Variable> out;
  const auto add = [&](const char* name, uint32_t type, Value value) {
    out.push_back({.name = name, .type = {.type = type}, .datum = {{.type = type}, std::move(value)}});
  };
  const Array arguments{command.arguments.begin(), command.arguments.end()};
  add("tg_name", oid::name, command.name);
  add("tg_when", oid::text, command.timing);
  add("tg_level", oid::text, command.each_row ? "ROW" : "STATEMENT");
  add("tg_relid", oid::oid, static_cast<int64_t>(oid_of(relation)));
  add("tg_relname", oid::name, std::string{place.name});
  add("tg_table_name", oid::name, std::string{place.name});
  add("tg_table_schema", oid::name, std::string{place.schema});
  add("tg_nargs", oid::int4, std::ssize(arguments));
  add("tg_argv", oid::text_array, arguments.empty() ? Value{} : placed_at(std::array{int64_t{0}}, array_text(arguments)));
  return out;
}

Value call_built_in(Values& values, std::string_view routine, std::span<const codec::ValueView> arguments) {
  const size_t place = routine == check_parts_routine ? 1 : 0;
  const auto* const name = place < arguments.size() ? std::get_if<std::string_view>(&arguments[place]) : nullptr;
  if (name == nullptr) stop("42883", fmt::format("function {} cannot be called so", routine));
  if (routine == session_call_routine) return values.result_of(*name, arguments.subspan(1));
  values.check_parts(codec::to_owned(arguments[0]), values.declared(std::string{*name}, {}));
  return int64_t{1};
}

/// To the function of a trigger for rows, the table is the row's partition.
bool varies_by_partition(const Cache::Trigger& trigger, const sql::Schema& schema, const sql::Table& table) {
  if (!trigger.command.each_row || !PartitionKey::of(table)) return false;
  const auto is_read = [&](const char* name) { return queries::may_read_variable(trigger.function->routine, name); };
  return std::ranges::any_of(std::array{"tg_table_name", "tg_table_schema", "tg_relname", "tg_relid"}, is_read) ||
         std::ranges::count(trigger.command.row_fields, "tableoid", &TriggerCommand::RowField::column) > 0 ||
         std::ranges::any_of(partitions_of(schema, table.name), [](const Partition& one) { return !one.columns.empty(); });
}

PartitionLocator& locator_of(Cache& cache, const sql::Trigger& trigger) {
  const sql::Table* const root = cache.values.schema().find_table(trigger.table);
  if (root == nullptr) stop("55006", "table " + trigger.table + " was altered before its triggers had run");
  return cache.locators.try_emplace(root->name, cache.values.schema(), *root).first->second;
}

/// Calls `run` with the rows in the order of a partition's columns, and writes the new row back.
bool in_own_order(const std::vector<size_t>& positions, const sql::Firing& firing, const auto& run) {
  if (positions.empty()) return run(firing);
  const auto reordered = [&](std::span<const Value> row) {
    std::vector<Value> out{row.begin(), row.end()};
    for (size_t i = 0; row.size() == positions.size() && i < row.size(); ++i) out[i] = row[positions[i]];
    return out;
  };
  sql::Transitions tables;
  for (const auto list : {&sql::Transitions::old_rows, &sql::Transitions::new_rows}) {
    if (firing.transitions == nullptr) break;
    sql::SpillList::Reader reader{firing.transitions->*list};
    for (size_t i = 0; i < (firing.transitions->*list).size(); ++i)
      define::must(
          (tables.*list).push(sql::pack_values(reordered(define::must(sql::unpack_values(define::must(reader.at(i))))))));
  }
  std::vector<Value> old_row = reordered(firing.old_row), new_row = reordered(firing.new_row);
  const bool result = run(sql::Firing{firing.trigger, firing.event, old_row, new_row, &tables});
  for (size_t i = 0; i < new_row.size(); ++i) firing.new_row[positions.at(i)] = std::move(new_row[i]);
  return result;
}

}  // namespace

/// One call among nested ones.
class Interpreter::Level {
 public:
  explicit Level(Interpreter& interpreter, bool is_trigger = false)
      : interpreter_{interpreter}, outer_{interpreter.stack_}, is_trigger_{is_trigger} {
    const auto* const here = static_cast<const char*>(__builtin_frame_address(0));
    if (outer_ != nullptr && static_cast<size_t>(std::abs(outer_ - here)) > interpreter.stack_bytes_)
      stop(refuse("54001", "stack depth limit exceeded", "functions or triggers call each other too deeply").error());
    if (outer_ == nullptr) interpreter.stack_ = here;
    interpreter.trigger_depth_ += is_trigger ? 1 : 0;
  }
  ~Level() {
    interpreter_.stack_ = outer_;
    interpreter_.trigger_depth_ -= is_trigger_ ? 1 : 0;
  }
  Level(const Level&) = delete;
  Level& operator=(const Level&) = delete;

 private:
  Interpreter& interpreter_;
  const char* const outer_;
  const bool is_trigger_;
};

std::shared_ptr<Cache> Interpreter::cache() {
  constexpr size_t caches_max = 16, sites_max = 20'000;
  auto schema = host_.schema();
  if (schema != schema_ || caches_.size() > caches_max) caches_.clear(), schema_ = schema;
  std::shared_ptr<Cache>& cache = caches_[host_.settings()];
  if (cache == nullptr || cache->sites.size() > sites_max) cache = std::make_shared<Cache>(Values{host_, std::move(schema)});
  return cache;
}

void Interpreter::take_turns() {
  constexpr uint64_t steps_per_turn = 256;
  if (++steps_ % steps_per_turn == 0) must(host_.yield());
}

std::shared_ptr<const Function> Interpreter::function(Cache& cache, const std::string& name, std::string_view kinds) {
  const std::string key = name + std::string{kinds};
  if (const auto known = cache.functions.find(key); known != cache.functions.end()) return known->second;
  const sql::SchemaObject* const view = cache.values.schema().find_routine(name);
  auto routine = view == nullptr ? std::nullopt : Routine::of(*view);
  if (!routine) stop("42883", "function " + name + " does not exist");
  if (routine->aggregate) routine = routine->transition();
  if (cache.values.reading({}).escapes) routine->body = with_escapes(routine->body);
  const Place place = place_of(cache.values.schema(), routine->name);
  auto out =
      std::make_shared<Function>(Function{*routine, view->id, std::string{place.schema}, std::string{place.name}, nullptr, {}});
  out->block =
      routine->language == "sql" ? block_of_statements(routine->body, routine->returns != "void") : must(block_of(routine->body));
  std::vector<NamedKind> told = queries::kinds_of(kinds);
  queries::Polymorphs polymorphs;
  for (size_t i = 0; i < told.size(); ++i)
    if (i == 0 || told[i].name.starts_with("$any")) polymorphs[i == 0 ? 0 : told[i].name.back() & 3] = told[i].kind;
  std::erase_if(told, [](const NamedKind& one) { return one.name.starts_with("$any"); });
  if (routine->returns != "trigger")
    must(cache.values.reading(out->space).with_context([&](const queries::Context& context) {
      out->types = queries::signature_of(*routine, polymorphs, context);
    }));
  std::vector<NamedKind> defined;
  for (size_t i = 1; i < told.size() && !out->types.empty(); ++i) {
    const size_t argument = told[i].name.starts_with('$') ? std::strtoul(told[i].name.c_str() + 1, nullptr, 10) : 0;
    if (argument > 0 && argument <= routine->arguments.size()) out->types[argument - 1] = told[i].kind;
    else defined.push_back(told[i]);
  }
  if (!defined.empty()) out->types.back().fields = std::make_shared<const std::vector<NamedKind>>(std::move(defined));
  for (Kind& type : out->types) type = cache.values.with_fields(std::move(type));
  return cache.functions[key] = std::move(out);
}

void Interpreter::within(const Function& function, const std::function<void()>& body) {
  if (!function.routine.definer && function.routine.settings.empty()) return body();
  SqlResult<void> done;
  must(host_.within(function.routine, function.id, [&] { done = attempt(body); }));
  must(std::move(done));
}

SqlResult<Value> Interpreter::call(std::span<const codec::ValueView> arguments) {
  return attempt([&]() -> Value {
    const auto* const name = arguments.size() < 2 ? nullptr : std::get_if<std::string_view>(arguments.data());
    const auto* const kinds = name == nullptr ? nullptr : std::get_if<std::string_view>(&arguments[1]);
    if (kinds == nullptr) stop("42883", "pg_call() needs the name of a function");
    const Level level{*this};
    const auto held = cache();
    if (is_built_in_routine(*name)) return call_built_in(held->values, *name, arguments.subspan(2));
    const auto called = function(*held, std::string{*name}, *kinds);
    arguments = arguments.subspan(2);
    if (called->types.empty() || arguments.size() != called->routine.arguments.size())
      stop("42883", fmt::format("function {} cannot be called so", *name));
    if (called->routine.strict && std::ranges::any_of(arguments, [](const codec::ValueView& one) { return codec::is_null(one); }))
      return {};
    if (deferred_ != nullptr && called->routine.procedure) {
      *deferred_ = {called, {}};
      for (const codec::ValueView& argument : arguments) deferred_->arguments.push_back(codec::to_owned(argument));
      return {};
    }
    const sql::Restore<DeferredCall*> in_argument{deferred_, nullptr};
    Value result;
    within(*called, [&] { result = Activation{*this, called}.call(arguments); });
    return result;
  });
}

SqlResult<std::vector<Value>> Interpreter::call_procedure(const std::function<void()>& run_sql) {
  return attempt([&]() -> std::vector<Value> {
    DeferredCall call;
    {
      const sql::Restore deferring{deferred_, &call};
      run_sql();
    }
    if (call.procedure == nullptr) return {};  // it is STRICT
    const Level level{*this};
    std::vector<codec::ValueView> arguments;
    for (const Value& argument : call.arguments) arguments.push_back(codec::to_view(argument));
    Value result;
    within(*call.procedure, [&] { result = Activation{*this, call.procedure}.call(arguments); });
    return cache()->values.unpacked(std::move(result), call.procedure->types.back()).fields;
  });
}

SqlResult<void> Interpreter::run(const std::shared_ptr<const Block>& block) {
  return attempt([&] {
    const Level level{*this};
    auto anonymous = std::make_shared<Function>(Function{{}, 0, {}, "inline_code_block", block, {{.type = oid::text}}});
    anonymous->routine.returns = "void";
    Activation{*this, std::move(anonymous)}.call({});
  });
}

std::optional<sql::Routines::Traits> Interpreter::traits_of(const sql::Trigger& trigger) {
  const auto command = trigger_command(trigger);
  if (!command) return std::nullopt;
  return Traits{.each_row = command->each_row,
                .deferrable = command->deferrable,
                .deferred = command->deferred,
                .function = command->function + "()",
                .on_truncate = descriptor_of(trigger).event == "TRUNCATE",
                .has_transitions = command->has_transitions(),
                .has_condition = !command->condition.empty(),
                .condition_calls = command->condition_calls};
}

std::shared_ptr<const Cache::Trigger> Interpreter::trigger(Cache& cache, const sql::Firing& firing) {
  auto known = trigger(cache, firing.trigger, 0);
  if (!known->varies_by_partition) return known;
  const auto row = firing.old_row.empty() ? std::span<const Value>{firing.new_row} : firing.old_row;
  return trigger(cache, firing.trigger, locator_of(cache, firing.trigger).partition_of(row));
}

/// A variable of this type has each numeric as a text, but a trigger gets the values as the view gives them.
static Kind row_of_view(Values& values, const std::string& name) {
  Kind row = values.declared(bound_name(values.schema(), name), {});
  const sql::View* const view = values.schema().find_view(name);
  if (view == nullptr || !row.fields) return row;
  std::vector<NamedKind> fields = *row.fields;
  must(values.reading({}).with_context([&](const queries::Context& context) {
    const std::vector<NamedKind> columns = context.columns_of_view(*view);
    for (size_t i = 0; i < std::min(fields.size(), columns.size()); ++i) fields[i].kind.exact = columns[i].kind.exact;
  }));
  row.fields = std::make_shared<const std::vector<NamedKind>>(std::move(fields));
  return row;
}

/// `partition`: the id of the row's; zero: as for the relation that it was created on.
std::shared_ptr<const Cache::Trigger> Interpreter::trigger(Cache& cache, const sql::Trigger& stored, uint64_t partition) {
  if (auto known = cache.triggers[stored.sql][partition]) return known;
  const sql::Schema& schema = cache.values.schema();
  must(check_types_of(stored.table, schema));
  auto out =
      std::make_shared<Cache::Trigger>(Cache::Trigger{trigger_command(stored).value_or(TriggerCommand{}), nullptr, {}, {}});
  const TriggerCommand& command = out->command;
  const auto own =
      partition != 0 ? Partition::of(schema.views.at(partition)) : Partition::find(schema, descriptor_of(stored).marks.partition);
  const std::string& name = own ? own->name : stored.table;
  const sql::Table* const root = schema.find_table(stored.table);
  const sql::Table* const table = schema.find_table(name) != nullptr ? schema.find_table(name) : root;
  const sql::View* const view = schema.find_view(name);
  if (table != root && root != nullptr && !own->columns.empty()) out->positions = own->positions_in(*root);
  if (table != nullptr) {
    const queries::Source source = queries::source_of(*table, "");
    std::vector<NamedKind> fields;
    for (const queries::Column& column : source.columns)
      fields.push_back({column.name, queries::variable_kind(column.value.kind)});
    out->row = {.type = source.type, .fields = std::make_shared<const std::vector<NamedKind>>(std::move(fields))};
    for (size_t i = 0; i < table->columns.size(); ++i)
      if (declared_type(table->columns[i].type).drops_zeros) out->dropping_zeros.push_back(i);
  } else {
    out->row = row_of_view(cache.values, stored.table);
  }
  if (partition != 0)  // equal rows let the partitions share the function's compiled statements
    if (const auto general = trigger(cache, stored, 0); general->positions == out->positions) out->row = general->row;
  const auto built_in = schema.find_routine(command.function + "()") == nullptr ? built_in_trigger(command) : std::nullopt;
  out->function = built_in
                      ? std::make_shared<Function>(Function{*built_in, 0, {}, built_in->name, must(block_of(built_in->body)), {}})
                      : function(cache, command.function + "()", {});
  const uint64_t relation = view != nullptr ? view->id : table != nullptr ? table->id : 0;
  out->variables = trigger_variables(command, place_of(schema, name), relation);
  out->command.condition = command.condition_with(oid_of(relation));
  out->varies_by_partition = partition == 0 && table != nullptr && varies_by_partition(*out, schema, *table);
  return cache.triggers[stored.sql][partition] = std::move(out);
}

SqlResult<bool> Interpreter::applies(const sql::Firing& firing) {
  return attempt([&] {
    const Level level{*this};
    const auto held = cache();
    const auto tested = trigger(*held, firing);
    return in_own_order(tested->positions, firing,
                        [&](const sql::Firing& rows) { return Activation{*this, tested->function}.applies(tested, rows); });
  });
}

SqlResult<uint64_t> Interpreter::partition_of(const sql::Trigger& stored, std::span<const Value> row) {
  return attempt([&] { return locator_of(*cache(), stored).partition_of(row); });
}

SqlResult<bool> Interpreter::changes_partition(const sql::Firing& firing) {
  return attempt([&] { return locator_of(*cache(), firing.trigger).are_apart(firing.old_row, firing.new_row); });
}

SqlResult<bool> Interpreter::fire(const sql::Firing& firing) {
  return attempt([&] {
    const Level level{*this, true};
    const auto held = cache();
    const auto fired = trigger(*held, firing);
    Activation activation{*this, fired->function};
    bool goes_on = false;
    const auto run_body = [&](const sql::Firing& rows) { return activation.fire(*fired, rows); };
    within(*fired->function, [&] { goes_on = in_own_order(fired->positions, firing, run_body); });
    return goes_on;
  });
}

}  // namespace ddb::pg::routines
