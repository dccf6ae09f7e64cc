#include "pg/parse/block.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

constexpr int nested_max = 50;

/// Names and SQLSTATEs (PostgreSQL 15, appendix A).
constexpr std::string_view conditions =
    " triggered_action_exception 09000 feature_not_supported 0A000 invalid_grantor 0L000 invalid_grant_operation 0LP01"
    " invalid_role_specification 0P000 diagnostics_exception 0Z000 stacked_diagnostics_accessed_without_active_handler 0Z002"
    " case_not_found 20000 cardinality_violation 21000 data_exception 22000 array_subscript_error 2202E"
    " character_not_in_repertoire 22021 datetime_field_overflow 22008 division_by_zero 22012 error_in_assignment 22005"
    " escape_character_conflict 2200B indicator_overflow 22022 interval_field_overflow 22015"
    " invalid_argument_for_logarithm 2201E invalid_argument_for_ntile_function 22014"
    " invalid_argument_for_nth_value_function 22016 invalid_argument_for_power_function 2201F"
    " invalid_argument_for_width_bucket_function 2201G invalid_character_value_for_cast 22018 invalid_datetime_format 22007"
    " invalid_escape_character 22019 invalid_escape_octet 2200D invalid_escape_sequence 22025"
    " nonstandard_use_of_escape_character 22P06 invalid_indicator_parameter_value 22010 invalid_parameter_value 22023"
    " invalid_preceding_or_following_size 22013 invalid_regular_expression 2201B invalid_row_count_in_limit_clause 2201W"
    " invalid_row_count_in_result_offset_clause 2201X invalid_tablesample_argument 2202H invalid_tablesample_repeat 2202G"
    " invalid_time_zone_displacement_value 22009 invalid_use_of_escape_character 2200C most_specific_type_mismatch 2200G"
    " null_value_not_allowed 22004 null_value_no_indicator_parameter 22002 numeric_value_out_of_range 22003"
    " sequence_generator_limit_exceeded 2200H string_data_length_mismatch 22026 string_data_right_truncation 22001"
    " substring_error 22011 trim_error 22027 unterminated_c_string 22024 zero_length_character_string 2200F"
    " floating_point_exception 22P01 invalid_text_representation 22P02 invalid_binary_representation 22P03"
    " bad_copy_file_format 22P04 untranslatable_character 22P05 not_an_xml_document 2200L invalid_xml_document 2200M"
    " invalid_xml_content 2200N invalid_xml_comment 2200S invalid_xml_processing_instruction 2200T invalid_json_text 22032"
    " integrity_constraint_violation 23000 restrict_violation 23001 not_null_violation 23502 foreign_key_violation 23503"
    " unique_violation 23505 check_violation 23514 exclusion_violation 23P01 invalid_cursor_state 24000"
    " invalid_transaction_state 25000 active_sql_transaction 25001 branch_transaction_already_active 25002"
    " held_cursor_requires_same_isolation_level 25008 inappropriate_access_mode_for_branch_transaction 25003"
    " inappropriate_isolation_level_for_branch_transaction 25004 no_active_sql_transaction_for_branch_transaction 25005"
    " read_only_sql_transaction 25006 schema_and_data_statement_mixing_not_supported 25007 no_active_sql_transaction 25P01"
    " in_failed_sql_transaction 25P02 idle_in_transaction_session_timeout 25P03 invalid_sql_statement_name 26000"
    " triggered_data_change_violation 27000 invalid_authorization_specification 28000 invalid_password 28P01"
    " dependent_privilege_descriptors_still_exist 2B000 dependent_objects_still_exist 2BP01"
    " invalid_transaction_termination 2D000 sql_routine_exception 2F000 function_executed_no_return_statement 2F005"
    " modifying_sql_data_not_permitted 2F002 prohibited_sql_statement_attempted 2F003 reading_sql_data_not_permitted 2F004"
    " invalid_cursor_name 34000 external_routine_exception 38000 containing_sql_not_permitted 38001"
    " external_routine_invocation_exception 39000 invalid_sqlstate_returned 39001 trigger_protocol_violated 39P01"
    " srf_protocol_violated 39P02 event_trigger_protocol_violated 39P03 savepoint_exception 3B000"
    " invalid_savepoint_specification 3B001 invalid_catalog_name 3D000 invalid_schema_name 3F000 transaction_rollback 40000"
    " transaction_integrity_constraint_violation 40002 serialization_failure 40001 statement_completion_unknown 40003"
    " deadlock_detected 40P01 syntax_error_or_access_rule_violation 42000 syntax_error 42601 insufficient_privilege 42501"
    " cannot_coerce 42846 grouping_error 42803 windowing_error 42P20 invalid_recursion 42P19 invalid_foreign_key 42830"
    " invalid_name 42602 name_too_long 42622 reserved_name 42939 datatype_mismatch 42804 indeterminate_datatype 42P18"
    " collation_mismatch 42P21 indeterminate_collation 42P22 wrong_object_type 42809 generated_always 428C9"
    " undefined_column 42703 undefined_function 42883 undefined_table 42P01 undefined_parameter 42P02 undefined_object 42704"
    " duplicate_column 42701 duplicate_cursor 42P03 duplicate_database 42P04 duplicate_function 42723"
    " duplicate_prepared_statement 42P05 duplicate_schema 42P06 duplicate_table 42P07 duplicate_alias 42712"
    " duplicate_object 42710 ambiguous_column 42702 ambiguous_function 42725 ambiguous_parameter 42P08 ambiguous_alias 42P09"
    " invalid_column_reference 42P10 invalid_column_definition 42611 invalid_cursor_definition 42P11"
    " invalid_database_definition 42P12 invalid_function_definition 42P13 invalid_prepared_statement_definition 42P14"
    " invalid_schema_definition 42P15 invalid_table_definition 42P16 invalid_object_definition 42P17"
    " with_check_option_violation 44000 insufficient_resources 53000 disk_full 53100 out_of_memory 53200"
    " too_many_connections 53300 configuration_limit_exceeded 53400 program_limit_exceeded 54000 statement_too_complex 54001"
    " too_many_columns 54011 too_many_arguments 54023 object_not_in_prerequisite_state 55000 object_in_use 55006"
    " cant_change_runtime_param 55P02 lock_not_available 55P03 unsafe_new_enum_value_usage 55P04 operator_intervention 57000"
    " query_canceled 57014 admin_shutdown 57P01 crash_shutdown 57P02 cannot_connect_now 57P03 database_dropped 57P04"
    " idle_session_timeout 57P05 plpgsql_error P0000 raise_exception P0001 no_data_found P0002 too_many_rows P0003"
    " assert_failure P0004 internal_error XX000 data_corrupted XX001 index_corrupted XX002 ";

