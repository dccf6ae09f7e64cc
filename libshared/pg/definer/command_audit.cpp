#include "pg/definer/command_audit.hpp"

#include <variant>
#include <vector>

#include "gateway/log_ins.hpp"
#include "pg/define/refusals.hpp"

namespace ddb::pg {

namespace {

struct AuditLine {
  std::string kind;
  std::string object;
};

std::string run_with_lines(const SessionState& state, const std::vector<AuditLine>& lines,
                           const std::function<std::string()>& run) {
  const gateway::LogIns* const log_ins = state.surroundings.log_ins;
  const auto audit = log_ins != nullptr ? log_ins->audit_of(state.login, state.environment.database) : nullptr;
  if (!audit) return run();
  std::string tag;
  const auto done = define::caught([&] { tag = run(); });
  for (const auto& [kind, object] : lines) audit(kind, object, done ? nullptr : &done.error().error);
  define::must(done);
  return tag;
}

}  // namespace

std::string run_audited(const SessionState& state, const DatabaseCommand& command, const std::function<std::string()>& run) {
  const char* const kind = command.alters ? "ALTER DATABASE" : command.creates ? "CREATE DATABASE" : "DROP DATABASE";
  std::vector<AuditLine> lines{{kind, command.name}};
  if (!command.source.empty()) lines.push_back({command.alters ? "RENAME DATABASE" : "COPY DATABASE", command.source});
  return run_with_lines(state, lines, run);
}

/// The line has the setting's name, and never its value, which may be a secret.
std::string run_audited(const SessionState& state, const DefaultsCommand& command, const std::function<std::string()>& run) {
  const std::string role = command.own_role ? state.environment.user : command.role;
  std::string kind = command.tag;
  if (!role.empty() && !command.database.empty()) kind += " IN DATABASE " + command.database;
  kind += std::holds_alternative<ResetCommand>(command.setting) ? " RESET " : " SET ";
  kind += std::visit([](const auto& setting) { return setting.name; }, command.setting);
  return run_with_lines(state, {{kind, role.empty() ? command.database : role}}, run);
}

}  // namespace ddb::pg
