#include "bucket/client.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <random>
#include <set>

#include "backup/storage.hpp"
#include "bucket/verdict.hpp"

namespace ddb::bucket {

namespace {

/// Doubles up to 13 seconds. Half of it is random, so that throttled clients do not return together.
void back_off(int failures) {
  const unsigned half_ms = 25U << std::min(failures - 1, 8);
  std::this_thread::sleep_for(std::chrono::milliseconds{half_ms + std::random_device{}() % half_ms});
}

std::string_view verb_of(const Request& request) {
  if (request.file.empty()) return "list";
  return request.method == "GET" ? "read" : request.method == "DELETE" ? "remove" : "write";
}

/// Whether a healthy server may take long over it.
bool is_transfer(const Request& request) {
  constexpr uint64_t small_bytes_max = 256 << 10;
  return !request.range.empty() || request.query.contains("uploadId") ||
         (request.body != nullptr && request.body->size() > small_bytes_max);
}

}  // namespace

void Client::begin_silence() {
  std::chrono::steady_clock::time_point none;
  silent_since_.compare_exchange_strong(none, std::chrono::steady_clock::now());
}

Duration Client::silence() const {
  const auto since = silent_since_.load();
  return since == decltype(since){} ? Duration{} : std::chrono::floor<Duration>(std::chrono::steady_clock::now() - since);
}

std::string Client::path_of(const std::string& file) const {
  return fmt::format("{}{}/{}{}", backup::bucket_scheme, settings_.bucket, settings_.prefix, file);
}

std::unexpected<Error> Client::misbehaves(const std::string& file, const std::string& how) const {
  return fail(Code::io, fmt::format("the server of {} {}", path_of(file), how), "check the endpoint", backup::storage_away);
}

void Client::run_by(Runner runner) {
  runner_ = std::move(runner);
  runners_thread_ = std::this_thread::get_id();
}

Result<Reply> Client::call(const Request& request) {
  Result<Reply> reply;
  const auto blocking = [&] {
    if (!is_transfer(request)) begin_silence();
    reply = persist(request);
    silent_since_.store({});
    return Result<void>{};
  };
  if (auto ran = std::this_thread::get_id() == runners_thread_ ? runner_(blocking) : blocking(); !ran)
    return std::unexpected(ran.error());
  if (reply) return reply;
  Error& error = reply.error();
  error.message = fmt::format("cannot {} {}: {}", verb_of(request), path_of(request.file), error.message);
  if (error.code != Code::not_found && error.code != Code::exists) error.detail = backup::storage_away;
  return reply;
}

Result<Reply> Client::persist(Request request) {
  for (int failures = 1;; ++failures) {
    const auto used = current_credentials(false);
    if (!used) return std::unexpected(used.error());
    request.if_absent = request.if_absent && has_conditions_;
    auto reply = attempt(request, *used);
    if (reply) return reply;
    const Code code = reply.error().code;
    if (code == Code::usage) {
      has_conditions_ = false;
      continue;
    }
    // Servers have many words for credentials that have expired or were replaced.
    const bool is_renewed = code == Code::refused && current_credentials(true).value_or(*used) != *used;
    if ((code != Code::unavailable && !is_renewed) || failures >= settings_.attempts_max) return reply;
    begin_silence();
    back_off(failures);
  }
}

Result<Reply> Client::attempt(const Request& request, const Credentials& credentials) {
  std::unique_lock lock{mutex_};
  if (idle_.empty()) idle_.push_back(std::make_unique<Transport>(settings_));
  auto transport = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  auto reply = transport->send(request, credentials);
  lock.lock();
  idle_.push_back(std::move(transport));
  if (auto verdict = reply ? check_reply(request, *reply) : Result<void>{}; !verdict) return std::unexpected(verdict.error());
  return reply;
}

Result<Credentials> Client::current_credentials(bool rereads) {
  const std::lock_guard lock{mutex_};
  if (credentials_ && !rereads) return *credentials_;
  auto read = read_credentials(environment_);
  if (read) credentials_ = *read;
  return read;
}

/// `markers`: for each parameter that asks for the next page, the element of a reply that has its value.
Result<void> Client::page_through(Request request, const std::map<std::string, std::string>& markers,
                                  const std::function<Result<void>(const std::string& file, const Element& entry)>& visit) {
  request.query["delimiter"] = "/";
  for (std::set<std::map<std::string, std::string>> asked; asked.insert(request.query).second;) {
    const auto reply = call(request);
    if (!reply) return std::unexpected(reply.error());
    for (const Element& entry : reply->xml.children) {
      const std::string key = entry["Key"];
      if (key.empty() || !key.starts_with(settings_.prefix)) continue;
      if (auto visited = visit(key.substr(settings_.prefix.size()), entry); !visited) return visited;
    }
    if (reply->xml["IsTruncated"] != "true") return {};
    for (const auto& [parameter, element] : markers)
      if (std::string marker = reply->xml[element]; !marker.empty()) request.query[parameter] = std::move(marker);
  }
  return misbehaves("", "sends a list that never ends");
}

Result<std::map<std::string, uint64_t>> Client::list_files(const std::string& start, const std::string& after) {
  std::map<std::string, uint64_t> sizes;
  const auto add = [&](const std::string& file, const Element& entry) -> Result<void> {
    const std::string size = entry["Size"];
    if (std::from_chars(size.data(), size.data() + size.size(), sizes[file]).ec == std::errc{}) return {};
    return misbehaves("", "lists a file without its size");
  };
  Request request{
      .method = "GET", .query = {{"list-type", "2"}, {"prefix", settings_.prefix + start}}, .result = "ListBucketResult"};
  if (!after.empty()) request.query["start-after"] = settings_.prefix + after;
  if (auto listed = page_through(request, {{"continuation-token", "NextContinuationToken"}}, add); !listed)
    return std::unexpected(listed.error());
  return sizes;
}

Result<std::multimap<std::string, std::string>> Client::list_uploads() {
  std::multimap<std::string, std::string> uploads;
  const auto add = [&](const std::string& file, const Element& entry) -> Result<void> {
    if (std::string id = entry["UploadId"]; !id.empty()) uploads.emplace(file, std::move(id));
    return {};
  };
  const Request request{
      .method = "GET", .query = {{"prefix", settings_.prefix}, {"uploads", ""}}, .result = "ListMultipartUploadsResult"};
  if (auto listed = page_through(request, {{"key-marker", "NextKeyMarker"}, {"upload-id-marker", "NextUploadIdMarker"}}, add);
      !listed)
    return std::unexpected(listed.error());
  return uploads;
}

}  // namespace ddb::bucket