class Reader {
 public:
  explicit Reader(std::string_view text) : text_{text}, tokens_{scan(text)} {}

  /// Throws an SqlError.
  Block read() {
    Block out = block();
    accept(";");
    expect(at_ == last());
    return out;
  }

 private:
  using Kind = BlockStep::Kind;

  size_t last() const { return tokens_.last(); }
  std::string_view at(size_t i) const { return tokens_.text(i); }
  /// Of the token in hand: a keyword or a symbol.
  bool is(std::string_view wanted) const { return tokens_.is(at_, wanted); }
  bool is_any(Tokens::Words wanted) const { return tokens_.is_any(at_, wanted); }
  bool accept(std::string_view wanted) { return is(wanted) && ++at_ > 0; }
  [[noreturn]] static void fail(SqlState sqlstate, std::string message) {
    throw SqlError{refuse(sqlstate, std::move(message)).error()};
  }
  void expect(bool found) {
    if (!found)
      fail("42601", at_ < last() ? "syntax error at or near \"" + std::string{at(at_)} + "\"" : "syntax error at end of input");
  }
  std::string name() {
    expect(tokens_.is_name(at_));
    return sql::to_lower(tokens_.name(at_++));
  }
  std::string cut(size_t first, size_t end) const { return std::string{tokens_.cut(first, end)}; }

  /// Up to one of these words, or a semicolon, which stays; outside parentheses and CASE.
  std::string text_until(Tokens::Words ends = {}, bool comma = false) {
    const size_t first = at_;
    size_t open = 0, cases = 0;
    for (; at_ < last() && !is(";"); ++at_) {
      if (open == 0 && cases == 0 && (is_any(ends) || (comma && is_any({",", ")"})))) break;
      if (is("(") || is("[")) ++open;
      else if (is(")") || is("]")) open -= open > 0 ? 1 : 0;
      else if (is("CASE")) ++cases;
      else if (cases > 0 && is("END")) --cases;
    }
    return cut(first, at_);
  }
  void end_statement() { expect(accept(";")); }

