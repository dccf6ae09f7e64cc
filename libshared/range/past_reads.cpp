#include "range/past_reads.hpp"

#include <algorithm>
#include <cstdint>
#include <variant>

#include "base/rule.hpp"
#include "batch/scan_program.hpp"
#include "codec/archive.hpp"
#include "proto/request_kinds.hpp"
#include "range/evaluate_batch.hpp"
#include "range/evaluate_commit.hpp"
#include "range/evaluate_read.hpp"
#include "range/outgoing.hpp"
#include "range/refusals.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

namespace {

/// X2. The next range that the same transaction reads may be closed less far, by the interval of F5 and F11.
constexpr uint64_t newest_margin = Timestamp::of(100, 0).value;
constexpr int locks_evaded_max = 4;

}  // namespace

/// Up to where this replica tells the present; zero: only the leader does. A leader has floors for that, and needs no promise.
Timestamp PastReads::promised() const {
  const Timestamp ts = host_.leads() ? Timestamp{} : held_.at(host_.reached());
  return ts && !DDB_KEEPS("E1") ? Timestamp{UINT64_MAX} : ts;
}

/// The request has waited for the latches of its whole span (R1), so all that may commit there at or below read_ts is applied.
void PastReads::share_rest(const proto::ReadRequest& request, proto::ReadReply& reply) {
  if (request.parts == 0 || !reply.rest) return;
  if (batch::is_scan_program(request.select) && reply.cuts.empty()) return;  // X6: it stays with this replica's cache
  if (DDB_KEEPS("F15.floor")) floors_.of_keys().raise(*reply.rest, request.read_ts);
  reply.index = proto::ReadIndex{host_.descriptor().id, host_.reached()};
  host_.hurry_followers();
}

bool PastReads::has_reached(const std::optional<proto::ReadIndex>& index) const {
  if (!index || (index->range != host_.descriptor().id && DDB_KEEPS("F15.range"))) return false;
  return host_.reached() >= index->index || !DDB_KEEPS("F15");
}

bool PastReads::asks_the_past(const proto::RangeRequestBody& body) const {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  return read != nullptr && read->read_ts && !read->update_id && !read->wants_newest && !read->wants_current &&
         (read->anywhere || host_.leads());
}

/// A frozen range can tell its past as well: whoever takes it in commits above that (M2).
std::optional<proto::RangeReply> PastReads::read_closed(const proto::RangeRequest& request, env::DiskWait& disk) {
  using Why = proto::Behind::Why;
  const auto& read = std::get<proto::ReadRequest>(request.body);
  const auto closed = host_.closed();
  const Timestamp ahead = closed ? promised() : Timestamp{};
  const bool is_settled = closed && (read.read_ts <= *closed || (!read.newest && has_reached(read.index)));
  if (closed && !is_settled && (read.newest || read.read_ts > ahead)) return proto::Behind{Why::not_closed, *closed};
  if (!closed || unsound(host_, record())) return proto::Behind{Why::unfit, {}};
  if (auto ok = replica::check_request(request.body, options_.commit_bytes_max); !ok) return ok.error();
  if (!is_routed(host_, request)) return redirect_for(host_, request);
  if (!is_settled) held_.read(read.read_ts);
  proto::RangeReply reply = disk.compute(host_.state(), env::Priority::foreground, [&] {
    return read.newest ? read_newest(request.body, *closed) : read_past(request.body, read);
  });
  if (disk.has_missed() && DDB_KEEPS("OV6.past")) return pages_.note_miss(request.body, host_.now()), std::nullopt;
  if (auto* done = std::get_if<proto::ReadReply>(&reply)) {
    promises_.offer_lease(read, *done);
    done->ahead |= ahead > *closed;
  }
  if (std::holds_alternative<proto::Locked>(reply)) return proto::Behind{Why::locked, *closed};
  const auto* error = std::get_if<Error>(&reply);
  if (error != nullptr && error->code == Code::bad_data) return proto::Behind{Why::unfit, {}};  // others may have it whole (H1)
  if (replica::Load* load = host_.load(); load != nullptr && read.anywhere && !read.index) load->read_past(host_.now());
  return reply;
}

