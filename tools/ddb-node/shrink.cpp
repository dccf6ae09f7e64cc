#include "shrink.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/brief.hpp"
#include "cli/progress.hpp"
#include "client/admin_client.hpp"
#include "server/cluster.hpp"

namespace ddb::node {

namespace {

constexpr Duration shrink_timeout = std::chrono::seconds{10};
constexpr Duration collection_patience = std::chrono::minutes{5};
constexpr Duration own_collection_patience = std::chrono::hours{1};  // with --data, nobody goes on with it later

class Shrink {
 public:
  Shrink(cli::Context& context, const ShrinkOptions& options, keeper::Cluster& cluster)
      : context_{context}, options_{options}, cluster_{cluster} {}

  Result<void> run() {
    const Duration patience = options_.data.empty() ? collection_patience : own_collection_patience;
    if (auto collected = keeper::await_collection(cluster_, patience); !collected) return collected;
    const auto nodes = chosen_nodes();
    if (!nodes) return std::unexpected(nodes.error());
    print_plan(*nodes);
    for (const keeper::MeasuredNode& node : *nodes) {
      const auto done = shrink_node(node);
      if (done) continue;
      context_.note(fmt::format("node {}: {}", node.info.node.value, to_string(done.error())));
      if (result_) result_ = fail(done.error().code, "");
    }
    return result_;
  }

 private:
  Result<std::vector<keeper::MeasuredNode>> chosen_nodes() {
    auto measured = keeper::measure_space(cluster_, {env::KeySpan{}});
    if (!measured) return std::unexpected(measured.error());
    keeper::Space all;
    for (const auto& [key, part] : measured->parts) all += part.space;
    if (!options_.quiet && all.old_bytes > all.bytes() / 4)
      context_.note(brief_size(all.old_bytes) + " of old versions are still kept: ddb-status space says for how long");
    const auto id_of = [](const keeper::MeasuredNode& node) { return std::to_string(node.info.node.value); };
    for (const std::string& id : options_.nodes) {
      if (std::ranges::count(measured->nodes, id, id_of) == 0)
        return fail(Code::not_found, "there is no node " + id, "ddb-status space --by node lists them");
    }
    if (!options_.nodes.empty())
      std::erase_if(measured->nodes, [&](const auto& node) { return std::ranges::count(options_.nodes, id_of(node)) == 0; });
    return std::move(measured->nodes);
  }

  void print_plan(const std::vector<keeper::MeasuredNode>& nodes) {
    if (options_.quiet) return;
    cli::Output& out = context_.out();
    out.columns({"node", "state", "packed", "needs", "room", "plan"});
    for (const auto& [info, files] : nodes) {
      if (!files) continue;
      const char* const plan = !keeper::is_worth_shrinking(*files, options_.gain_percent) ? "keep"
                               : keeper::has_room_to_shrink(*files)                       ? "shrink"
                                                                                          : "no room";
      const auto print = [&](auto size) {
        out.row(info.node, size(files->state), size(files->packed), size(files->shrink_room),
                size(files->disk_free + files->reusable), plan);
      };
      cli::for_people(out.format()) ? print(brief_size) : print([](uint64_t bytes) { return bytes; });
    }
    out.end();
    out.flush();
  }

  Result<void> shrink_node(const keeper::MeasuredNode& node) {
    if (!node.files) return std::unexpected(node.files.error());
    const proto::StoreSpace& files = *node.files;
    if (!keeper::is_worth_shrinking(files, options_.gain_percent)) return {};
    if (!keeper::has_room_to_shrink(files)) {
      return fail(Code::store_full,
                  fmt::format("a shrink needs {} of its disk, and there are {}", brief_size(files.shrink_room),
                              brief_size(files.disk_free + files.reusable)),
                  "make space, or move ranges away with ddb-split drain --partly");
    }
    if (options_.dry_run) return {};
    const Instant began = cluster_.now();
    cli::Progress progress{fmt::format("node {}", node.info.node.value), "percent"};
    const auto done = keeper::shrink_store(cluster_, node.info, [&](uint32_t percent) { progress.update(percent); });
    progress.clear();
    if (!done || options_.quiet) return done;
    const auto after = keeper::measure_space(cluster_, {}).value_or(keeper::MeasuredSpace{});
    for (const auto& [info, now] : after.nodes) {
      if (info.node != node.info.node || !now) continue;
      context_.note(fmt::format("node {} has {} from {} to {} in {}", info.node.value,
                                now->state <= files.state ? "shrunk" : "grown by recent writes", brief_size(files.state),
                                brief_size(now->state), brief_time(cluster_.now() - began)));
    }
    return {};
  }

  cli::Context& context_;
  const ShrinkOptions& options_;
  keeper::Cluster& cluster_;
  Result<void> result_;
};

}  // namespace

Result<void> shrink(cli::Context& context, const ShrinkOptions& options) {
  auto cluster = server::Cluster::open_existing({.directory = options.data,
                                                 .oracles = [&] { return context.oracles(); },
                                                 .timeout = shrink_timeout,
                                                 .warning = [&](const std::string& line) { context.note(line); }});
  if (!cluster) return std::unexpected(cluster.error());
  const auto work = [&] {
    client::ClusterClient client{(*cluster)->loop(), (*cluster)->options()};
    client::LoopScheduler scheduler{(*cluster)->loop()};
    client::AdminClient admin{client, scheduler};
    return Shrink{context, options, admin}.run();
  };
  return (*cluster)->close(work());
}

}  // namespace ddb::node