  std::string label() {
    if (!accept("<<")) return {};
    std::string out = name();
    expect(accept(">>"));
    return out;
  }

  Block block() {
    Block out{.label = label()};
    around_.push_back({out.label, false});
    while (accept("DECLARE")) {
      while (!is("BEGIN") && !is("DECLARE")) {
        out.variables.push_back(variable());
        if (std::ranges::count(out.variables, out.variables.back().name, &Block::Variable::name) > 1)
          fail("42601", "duplicate declaration at or near \"" + out.variables.back().name + "\"");
      }
    }
    expect(accept("BEGIN"));
    out.steps = steps();
    if (accept("EXCEPTION"))
      while (accept("WHEN")) out.handlers.push_back(handler());
    expect(accept("END"));
    end_label();
    return out;
  }
  void end_label() {
    const std::string begun = around_.back().label, said = tokens_.is_name(at_) ? name() : "";
    around_.pop_back();
    if (said.empty() || said == begun) return;
    fail("42601", begun.empty() ? fmt::format("end label \"{}\" specified for unlabeled block", said)
                                : fmt::format("end label \"{}\" differs from block's label \"{}\"", said, begun));
  }

  /// name [CONSTANT] type [COLLATE c] [NOT NULL] [:= value], name ALIAS FOR other, or name [[NO] SCROLL] CURSOR [(arguments)] FOR query
  Block::Variable variable() {
    Block::Variable out{.name = name()};
    if (is("ALIAS") && tokens_.is(at_ + 1, "FOR")) {
      at_ += 2;
      out.alias = target();
    } else if (accept_scroll(), accept("CURSOR")) {
      out.type = "refcursor", out.value = sql::quote_text(out.name);
      for (bool more = accept("("); more; more = !accept(")") && (expect(accept(",")), true))
        out.arguments.push_back({.name = name(), .type = text_until({}, true)});
      expect(accept("FOR") || accept("IS"));
      out.query = text_until();
      cursors_.push_back(out.name);
    } else {
      out.constant = accept("CONSTANT");
      const size_t type = at_;
      while (at_ < last() && !is_any({":", ":=", "=", "DEFAULT", "NOT", "COLLATE", ";"})) ++at_;
      out.type = cut(type, at_);
      expect(!out.type.empty());
      if (accept("COLLATE")) {
        for (size_t i = type; i < at_; ++i)
          if (at(i) == "%") fail("0A000", "COLLATE after %TYPE is not supported; name the type");
        (void)target();
        out.type = cut(type, at_);
      }
      if (out.not_null = accept("NOT"); out.not_null) expect(accept("NULL"));
      if (accept_assignment() || accept("DEFAULT")) out.value = expression();
      if (out.not_null && out.value.empty())
        fail("22004", "variable \"" + out.name + "\" must have a default value, since it's declared NOT NULL");
    }
    end_statement();
    return out;
  }
  void accept_scroll() {
    if (is("NO") && tokens_.is(at_ + 1, "SCROLL")) ++at_;
    accept("SCROLL");
  }
  std::string expression(Tokens::Words ends = {}, bool comma = false) {
    std::string out = text_until(ends, comma);
    expect(!out.empty());
    return out;
  }
  bool accept_assignment() {
    if (is(":") && at(at_ + 1) == "=") return (at_ += 2) > 0;
    return accept(":=") || accept("=");
  }

  /// SQLSTATE 'code', or the name of a condition.
  std::string condition() {
    if (accept("SQLSTATE")) {
      expect(at_ < last() && tokens_[at_].kind == TokenKind::string && literal(text_, tokens_[at_]).size() == 5);
      return literal(text_, tokens_[at_++]);
    }
    std::string said = name();
    if (state_of(said).empty()) fail("42704", "unrecognized exception condition \"" + said + "\"");
    return said;
  }

