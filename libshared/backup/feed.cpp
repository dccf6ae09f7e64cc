#include "backup/feed.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "backup/change_finder.hpp"
#include "backup/consumer.hpp"
#include "backup/cursor.hpp"
#include "backup/feed_mark.hpp"
#include "backup/layouts.hpp"
#include "backup/meta_mirror.hpp"
#include "backup/scan.hpp"
#include "backup/times.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "net/entropy.hpp"
#include "proto/collect.hpp"
#include "proto/held_ids.hpp"
#include "shell/portable_table.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/sorter.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::backup {

namespace {

constexpr Duration idle_save_interval = std::chrono::seconds{2};
constexpr Duration idle_mark_interval = std::chrono::seconds{10};
constexpr const char* anew_hint = "begin anew with --snapshot, and without the old cursor";

/// A change on its way through the sorter.
struct SortedChange {
  uint64_t source = 0;  // its position in the batch
  Timestamp ts;
  Bytes key;
  std::optional<Bytes> before;
  std::optional<Bytes> after;

  static constexpr auto fields() {
    return FieldList<&SortedChange::source, &SortedChange::ts, &SortedChange::key, &SortedChange::before, &SortedChange::after>{};
  }
};

/// J7: by time. Deletions come first within one, because a row whose key has changed is another row with the same rowid.
Bytes order_of(const Change& change) {
  Bytes order;
  codec::append_key_part(order, static_cast<int64_t>(change.ts.value));
  return order + (change.after ? '\1' : '\0') + change.key;
}

/// What has happened in (from, to], told once all changes are read.
class Batch {
 public:
  Batch(Connection& connection, Lines& lines, Consumer& consumer, const Cursor& from, const Cursor& to)
      : connection_{connection}, lines_{lines}, consumer_{consumer}, from_{from}, to_{to} {}

  /// `all`: the keys of all tables, where one request to a range is to do for all of them; nullopt: a request for each.
  Result<void> read(ChangeFinder& finder, const std::optional<env::KeySpan>& all) {
    if (auto planned = plan(); !planned) return planned;
    if (from_.at >= to_.at || scanned_.empty()) return {};
    const auto sort = [this](const Change& change) { return add_change(change); };
    const auto changed = finder.find(all ? *all : scanned_span(), from_.at, to_.at);
    if (all) return scan_changes(connection_, *all, changed, from_.at, to_.at, sort);
    for (const auto& [id, position] : scanned_) {
      const Source& source = sources_[position];
      if (auto done = scan_changes(connection_, source.span(), changed, source.from, source.to, sort); !done) return done;
    }
    return {};
  }

  bool empty() const { return !has_changes_ && from_.followed == to_.followed; }

  Result<void> tell() {
    auto done = consumer_.write(lines_.begin(from_.followed, to_.followed));
    if (done) done = tell_changes(changes_, {});
    for (auto source = sources_.begin(); done && source != sources_.end(); ++source) {
      if (!source->own_changes) continue;
      done = tell_rows(*source);
      if (done) done = tell_changes(*source->own_changes, to_.at);
    }
    for (auto table = dropped_.begin(); done && table != dropped_.end(); ++table)
      done = consumer_.write(lines_.drop(**table, to_.at));
    for (auto source = sources_.begin(); done && source != sources_.end(); ++source)
      if (source->changes == &of_new_tables_) done = tell_rows(*source);
    if (done) done = tell_changes(of_new_tables_, to_.at);
    if (done) done = consumer_.write(lines_.end(from_.followed, to_.followed));
    return done ? consumer_.end_batch(lines_.resolved(to_.at)) : done;
  }

 private:
  /// A table in one layout, whose changes in (from, to] are told.
  struct Source {
    Source(const sql::Table& the_table, Timestamp start, Timestamp end)
        : table{the_table}, decoder{table}, from{start}, to{end} {}
    env::KeySpan span() const { return sql::span_of_prefix(sql::row_prefix(table)); }

    const sql::Table& table;
    sql::RowDecoder decoder;
    Timestamp from, to;
    sql::Sorter* changes = nullptr;
    std::unique_ptr<sql::Sorter> own_changes;  // of a layout that the consumer has neither before the batch nor after it
  };

