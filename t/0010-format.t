#!/bin/sh
# C++ that is new since the first release is formatted by .clang-format; what is older stays as it was written.
test_seconds=900
test_ci_only=yes
. t/lib/tap.sh

release=763055b
# Of the first release too, but git no longer finds them similar.
older=':!libshared/sql/schema/foreign_key.cpp :!libshared/sql/schema/alter_table.cpp :!libshared/pg/type/types.cpp
	:!libshared/sql/catalog/schema_store.cpp :!libshared/sql/catalog/schema_store.hpp :!libshared/pg/type/json.cpp
	:!libshared/replica/snapshot_sender.cpp :!libshared/sql/read/read_table.cpp :!libshared/pg/parse/scan.hpp :!libshared/pg/protocol/rows.cpp
	:!libshared/sql/catalog/schema_change.hpp :!libshared/sql/numbering/row_ids.cpp
	:!libshared/sql/parse/schema.hpp :!libshared/sql/parse/sql_error.cpp :!libshared/sql/parse/sql_error.hpp :!libshared/pg/type/array_binary.cpp
	:!libshared/sql/schema/shadow_catalog.cpp :!libshared/sql/numbering/sequence.cpp
	:!libshared/sql/numbering/row_ids.hpp :!libshared/sql/parse/schema.cpp :!libshared/sql/row/row_expressions.cpp
	:!libshared/sql/condition/index_expressions.cpp :!libshared/pg/catalog/constraints.cpp :!libshared/pg/catalog/settings.cpp
	:!libshared/pg/protocol/copy_in.cpp :!libshared/pg/type/zone.cpp :!libshared/pg/type/zone.hpp :!libshared/shell/dump.cpp'
git -C "$top" cat-file -e "$release^{commit}" 2>/dev/null || test_skip_all 'no history: it is not a clone'
command -v clang-format-19 >/dev/null || test_skip_all 'no clang-format 19: versions lay code out differently'

test_expect_success 'new files are formatted' '
	git -C "$top" diff --find-renames=30% -l0 --diff-filter=A --name-only "$release" -- "scripts/*.c" "*.cpp" "*.hpp" $older >new &&
	(cd "$top" && xargs --no-run-if-empty clang-format-19 --dry-run --Werror) <new
'

test_done
