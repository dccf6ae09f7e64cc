#!/usr/bin/perl
# unquote.pl TEST...: prints tests with the quoted body of each case as code, on the same lines, so that shellcheck sees it.
# A shellcheck directive before a case applies to its body.
use strict;
use warnings;

my $title = qr/(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\')+/s;
local $/;
while (<>) {
	s{(\btest_(?:expect_(?:success|long)|set_up) $title) ((?:'[^']*'|"'"|\\')+)$}{
		my ($head, $quoted) = ($1, $2);
		my $body = $quoted =~ s/'([^']*)'|"(')"|\\(')/$+/gr;
		"$head && test_case() { $body" . ($body =~ /\n\t*\z/ ? '' : '; ') . "}";
	}gme;
	print;
}
