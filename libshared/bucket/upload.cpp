#include "bucket/upload.hpp"

#include <fmt/format.h>

namespace ddb::bucket {

Upload::~Upload() {
  if (!id_.empty()) (void)client_.call({.method = "DELETE", .file = file_, .query = {{"uploadId", id_}}});
}

Result<void> Upload::write(BytesView bytes) {
  bytes_ += bytes.size();
  while (!bytes.empty()) {
    if (auto sent = room() == 0 ? send_part() : Result<void>{}; !sent) return sent;
    const BytesView piece = bytes.substr(0, room());
    if (auto added = part_.append(piece); !added) return added;
    bytes.remove_prefix(piece.size());
  }
  return {};
}

Result<void> Upload::begin() {
  Payload nothing;
  const auto reply = client_.call(
      {.method = "POST", .file = file_, .query = {{"uploads", ""}}, .body = &nothing, .result = "InitiateMultipartUploadResult"});
  if (!reply) return std::unexpected(reply.error());
  id_ = reply->xml["UploadId"];
  return id_.empty() ? client_.misbehaves(file_, "gives an upload no id") : Result<void>{};
}

std::unexpected<Error> Upload::needs_more_than(size_t parts) const {
  return fail(Code::too_long, fmt::format("{} needs more than {} parts", client_.path_of(file_), parts), "raise --part-size",
              may_grow_ ? backup::outgrown_parts : "");
}

Result<void> Upload::send_part() {
  constexpr size_t parts_max = 10'000, parts_max_of_some = 1000;
  if (parts_ == parts_max) return needs_more_than(parts_max);
  if (auto begun = id_.empty() ? begin() : Result<void>{}; !begun) return begun;
  const std::string number = std::to_string(++parts_);
  const auto reply =
      client_.call({.method = "PUT", .file = file_, .query = {{"partNumber", number}, {"uploadId", id_}}, .body = &part_});
  if (!reply && reply.error().code == Code::not_found)
    return fail(Code::conflict, reply.error().message, "try again", backup::storage_away);
  if (!reply && reply.error().code == Code::io && parts_ == parts_max_of_some + 1) return needs_more_than(parts_max_of_some);
  if (!reply) return std::unexpected(reply.error());
  if (reply->etag.empty()) return client_.misbehaves(file_, "gives a part no ETag");
  part_list_ += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number, escape_xml(reply->etag));
  part_.clear();
  return {};
}

Result<void> Upload::publish() {
  if (id_.empty()) return conclude({.method = "PUT", .file = file_, .body = &part_, .if_absent = true});
  Payload list;
  auto done = send_part();
  if (done)
    done = list.append(fmt::format(
        R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{}</CompleteMultipartUpload>)", part_list_));
  if (done)
    done = conclude({.method = "POST",
                     .file = file_,
                     .query = {{"uploadId", id_}},
                     .body = &list,
                     .if_absent = true,
                     .result = "CompleteMultipartUploadResult"});
  if (done) id_.clear();
  return done;
}

/// If a reply was lost, the repeated request fails because the first has succeeded. A name has a timestamp that the oracle gave to
/// this writer, so a file of that name and size is this one.
Result<void> Upload::conclude(const Request& request) {
  const auto reply = client_.call(request);
  if (reply) return {};
  if (reply.error().detail == backup::storage_away && reply.error().code != Code::conflict) return std::unexpected(reply.error());
  auto sizes = client_.list_files(file_);
  if (!sizes) return std::unexpected(sizes.error());
  if ((*sizes)[file_] == bytes_) return {};
  return fail(Code::conflict, reply.error().message, "try again", backup::storage_away);
}

}  // namespace ddb::bucket
