#!/bin/sh
# In the simulator, a cluster serves while machines half work: each cell of t/gray-failures.txt, and random faults that stay for good.
test_seconds=1800
test_computes=30
. t/lib/tap.sh

simulate() {
	(cd "$top" && "$test_build/sim" "$@" </dev/null)
}

sed -E '/^(#|$)/d; s/ +[^ ]+$//; s/ +-//g; s/ +/:/g' "$top/t/gray-failures.txt" >cells
while read -r cell; do
	test_expect_success "$cell" '
		{ simulate --cell "$cell" >figures || ! cat figures; } &&
		{ test "$(test_size one more)" = one || simulate --cell "$cell" --first 2 --seeds 5; }
	'
	sed -n 's/^outage/# &/p' figures
done <cells

test_expect_success 'with a healthy and connected majority, each gateway commits on each range' '
	simulate --liveness --seconds "$(test_size 5 20)" --seeds "${DDB_SIM_SEEDS:-$(test_size 12 200)}"
'

test_expect_success 'both modes notice a dropped rule' '
	simulate --mutate FW1 --liveness --seconds 4 --seeds 30 >out && grep "no commit" out &&
	simulate --mutate SK4 --cell slow-disk:range-leader --seeds 1 >out && grep latency out &&
	simulate --mutate CK1 --cell clock-ahead:oracle-leader --seeds 1
'

test_expect_success 'an unknown cell is refused' '
	test_expect_code 1 simulate --cell cut:gateway >out && grep "there is no cell" out
'

test_done