  Block::Handler handler() {
    Block::Handler out;
    do {
      const std::string said = accept("OTHERS") ? "" : condition();
      out.states.emplace_back(state_of(said).empty() ? said : state_of(said));
    } while (accept("OR"));
    expect(accept("THEN"));
    out.steps = steps();
    return out;
  }

  std::vector<BlockStep> steps() {
    std::vector<BlockStep> out;
    if (++nested_ > nested_max) fail("54001", fmt::format("blocks of PL/pgSQL are nested more than {} levels deep", nested_max));
    while (at_ < last() && !is_any({"END", "ELSE", "ELSIF", "ELSEIF", "WHEN", "EXCEPTION"})) {
      if (is("NULL") && tokens_.is(at_ + 1, ";")) at_ += 2;
      else out.push_back(step());
    }
    --nested_;
    return out;
  }

  BlockStep step() {
    const size_t begin = at_;
    const std::string label = this->label();
    if (is("DECLARE") || is("BEGIN")) {
      at_ = begin;
      BlockStep out{.kind = Kind::block, .block = std::make_shared<Block>(block())};
      end_statement();
      return out;
    }
    if (is("LOOP") || is("WHILE") || is("FOR") || is("FOREACH")) return loop(label);
    BlockStep out = assigns()            ? assignment()
                    : accept("IF")       ? choice()
                    : accept("CASE")     ? cases()
                    : accept("EXIT")     ? jump(Kind::leave)
                    : accept("CONTINUE") ? jump(Kind::repeat)
                    : accept("RETURN")   ? returned()
                    : accept("RAISE")    ? raise()
                    : accept("ASSERT")   ? assertion()
                    : accept("PERFORM")  ? BlockStep{.kind = Kind::perform, .text = "SELECT " + text_until()}
                    : is("EXECUTE")      ? query({.kind = Kind::statement})
                    : accept("GET")      ? diagnostics()
                    : accept("OPEN")     ? opening()
                    : accept("FETCH")    ? fetching(true)
                    : accept("MOVE")     ? fetching(false)
                    : accept("CLOSE")    ? BlockStep{.kind = Kind::close, .cursor = target()}
                                         : statement();
    end_statement();
    return out;
  }

  /// A query, or EXECUTE text [INTO targets] [USING values].
  BlockStep query(BlockStep out, std::string_view end = "") {
    out.dynamic = accept("EXECUTE");
    out.text = out.dynamic ? expression({"INTO", "USING", end}) : expression({end});
    if (out.kind == Kind::statement && accept("INTO")) targets(out);
    for (bool more = accept("USING"); more; more = accept(",")) out.arguments.push_back(expression({"INTO", end}, true));
    if (out.kind == Kind::statement && accept("INTO")) targets(out);
    return out;
  }

  BlockStep jump(Kind kind) {
    BlockStep out{.kind = kind};
    if (tokens_.is_name(at_) && !is("WHEN")) out.label = name();
    const auto is_it = [&](const Around& one) { return out.label.empty() ? one.loops : one.label == out.label; };
    const auto meant = std::find_if(around_.rbegin(), around_.rend(), is_it);
    if (meant == around_.rend() && out.label.empty())
      fail("42601", kind == Kind::leave ? "EXIT cannot be used outside a loop, unless it has a label"
                                        : "CONTINUE cannot be used outside a loop");
    if (meant != around_.rend() && kind == Kind::repeat && !meant->loops)
      fail("42601", "block label \"" + out.label + "\" cannot be used in CONTINUE");
    if (accept("WHEN")) out.text = expression();
    return out;
  }

  /// Behind RETURN.
  BlockStep returned() {
    if (accept("QUERY")) return query({.kind = Kind::return_query});
    return {.kind = accept("NEXT") ? Kind::return_next : Kind::return_value, .text = text_until()};
  }

  BlockStep diagnostics() {
    BlockStep out{.kind = Kind::diagnose, .stacked = !accept("CURRENT") && accept("STACKED")};
    expect(accept("DIAGNOSTICS"));
    do {
      out.into.push_back(target());
      expect(accept_assignment());
      out.arguments.push_back(name());
    } while (accept(","));
    return out;
  }

