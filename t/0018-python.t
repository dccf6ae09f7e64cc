#!/bin/sh
# Python under t/ and scripts/ satisfies flake8 and black, and under scripts/ also mypy --strict.
test_seconds=900
test_computes=15
test_ci_only=yes
. t/lib/tap.sh

for tool in flake8 black mypy; do
	command -v $tool >/dev/null || test_skip_all "no $tool"
done

columns=130 # as in .clang-format

# The Python files in these directories, found by their name or their first line.
sources() {
	find "$@" -type f -name '*.py'
	find "$@" -type f ! -name '*.*' -exec awk 'FNR == 1 && /^#!.*python/ { print FILENAME }' {} +
}
# Runs a command on the files that the standard input names, if there are any.
with_files() {
	xargs --no-run-if-empty --delimiter='\n' "$@"
}

# black puts blanks around the colon of a slice, which flake8 would report.
check_lint() {
	sources "$@" | with_files flake8 --isolated --jobs=1 --max-line-length=$columns --extend-ignore=E203
}
check_format() {
	sources "$@" | with_files env BLACK_CACHE_DIR=black-cache black --config=/dev/null --workers=1 --line-length=$columns --check --diff
}
check_types() {
	sources "$@" | with_files mypy --config-file= --cache-dir=mypy-cache --strict --scripts-are-modules
}

test_expect_success 'flake8 finds nothing' 'check_lint "$top/t" "$top/scripts"'
test_expect_success 'black would change nothing' 'check_format "$top/t" "$top/scripts"'
test_expect_success 'scripts are fully typed' 'check_types "$top/scripts"'

test_expect_success 'each tool notices a planted fault, in a module and in a script' '
	mkdir planted &&
	printf "%s\n" "#!/usr/bin/python3" "import os" "def untyped( x ): return x" | tee planted/module.py >planted/script &&
	! check_lint planted >said && test "$(grep -c "imported but unused" said)" = 2 &&
	! check_format planted >said && test "$(grep -c "^+def untyped(x):" said)" = 2 &&
	! check_types planted >said && test "$(grep -c no-untyped-def said)" = 2
'

test_done