  /// The smallest span of stored keys that has all scanned tables.
  env::KeySpan scanned_span() const {
    env::KeySpan hull;
    for (const auto& [id, position] : scanned_) {
      const env::KeySpan span = codec::stored_span(sources_[position].span());
      hull = {hull.start.empty() ? span.start : std::min(hull.start, span.start), std::max(hull.end, span.end)};
    }
    return hull;
  }

  Result<void> plan() {
    const bool same = from_.followed == to_.followed;
    auto between = same || !lines_.tells_history() ? Descriptors{} : read_descriptors(connection_.meta(), from_.at, to_.at);
    if (!between) return std::unexpected(between.error());
    for (const sql::Table& table : to_.followed.tables) {
      const sql::Table* const was = from_.followed.find(table.id);
      if (!same && lines_.tells_history()) add_layouts(was, (*between)[table.id], &table);
      else if (same || (was != nullptr && lines_.keeps_rows(*was, table))) add_source(table, from_.at, to_.at, &changes_);
      else add_source(table, to_.at, to_.at, &of_new_tables_);
    }
    for (const sql::Table& table : from_.followed.tables) {
      const sql::Table* const is = to_.followed.find(table.id);
      if (is == nullptr || is->name != table.name) dropped_.push_back(&table);
      if (is == nullptr && lines_.tells_history()) add_layouts(&table, (*between)[table.id], nullptr);
    }
    return {};
  }

  /// J23. The consumer knows a table by one name until it is told its last layout.
  void add_layouts(const sql::Table* was, const std::vector<sql::Table>& between, const sql::Table* is) {
    const std::vector<Layout> layouts = layouts_of(was, between, is, from_.at, to_.at);
    for (const Layout& layout : layouts) {
      const bool continues = was != nullptr && &layout == &layouts.front() && was->rows == layout.table.rows;
      if (is != nullptr && &layout == &layouts.back()) {
        add_source(*is, layout.from, layout.to, continues && lines_.keeps_rows(*was, *is) ? &changes_ : &of_new_tables_);
      } else if (continues && (is == nullptr || was->columns == layout.table.columns)) {
        add_source(*was, layout.from, layout.to, &changes_);
      } else {
        layouts_.emplace_back(layout).table.name = (was != nullptr ? was : is)->name;
        add_source(layouts_.back().table, layout.from, layout.to, nullptr);
      }
    }
  }

  /// `changes` nullptr: it gets a sorter of its own.
  void add_source(const sql::Table& table, Timestamp from, Timestamp to, sql::Sorter* changes) {
    if (from < to) scanned_.emplace(table.id, sources_.size());
    Source& source = sources_.emplace_back(table, from, to);
    if (changes == nullptr) source.own_changes = std::make_unique<sql::Sorter>();
    source.changes = changes != nullptr ? changes : source.own_changes.get();
  }

  Result<void> add_change(const Change& change) {
    const Bytes key = codec::logical_key(change.key);  // GR8
    BytesView rest = key;
    uint64_t table = 0, part = 0;
    if (!codec::take_key_prefix(rest, table, part)) return {};
    for (auto [one, end] = scanned_.equal_range(table); one != end; ++one) {
      Source& source = sources_[one->second];
      if (source.table.rows != part || change.ts <= source.from || change.ts > source.to) continue;  // J2
      has_changes_ = true;
      const auto add = [&, number = one->second](const Change& told) {
        return source.changes->add(order_of(told), codec::encode(SortedChange{number, change.ts, key, told.before, told.after}));
      };
      if (!changes_primary_key(source, key, change)) return add(change);
      const auto erased = add({change.key, change.ts, change.before, std::nullopt});
      return erased ? add({change.key, change.ts, std::nullopt, change.after}) : erased;
    }
    return {};
  }

  /// J7: consumers know a row by its primary key, also if it is stored by rowid. tell_changes() reports a damaged row.
  static bool changes_primary_key(Source& source, const Bytes& key, const Change& change) {
    if (!source.table.has_key_beside_rowid() || !change.before || !change.after) return false;
    const auto was = source.decoder.decode(key, *change.before);
    const auto is = source.decoder.decode(key, *change.after);
    return was && is && std::ranges::any_of(source.table.primary_key, [&](const sql::KeyColumn& part) {
             const size_t at = source.table.position(part.column);
             return was->values[at] != is->values[at];
           });
  }

