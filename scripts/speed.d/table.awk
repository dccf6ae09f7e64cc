# The table of scripts/speed, from its results: a line per workload and number of clients, in the order in which they were measured.

function median(list, n,    sorted, i, j, held) {
	for (i = 1; i <= n; i++) {
		held = list[i]
		for (j = i - 1; j > 0 && sorted[j] > held; j--) sorted[j + 1] = sorted[j]
		sorted[j + 1] = held
	}
	lowest = sorted[1]
	highest = sorted[n]
	return n % 2 ? sorted[(n + 1) / 2] : (sorted[n / 2] + sorted[n / 2 + 1]) / 2
}
function line(a, b, c, d, e, f, g, h, i, j, k, l, m, n,    more) {
	if (has_retries) more = sprintf(tsv != "" ? "\t%s\t%s" : " %7s %13s", m, n)
	if (tsv != "") print a, b, c, d, e, f, g, h, i, j, k, l more
	else printf "%-14s %7s %-12s %11s %11s %7s %7s %7s %7s %12s %9s %12s%s\n", a, b, c, d, e, f, g, h, i, j, k, l, more
}
function p99(cell, side,    round, list) {
	if (!((cell, side, 1) in slow)) return "-"
	for (round = 1; round <= rounds; round++) list[round] = slow[cell, side, round]
	return sprintf("%.0f", median(list, rounds))
}

BEGIN { OFS = "\t" }
{
	cell = $1 " " $2 " " $3
	if (!(cell in seen)) cells[++count] = cell
	seen[cell]
	side = $4 == "ddb" ? "ddb" : "other"
	figure[cell, side, $5] = $6
	failed[cell, side] += $7
	fails[cell] = $7 != "-"
	if ($8 != "-") slow[cell, side, $5] = $8
	retries[cell, side] += $9
	if (NF > 8) has_retries = 1
	if ($5 > rounds) rounds = $5
}
END {
	line("workload", "clients", "unit", "ddb", "other", "ratio", "lowest", "highest", "failed", "other_failed", "p99_us", "other_p99_us",
		"retries", "other_retries")
	for (i = 1; i <= count; i++) {
		cell = cells[i]
		split(cell, name, " ")
		both = (cell, "other", 1) in figure
		for (round = 1; round <= rounds; round++) {
			ddb[round] = figure[cell, "ddb", round]
			if (!both) continue
			other[round] = figure[cell, "other", round]
			# Of times and instructions fewer are better.
			ratio[round] = name[3] == "per_second" ? ddb[round] / other[round] : other[round] / ddb[round]
		}
		middle = both ? median(ratio, rounds) : 0
		low = lowest
		high = highest
		line(name[1], name[2], name[3], sprintf("%.0f", median(ddb, rounds)), both ? sprintf("%.0f", median(other, rounds)) : "-",
			both ? sprintf("%.2f", middle) : "-", both ? sprintf("%.2f", low) : "-", both ? sprintf("%.2f", high) : "-",
			fails[cell] ? sprintf("%.1f", failed[cell, "ddb"] / rounds) : "-", both && fails[cell] ? sprintf("%.1f", failed[cell, "other"] / rounds) : "-",
			p99(cell, "ddb"), p99(cell, "other"),
			sprintf("%.1f", retries[cell, "ddb"] / rounds), both ? sprintf("%.1f", retries[cell, "other"] / rounds) : "-")
	}
}
