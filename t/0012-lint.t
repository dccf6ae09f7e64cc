#!/bin/sh
# C++ that is new since the first release passes the linter, by .clang-tidy: what changed since the commit `linted`, or, by `make lint`, all of it.
test_seconds=4200
test_computes=200
test_ci_only=yes
. t/lib/tap.sh

first=763055b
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
linted=a930595a # this test has passed on it
git -C "$top" cat-file -e "$first^{commit}" 2>/dev/null || test_skip_all 'no history: it is not a clone'
clang_tidy=$(command -v clang-tidy-22) || test_skip_all 'no clang-tidy 22, which can read the library of GCC 16'
test_expect_success 'the history has the commit that was linted' 'git -C "$top" cat-file -e "$linted^{commit}"'

# shellcheck disable=SC2086 # a list
git -C "$top" diff --find-renames=30% -l0 --diff-filter=A --name-only "$first" -- 'scripts/*.c' '*.cpp' '*.hpp' $older | sort >new
if [ "${DDB_LINT-}" != all ]; then
	git -C "$top" diff --name-only "$linted" -- 'scripts/*.c' '*.cpp' '*.hpp' | sort | comm -12 new - >changed
	mv changed new
fi

# Most of the time goes to headers, the library's among them: as many files as can be are looked at together, and what they include of old
# files is left out. Lest its names meet those of another, a file that has them to itself gets a namespace of its own, after all that it includes.
# All fuzzers define the same two functions, so each gets its own names for them.
mkdir together
grep '[.]cpp$' new | (cd "$top" && perl -we '
	my ($directory, $groups) = @ARGV;
	my $files = 0;
	while (my $path = <STDIN>) {
		chomp $path;
		++$files;
		my ($group) = $path =~ $groups ? $& =~ tr{/}{_}r : "tests_and_tools";
		open my $together, ">>", "$directory/$group.cpp" or die "$group: $!";
		open my $file, "<", $path or die "$path: $!";
		my $text = do { local $/; <$file> };
		my $folder = $path =~ s{/[^/]*$}{}r;
		my $alone = $text !~ /^namespace \w/m;
		print $together -e "$folder/$1" ? "#include \"$folder/$1\"\n" : "#include $&\n" while $alone && $text =~ /(?<=^#include )["<]([^">]+)[">]/mg;
		my $code = "#include \"$path\"\n";
		$code = "namespace fuzz { using namespace ddb::fuzz; std::vector<ddb::Bytes> seeds(); }\n#define fuzz file_${files}::fuzz\n"
			. "#define LLVMFuzzerTestOneInput fuzz_$files\n$code#undef LLVMFuzzerTestOneInput\n#undef fuzz\n" if $folder eq "t/fuzz";
		print $together $alone ? "namespace file_$files {\n$code}\n" : $code;
	}' "$trash/together" "$([ "${DDB_LINT-}" = all ] && echo '^(t/unit/(pg|sql)|\w+)' || echo '^libshared')")
filter="[$(sed 's/.*/{"name":"&"}/' new | paste -sd ,)]"

export GLIBC_TUNABLES=glibc.malloc.hugetlb=1 # fewer page faults

# By itself, clang takes the library of Debian's compiler.
library=$(${CXX:-g++} -xc++ -E -v /dev/null 2>&1 | sed -n 's,^ \(/.*/c++\(/.*\)\{0\,1\}\)$,-isystem \1,p')

# lint FILE [LINE-FILTER]
lint() {
	case $1 in *.c) flags='-xc -std=c23' ;; *) flags="$(cat "$top/compile_flags.txt") -nostdinc++ $library" ;; esac
	# shellcheck disable=SC2086  # words on purpose
	(cd "$top" && "$clang_tidy" --quiet --header-filter='.*' --line-filter="${2-[]}" --config-file=.clang-tidy "$1" -- $flags 2>"$trash/lint.err") ||
		{ cat "$trash/lint.err"; false; }
}

test_expect_success 'a fault is noticed' '
	printf "int f(int* p) { return p == 0 ? 1 : 2; }\n" >fault.cpp && test_expect_code 1 lint "$trash/fault.cpp" >found && grep nullptr found &&
	printf "int _Lamps;\n" >fault.c && test_expect_code 1 lint "$trash/fault.c" >found && grep reserved found
'

for file in together/*.cpp; do
	[ -e "$file" ] || continue
	test_expect_success "new files of $(basename "$file" .cpp | tr _ /)" 'lint "$trash/$file" "$filter"'
done

grep '[.]c$' new >in-c
while read -r file; do
	test_expect_success "$file" 'lint "$file"'
done <in-c

test_done
