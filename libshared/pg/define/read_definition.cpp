#include "pg/define/read_definition.hpp"

#include <algorithm>
#include <array>

#include "pg/define/alter_table.hpp"
#include "pg/define/create_index.hpp"
#include "pg/define/create_table.hpp"
#include "pg/define/create_view.hpp"
#include "pg/define/definition_readers.hpp"
#include "pg/define/dialect.hpp"
#include "pg/define/dumped_calls.hpp"
#include "pg/define/objects.hpp"
#include "pg/define/options.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/targets.hpp"
#include "pg/define/trigger.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

namespace define {

namespace {

std::optional<Command> command_of_tree(const Text& text, const Node& root) {
  if (auto skipped = check_targets(root, text.reading())) return skipped;
  if (root.is("CreateStmt")) return create_table(text, root);
  if (root.is("AlterTableStmt")) return alter_table(text, root);
  if (root.is("IndexStmt")) return create_index(text, root);
  if (root.is("ViewStmt")) return create_view(text, root);
  if (root.is("CreateTableAsStmt")) return create_as(text, root);
  if (root.is("SelectStmt")) return root.skip(), select_into(text, into_clause(root));
  if (root.is("CreateSeqStmt") || root.is("AlterSeqStmt")) return sequence_command(text, root);
  if (root.is("TruncateStmt")) return truncate_tables(text, root);
  if (root.is("CommentStmt")) return comment_on(text, root);
  if (root.is("RefreshMatViewStmt")) {
    (void)root["concurrent"];
    return MaterializedCommand{
        .kind = MaterializedCommand::Kind::refresh, .names = {text.existing(root["relation"])}, .filled = !root["skipData"]};
  }
  if (root.type().ends_with("PolicyStmt") || root["removeType"].text() == "OBJECT_POLICY" ||
      root["renameType"].text() == "OBJECT_POLICY")
    return DefineCommand{std::make_shared<const Definition>(policy_definition(text, root))};
  if (root.is("DropStmt")) return drop_relations(text, root);
  if (root.is("RenameStmt") || root.is("AlterObjectSchemaStmt")) return rename_or_move(text, root);
  return std::nullopt;
}

std::optional<Command> read_tree(const Text& text, const Node& root, std::vector<std::string>& warnings) {
  auto command = command_of_tree(text, root);
  if (command) check_read(root);
  warnings = ignored_options(root);
  return command;
}

/// Of a text that the grammar refuses with this error. SQLite reserves fewer words, so it may take the text with a name in quotes.
std::optional<Command> read_refused(const Text& text, const SqlError& error, std::vector<std::string>& warnings,
                                    size_t depth = 0) {
  constexpr size_t depth_max = 16;
  if (auto command = in_dialect(text)) return command;
  Draft draft{text.statement()};
  if (!draft.respell_at(error) && text.has_cast({0, text.end()}))  // so SQLite cannot take it as it is
    draft.respell_tokens(text.schema());
  if (!draft.is_edited() || depth == depth_max) return std::nullopt;
  const Parsed again{std::string{draft.text()}, text};
  return again ? read_tree(again.text(), again.root(), warnings) : read_refused(again.text(), again.error(), warnings, depth + 1);
}

/// Returns the text of a view or a table with the present names of the functions in its dumped calls; empty: it needs no other.
std::string with_present_callees(const Reading& reading, const Node* root) {
  if (root == nullptr || root->is("ExplainStmt")) return {};
  SourceEditor editor{reading.text};
  return respell_dumped_calls(*root, reading.schema, editor) ? editor.text() : "";
}

/// `root`: nullptr if the grammar refuses the text with `error`.
SqlResult<std::shared_ptr<Statement>> statement_of(const Reading& reading, const Node* root, const SqlError& error) {
  const Text text{reading};
  try {
    std::optional<Command> command;
    std::vector<std::string> warnings;
    std::string standard = in_standard_spelling(text);
    if (standard.empty()) standard = with_present_callees(reading, root);
    if (!standard.empty()) {
      const Parsed again{standard, text};
      command = again ? read_tree(again.text(), again.root(), warnings) : read_refused(again.text(), again.error(), warnings);
    } else {
      command = root != nullptr ? read_tree(text, *root, warnings) : read_refused(text, error, warnings);
    }
    if (!command && root != nullptr && root->type().starts_with("Drop") && (*root)["missing_ok"])
      command = NoCommand{CommandLayout::of(text).title, "ddb has no objects of this kind, skipping"};
    // SQLite would call it a syntax error.
    if (!command && root != nullptr && !root->is("ExplainStmt"))
      unsupported(CommandLayout::of(text).title + (root->is("RenameStmt") ? " ... RENAME" : ""));
    if (!command) return nullptr;
    auto statement = Statement::of_command(reading.text, *std::move(command));
    statement->warnings = std::move(warnings);
    return statement;
  } catch (queries::Refusal& refusal) {
    if (root == nullptr) refusal.error.position.reset();  // which is one in a part
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace

}  // namespace define

SqlResult<std::shared_ptr<Statement>> definition_statement(const Node& root, const Reading& reading) {
  return define::statement_of(reading, &root, {});
}

SqlResult<std::shared_ptr<Statement>> definition_in_dialect(const Reading& reading, const SqlError& refusal) {
  static constexpr std::array<std::string_view, 5> verbs{"create", "alter", "drop", "truncate", "comment"};
  const Token first = first_token(reading.text);
  if (std::ranges::count(verbs, sql::to_lower(reading.text.substr(first.offset, first.size))) == 0) return nullptr;
  return define::statement_of(reading, nullptr, refusal);
}

const Node& into_clause(const Node& select) { return select["larg"] ? into_clause(select["larg"]) : select["intoClause"]; }

SqlResult<std::string> trigger_in_sqlite(const Reading& reading) {
  return define::unplaced(
      define::caught([&] { return define::trigger_text(define::Text{reading}).value_or(std::string{reading.text}); }));
}

}  // namespace ddb::pg
