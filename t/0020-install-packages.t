#!/bin/sh
# scripts/install-packages, on a mock of a system: it installs one group alone, and without apt it names what is missing.
. t/lib/tap.sh

mkdir mock
for name in awk cut dirname env grep; do ln -s "$(command -v "$name")" mock; done
mock() { # NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$2" >"mock/$1" && chmod +x "mock/$1"
}
install_packages() {
	env -u CXX PATH="$trash/mock" "$top/scripts/install-packages" "$@"
}

test_expect_success 'without apt, one line names the missing headers and commands' '
	mock g++ "! grep lmdb" && test_expect_code 69 install_packages build 2>err &&
	test "$(wc -l <err)" = 1 && grep -F "lacks make (make), lmdb.h (liblmdb-dev): " err &&
	mock g++ "grep ." && mock make : && install_packages build
'

test_expect_success 'building installs no package of the tests' '
	mock id "echo 0" && mock dpkg-query false && mock apt-get "echo \"\$*\" >asked" &&
	install_packages build && grep liblmdb-dev asked && ! grep -E "clang|bolt|php" asked &&
	install_packages && grep "liblmdb-dev.*bolt.*clang" asked
'

test_expect_success 'an unknown group is refused' 'test_expect_code 64 install_packages all'

test_done