  /// Behind OPEN, and in FOR: cursor [(arguments)], or cursor FOR query
  BlockStep opening() {
    BlockStep out{.kind = Kind::open, .cursor = target()};
    if (accept_scroll(), accept("FOR")) return query(std::move(out));
    for (bool more = accept("("); more; more = !accept(")") && (expect(accept(",")), true)) {
      const bool named = tokens_.is_name(at_) && (at(at_ + 1) == ":=" || at(at_ + 1) == ":");
      out.into.push_back(named ? name() : "");
      if (named) accept_assignment();
      out.arguments.push_back(expression({}, true));
    }
    return out;
  }

  /// [direction {FROM | IN}] cursor [INTO targets]
  BlockStep fetching(bool takes) {
    using Direction = BlockStep::Direction;
    BlockStep out{.kind = Kind::fetch, .text = "1"};
    if (accept("LAST")) out.direction = Direction::absolute, out.text = "-1";
    else if (accept("FIRST") || accept("ABSOLUTE")) out.direction = Direction::absolute;
    else if (accept("RELATIVE")) out.direction = Direction::relative;
    else if (accept("PRIOR") || accept("BACKWARD")) out.direction = Direction::backward;
    else if (!accept("NEXT")) accept("FORWARD");
    if (!is_any({"FROM", "IN"}) && !tokens_.is_any(at_ + 1, {"INTO", ";"})) {
      out.text = accept("ALL") ? "2147483647" : expression({"FROM", "IN"});
      if (takes && out.direction <= Direction::backward) fail("0A000", "FETCH statement cannot return multiple rows");
    }
    if (!accept("FROM")) accept("IN");
    out.cursor = target();
    if (takes) expect(accept("INTO")), targets(out);
    return out;
  }

  /// A name with fields and subscripts, and := behind it.
  bool assigns() const {
    if (!tokens_.is_name(at_) && tokens_[at_].form != Form::numbered) return false;
    size_t next = at_ + 1;
    for (size_t open = 0; next < last() && (open > 0 || at(next) == "[" || at(next) == "." || at(next - 1) == "."); ++next)
      open += at(next) == "[" ? 1 : at(next) == "]" ? SIZE_MAX : 0;
    return at(next) == ":=" || at(next) == "=" || (at(next) == ":" && at(next + 1) == "=");
  }
  BlockStep assignment() {
    const size_t first = at_;
    BlockStep out{.kind = Kind::assign, .into = {target()}};
    const size_t subscripts = at_;
    for (size_t open = 0; at_ < last() && (open > 0 || (!is(":") && !is(":=") && !is("="))); ++at_)
      open += is("[") ? 1 : is("]") ? SIZE_MAX : 0;
    const std::string element = at_ > subscripts ? cut(first, at_) : "";
    accept_assignment();
    out.text = element.empty() ? expression() : fmt::format("pg_assign({}, {})", element, expression());
    return out;
  }
  std::string target() {
    std::string out = tokens_[at_].form == Form::numbered ? std::string{at(at_++)} : name();
    while (accept(".")) out += "." + name();
    return out;
  }
  void targets(BlockStep& out) {
    out.strict = accept("STRICT");
    do out.into.push_back(target());
    while (accept(","));
  }

  /// SQL, which may say INTO variables anywhere outside parentheses.
  BlockStep statement() {
    BlockStep out;
    const size_t first = at_;
    size_t open = 0;
    for (; at_ < last() && !is(";"); ++at_) {
      if (is("(")) ++open;
      if (is(")")) open -= open > 0 ? 1 : 0;
      const bool into = open == 0 && at_ > first && is("INTO") && !tokens_.is(at_ - 1, "INSERT") &&
                        !tokens_.is(at_ - 1, "MERGE") && out.into.empty();
      if (!into) continue;
      out.text = cut(first, at_++) + " ";
      targets(out);
      out.text += text_until();
      return out;
    }
    out.text = cut(first, at_);
    expect(!out.text.empty());
    return out;
  }

  BlockStep choice() {
    BlockStep out{.kind = BlockStep::Kind::choose};
    do {
      std::string condition = expression({"THEN"});
      expect(accept("THEN"));
      out.branches.push_back({std::move(condition), steps()});
    } while (accept("ELSIF") || accept("ELSEIF"));
    if (accept("ELSE")) out.branches.push_back({{}, steps()});
    expect(accept("END") && accept("IF"));
    return out;
  }

