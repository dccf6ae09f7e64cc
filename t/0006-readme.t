#!/bin/sh
# The README's session and ddb-tutorial(7), word by word: each line after `$ ` is run in one shell, and what it prints is compared.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/tutorial.sh"

test_expect_success 'the session of the README does what it says' 'readme_holds "$top"'

test_expect_success 'its links lead to files' 'readme_links_hold "$top"'

test_expect_success 'the tutorial does what it says' 'tutorial_holds "$top" man'

test_expect_success 'ddb-status said who leads' '
	grep "^Ranges" shop/status
'

test_done
