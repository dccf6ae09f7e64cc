#include "sql/constraint/parent_set.hpp"

#include <algorithm>
#include <span>

#include "base/assert.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

/// TEXT, BLOB and numbers: within one of these, values are stored alike.
int kind_of(Affinity affinity) { return std::min(static_cast<int>(affinity), static_cast<int>(Affinity::numeric)); }

Bytes encoded(std::span<const ValueView> values) {
  Bytes bytes;
  for (const ValueView& value : values) codec::append_key_part(bytes, value);
  return bytes;
}

std::vector<ValueView> views_of(std::span<sqlite3_value* const> values) {
  std::vector<ValueView> out;
  for (sqlite3_value* value : values) out.push_back(view_of(value));
  return out;
}
std::vector<ValueView> views_of(const std::vector<Value>& values) {
  std::vector<ValueView> out;
  for (const Value& value : values) out.push_back(codec::to_view(value));
  return out;
}

bool begins_with_one(const std::vector<KeyColumn>& path, const ForeignKey& key) {
  return !path.empty() && std::ranges::any_of(key.child_columns, [&](size_t column) {
    return key.child->columns[column].id == path.front().column;
  });
}

std::string joined(const ForeignKey& key) {
  std::string out;
  for (const size_t column : key.child_columns) out += ", " + quote_name(key.child->columns[column].name);
  return out;
}

}  // namespace

Bytes folded(const ForeignKey& key, const std::vector<ValueView>& values) {
  Bytes bytes;
  for (size_t i = 0; i < values.size(); ++i) codec::append_key_part(bytes, values[i], key.parent_part(i).order());
  return bytes;
}

std::string identity_names(const Table& table) {
  const std::string rowid = rowid_name(table);
  if (table.has_rowid()) return rowid.empty() ? "-1" : quote_name(rowid);  // no text can name it
  std::string out;
  for (const auto& part : table.primary_key) out += (out.empty() ? "" : ", ") + quote_name(table.column(part.column)->name);
  return out;
}
std::vector<Value> identity(const Table& table, const RowView& row) {
  if (table.has_rowid()) return {row.rowid};
  std::vector<Value> out;
  for (const auto& part : table.primary_key) out.push_back(codec::to_owned(column_value(table, row, part.column)));
  return out;
}

struct ParentSet::Module {
  struct Keys : sqlite3_vtab {
    explicit Keys(ParentSet& of) : sqlite3_vtab{}, set{of} {}
    static std::unique_ptr<Keys> connect(void* aux, const char*, std::string& declaration) {
      declaration = "CREATE TABLE x(k)";
      return std::make_unique<Keys>(*static_cast<ParentSet*>(aux));
    }
    int best_index(sqlite3_index_info& info) const {
      info.estimatedRows = static_cast<sqlite3_int64>(set.first_.size());
      info.estimatedCost = static_cast<double>(set.first_.size());
      return SQLITE_OK;
    }
    ParentSet& set;
  };
  class Cursor : public sqlite3_vtab_cursor {
   public:
    int filter(int, std::span<sqlite3_value*>) { return at_ = 0, SQLITE_OK; }
    void next() { ++at_; }
    bool at_end() const { return at_ == keys().size(); }
    void column(sqlite3_context* context, int) const { set_result(context, codec::to_view(keys()[at_])); }
    int64_t rowid() const { return static_cast<int64_t>(at_); }

   private:
    const std::vector<Value>& keys() const { return static_cast<Keys*>(pVtab)->set.first_; }
    size_t at_ = 0;
  };

  /// (0, key, child): whether this child's parent is among them. (n, key): the n-th value of what comes after that.
  static void parent(sqlite3_context* context, int count, sqlite3_value** arguments) {
    const ParentSet& set = *static_cast<ParentSet*>(sqlite3_user_data(context));
    const size_t width = set.key_->child_columns.size();
    const std::span values{arguments + 1, static_cast<size_t>(count) - 1};
    const auto found = set.entries_.find(folded(*set.key_, views_of(values.first(width))));
    if (const int place = sqlite3_value_int(arguments[0]); place > 0) {
      if (found != set.entries_.end()) set_result(context, codec::to_view(found->second.after[static_cast<size_t>(place) - 1]));
      return;
    }
    const bool spared = !set.spared_.empty() && set.spared_.contains(encoded(views_of(values.subspan(width))));
    sqlite3_result_int(context, found != set.entries_.end() && !spared ? 1 : 0);
  }
};

ParentSet::ParentSet(sqlite3* db, const std::string& place)
    : table_{std::string{internal::parents_prefix} + "s " + place},
      function_{std::string{internal::parents_prefix} + " " + place} {
  const int made = sqlite3_create_module_v2(db, table_.c_str(), &table_module<Module::Keys, Module::Cursor>, this, nullptr);
  const int added =
      sqlite3_create_function_v2(db, function_.c_str(), -1, SQLITE_UTF8, this, Module::parent, nullptr, nullptr, nullptr);
  DDB_ASSERT(made == SQLITE_OK);
  DDB_ASSERT(added == SQLITE_OK);
}

bool ParentSet::suits(const ForeignKey& key) {
  for (size_t i = 0; i < key.child_columns.size(); ++i) {
    const Column& child = key.child->columns[key.child_columns[i]];
    const Column& parent = key.parent->columns[key.parent_columns[i]];
    if (kind_of(child.affinity) != kind_of(parent.affinity) || child.collation != parent.collation) return false;
  }
  return key.child_columns.size() == 1 || !has_index(key);
}

bool ParentSet::has_index(const ForeignKey& key) {
  return begins_with_one(key.child->key_columns(), key) || std::ranges::any_of(key.child->indexes, [&](const Index& index) {
           return index.tokens == Tokens::none && begins_with_one(index.columns, key);
         });
}

void ParentSet::begin(const ForeignKey& key) {
  key_ = &key;
  first_.clear();
  entries_.clear();
  spared_.clear();
}

bool ParentSet::add(const std::vector<Value>& key, const std::vector<Value>& after) {
  if (!entries_.try_emplace(folded(*key_, views_of(key)), Entry{key, after}).second) return false;
  first_.push_back(key.front());
  return true;
}

void ParentSet::spare(const std::vector<Value>& child) { spared_.insert(encoded(views_of(child))); }

std::string ParentSet::where() const {
  const std::string first = quote_name(key_->child->columns[key_->child_columns.front()].name);
  std::string among = first + key_->collate(0) + " IN (SELECT k FROM " + quote_name(table_) + ")" + and_condition(*key_);
  if (key_->child_columns.size() == 1 && spared_.empty()) return among;
  const std::string child = spared_.empty() ? "" : ", " + identity_names(*key_->child);
  return among + " AND " + quote_name(function_) + "(0" + joined(*key_) + child + ")";
}

std::string ParentSet::new_value(size_t place) const {
  return quote_name(function_) + "(" + std::to_string(place + 1) + joined(*key_) + ")";
}

const std::vector<Value>& ParentSet::key_of(const std::vector<ValueView>& child) const {
  return entries_.at(folded(*key_, child)).key;
}

}  // namespace ddb::sql
