// The five characters by which SQL clients tell errors apart.
#pragma once

#include <cstddef>
#include <string_view>

namespace ddb {

/// A SQLSTATE, or none. The constants have the names of PostgreSQL's appendix A, except 07001 and HY000, which are from SQL/CLI.
/// They are texts, so they also compare with the state that a peer has sent.
class SqlState {
 public:
  static constexpr size_t size = 5;

  constexpr SqlState() = default;
  constexpr SqlState(const char (&code)[size + 1]) : code_{code[0], code[1], code[2], code[3], code[4]} {}
  /// Returns `fallback` unless the text is five digits or capitals.
  static SqlState parse(std::string_view text, SqlState fallback);

  constexpr bool empty() const { return code_[0] == 0; }
  /// Refers to this object.
  constexpr std::string_view text() const { return {code_, empty() ? 0 : size}; }
  constexpr bool operator==(const SqlState& other) const { return text() == other.text(); }

  static constexpr char successful_completion[] = "00000";
  static constexpr char warning[] = "01000";
  static constexpr char deprecated_feature[] = "01P01";
  static constexpr char wrong_parameter_count[] = "07001";
  static constexpr char connection_failure[] = "08006";
  static constexpr char transaction_resolution_unknown[] = "08007";
  static constexpr char protocol_violation[] = "08P01";
  static constexpr char feature_not_supported[] = "0A000";
  static constexpr char invalid_grant_operation[] = "0LP01";
  static constexpr char stacked_diagnostics_accessed_without_active_handler[] = "0Z002";
  static constexpr char cardinality_violation[] = "21000";
  static constexpr char data_exception[] = "22000";
  static constexpr char string_data_right_truncation[] = "22001";
  static constexpr char numeric_value_out_of_range[] = "22003";
  static constexpr char null_value_not_allowed[] = "22004";
  static constexpr char error_in_assignment[] = "22005";
  static constexpr char invalid_datetime_format[] = "22007";
  static constexpr char datetime_field_overflow[] = "22008";
  static constexpr char invalid_time_zone_displacement_value[] = "22009";
  static constexpr char zero_length_character_string[] = "2200F";
  static constexpr char sequence_generator_limit_exceeded[] = "2200H";
  static constexpr char substring_error[] = "22011";
  static constexpr char division_by_zero[] = "22012";
  static constexpr char invalid_preceding_or_following_size[] = "22013";
  static constexpr char invalid_character_value_for_cast[] = "22018";
  static constexpr char invalid_regular_expression[] = "2201B";
  static constexpr char invalid_argument_for_logarithm[] = "2201E";
  static constexpr char invalid_argument_for_power_function[] = "2201F";
  static constexpr char invalid_argument_for_width_bucket_function[] = "2201G";
  static constexpr char invalid_row_count_in_limit_clause[] = "2201W";
  static constexpr char invalid_row_count_in_result_offset_clause[] = "2201X";
  static constexpr char character_not_in_repertoire[] = "22021";
  static constexpr char invalid_parameter_value[] = "22023";
  static constexpr char invalid_escape_sequence[] = "22025";
  static constexpr char string_data_length_mismatch[] = "22026";
  static constexpr char array_subscript_error[] = "2202E";
  static constexpr char invalid_sql_json_subscript[] = "22033";
  static constexpr char non_numeric_sql_json_item[] = "22036";
  static constexpr char singleton_sql_json_item_required[] = "22038";
  static constexpr char sql_json_array_not_found[] = "22039";
  static constexpr char sql_json_member_not_found[] = "2203A";
  static constexpr char sql_json_number_not_found[] = "2203B";
  static constexpr char sql_json_object_not_found[] = "2203C";
  static constexpr char invalid_text_representation[] = "22P02";
  static constexpr char invalid_binary_representation[] = "22P03";
  static constexpr char bad_copy_file_format[] = "22P04";
  static constexpr char untranslatable_character[] = "22P05";
  static constexpr char integrity_constraint_violation[] = "23000";
  static constexpr char not_null_violation[] = "23502";
  static constexpr char foreign_key_violation[] = "23503";
  static constexpr char unique_violation[] = "23505";
  static constexpr char check_violation[] = "23514";
  static constexpr char exclusion_violation[] = "23P01";
  static constexpr char invalid_cursor_state[] = "24000";
  static constexpr char active_sql_transaction[] = "25001";
  static constexpr char read_only_sql_transaction[] = "25006";
  static constexpr char no_active_sql_transaction[] = "25P01";
  static constexpr char in_failed_sql_transaction[] = "25P02";
  static constexpr char idle_in_transaction_session_timeout[] = "25P03";
  static constexpr char invalid_sql_statement_name[] = "26000";
  static constexpr char triggered_data_change_violation[] = "27000";
  static constexpr char invalid_authorization_specification[] = "28000";
  static constexpr char invalid_password[] = "28P01";
  static constexpr char dependent_objects_still_exist[] = "2BP01";
  static constexpr char invalid_transaction_termination[] = "2D000";
  static constexpr char function_executed_no_return_statement[] = "2F005";
  static constexpr char invalid_cursor_name[] = "34000";
  static constexpr char external_routine_invocation_exception[] = "39000";
  static constexpr char invalid_savepoint_specification[] = "3B001";
  static constexpr char invalid_catalog_name[] = "3D000";
  static constexpr char invalid_schema_name[] = "3F000";
  static constexpr char serialization_failure[] = "40001";
  static constexpr char statement_completion_unknown[] = "40003";
  static constexpr char deadlock_detected[] = "40P01";
  static constexpr char syntax_error_or_access_rule_violation[] = "42000";
  static constexpr char insufficient_privilege[] = "42501";
  static constexpr char syntax_error[] = "42601";
  static constexpr char invalid_name[] = "42602";
  static constexpr char name_too_long[] = "42622";
  static constexpr char duplicate_column[] = "42701";
  static constexpr char ambiguous_column[] = "42702";
  static constexpr char undefined_column[] = "42703";
  static constexpr char undefined_object[] = "42704";
  static constexpr char duplicate_object[] = "42710";
  static constexpr char duplicate_alias[] = "42712";
  static constexpr char duplicate_function[] = "42723";
  static constexpr char ambiguous_function[] = "42725";
  static constexpr char grouping_error[] = "42803";
  static constexpr char datatype_mismatch[] = "42804";
  static constexpr char wrong_object_type[] = "42809";
  static constexpr char invalid_foreign_key[] = "42830";
  static constexpr char cannot_coerce[] = "42846";
  static constexpr char undefined_function[] = "42883";
  static constexpr char generated_always[] = "428C9";
  static constexpr char reserved_name[] = "42939";
  static constexpr char undefined_table[] = "42P01";
  static constexpr char undefined_parameter[] = "42P02";
  static constexpr char duplicate_cursor[] = "42P03";
  static constexpr char duplicate_database[] = "42P04";
  static constexpr char duplicate_prepared_statement[] = "42P05";
  static constexpr char duplicate_schema[] = "42P06";
  static constexpr char duplicate_table[] = "42P07";
  static constexpr char ambiguous_parameter[] = "42P08";
  static constexpr char invalid_column_reference[] = "42P10";
  static constexpr char invalid_cursor_definition[] = "42P11";
  static constexpr char invalid_function_definition[] = "42P13";
  static constexpr char invalid_table_definition[] = "42P16";
  static constexpr char invalid_object_definition[] = "42P17";
  static constexpr char indeterminate_datatype[] = "42P18";
  static constexpr char invalid_recursion[] = "42P19";
  static constexpr char windowing_error[] = "42P20";
  static constexpr char collation_mismatch[] = "42P21";
  static constexpr char indeterminate_collation[] = "42P22";
  static constexpr char with_check_option_violation[] = "44000";
  static constexpr char insufficient_resources[] = "53000";
  static constexpr char disk_full[] = "53100";
  static constexpr char out_of_memory[] = "53200";
  static constexpr char too_many_connections[] = "53300";
  static constexpr char program_limit_exceeded[] = "54000";
  static constexpr char statement_too_complex[] = "54001";
  static constexpr char too_many_columns[] = "54011";
  static constexpr char object_not_in_prerequisite_state[] = "55000";
  static constexpr char object_in_use[] = "55006";
  static constexpr char cant_change_runtime_param[] = "55P02";
  static constexpr char lock_not_available[] = "55P03";
  static constexpr char query_canceled[] = "57014";
  static constexpr char admin_shutdown[] = "57P01";
  static constexpr char cannot_connect_now[] = "57P03";
  static constexpr char system_error[] = "58000";
  static constexpr char io_error[] = "58030";
  static constexpr char undefined_file[] = "58P01";
  static constexpr char general_error[] = "HY000";
  static constexpr char raise_exception[] = "P0001";
  static constexpr char no_data_found[] = "P0002";
  static constexpr char too_many_rows[] = "P0003";
  static constexpr char assert_failure[] = "P0004";
  static constexpr char internal_error[] = "XX000";
  static constexpr char data_corrupted[] = "XX001";

 private:
  char code_[size] = {};
};

}  // namespace ddb