  static BlockStep raising(std::string_view condition, std::string message) {
    return {.kind = Kind::raise,
            .level = "exception",
            .options = {{"errcode", sql::quote_text(condition)}, {"message", std::move(message)}}};
  }
  /// A block that has this variable and these steps.
  static BlockStep with_variable(Block::Variable variable, std::vector<BlockStep> steps) {
    return {.kind = Kind::block,
            .block = std::make_shared<Block>(Block{.variables = {std::move(variable)}, .steps = std::move(steps)})};
  }

  /// CASE x WHEN 1, 2 THEN ...; or CASE WHEN condition THEN ...
  BlockStep cases() {
    BlockStep out{.kind = Kind::choose};
    const std::string subject = is("WHEN") ? "" : expression({"WHEN"});
    while (accept("WHEN")) {
      const std::string values = expression({"THEN"});
      expect(accept("THEN"));
      out.branches.push_back({subject.empty() ? values : fmt::format("pg_case IN ({})", values), steps()});
    }
    out.branches.push_back({{}, accept("ELSE") ? steps() : std::vector{raising("case_not_found", "'case not found'")}});
    expect(accept("END") && accept("CASE"));
    return subject.empty() ? out : with_variable({.name = "pg_case", .value = subject}, {std::move(out)});
  }

  BlockStep assertion() {
    const std::string failed = fmt::format("({}) IS NOT TRUE", expression({}, true));
    const std::string message =
        accept(",") ? fmt::format("coalesce(({})::text, 'assertion failed')", expression()) : "'assertion failed'";
    return {.kind = Kind::choose, .branches = {{failed, {raising("assert_failure", message)}}}};
  }

  /// Where ".." is, which the lexer may have taken for parts of numbers; npos: nowhere before LOOP.
  size_t range_dots() const {
    for (size_t i = at_; i < last() && !tokens_.is(i, "LOOP"); ++i) {
      const size_t point =
          tokens_[i].kind == TokenKind::string || tokens_[i].kind == TokenKind::quoted ? at(i).npos : at(i).find('.');
      if (point != at(i).npos && text_.substr(tokens_[i].offset + point, 2) == "..") return tokens_[i].offset + point;
    }
    return text_.npos;
  }

  BlockStep loop(const std::string& label) {
    BlockStep out{.kind = Kind::loop};
    std::optional<BlockStep> open;
    std::string condition;
    if (accept("WHILE")) {
      condition = expression({"LOOP"});
    } else if (accept("FOREACH")) {
      out.kind = Kind::elements;
      targets(out);
      if (accept("SLICE")) out.slice = std::strtoul(std::string{at(at_++)}.c_str(), nullptr, 10);
      expect(accept("IN") && accept("ARRAY"));
      out.text = expression({"LOOP"});
    } else if (accept("FOR")) {
      out.kind = Kind::rows;
      targets(out);
      expect(accept("IN"));
      out.reverse = accept("REVERSE");
      if (const size_t dots = range_dots(); dots != text_.npos) {
        out.kind = Kind::count;
        out.text = text_.substr(tokens_[at_].offset, dots - tokens_[at_].offset);
        while (at_ < last() && tokens_[at_].end() <= dots) ++at_;
        (void)text_until({"LOOP", "BY"});
        out.arguments = {std::string{text_.substr(dots + 2, std::max(tokens_[at_ - 1].end(), dots + 2) - dots - 2)},
                         accept("BY") ? expression({"LOOP"}) : "1"};
      } else if (std::ranges::count(cursors_, sql::to_lower(sql::unquote(at(at_)))) > 0) {
        open = opening();
        out.cursor = open->cursor;
      } else {
        out = query(std::move(out), "LOOP");
      }
    }
    expect(accept("LOOP"));
    around_.push_back({out.label = label, true});
    out.branches.push_back({std::move(condition), steps()});
    expect(accept("END") && accept("LOOP"));
    end_label();
    end_statement();
    if (!open) return out;
    out.branches.push_back({{}, {*std::move(open)}});
    const std::string row = out.into.front();
    return with_variable({.name = row, .type = "record"}, {std::move(out)});
  }