  /// `position` zero: that of each commit.
  Result<void> tell_changes(sql::Sorter& sorter, Timestamp position) {
    for (;;) {
      const auto pair = sorter.next();
      if (!pair) return std::unexpected(pair.error());
      if (!*pair) return {};
      const auto sorted = codec::decode<SortedChange>((*pair)->value);
      if (!sorted) return std::unexpected(sorted.error());
      Source& source = sources_.at(sorted->source);
      RowChange change{source.table, position ? position : sorted->ts, sorted->ts, {}, {}};
      for (const auto& [value, row] : {std::pair{&sorted->before, &change.before}, std::pair{&sorted->after, &change.after}}) {
        if (!*value) continue;
        auto decoded = source.decoder.decode(sorted->key, **value);
        if (!decoded) return std::unexpected(decoded.error());
        *row = *std::move(decoded);
      }
      if (auto written = consumer_.write(lines_.change(change)); !written) return written;
    }
  }

  /// J9: a transaction stores the rows of its own tables before anybody knows of these, so a new table may have rows at `from`.
  Result<void> tell_rows(Source& source) {
    const sql::Table& table = source.table;
    if (auto written = consumer_.write(lines_.reset(table, to_.at)); !written) return written;
    return scan_keys(connection_, source.span(), source.from, [&](const env::KeyValue& pair) {
      const auto row = source.decoder.decode(pair.key, pair.value);
      return row ? consumer_.write(lines_.copy(table, to_.at, *row)) : std::unexpected(row.error());
    });
  }

  Connection& connection_;
  Lines& lines_;
  Consumer& consumer_;
  const Cursor& from_;
  const Cursor& to_;
  std::deque<Layout> layouts_;  // that sources refer to
  std::deque<Source> sources_;
  std::multimap<uint64_t, size_t> scanned_;  // positions of the sources whose changes are told, by table id
  std::vector<const sql::Table*> dropped_;
  sql::Sorter changes_;
  sql::Sorter of_new_tables_;  // told after their rows
  bool has_changes_ = false;
};

class Feed {
 public:
  Feed(Connection& connection, const FeedOptions& options)
      : connection_{connection},
        options_{options},
        lines_{options.sql ? sql_lines() : json_lines(options.typed)},
        consumer_{connection, options.command, !options.cursor.empty()},
        hold_{Hold::of_path(connection, options.cursor)} {}

  Result<void> run() {
    auto done = start();
    if (!options_.once) connection_.outwait_trouble();
    while (done) {
      const Instant due = net::Loop::now() + options_.every;
      done = step();
      if (!done || options_.once) break;
      connection_.sleep(due - net::Loop::now());
      done = look();
    }
    if (is_hold_extended_) (void)hold_.place(position_.at, options_.hold);
    return !done && done.error().code == Code::too_old ? gone() : done;
  }

 private:
  bool is_wanted(const std::string& name) const {
    return options_.tables.empty() ||
           std::ranges::any_of(options_.tables, [&](const std::string& one) { return sql::same_name(one, name); });
  }

  /// While a migration is open, the schema before it as long as that can be read.
  Result<void> load_schema() {
    if (mirror_->take_changed().empty()) return {};
    const auto stored = sql::SchemaStore{MetaOfDatabase{*mirror_, next_.database}.get()}.load();
    if (!stored) return std::unexpected(stored.error());
    const sql::Schema schema = sql::can_read(stored->schema, sql::Side::before) ? stored->schema : sql::migrated(stored->schema);
    next_.followed = {};
    for (const auto& [id, table] : schema.tables) {
      const bool only_index = table.text && table.text->content != sql::Content::own;
      if (!is_wanted(table.name) || (only_index && options_.tables.empty())) continue;
      if (only_index)
        return fail(Code::refused, "full-text table " + table.name + " has no documents of its own",
                    "follow the table that has them");
      if (auto can = lines_->check(table); !can) return can;
      next_.followed.tables.push_back(table);
    }
    for (const auto& [id, view] : schema.objects()) {
      if (options_.sql && options_.tables.empty()) next_.followed.views.push_back(view);
    }
    return {};
  }

