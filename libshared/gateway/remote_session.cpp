#include "gateway/remote_session.hpp"

#include "base/overloaded.hpp"
#include "codec/archive.hpp"
#include "codec/pack.hpp"
#include "gateway/rpc_value.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::gateway {

namespace {

std::unexpected<Error> strange() { return fail(Code::bad_data, "that is no gateway's answer"); }

int64_t integer_in(const msgpack::object& map, std::string_view name) {
  const auto* const value = member_of(map, name);
  const bool integer =
      value != nullptr && (value->type == msgpack::type::POSITIVE_INTEGER || value->type == msgpack::type::NEGATIVE_INTEGER);
  return integer ? value->via.i64 : 0;
}

sql::ValueView value_of(const msgpack::object& value) {
  switch (value.type) {
    case msgpack::type::POSITIVE_INTEGER:
    case msgpack::type::NEGATIVE_INTEGER: return value.via.i64;
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64: return value.via.f64;
    case msgpack::type::STR: return text_of(value);
    case msgpack::type::BIN: return codec::BlobView{BytesView{value.via.bin.ptr, value.via.bin.size}};
    default: return std::monostate{};
  }
}

/// Names, and their types beside them.
std::vector<sql::ColumnInfo> columns_of(const msgpack::object& names, const msgpack::object& types) {
  std::vector<sql::ColumnInfo> columns;
  if (names.type != msgpack::type::ARRAY || types.type != msgpack::type::ARRAY) return columns;
  for (uint32_t i = 0; i < std::min(names.via.array.size, types.via.array.size); ++i)
    columns.push_back({std::string{text_of(names.via.array.ptr[i])}, std::string{text_of(types.via.array.ptr[i])}});
  return columns;
}

void pack_text_and_parameters(Bytes& out, std::string_view sql, std::span<const sql::Parameter> parameters) {
  codec::Packer packer{out};
  packer.array(2);
  packer.str(sql);
  const bool named = !parameters.empty() && !parameters.front().name.empty();
  named ? packer.map(static_cast<uint32_t>(parameters.size())) : packer.array(static_cast<uint32_t>(parameters.size()));
  for (const sql::Parameter& parameter : parameters) {
    if (named) packer.str(parameter.name);
    std::visit(
        Overloaded{[&](std::monostate) { packer.nil(); }, [&](int64_t v) { packer.i64(v); }, [&](double v) { packer.f64(v); },
                   [&](std::string_view v) { packer.str(v); }, [&](codec::BlobView v) { packer.bin(v.bytes); }},
        codec::to_view(parameter.value));
  }
}

const RpcClient::Pack nothing = [](Bytes& out) { codec::Packer{out}.array(0); };

}  // namespace

sql::SqlResult<sql::StatementResult> RemoteSession::execute(std::string_view sql, std::span<const sql::Parameter> parameters,
                                                            sql::RowSink& sink) {
  sql::StatementResult result;
  std::vector<sql::ValueView> values;
  const auto noted = [&](std::string_view name, const msgpack::object& told) -> Result<void> {
    if (told.type != msgpack::type::ARRAY || told.via.array.size < 2) return strange();
    const msgpack::object* const parts = told.via.array.ptr;
    if (name == "columns" && told.via.array.size == 3) return sink.columns(columns_of(parts[1], parts[2]));
    if (name != "rows" || parts[1].type != msgpack::type::ARRAY) return {};
    for (const msgpack::object& row : parts[1].via.array) {
      if (row.type != msgpack::type::ARRAY) return strange();
      values.clear();
      for (const msgpack::object& value : row.via.array) values.push_back(value_of(value));
      ++result.rows;
      if (auto taken = sink.row(values); !taken) return taken;
    }
    return {};
  };
  const std::string sealed = sql::begins_unsealed_load(sql, true) ? sql::as_sealing_client(sql) : "";
  if (!sealed.empty()) sql = sealed;
  std::optional<bool> open;
  const auto done = client_->call(
      "stream", [&](Bytes& out) { pack_text_and_parameters(out, sql, parameters); },
      [&](const msgpack::object& told) -> Result<void> {
        result.changes = integer_in(told, "changes");
        result.last_insert_rowid = integer_in(told, "last_insert_rowid");
        result.kind = static_cast<sql::StatementKind>(integer_in(told, "kind"));
        const auto* const tag = member_of(told, "tag");
        if (tag != nullptr) result.tag = text_of(*tag);
        const auto* const warnings = member_of(told, "warnings");
        if (warnings == nullptr || warnings->type != msgpack::type::ARRAY) return {};
        for (const msgpack::object& warning : warnings->via.array) result.warnings.emplace_back(text_of(warning));
        return {};
      },
      noted, &open);
  open_ = open.value_or(false);
  if (!done) return std::unexpected(done.error());
  changes_ = result.changes;
  total_changes_ += result.changes;
  last_insert_rowid_ = result.last_insert_rowid;
  return result;
}

sql::SqlResult<sql::Session::Description> RemoteSession::describe(std::string_view sql) {
  Description description;
  const auto done = client_->call(
      "describe",
      [&](Bytes& out) {
        codec::Packer packer{out};
        packer.array(1);
        packer.str(sql);
      },
      [&](const msgpack::object& told) -> Result<void> {
        const auto *const names = member_of(told, "columns"), *const types = member_of(told, "types"),
                          *const parameters = member_of(told, "parameters");
        if (names == nullptr || types == nullptr || parameters == nullptr || parameters->type != msgpack::type::ARRAY)
          return strange();
        description.kind = static_cast<sql::StatementKind>(integer_in(told, "kind"));
        description.columns = columns_of(*names, *types);
        for (const msgpack::object& name : parameters->via.array) description.parameters.emplace_back(text_of(name));
        return {};
      });
  return done ? sql::SqlResult<Description>{std::move(description)} : std::unexpected(done.error());
}

Result<std::shared_ptr<const sql::Schema>> RemoteSession::schema() {
  const auto done = client_->call("schema", nothing, [&](const msgpack::object& told) -> Result<void> {
    if (told.type != msgpack::type::BIN) return strange();
    auto all = codec::decode<sql::SchemaChanges>(BytesView{told.via.bin.ptr, told.via.bin.size});
    if (!all) return std::unexpected(all.error());
    schema_ = sql::sealed(sql::changed({}, *all));
    return {};
  });
  if (!done) return std::unexpected(done.error().error);
  return schema_;
}

void RemoteSession::rollback() {
  if (open_) (void)execute("ROLLBACK");
}

Result<void> RemoteSession::migration(const std::string& name) {
  if (name.empty()) return {};
  const auto done = execute("PRAGMA migration = " + sql::quote_text(name));
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

Result<Timestamp> RemoteSession::now() {
  Timestamp now;
  const auto done = client_->call("now", nothing, [&](const msgpack::object& told) -> Result<void> {
    if (told.type != msgpack::type::POSITIVE_INTEGER) return strange();
    now = Timestamp{told.via.u64};
    return {};
  });
  return done ? Result<Timestamp>{now} : std::unexpected(done.error().error);
}

}  // namespace ddb::gateway
