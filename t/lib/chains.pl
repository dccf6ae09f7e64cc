#!/usr/bin/perl
# chains.pl TEST...: prints each case that discards the status of an && list, as "FILE:LINE: the end of that list".
#
# In "a && b; c" the case passes even if a or b fails. A list may end early only with "|| return", or before a command that reads $?.
# A single command may stand alone, for its output or to clean up, unless it is an assertion of tap.sh.
# bash parses the bodies, and prints them in one layout.
use strict;
use warnings;
use File::Temp 'tempfile';

my $quoted = qr/(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\')+/s;
my ($script, $script_name) = tempfile(UNLINK => 1);
for my $path (@ARGV) {
	open my $file, '<', $path or die "$path: $!\n";
	my $text = do { local $/; <$file> };
	while ($text =~ /\btest_(?:expect_(?:success|long)|set_up) $quoted ((?:'[^']*'|"'"|\\')+)$/mg) {
		my ($body, $line) = ($1, 1 + substr($text, 0, $-[0]) =~ tr/\n//);
		print $script "printf '\\0%s\\n' '$path:$line' && eval 'body() { '$body'\n}' && declare -f body || exit\n";
	}
}
close $script;

my $printed = qx(bash --posix $script_name);
die "a body cannot be parsed\n" if $?;
for (grep { length } split /\0/, $printed) {
	my ($place, $body) = /\A(.*?)\n(.*)/s;
	$body =~ s/\\.|'[^']*'|"(?:[^"\\\$]|\\.|\$(\((?:[^()]++|(?1))*\))?)*"/$& =~ tr{\n&;}{ }r/gse;
	my @lists = split /(?<=[^;];)\n(?= {4}(?! |do\b|done\b|else\b|fi\b))/, $body;
	for my $i (0 .. $#lists - 1) {
		next if $lists[$i] !~ /^ {4}(\S.*&&|test_(expect_code|cmp|within) )/m || $lists[$i] =~ /\|\| (return( 1)?|\{[^}]*return 1\s*\});\z/ || $lists[$i + 1] =~ /\A[^&\n]*\$\?/;
		print "$place: ", substr($lists[$i] =~ s/\s+/ /gr, -70), "\n";
	}
}