  /// Chooses where the next batch ends.
  Result<void> look() {
    if (!mirror_) mirror_.emplace(connection_.meta(), connection_.kv(), next_.database);
    auto moment = connection_.persist([&] { return mirror_->advance(); });
    if (auto loaded = moment ? load_schema() : std::unexpected(moment.error()); !loaded) return loaded;
    next_.at = moment->at;
    next_.recovered = moment->recovered;
    next_pin_ = std::move(moment->pin);
    return {};
  }

  Result<std::optional<Cursor>> open_cursor() {
    if (options_.cursor.empty()) return std::nullopt;
    auto locked = File::lock(options_.cursor + ".lock");
    if (!locked && locked.error().code == Code::busy)
      return fail(Code::busy, "another ddb-changes uses " + options_.cursor, "give each its own cursor");
    if (!locked) return std::unexpected(locked.error());
    lock_.emplace(*std::move(locked));
    auto cursor = read_cursor(options_.cursor);
    if (!cursor || !*cursor) return cursor;
    const char* const other = (*cursor)->cluster != next_.cluster     ? "cluster"
                              : (*cursor)->database != next_.database ? "database"
                              : (*cursor)->sql != next_.sql           ? "format"
                                                                      : nullptr;
    if (other == nullptr) return cursor;
    return fail(Code::refused, fmt::format("{} is the cursor of a feed of another {}", options_.cursor, other),
                "name another file");
  }

  Result<void> start() {
    const auto database = database_number(connection_.meta(), options_.database);
    if (!database) return std::unexpected(database.error());
    connection_.confine_to(*database);
    next_ = {.cluster = connection_.cluster(), .database = *database, .sql = options_.sql, .portable = true};
    auto cursor = open_cursor();
    if (!cursor) return std::unexpected(cursor.error());
    if (auto looked = look(); !looked) return looked;
    if (*cursor) {
      position_ = **std::move(cursor);
      if (options_.applied && position_.told > options_.applied)
        return fail(
            Code::refused,
            fmt::format("the consumer was restored or has failed over: it has the changes up to {}, and was told those up to {}",
                        shown(options_.applied), shown(position_.told)),
            "remove " + options_.cursor + " to have them told again, if they are still kept");
      // The last run may have ended between a batch and the saving of its cursor. The cluster must remember that batch too (J36).
      if (options_.applied > position_.at && position_.id != 0) position_.told = options_.applied;
      // Tables that the command line no longer names were not dropped.
      std::erase_if(position_.followed.tables, [&](const sql::Table& table) { return !is_wanted(table.name); });
      // The copy may compute a column by a function of sqlite3's shell, and would refuse its values.
      if (position_.sql && !std::exchange(position_.portable, true))
        std::erase_if(position_.followed.tables, [](const sql::Table& table) {
          return shell::portable_table(table, shell::Defaults::left_out).table.sql != table.sql;
        });
    } else if (auto begun = begin(); !begun) {
      return begun;
    }
    if (position_.at > next_.at)
      return fail(Code::usage, fmt::format("{} has yet to come: it is {}", shown(position_.at), shown(next_.at)),
                  "name a time that has passed");
    auto pin = connection_.pin(position_.at);
    if (!pin) return std::unexpected(pin.error());
    pin_ = *std::move(pin);
    if (position_.id == 0) position_.id = net::entropy();
    FeedMark::sweep(connection_);
    if (options_.cursor.empty()) return {};
    if (auto written = write_position(); !written) return written;
    // The pin protects only after some seconds, so a short --hold must not apply before the waiting changes are read.
    is_hold_extended_ = options_.hold < hold_while_running;
    if (!is_hold_extended_) hold_due_ = net::Loop::now() + idle_save_interval;
    return hold_.place(position_.at, std::max(options_.hold, hold_while_running));
  }

