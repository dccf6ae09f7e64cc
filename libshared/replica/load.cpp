#include "replica/load.hpp"

#include <algorithm>

namespace ddb::replica {

namespace {

constexpr uint64_t steps_of_growth = 6;  // and the one that runs
constexpr size_t anchors_max = 32;
constexpr size_t anchor_bytes_max = 64;  // the figures of a thousand ranges are one answer

}  // namespace

void Load::begin_anew(Instant now) {
  since_ = number_of(now);
  steps_ = std::vector<Step>{};
  anchors_ = std::vector<Bytes>{};
  sample_.clear();
  sampling_ = false;
}

Load::Step& Load::running(Instant now) {
  const uint64_t number = number_of(now);
  if (!steps_.empty() && steps_.back().number == number) return steps_.back();
  const bool follows = !steps_.empty() && steps_.back().number + 1 == number;
  sampling_ = follows && is_worth_sampling(steps_.back().load);
  follows ? sample_.begin_step() : sample_.clear();
  std::erase_if(steps_, [&](const Step& step) { return step.number + steps_max < number; });
  return steps_.emplace_back(Step{.number = number});
}

bool Load::is_worth_sampling(const proto::LoadStep& step) const {
  constexpr uint64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(step_length).count();
  const auto reaches = [](uint64_t counted, uint64_t a_second) { return counted >= a_second * seconds / 4; };
  return reaches(step.requests, limits_.requests) || reaches(step.core_us, limits_.core_us) ||
         reaches(step.bytes_in + step.bytes_out, limits_.network);
}

void Load::asked(size_t bytes, Instant now) {
  proto::LoadStep& load = running(now).load;
  load.requests += 1;
  load.bytes_in += bytes;
  effort_ += request_effort + bytes / bytes_per_effort;
}

void Load::answered(size_t bytes, Instant now) {
  running(now).load.bytes_out += bytes;
  effort_ += bytes / bytes_per_effort;
}

void Load::touched(uint64_t rows, Instant now) {
  running(now).load.rows += rows;
  effort_ += rows;
}

void Load::read_past(Instant now) { ++running(now).load.past; }

void Load::joined(BytesView anchor, Instant now) {
  const size_t place = running(now).joint++ % anchors_max;
  (anchors_.size() < anchors_max ? anchors_.emplace_back() : anchors_[place]) = anchor.substr(0, anchor_bytes_max);
}

void Load::grew(uint64_t rows, uint64_t in_order, Instant now) {
  Step& step = running(now);
  step.inserted += rows;
  step.appended += in_order;
}

void Load::worked(Duration time, Instant now) {
  effort_ = 0;
  if (time <= Duration::zero()) return;
  proto::LoadStep& load = running(now).load;
  load.core_us += static_cast<uint64_t>(time.count());
  sampling_ = sampling_ || is_worth_sampling(load);
}

void Load::forget_old(Instant now) {
  if (steps_.empty()) return;
  const uint64_t last = steps_.back().number, number = number_of(now);
  if (last + 1 < number) sample_.clear();
  if (last + steps_of_growth < number) anchors_ = std::vector<Bytes>{};
  if (last + steps_max < number) steps_ = std::vector<Step>{};
}

std::vector<proto::LoadStep> Load::steps(Instant now) const {
  const uint64_t number = number_of(now);
  const uint64_t oldest = std::max(since_ + 1, number - std::min(number, steps_max));
  std::vector<proto::LoadStep> out;
  auto step = steps_.rbegin();
  for (uint64_t at = number; at > oldest; --at) {
    while (step != steps_.rend() && step->number >= at) ++step;
    const bool counted = step != steps_.rend() && step->number + 1 == at;
    out.push_back(counted ? step->load : proto::LoadStep{});
  }
  return out;
}

void Load::tell(proto::RangeFigures& out, Instant now) const {
  const uint64_t number = number_of(now);
  out.steps = steps(now);
  for (const Step& recent : steps_) {
    if (recent.number + steps_of_growth < number) continue;
    out.inserted += recent.inserted;
    out.appended += recent.appended;
    out.joint += recent.joint;
  }
  if (out.joint > 0) out.anchors = anchors_;
  if (steps_.empty() || steps_.back().number + 1 < number) return;  // what was sampled is of long ago
  const bool is_whole = steps_.back().number == number && !sample_.complete().empty();
  out.sample = is_whole ? sample_.complete() : sample_.running();
}

}  // namespace ddb::replica