  /// RAISE [level] ['format' [, values]] [USING name = value, ...], or with a condition in place of the format
  BlockStep raise() {
    static constexpr std::array<std::string_view, 6> levels{"debug", "log", "info", "notice", "warning", "exception"};
    static constexpr std::array<std::string_view, 9> options{"errcode",    "message",  "detail", "hint",  "column",
                                                             "constraint", "datatype", "table",  "schema"};
    BlockStep out{.kind = Kind::raise};
    if (is(";")) return out;
    const auto* const level = std::ranges::find_if(levels, [&](auto one) { return accept(one); });
    out.level = level == levels.end() ? "exception" : *level;
    if (tokens_[at_].kind == TokenKind::string) {
      while (tokens_[at_].kind == TokenKind::string) out.text += literal(text_, tokens_[at_++]);
      while (accept(",")) out.arguments.push_back(expression({"USING"}, true));
      size_t wanted = 0;
      for (size_t i = 0; i < out.text.size(); ++i) wanted += out.text[i] != '%' ? 0 : out.text[i + 1] == '%' ? (++i, 0) : 1;
      if (wanted != out.arguments.size())
        fail("42601", fmt::format("too {} parameters specified for RAISE", wanted > out.arguments.size() ? "few" : "many"));
      out.options.emplace_back("message", "");
    } else if (!is("USING")) {
      out.options.emplace_back("errcode", sql::quote_text(condition()));
    }
    for (bool more = accept("USING"); more; more = accept(",")) {
      std::string option = name();
      if (std::ranges::count(options, option) == 0)
        fail("42601", "unrecognized RAISE statement option at or near \"" + option + "\"");
      expect(accept_assignment());
      out.options.emplace_back(std::move(option), expression({}, true));
    }
    return out;
  }

  struct Around {
    std::string label;
    bool loops = false;
  };

  std::vector<Around> around_;
  std::vector<std::string> cursors_;  // that are bound
  std::string_view text_;
  Tokens tokens_;
  size_t at_ = 0;
  int nested_ = 0;
};

}  // namespace

std::string_view state_of(std::string_view condition) {
  const size_t at =
      condition.empty() || sql::is_digit(condition.front()) ? conditions.npos : conditions.find(fmt::format(" {} ", condition));
  const bool is_name = at != conditions.npos && condition == sql::to_lower(condition);
  return is_name ? conditions.substr(at + condition.size() + 2, 5) : std::string_view{};
}

SqlResult<std::shared_ptr<const Block>> block_of(std::string_view body) try {
  Conflicts conflicts = Conflicts::error;
  for (size_t first = first_token(body).offset; body.substr(first).starts_with('#'); first = first_token(body).offset) {
    sql::Lexer lexer{body, first + 1};
    const sql::Token option = lexer.next(), value = lexer.next();
    const std::string said = sql::to_lower(body.substr(value.offset, value.size));
    const bool of_conflicts = sql::equal_nocase(body.substr(option.offset, option.size), "variable_conflict");
    if (of_conflicts && said != "error" && said != "use_variable" && said != "use_column")
      return refuse("42601", "syntax error at or near \"" + said + "\"");
    if (of_conflicts && said != "error") conflicts = said == "use_column" ? Conflicts::use_column : Conflicts::use_variable;
    body.remove_prefix(value.end());
  }
  auto block = std::make_shared<Block>(Reader{body}.read());
  block->conflicts = conflicts;
  return block;
} catch (SqlError& error) {
  return std::unexpected(std::move(error));
}

std::shared_ptr<const Block> block_of_statements(std::string_view body, bool returns) {
  Block out{.conflicts = Conflicts::use_column};
  for (const std::string_view statement : split(body))
    out.steps.push_back({.kind = BlockStep::Kind::perform, .text = std::string{statement}});
  if (returns && !out.steps.empty()) out.steps.back().kind = BlockStep::Kind::return_query;
  return std::make_shared<const Block>(std::move(out));
}

bool begins_definition(std::string_view text) {
  static constexpr std::array verbs{"create", "alter", "drop", "truncate", "refresh", "comment", "grant", "revoke"};
  const Token first = first_token(text);
  return std::ranges::any_of(verbs,
                             [&](const char* verb) { return sql::equal_nocase(text.substr(first.offset, first.size), verb); });
}

}  // namespace ddb::pg