  /// Without a cursor nothing is known of the schema at `from` but what the tables say of their past.
  Result<void> begin() {
    for (const std::string& name : options_.tables) {
      if (std::ranges::none_of(next_.followed.tables, [&](const sql::Table& table) { return sql::same_name(table.name, name); }))
        return fail(Code::not_found, "no such table: " + name);
    }
    position_ = next_;
    if (options_.from) position_.at = options_.from;
    if (options_.snapshot) position_.followed = {};
    std::erase_if(position_.followed.tables,
                  [&](const sql::Table& table) { return table.readable_since(table.rows) > position_.at; });
    return {};
  }

  Result<void> step() {
    if (position_.recovered != next_.recovered)  // J10
      return fail(Code::refused,
                  fmt::format("ranges have lost their quorum since {}, and were recovered: rows that were told may be gone",
                              shown(position_.at)),
                  anew_hint);
    const auto all = span_of_tables(std::max<uint64_t>(next_.database << proto::object_ids_log2, 1),
                                    (next_.database + 1) << proto::object_ids_log2);
    Batch batch{connection_, *lines_, consumer_, position_, next_};
    if (auto read = batch.read(finder_, options_.tables.empty() ? std::optional{all} : std::nullopt); !read) return read;
    const bool told = !batch.empty();
    if (auto marked = mark(told); !marked) return marked;
    if (auto done = told ? batch.tell() : Result<void>{}; !done) return done;
    if (told) {
      position_.followed = next_.followed;
      position_.told = next_.at;
    }
    position_.at = next_.at;
    pin_ = std::move(next_pin_);
    return told || options_.once || net::Loop::now() >= hold_due_ ? save() : Result<void>{};
  }

  /// J36. An idle feed renews its mark too, or it would be swept.
  Result<void> mark(bool tells) {
    const bool is_due = tells || (position_.told && earlier(next_.at, idle_mark_interval) > marked_);
    if (!is_due || (options_.once && options_.cursor.empty())) return {};
    const auto remembers = FeedMark{connection_, position_.id}.advance(position_.told, next_.at);
    if (!remembers) return std::unexpected(remembers.error());
    marked_ = next_.at;
    if (*remembers) return {};
    return fail(
        Code::refused,
        fmt::format(
            "the cluster does not remember the changes up to {} that were told: it is a copy, or has gone back to a snapshot",
            shown(position_.told)),
        anew_hint);
  }

  /// The hold moves after the cursor, and less often.
  Result<void> save() {
    if (options_.cursor.empty()) return {};
    if (auto written = write_position(); !written) return written;
    if (!options_.once && net::Loop::now() < hold_due_) return {};
    hold_due_ = net::Loop::now() + idle_save_interval;
    is_hold_extended_ = false;
    return hold_.place(position_.at, options_.hold);
  }

  Result<void> write_position() {
    return connection_.aside([&] { return write_cursor(options_.cursor, position_); });
  }

  /// J5: says from when on there is data.
  std::unexpected<Error> gone() {
    const auto range = connection_.meta().range(proto::collect_prefix, prefix_end(proto::collect_prefix));
    const auto state = range ? proto::read_collect_state(*range) : std::unexpected(range.error());
    const std::string kept = state ? ", only those since " + shown(state->allowed_in(next_.database)) : "";
    return fail(Code::too_old, fmt::format("the changes since {} are no longer kept{}", shown(position_.at), kept), anew_hint);
  }

  Connection& connection_;
  const FeedOptions& options_;
  const std::unique_ptr<Lines> lines_;
  Consumer consumer_;
  ChangeFinder finder_{connection_};
  Hold hold_;
  Instant hold_due_{};
  bool is_hold_extended_ = false;  // beyond --hold
  Timestamp marked_;
  std::optional<File> lock_;
  std::optional<MetaMirror> mirror_;
  Cursor position_;
  Cursor next_;
  std::unique_ptr<env::KvTxn> pin_;
  std::unique_ptr<env::KvTxn> next_pin_;
};

}  // namespace

const sql::Table* Followed::find(uint64_t table) const {
  const auto found = std::ranges::lower_bound(tables, table, {}, &sql::Table::id);
  return found != tables.end() && found->id == table ? &*found : nullptr;
}

Result<void> feed(Connection& connection, const FeedOptions& options) { return Feed{connection, options}.run(); }

}  // namespace ddb::backup
