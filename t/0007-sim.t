#!/bin/sh
# The simulator: a set of seeds, each a whole cluster under every fault. More by hand: build/sim --seeds 10000.
test_seconds=1800
test_computes=50
. t/lib/tap.sh

# seeds COUNT: all of them in a long run, otherwise a tenth, rounded up.
seeds() {
	echo "${DDB_SIM_SEEDS:-$(test_size $((($1 + 9) / 10)) "$1")}"
}

test_expect_success 'no seed finds a violation' '
	cd "$top" && "$test_build/sim" --seeds "$(seeds 120)"
'

test_expect_success 'nor with a disk that loses rows: they come from the others' '
	"$test_build/sim" --bad-disk --seeds "$(seeds 30)"
'

test_expect_success 'OV6, OV7: nor while requests, entries and upkeep wait for slow reads' '
	"$test_build/sim" --slow-reads --seeds "$(seeds 24)" && "$test_build/sim" --slow-reads --ahead --feeds --bad-disk --seeds "$(seeds 8)"
'

test_expect_success 'GR3: faults hit a split for load while its parts move' '
	"$test_build/sim" --busy --restful --seconds 5 --seeds "$(seeds 12)"
'

test_expect_success 'at steady load the upkeep of ranges comes to rest' '
	"$test_build/sim" --restful --seeds "$(seeds 60)"
'

test_expect_success 'nor while nodes stand in regions, and rules for where ranges are come and go' '
	"$test_build/sim" --ruled --seeds "$(seeds 40)" && "$test_build/sim" --ruled --seed 1127
'

test_expect_success 'nor where all replicas tell the present now and then' '
	"$test_build/sim" --ahead --seeds "$(seeds 40)" && "$test_build/sim-sql" --ahead --seeds "$(seeds 40)"
'

test_expect_success 'nor where feeds pass the locks of large commits' '
	"$test_build/sim" --feeds --seeds "$(seeds 20)"
'

test_expect_success 'cached columns equal their rows (CC1 to CC7)' '
	"$test_build/sim" --columns --seeds "$(seeds 16)" && "$test_build/sim" --columns --slow-reads --ahead --seeds "$(seeds 8)"
'

test_expect_success 'P18 to P22: riders lose no write, and lone queries are in order of real time' '
	"$test_build/sim" --riders --seeds "$(seeds 24)" && "$test_build/sim" --riders --locks --clocks --slow-reads --seeds "$(seeds 8)" &&
	"$test_build/sim" --riders --ahead --feeds --seeds "$(seeds 8)"
'

test_expect_success 'K21: of two transactions with conflicting locks the later has seen the earlier, however locks get lost' '
	"$test_build/sim" --locks --seeds "$(seeds 24)" && "$test_build/sim" --locks --clocks --slow-reads --seeds "$(seeds 8)" &&
	"$test_build/sim" --locks --ahead --feeds --seeds "$(seeds 8)"
'

test_expect_success 'wrong guesses of a prefetch change no read, and keep no lock (PF1 to PF4)' '
	"$test_build/sim" --guesses --seeds "$(seeds 3)" && "$test_build/sim" --guesses --clocks --ahead --seeds "$(seeds 1)"
'

test_expect_success 'CV1 to CV3: transactions that use different columns of the same rows are strictly serializable' '
	"$test_build/sim" --shared-rows --seeds "$(seeds 4)" && "$test_build/sim" --shared-rows --riders --locks --slow-reads --seeds "$(seeds 3)"
'

test_expect_success 'RC3, RC4: nor with regional clocks anywhere within their bounds, while ranges change their region' '
	"$test_build/sim" --clocks --seeds "$(seeds 12)" && "$test_build/sim" --clocks --ruled --ahead --feeds --seeds "$(seeds 8)"
'

test_expect_success 'RC2, RC6, RC9: with clocks outside of their bounds no write is lost, and transactions are serializable' '
	"$test_build/sim" --false-clocks --feeds --seeds "$(seeds 12)" && "$test_build/sim-sql" --false-clocks --seeds "$(seeds 8)"
'

test_expect_success 'nor where the oracle loses most of its members: no id, no version and no number of a sequence is given again' '
	"$test_build/sim" --alone --seeds "$(seeds 19)" && "$test_build/sim-sql" --alone --seeds "$(seeds 25)"
'

test_expect_success 'SQL gateways lag and die while schemas change, and rows and entries fit together' '
	"$test_build/sim-sql" --seeds "$(seeds 60)"
'

test_expect_success 'no seed finds a violation while single links break, disks slow down and dates are false' '
	"$test_build/sim" --gray --seeds "$(seeds 24)" && "$test_build/sim" --gray --locks --clocks --seeds "$(seeds 12)"
'

test_expect_success 'servers that return to an image of their running machine catch up, and no write is lost (N8)' '
	"$test_build/sim" --images --seeds "$(seeds 12)"
'

test_expect_success 'a seed replays exactly' '
	"$test_build/sim" --seed 7 --trace >one 2>&1 &&
	"$test_build/sim" --seed 7 --trace >two 2>&1 &&
	test_cmp one two && grep "ms  " one
'

test_done
