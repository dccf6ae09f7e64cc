#include "sql/read/cursor_source.hpp"

#include <algorithm>

#include "env/span.hpp"

namespace ddb::sql {

namespace {

constexpr size_t totals_pieces_max = 64;

}  // namespace

void CursorSource::start(const ReadPlan& plan) {
  plan_ = &plan;
  const bool by_index = plan.path.kind == KeyPath::Kind::index;
  lacks_entries_ = by_index && context_.as_of && context_.as_of < table().readable_since(plan.path.index);
  index_ = by_index && !lacks_entries_ ? table().index(plan.path.index) : nullptr;
  sorts_ = false;
}

std::vector<KeyPiece> CursorSource::all_rows() const {
  const Bytes prefix = row_prefix(table());
  return {{prefix, prefix_end(prefix)}};
}

bool CursorSource::has_own(const KeyPiece& piece) const {
  const WriteBuffer& own = reader().own();
  return !own.empty() && (piece.point() ? own.has_any(env::bounds(piece.span())) : own.has_any({piece.start, piece.end}));
}

bool CursorSource::can_be_added_up(const std::vector<KeyPiece>& pieces) const {
  if (index_ != nullptr || lacks_entries_ || plan_->point || pieces.size() > totals_pieces_max) return false;
  return std::ranges::none_of(pieces, [&](const KeyPiece& piece) { return has_own(piece); });
}

bool CursorSource::tell(const std::vector<KeyPiece>& pieces, bool totals) const {
  if (context_.log == nullptr) return true;
  context_.log->note(table(), *plan_, goes_through_all() ? all_rows() : pieces, totals);
  return !context_.log->dry;
}

void CursorSource::spent_since(uint64_t requests, size_t rows) const {
  context_.cache_resources.work += rows;
  const uint64_t weight = context_.is_repeated ? 2 : 1;  // no batch will ever spare the next calls their requests
  if (TableCache* const cache = this->cache()) cache->spent(weight * (reader().requests() - requests), rows);
}

}  // namespace ddb::sql
