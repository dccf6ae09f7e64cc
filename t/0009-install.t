#!/bin/sh
# make install and uninstall.
. t/lib/tap.sh

in_source() {
	make -s -C "$top" -o all BUILD="$trash/build" "$@" PREFIX=/usr DESTDIR="$trash/root"  # what is built is not built again
}

test_expect_success 'programs are installed without debug data, unless they are tuned, and work' '
	in_source install && for program in "$top"/bin/ddb-*; do
		name=$(basename "$program") && root/usr/bin/"$name" --version || return
		readelf --sections --wide "root/usr/bin/$name" >sections &&
			{ grep -q bolt_info sections || ! grep -E "\.(debug_info|symtab)" sections; } || return
	done && test -x root/usr/bin/ddb-up && test -e root/usr/share/man/man1/ddb-route.1
'

# bash-completion sources completions/NAME when NAME is first completed.
test_expect_success 'bash finds the completion of each command by its name' '
	for command in root/usr/bin/ddb-*; do
		name=$(basename "$command")
		bash -c ". root/usr/share/bash-completion/completions/$name && complete -p $name" || return
	done
'

test_expect_success 'uninstall leaves nothing' '
	in_source uninstall && find root ! -type d >left && test_cmp /dev/null left
'

test_done
