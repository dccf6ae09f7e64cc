// ddb-console: show a cluster on one page. See ddb-console(1).
#include <chrono>
#include <string>

#include "cli/tool.hpp"
#include "console/page.hpp"
#include "console/server.hpp"
#include "status/options.hpp"

using namespace ddb;

int main(int argc, char** argv) {
  cli::Tool tool{"ddb-console", "show a cluster on one live page, or write that page as a report"};
  console::ServerOptions options{.listen = {"127.0.0.1", 7100}, .every = std::chrono::seconds{5}};
  status::LimitOptions limits{std::chrono::seconds{5}};
  std::string directory;
  bool report = false;
  tool.with_oracle()
      .option("dir", directory, "directory given to ddb-up; default: the cluster in $DDB_ORACLE")
      .option("-l,--listen", options.listen, "serve the page at this address; port 0: any")
      .option("--every", options.every, "renew the page so often")
      .option("--backups", options.observed.backups, "directory of backups, to show what they can restore")
      .flag("--report", report, "write the page to standard output once, instead of serving it");
  limits.add_to(tool);
  return tool.run(argc, argv, [&](cli::Context& context) -> Result<void> {
    if (options.every < std::chrono::seconds{1} || options.every > std::chrono::hours{1})
      return fail(Code::usage, "--every takes 1s to 1h");
    if (options.observed.backups == "-") return fail(Code::usage, "--backups takes a directory or a file");
    const auto oracles = status::oracles_of(context, directory);
    if (!oracles) return std::unexpected(oracles.error());
    options.observed.oracles = *oracles;
    options.observed.limits = limits.chosen();
    options.observed.has_values = !report;
    if (report) {
      context.out().text(console::render_page(console::Observer{options.observed}.take(), console::View::report));
      return {};
    }
    cli::Log log;
    return console::serve(options, log);
  });
}
