#include "bucket/bucket.hpp"

#include <fmt/format.h>

#include <cstdlib>

#include "backup/cluster_lock.hpp"
#include "bucket/upload.hpp"
#include "codec/crc.hpp"
#include "net/entropy.hpp"

namespace ddb::bucket {

namespace {

using backup::Kind;
using backup::Part;

constexpr const char* owner_file = ".cluster";
constexpr Duration silence_before_yield = std::chrono::seconds{12};  // J35
constexpr uint64_t brief_read_bytes = 64 << 10;
constexpr uint64_t read_bytes = 16 << 20;  // a file that `follow` may merge is read at once, so it cannot vanish half-way

/// Reads a file by ranges, so that a broken connection repeats only one.
class Download {
 public:
  Download(Client& client, const Part& part, uint64_t offset, uint64_t step)
      : client_{client}, file_{part.name()}, size_{part.bytes}, step_{step}, offset_{offset} {}

  /// Replaces the buffer by the next range, if there is one.
  Result<void> fetch() {
    const uint64_t bytes = std::min(step_, size_ - offset_);
    if (bytes == 0) return {};
    Bytes{}.swap(buffer_);
    taken_ = 0;
    auto reply = client_.call({.method = "GET", .file = file_, .range = fmt::format("{}-{}", offset_, offset_ + bytes - 1)});
    if (!reply) return std::unexpected(reply.error());
    if (reply->body.size() != bytes) return client_.misbehaves(file_, "sends other bytes than those asked for");
    buffer_ = std::move(reply->body);
    offset_ += bytes;
    return {};
  }

  /// As SegmentReader::Source.
  Result<Bytes> operator()(size_t bytes) {
    for (Bytes got;;) {
      const BytesView piece = BytesView{buffer_}.substr(taken_, bytes - got.size());
      got += piece;
      taken_ += piece.size();
      if (got.size() == bytes || offset_ == size_) return got;
      if (auto fetched = fetch(); !fetched) return std::unexpected(fetched.error());
    }
  }

 private:
  Client& client_;
  std::string file_;
  uint64_t size_;
  uint64_t step_;
  uint64_t offset_;  // in the file, of the buffer's end
  Bytes buffer_;
  size_t taken_ = 0;  // of the buffer
};

class BucketLock final : public backup::WriterLock {
 public:
  BucketLock(backup::Connection& connection, const std::string& name, std::function<bool()> is_stuck) : lock_{connection, name} {
    lock_.yield_if(std::move(is_stuck));
  }
  Result<void> take(bool waits) override { return waits ? lock_.take() : lock_.try_take(); }

 private:
  backup::ClusterLock lock_;
};

class Bucket final : public backup::Storage {
 public:
  Bucket(std::string address, Settings settings, uint64_t part_bytes)
      : Storage{std::move(address)}, client_{Environment::of_process(), std::move(settings)}, part_bytes_{part_bytes} {}

  std::string url() const override { return client_.settings().url + "/" + client_.settings().prefix; }

  void attach(backup::Connection& connection) override {
    client_.run_by([&connection](const std::function<Result<void>()>& blocking) { return connection.aside(blocking); });
  }

  Result<backup::Parts> list() override { return list_from({}); }

  Result<backup::Parts> list_from(Timestamp moment) override {
    const auto files = client_.list_files("", moment ? backup::name_prefix(moment) : "");
    if (!files) return std::unexpected(files.error());
    backup::Parts parts;
    for (const auto& [file, bytes] : *files)
      if (const auto part = Part::named(file)) parts.emplace_back(*part).bytes = bytes;
    backup::sort_parts(parts);
    return parts;
  }

  Result<backup::SegmentReader::Source> open(const Part& part, uint64_t offset, bool is_brief) override {
    Download download{client_, part, offset, is_brief ? brief_read_bytes : read_bytes};
    if (auto fetched = download.fetch(); !fetched) return std::unexpected(fetched.error());
    return backup::SegmentReader::Source{std::move(download)};
  }

  Result<void> remove(const Part& part) override { return erase({.method = "DELETE", .file = part.name()}); }

  Result<void> remove_unfinished(backup::Timeline timeline, Timestamp before) override {
    const auto uploads = client_.list_uploads();
    if (!uploads) return std::unexpected(uploads.error());
    for (const auto& [file, id] : *uploads) {
      const auto part = Part::named(file);
      if (!part || part->timeline != timeline || part->to >= before) continue;
      if (auto erased = erase({.method = "DELETE", .file = file, .query = {{"uploadId", id}}}); !erased) return erased;
    }
    return {};
  }

  std::unique_ptr<backup::WriterLock> lock(backup::Connection& connection, Kind writer) override {
    return std::make_unique<BucketLock>(connection, fmt::format("{}/{:016x}", name_of(writer), codec::crc64(url())),
                                        [this] { return client_.silence() > silence_before_yield; });
  }

  /// J28
  Result<uint64_t> claim(uint64_t cluster) override {
    const std::string id = fmt::format("{:016x}\n", cluster);
    const Request read{.method = "GET", .file = owner_file};
    auto owner = client_.call(read);
    if (!owner && owner.error().code == Code::not_found) {
      Payload body;
      if (auto added = body.append(id); !added) return std::unexpected(added.error());
      owner = client_.call({.method = "PUT", .file = owner_file, .body = &body, .if_absent = true});
      if (owner || owner.error().code == Code::exists) owner = client_.call(read);
    }
    if (!owner) return std::unexpected(owner.error());
    return std::strtoull(owner->body.c_str(), nullptr, 16);
  }

  Result<std::unique_ptr<backup::NewFile>> create(const Part& part, Kind) override {
    return std::make_unique<Upload>(client_, part.name(), part_bytes_, part.bytes);
  }

  Result<void> probe() override {
    const std::string file = fmt::format(".probe-{:016x}", net::entropy());
    if (const auto listed = client_.list_files(file); !listed) return std::unexpected(listed.error());
    Payload body;
    if (auto added = body.append(file); !added) return added;
    // A policy may demand the condition that backups have. After a lost reply the file exists.
    const auto put = client_.call({.method = "PUT", .file = file, .body = &body, .if_absent = true});
    if (!put && put.error().code != Code::exists) return std::unexpected(put.error());
    const auto read = client_.call({.method = "GET", .file = file});
    if (auto erased = erase({.method = "DELETE", .file = file}); !erased) return erased;
    if (!read) return std::unexpected(read.error());
    return read->body == file ? Result<void>{} : client_.misbehaves(file, "returns other bytes than it was given");
  }

 private:
  Result<void> erase(const Request& request) {
    const auto reply = client_.call(request);
    return reply || reply.error().code == Code::not_found ? Result<void>{} : std::unexpected(reply.error());
  }

  Client client_;
  const uint64_t part_bytes_;
};

}  // namespace

Result<std::shared_ptr<backup::Storage>> open_storage(const std::string& address, const std::string& endpoint,
                                                      uint64_t part_bytes) {
  auto settings = read_settings(Environment::of_process(), address, endpoint);
  if (!settings) return std::unexpected(settings.error());
  return std::make_shared<Bucket>(address.substr(0, address.find_last_not_of('/') + 1), *std::move(settings), part_bytes);
}

}  // namespace ddb::bucket
