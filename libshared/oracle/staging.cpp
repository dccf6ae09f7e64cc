#include "oracle/staging.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "oracle/metadata.hpp"

namespace ddb::oracle {

namespace {

Bytes staged_key(BytesView rows, LeaseId lease, uint64_t page) { return row_key(row_key(rows, lease.value), page); }

void erase_staged(env::State& state, BytesView rows, LeaseId lease, env::WriteBatch& out) {
  const Bytes prefix = row_key(rows, lease.value);
  const auto cursor = state.cursor(env::Table::range, prefix_end(prefix));
  for (bool on = cursor->seek(prefix); on; on = cursor->next()) out.erase(env::Table::range, Bytes{cursor->key()});
}

Result<bool> commit_pages(env::State& state, LeaseId lease, uint64_t pages, env::WriteBatch& out) {
  uint64_t found = 0;
  bool holds = true, has_gap = false;
  each_row<std::vector<env::MetaCompare>>(state, row_key(staged_compare_rows, lease.value),
                                          [&](uint64_t page, const std::vector<env::MetaCompare>& compares) {
                                            has_gap |= page != found++;
                                            holds = holds && hold(state, compares);
                                          });
  if (has_gap || found != pages || pages == 0)
    return fail(Code::usage, "a staged transaction does not have the " + std::to_string(pages) + " pages that its commit names");
  erase_staged(state, staged_compare_rows, lease, out);
  if (holds) put_row(out, env::Table::range, Bytes{applying_key}, Applying{lease, 0, pages});
  else erase_staged(state, staged_op_rows, lease, out);
  return holds;
}

}  // namespace

Result<void> check_stage(const proto::MetaStageRequest& request) {
  if (std::ranges::any_of(request.txn.ops, [](const env::MetaOp& op) { return static_cast<bool>(op.lease); }))
    return fail(Code::usage, "a staged transaction puts a key under a lease");
  if (request.commits && !(request.txn.ops.empty() && request.txn.compares.empty()))
    return fail(Code::usage, "the commit of a staged transaction has operations or compares");
  return {};
}

Result<bool> stage(env::State& state, const proto::MetaStageRequest& request, env::WriteBatch& out) {
  DDB_ASSERT(!is_applying_pages(state));
  if (request.commits) return commit_pages(state, request.lease, request.page, out);
  // In two rows, so that the commit need not read the values.
  put_row(out, env::Table::range, staged_key(staged_compare_rows, request.lease, request.page), request.txn.compares);
  put_row(out, env::Table::range, staged_key(staged_op_rows, request.lease, request.page), request.txn.ops);
  return true;
}

bool is_applying_pages(env::State& state) { return state.get(env::Table::range, applying_key).has_value(); }

std::vector<env::MetaOp> take_page(env::State& state, env::WriteBatch& out) {
  auto applying = get_row<Applying>(state, env::Table::range, applying_key);
  if (!applying) return {};
  Bytes key = staged_key(staged_op_rows, applying->lease, applying->next_page++);
  auto ops = get_row<std::vector<env::MetaOp>>(state, env::Table::range, key);
  DDB_ASSERT(ops);
  out.erase(env::Table::range, std::move(key));
  if (applying->next_page == applying->pages) out.erase(env::Table::range, Bytes{applying_key});
  else put_row(out, env::Table::range, Bytes{applying_key}, *applying);
  return *std::move(ops);
}

void discard_pages(env::State& state, LeaseId lease, env::WriteBatch& out) {
  const auto applying = get_row<Applying>(state, env::Table::range, applying_key);
  if (applying && applying->lease == lease) return;
  for (const BytesView rows : {staged_compare_rows, staged_op_rows}) erase_staged(state, rows, lease, out);
}

}  // namespace ddb::oracle
