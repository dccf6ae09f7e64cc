#!/bin/sh
# C++ that is new since the first release passes the linter, by .clang-tidy: what changed since the last one, or, by `make lint`, all of it.
test_seconds=3000
test_computes=300
test_lint=yes
test_retry=no
. t/lib/tap.sh

first=763055b
# Of the first release too, but git no longer finds them similar.
older=':!libshared/sql/schema/foreign_key.cpp :!libshared/sql/execute/plan.cpp :!libshared/sql/schema/alter_table.cpp :!libshared/pg/type/types.cpp
	:!libshared/sql/catalog/schema_store.cpp :!libshared/sql/catalog/schema_store.hpp'
last=9988946f
git -C "$top" cat-file -e "$last^{commit}" 2>/dev/null || test_skip_all 'no history: it is not a clone'
clang_tidy=$(command -v clang-tidy-19) || test_skip_all 'no clang-tidy 19, the first that knows std::expected'

# shellcheck disable=SC2086 # a list
git -C "$top" diff --find-renames=30% --diff-filter=A --name-only "$first" -- '*.cpp' '*.hpp' $older | sort >new
if [ "${DDB_LINT-}" != all ]; then
	git -C "$top" diff --name-only "$last" -- '*.cpp' '*.hpp' | sort | comm -12 new - >changed
	mv changed new
fi

# Most of the time goes to headers, the library's among them: as many files as can be are looked at together, and what they include of old
# files is left out. Lest its names meet those of another, a file that has them to itself gets a namespace of its own, after all that it includes.
mkdir together
grep '[.]cpp$' new | grep -v '^t/fuzz/' | (cd "$top" && perl -we '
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
		print $together $alone ? "namespace file_$files {\n#include \"$path\"\n}\n" : "#include \"$path\"\n";
	}' "$trash/together" "$([ "${DDB_LINT-}" = all ] && echo '^(t/unit/(pg|sql)|\w+)' || echo '^libshared')")
filter="[$(sed 's/.*/{"name":"&"}/' new | paste -sd ,)]"

export GLIBC_TUNABLES=glibc.malloc.hugetlb=1 # fewer page faults

# shellcheck disable=SC2046  # words on purpose
lint() {
	(cd "$top" && "$clang_tidy" --quiet --header-filter='.*' --line-filter="$filter" --config-file=.clang-tidy "$@" -- $(cat compile_flags.txt) 2>"$trash/lint.err") ||
		{ cat "$trash/lint.err"; false; }
}

test_expect_success 'a fault is noticed' '
	filter="[]" && printf "int f(int* p) { return p == 0 ? 1 : 2; }\n" >fault.cpp && test_expect_code 1 lint "$trash/fault.cpp" >found && grep nullptr found &&
	printf "int _Lamps;\n" >fault.cpp && test_expect_code 1 lint "$trash/fault.cpp" >found && grep reserved found
'

for file in together/*.cpp; do
	[ -e "$file" ] || continue
	test_expect_success "new files of $(basename "$file" .cpp | tr _ /)" 'lint "$trash/$file"'
done

test_done
