#include "range/tally.hpp"

#include "base/overloaded.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

namespace {

constexpr size_t sampled_bytes_max = 1 << 10;  // of a key

}  // namespace

mvcc::KeySampler* Tally::begin() {
  replica::Load* load = host_.load();
  if (load == nullptr) return nullptr;
  sampled_ = load->draws();
  passed_.begin(sampled_ ? &load->sample().chance() : nullptr);
  return &passed_;
}

/// Who waits for a timestamp or a lock is evaluated once more.
void Tally::end(const proto::RangeRequestBody& request, const Verdict& verdict) {
  replica::Load* load = host_.load();
  const auto* reply = std::get_if<proto::RangeReply>(&verdict);
  const bool over =
      reply != nullptr ? !std::holds_alternative<proto::Locked>(*reply) : std::holds_alternative<CommandBody>(verdict);
  if (load == nullptr || !over) return;
  const auto* read = reply != nullptr ? std::get_if<proto::ReadReply>(reply) : nullptr;
  const uint64_t rows = std::visit(
      Overloaded{[&](const proto::ReadRequest& r) { return read != nullptr ? count(r, *read) : 0; },
                 [&](const proto::CommitRequest& r) { return count(r.writes); },
                 [&](const proto::PrepareRequest& r) { return count(r.writes); }, [](const auto&) { return uint64_t{0}; }},
      request);
  if (rows > 0) load->touched(rows, host_.now());
  const auto* prepare = std::get_if<proto::PrepareRequest>(&request);
  if (prepare != nullptr && !prepare->large && prepare->record == proto::RecordKind::none)
    load->joined(prepare->anchor, host_.now());
  if (sampled_) sample(request);
}

uint64_t Tally::count(const proto::ReadRequest& request, const proto::ReadReply& reply) {
  const uint64_t selected = passed_.count();
  if (!request.spans.empty()) return selected;  // a batch notes its keys itself
  if (sampled_) {
    for (const Bytes& key : request.keys) passed_.note(key);
    for (const env::KeyValue& row : reply.rows) {
      if (request.select.empty()) passed_.note(row.key);
    }
  }
  return request.keys.size() + (request.select.empty() ? reply.rows.size() : selected);
}

uint64_t Tally::count(const std::vector<env::Write>& writes) {
  if (sampled_) {
    for (const env::Write& write : writes) passed_.note(write.key);
  }
  return writes.size();
}

void Tally::sample(const proto::RangeRequestBody& request) {
  if (passed_.count() == 0) passed_.note(Bytes{replica::first_key(request)});
  const bool reads = std::holds_alternative<proto::ReadRequest>(request);
  // What all hot ranges of a store have sampled goes into one answer: long keys would burst it.
  const auto some = [](BytesView key) { return Bytes{key.substr(0, sampled_bytes_max)}; };
  host_.load()->sample().take({some(passed_.first()), some(passed_.last()), some(passed_.drawn()), !reads});
}

}  // namespace ddb::range
