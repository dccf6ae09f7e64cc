#include "pg/protocol/output.hpp"

#include <utility>

namespace ddb::pg {

bool Output::flush() {
  if (leaves_ && !over_) return true;  // it goes with the goodbye
  if (out_.empty() || gone_) return !gone_;
  ++flushes_;
  constexpr size_t kept_bytes_max = 1024;  // by a client that rests
  gone_ = !state_.surroundings.send(out_);
  sent_bytes_ += out_.size();
  out_.clear();
  if (out_.capacity() > kept_bytes_max) out_.shrink_to_fit();
  return !gone_;
}

bool Output::is_heard(Severity severity) const {
  const std::string least = sql::to_lower(state_.settings.get("client_min_messages").value_or("notice"));
  return severity >= (least == "error"             ? Severity::error
                      : least == "warning"         ? Severity::warning
                      : least.starts_with("debug") ? Severity::debug
                                                   : Severity::notice);
}

void Output::tell(Report report) {
  const Encoding& encoding = state_.settings.encoding();
  for (std::string* const text :
       {&report.message, &report.hint, &report.detail, &report.schema, &report.table, &report.column, &report.constraint})
    if (!encoding.is_utf8()) *text = encoding.shown(*text);
  const size_t begin = out_.size();
  put_report(out_, report);
  const sql::ValueView message = codec::BlobView{BytesView{out_}.substr(begin)};
  if (copy_ != nullptr) (void)copy_->row({&message, 1});
}

void Output::tell_columns(std::span<const Field> fields) {
  const Encoding& encoding = state_.settings.encoding();
  if (encoding.is_utf8()) return put_row_description(out_, fields);
  std::vector<Field> shown{fields.begin(), fields.end()};
  for (Field& field : shown) field.name = encoding.shown(field.name);
  put_row_description(out_, shown);
}

void Output::say_goodbye(std::string sqlstate, std::string reason, std::string hint) {
  tell({.severity = Severity::fatal, .sqlstate = std::move(sqlstate), .message = std::move(reason), .hint = std::move(hint)});
  over_ = true;
  flush();
}

}  // namespace ddb::pg
