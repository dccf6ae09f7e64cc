// PRAGMA user_version and application_id: numbers of a database that transactions read and write like rows.
//
//   key (system_table, 4, database, name)   the number, as a transaction has set it
//   metadata setting/<name>                 the number for restores and earlier releases, which know only this
//   metadata setting_copy/<name>            written together with that, if it is only a copy of the key: what was there before
//
// The last direct write of setting/<name>, by a restore or an earlier release, is the *base*. The key names the base that it has replaced,
// and counts only as long as there is no newer one.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// Errors of all calls: of env::Meta and env::KvTxn, and bad_data.
class DatabaseNumbers {
 public:
  static constexpr std::array<std::string_view, 2> names{"user_version", "application_id"};
  static bool has(const PragmaHead& pragma);
  /// The keys of a database: they are dropped with it.
  static env::KeySpan span(uint64_t database);

  /// `meta`: the database's own. `database`: zero for the main one.
  DatabaseNumbers(env::Meta& meta, env::Kv& kv, uint64_t database) : meta_{meta}, kv_{kv}, database_{database} {}
  uint64_t database() const { return database_; }

  struct Value {
    int64_t number = 0;     // zero until it is set
    bool is_copied = true;  // otherwise publish() may have something to do
  };
  /// As the transaction sees it. `locks`: others cannot set it until the transaction ends. `alone`: as Reader::get_now().
  Result<Value> get(std::string_view name, Reader& reader, bool locks, bool alone = false);
  /// Waits for other transactions that have set it.
  Result<void> set(std::string_view name, int64_t number, Reader& reader, WriteBuffer& buffer);
  /// Copies what is committed to the metadata: after a commit, and whenever a reader finds that this was left undone.
  Result<void> publish(std::string_view name);

  // For backups:

  /// The value of a key, or a direct write with its own revision.
  struct Based {
    int64_t number = 0;
    Revision base{};  // zero: there has been no direct write

    static constexpr auto fields() { return FieldList<&Based::number, &Based::base>{}; }
  };
  struct Stored {
    uint64_t database = 0;
    std::string name;
    Based value;
  };
  /// The keys of all databases.
  static env::KeySpan span();
  static Result<Stored> decode(BytesView key, BytesView value);
  /// The last direct write.
  Result<Based> base(std::string_view name);

 private:
  struct Setting;
  Bytes key(std::string_view name) const;
  Result<Setting> setting(std::string_view name);

  env::Meta& meta_;
  env::Kv& kv_;
  const uint64_t database_;
};

}  // namespace ddb::sql
