#!/bin/sh
# Scripts and tests satisfy shellcheck. In tests that are new since the first release, so do the quoted bodies of the cases.
test_seconds=1200
test_computes=35
test_ci_only=yes
. t/lib/tap.sh

for script in "$top"/scripts/* "$top"/scripts/container/* "$top"/.ci/run; do
	[ -f "$script" ] && [ "$(head -n 1 "$script")" = '#!/bin/sh' ] || continue
	test_expect_success "${script#"$top/"} is clean POSIX sh" 'shellcheck --shell=sh "$script"'
done

test_expect_success 'the parts of ddb-setup are clean POSIX sh' 'shellcheck "$top"/scripts/setup.d/*'

test_expect_success 'the completion is clean bash' 'shellcheck --shell=bash "$top/scripts/completion.bash"'

# Tests share variables with the files that they source, so these look unused or unset.
check_tests() {
	shellcheck --shell=sh --exclude=SC1091,SC2016,SC2034,SC2154 --severity=warning --format=gcc "$@"
}

test_expect_success 'a fault in a body is noticed, at its line' '
	printf "test_set_up \047title\047 \047%b\047\n" true "\n\t[ a == b ]\n" >planted && check_tests planted &&
	perl -i "$top/t/lib/unquote.pl" planted && test_expect_code 1 check_tests planted >found && grep "^planted:3:.*==" found
'

git -C "$top" diff --find-renames=30% --diff-filter=A --name-only 763055b -- 't/*.t' >new 2>/dev/null ||
	test_skip 'the bodies of cases' 'no history: it is not a clone'

test_expect_success 'tests are clean POSIX sh' '
	mkdir t && cp "$top"/t/*.t t && xargs --no-run-if-empty perl -i "$top/t/lib/unquote.pl" <new &&
	check_tests t/*.t "$top"/t/lib/*.sh "$top"/t/lib/desk/* "$top/t/lib/machine" "$top/t/lib/systemctl"
'

test_done
