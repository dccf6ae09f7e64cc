#!/bin/sh
# Scripts: they stop at errors and describe themselves, and no test discards a verdict. t/0021-shell.t lints them.
. t/lib/tap.sh

for script in "$top"/scripts/* "$top"/scripts/container/* "$top"/.ci/run; do
	[ -f "$script" ] || continue
	case $(head -n 1 "$script") in '#!/bin/sh') ;; *) continue ;; esac
	name=${script#"$top/"}
	test_expect_success "$name is executable, and stops at errors" '
		test -x "$script" && grep -qx "set -eu" "$script"
	'
done

# Those under debian/ are called by dpkg, with arguments of its own. A copy runs, so that one that ignores --help cannot start a build.
mkdir help && cp -R "$top/scripts" help
for script in $(cd help && find scripts -type f -perm -u+x ! -path "scripts/debian/*" | sort); do
	test_expect_success "$script --help describes it, and exits with 0" '
		test_grant 20 && (cd help && timeout "$test_granted" "$script" --help) >out 2>err && grep -F "${script##*/}" out && test_cmp /dev/null err
	'
done

test_expect_success 'a case that discards a verdict is noticed' '
	printf "test_set_up \047title\047 \047%s\047\n" "a && b; c" "test_cmp a b; c" "a && b || return; c" "a && b; s=\$?" "a; b \"&& ;\"; c" >planted &&
	test "$(perl "$top/t/lib/chains.pl" planted | cut -d : -f 2 | xargs)" = "1 2"
'

test_expect_success 'no case does' 'perl "$top/t/lib/chains.pl" "$top"/t/*.t >broken && test_cmp /dev/null broken'

test_expect_success 'tests can be run as they stand, and each number is one of them' '
	find "$top/t" -name "*.t" ! -perm -u+x >bad &&
	ls "$top/t" | sed -n "s/^\([0-9]*\)-.*[.]t\$/\1/p" | sort | uniq -d >>bad &&
	test_cmp /dev/null bad
'

# What bash offers for a command line, whose last word is being typed.
completed() {
	bash -c '. "$top/scripts/completion.bash"
		COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
		_ddb "$1" "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}"
		echo "${COMPREPLY[*]}"' bash "$@"
}
export top

test_expect_success 'the completion knows commands, options and formats' '
	test "$(completed ddb-node st)" = status &&
	test "$(completed ddb-node serve --adv)" = --advertise &&
	test "$(completed ddb-route --format js)" = json &&
	test "$(completed ddb-node status --format "" | wc -w)" = 17 &&
	test "$(completed ddb-route --no-h)" = --no-header
'

test_expect_success 'the list of packages has each once, by name' '
	grep -vE "^(|#.*|[[][a-z]+]|[a-z0-9][a-z0-9.+-]*( +[^ ]+)?)\$" "$top/scripts/packages" >bad
	grep -o "^[a-z][^ ]*" "$top/scripts/packages" | sort | uniq -d >>bad
	test_cmp /dev/null bad
'

test_done