/// There is nothing that the floor of a mere replica would have to keep from committing.
proto::RangeReply PastReads::validate_ahead(const proto::RangeRequest& request) {
  using Why = proto::Behind::Why;
  const auto& validate = std::get<proto::ValidateRequest>(request.body);
  const auto closed = host_.closed();
  if (!closed || unsound(host_, record())) return proto::Behind{Why::unfit, {}};
  if (validate.at > std::max(*closed, promised())) return proto::Behind{Why::not_closed, *closed};
  if (auto ok = replica::check_request(request.body, options_.commit_bytes_max); !ok) return ok.error();
  if (!is_routed(host_, request)) return redirect_for(host_, request);
  if (validate.at > *closed) held_.read(validate.at);
  mvcc::TimestampCache floor;
  mvcc::RecentWrites none;
  env::DiskWait disk;
  auto reply = disk.compute(host_.state(), env::Priority::foreground,
                            [&] { return evaluate_validate({host_.state(), floor, floor, none, record()}, validate); });
  if (disk.has_missed()) return proto::Behind{Why::unfit, {}};  // the leader can wait for its disk
  if (std::holds_alternative<proto::Locked>(reply)) return proto::Behind{Why::locked, *closed};
  return reply;
}

proto::RangeReply PastReads::read_past(const proto::RangeRequestBody& body, const proto::ReadRequest& read) {
  const auto scope = proto::range_crash_scope(body, host_.descriptor().id);
  mvcc::KeySampler* passed = tally_.begin();
  Verdict verdict =
      read.spans.empty()
          ? evaluate_closed_read(host_.state(), read, record(), pages_.of(read, options_.read, record(), host_.now()),
                                 {passed, &floors_.recent(), applier_.columns()})
          : evaluate_batch({host_.state(), record(), host_.descriptor().span,
                            pages_.of(read, options_.read, record(), host_.now()), passed, floors_.recent().tombstones()},
                           read);
  if (host_.state().misses() == 0) tally_.end(body, verdict);
  return std::get<proto::RangeReply>(std::move(verdict));
}

/// X2: below locks that may yet commit, as long as that is late enough.
proto::RangeReply PastReads::read_newest(const proto::RangeRequestBody& body, Timestamp closed) {
  proto::ReadRequest read = std::get<proto::ReadRequest>(body);
  const Timestamp least =
      std::exchange(read.read_ts, std::max(read.read_ts, Timestamp{closed.value - std::min(closed.value, newest_margin)}));
  for (int evaded = 0;; ++evaded) {
    proto::RangeReply reply = read_past(body, read);
    if (auto* done = std::get_if<proto::ReadReply>(&reply)) done->read_ts = read.read_ts;
    const auto* locked = std::get_if<proto::Locked>(&reply);
    if (locked == nullptr || read.read_ts == least || evaded == locks_evaded_max) return reply;
    read.read_ts = std::max(least, locked->attempt.c0.prev());
  }
}

bool PastReads::answer_at_rest(replica::RequestToken from, BytesView body) {
  const auto request = codec::decode<proto::RangeRequest>(body);
  if (!request || !asks_the_past(request->body)) return false;
  env::DiskWait disk;
  const auto told = read_closed(*request, disk);
  if (!told || !std::holds_alternative<proto::ReadReply>(*told)) return false;
  send_reply(host_, from, *told);
  return true;
}

bool PastReads::await_disk(replica::RequestToken from, BytesView body, env::DiskWait disk) {
  if (cold_reads_.size() >= options_.requests_max) return false;
  cold_reads_.push_back({from, Bytes{body}, std::move(disk)});
  host_.await_fetch();
  return true;
}

void PastReads::list_waiting(std::vector<replica::RequestToken>& out) const {
  for (const ColdRead& read : cold_reads_) out.push_back(read.from);
}

}  // namespace ddb::range
