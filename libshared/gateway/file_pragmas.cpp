#include "gateway/file_pragmas.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>

#include "sql/read/list_table.hpp"

namespace ddb::gateway {

namespace {

constexpr std::string_view file_values[] = {"auto_vacuum", "default_cache_size", "journal_mode", "page_count", "page_size"};
constexpr std::string_view journal_modes[] = {"delete", "truncate", "persist", "memory", "wal", "off"};
constexpr std::string_view remembered_pragmas[] = {"analysis_limit",   "automatic_index",
                                                   "cache_size",       "cache_spill",
                                                   "cell_size_check",  "checkpoint_fullfsync",
                                                   "count_changes",    "empty_result_callbacks",
                                                   "freelist_count",   "full_column_names",
                                                   "fullfsync",        "journal_size_limit",
                                                   "max_page_count",   "mmap_size",
                                                   "read_uncommitted", "reverse_unordered_selects",
                                                   "secure_delete",    "short_column_names",
                                                   "synchronous",      "temp_store",
                                                   "threads",          "wal_autocheckpoint"};
constexpr int64_t usual_cache_size = -2000;

Result<void> give_row(sql::RowSink& rows, const std::vector<sql::ColumnInfo>& columns,
                      const std::vector<sql::ValueView>& values) {
  const auto begun = rows.columns(columns);
  return begun ? rows.row(values) : begun;
}

}  // namespace

bool FilePragmas::has(const sql::PragmaHead& pragma) {
  return (pragma.schema.empty() || sql::same_name(pragma.schema, "main")) &&
         (std::ranges::count(file_values, pragma.name) > 0 || pragma.name == "wal_checkpoint");
}

bool FilePragmas::is_remembered(const sql::PragmaHead& pragma) {
  return std::ranges::count(remembered_pragmas, pragma.name) > 0 ||
         (sql::same_name(pragma.schema, "temp") && std::ranges::count(file_values, pragma.name) > 0);
}

void FilePragmas::use(OpenDatabase& database, env::Kv& kv, bool stores) {
  database_ = &database;
  kv_ = &kv;
  stores_ = stores;
}

Result<void> FilePragmas::run(const sql::PragmaHead& pragma, sql::RowSink& rows) {
  if (pragma.name == "wal_checkpoint") {
    const int64_t frames = journal_mode() == "wal" ? 0 : -1;
    return give_row(rows, {{"busy", ""}, {"log", ""}, {"checkpointed", ""}}, {int64_t{0}, frames, frames});
  }
  if (pragma.assigns && pragma.name != "page_count")
    if (auto done = set(pragma); !done || pragma.name != "journal_mode") return done;
  const auto value = get(pragma.name);
  if (!value) return std::unexpected(value.error());
  return give_row(rows, {{pragma.name == "default_cache_size" ? "cache_size" : pragma.name, ""}}, {codec::to_view(*value)});
}

void FilePragmas::add_tables(sqlite3* db) {
  for (const std::string_view name : file_values) {
    sql::register_list_table(db, "pragma_" + std::string{name}, std::string{name} + ", schema HIDDEN",
                             [this, name]() -> Result<std::shared_ptr<const sql::ListRows>> {
                               const auto value = get(name);
                               if (!value) return std::unexpected(value.error());
                               return sql::list_of({{*value, sql::Value{"main"}}});
                             });
  }
}

std::string FilePragmas::journal_mode() const {
  const bool is_wal = database_->file_settings().is_wal;
  if (!journal_mode_.empty() && !(stores_ && is_wal)) return journal_mode_;
  return is_wal ? "wal" : "delete";
}

Result<sql::Value> FilePragmas::get(std::string_view name) {
  const FileSettings& settings = database_->file_settings();
  if (name == "journal_mode") return journal_mode();
  if (name == "page_size") return settings.page_size;
  if (name == "auto_vacuum") return settings.auto_vacuum;
  if (name == "default_cache_size") return settings.default_cache_size != 0 ? settings.default_cache_size : usual_cache_size;
  return page_count();
}

/// As in a file, the schema, each table and each index have a page even if they are empty.
Result<int64_t> FilePragmas::page_count() {
  const auto schema = database_->catalog().schema();
  const auto bytes = database_->size().bytes(*kv_, *schema);
  if (!bytes) return bytes;
  int64_t pages = 1 + *bytes / database_->file_settings().page_size;
  for (const auto& [id, table] : schema->tables) pages += 1 + std::ssize(table.indexes);
  return pages;
}

/// As in SQLite, a value that makes no sense is no error.
Result<void> FilePragmas::set(const sql::PragmaHead& pragma) {
  const std::string word = sql::to_lower(pragma.value);
  const int64_t number = static_cast<int32_t>(std::strtoll(word.c_str(), nullptr, 10));
  if (pragma.name == "journal_mode") {
    if (std::ranges::count(journal_modes, word) == 0) return {};
    journal_mode_ = stores_ && word == "wal" ? "" : word;
    return store([&](FileSettings& settings) { settings.is_wal = word == "wal"; });
  }
  if (pragma.name == "default_cache_size")
    return store([&](FileSettings& settings) { settings.default_cache_size = std::abs(number); });
  if (pragma.name == "page_size") {
    if (number >= 512 && number <= 65536 && std::has_single_bit(static_cast<uint64_t>(number))) next_page_size_ = number;
  } else {
    const int64_t mode = word == "full" || number == 1 ? 1 : word == "incremental" || number == 2 ? 2 : 0;
    next_auto_vacuum_ = mode;
    if (mode != 0 && database_->file_settings().auto_vacuum != 0)
      return store([&](FileSettings& settings) { settings.auto_vacuum = mode; });
  }
  return database_->catalog().schema()->tables.empty() ? vacuum() : Result<void>{};
}

Result<void> FilePragmas::vacuum() {
  return store([&](FileSettings& settings) {
    if (!settings.is_wal) settings.page_size = next_page_size_.value_or(settings.page_size);
    settings.auto_vacuum = next_auto_vacuum_.value_or(settings.auto_vacuum);
  });
}

/// Programs set the same values on each connection, which must cost no message.
Result<void> FilePragmas::store(const std::function<void(FileSettings&)>& change) {
  FileSettings wanted = database_->file_settings();
  change(wanted);
  return stores_ && wanted != database_->file_settings() ? database_->change_file_settings(change) : Result<void>{};
}

}  // namespace ddb::gateway
