#include "pg/protocol/copy_out.hpp"

#include <fmt/format.h>

#include <utility>

#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/leniency_uses.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/protocol/copy.hpp"
#include "pg/protocol/rows.hpp"
#include "pg/session/shown_value.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

namespace {

/// Rows in COPY's format.
class CopyRows final : public Receiver {
 public:
  CopyRows(const Settings& settings, Output& output, const CopyCommand& command, const Statement& statement,
           const sql::Session& session)
      : settings_{settings}, output_{output}, command_{command}, statement_{statement}, session_{session} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    if (std::exchange(begun_, true)) return {};  // the query is retried
    fields_ = fields_of(statement_, columns, {Format::binary}, {}, &session_);
    put_copy_response(output_.bytes(), 'H', fields_.size(), command_.binary ? Format::binary : Format::text);
    Bytes line;
    for (const Field& field : fields_) put_copy_field(line, command_, &field == &fields_.front(), field.name);
    if (command_.binary) put_copy_data(output_.bytes(), Bytes{copy_signature} + Bytes(8, '\0'));
    if (command_.header) put_copy_data(output_.bytes(), encoding_.shown(line) + '\n');
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    values = values.first(fields_.size());  // see no_columns
    if (auto put = command_.binary ? put_binary_row(values) : put_line(values); !put) return std::unexpected(put.error().error);
    ++sent_;
    if (!output_.flush_batch()) return ddb::fail(Code::io, "the client is gone");
    return {};
  }
  uint64_t sent() const override { return sent_; }

 private:
  SqlResult<void> put_line(std::span<const sql::ValueView> values) {
    Bytes line;
    for (size_t i = 0; i < values.size(); ++i) {
      Bytes text;
      if (!codec::is_null(values[i])) put_field(text, fields_[i], values[i], settings_);
      put_copy_field(line, command_, i == 0, codec::is_null(values[i]) ? std::nullopt : std::optional<std::string_view>{text},
                     command_.quotes_all || is_named(command_.force_quote, fields_[i].name));
    }
    if (auto encoded = encode(line, 0, encoding_); !encoded) return encoded;
    return put_copy_data(output_.bytes(), line + '\n'), SqlResult<void>{};
  }
  /// Which has the form of a DataRow.
  SqlResult<void> put_binary_row(std::span<const sql::ValueView> values) {
    for (size_t i = 0; i < values.size(); ++i)
      if (fields_[i].type == oid::unknown && !codec::is_null(values[i])) fields_[i].type = type_of_value(values[i]);
    const size_t begin = output_.bytes().size();
    auto put = put_row(output_.bytes(), fields_, values, settings_);
    if (put) output_.bytes()[begin] = 'd';
    return put;
  }

  const Settings& settings_;
  Output& output_;
  const CopyCommand& command_;
  const Statement& statement_;
  const sql::Session& session_;
  const Encoding encoding_ = encoding_of(command_, settings_.encoding());
  std::vector<Field> fields_;
  bool begun_ = false;
  uint64_t sent_ = 0;
};

}  // namespace

Tag copy_out(const CopyCommand& command, const Settings& settings, Planner& planner, Performer& performer, sql::Session& session,
             Output& output, bool alone) {
  std::string names;
  for (const auto& column : command.columns) names += (names.empty() ? "" : ", ") + sql::quote_name(column);
  const std::string all =
      "SELECT " + (names.empty() ? "*" : names) + " FROM " + bound_name(*session.present_schema(), command.table);
  const auto query =
      define::must(command.query.empty() ? planner.read(all) : planner.inner_query(command.query, command.query_offset));
  CopyRows rows{settings, output, command, *query, session};
  define::must(planner.add_functions_for(query->sql()));
  std::vector<std::string> columns;
  for (const NamedKind& column : query->written.columns) columns.push_back(column.name);
  if (!columns.empty()) define::must(check_forced(command, columns));
  if (writes(*query)) define::must(performer.ready_to_run(*query));
  if (query->locks() || writes(*query)) {
    define::must(define::unplaced(performer.perform(*query, {}, rows, alone)));
  } else {
    define::must(planner.check_sources(*query));
    define::must(use_leniencies(*query, {}, settings, output));
    define::must(define::unplaced(session.execute(query->sql(), {}, rows)));
  }
  if (command.binary) put_copy_data(output.bytes(), "\xff\xff");
  put_plain(output.bytes(), 'c');
  return fmt::format("COPY {}", rows.sent());
}

}  // namespace ddb::pg
