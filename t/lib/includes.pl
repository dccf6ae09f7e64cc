#!/usr/bin/perl
# includes.pl DIR...: headers that C++ files use and neither they nor what they include asks for, a line each: "FILE: <HEADER> for USE"
# of the library, "FILE: HEADER or HEADER for NAME" of the project. Files are compiled a dozen at a time, so a compiler finds what another
# file has included. This one goes by names alone: what a name means beside a declaration of the same name it does not know.
use strict;
use warnings;
use File::Find;

# What one header alone provides, by the standard; what nearly every header brings along is left out.
my %uses = (
	algorithm => qr/std::(?:ranges::)?(?:sort|stable_sort|find|find_if|any_of|all_of|none_of|reverse|lower_bound|upper_bound|count_if|equal|is_sorted|min_element|max_element|clamp)\b/,
	array => qr/std::array\b/,
	atomic => qr/std::atomic\b/,
	bit => qr/std::(?:bit_cast|countl_zero|countr_zero|popcount|bit_width)\b/,
	charconv => qr/std::(?:from_chars|to_chars)\b/,
	chrono => qr/std::chrono\b/,
	cmath => qr/std::(?:floor|isnan|isfinite|signbit|pow|trunc)\b/,
	deque => qr/std::deque\b/,
	fstream => qr/std::[io]?fstream\b/,
	functional => qr/std::(?:function|move_only_function)\b/,
	list => qr/std::list\b/,
	map => qr/std::(?:multi)?map\b/,
	memory => qr/std::(?:unique_ptr|shared_ptr|weak_ptr|make_unique|make_shared)\b/,
	mutex => qr/std::(?:mutex|lock_guard|unique_lock)\b/,
	numeric => qr/std::(?:accumulate|iota|gcd)\b/,
	optional => qr/std::(?:optional|nullopt)\b/,
	random => qr/std::mt19937/,
	set => qr/std::(?:multi)?set\b/,
	span => qr/std::span\b/,
	sstream => qr/std::[io]?stringstream\b/,
	thread => qr/std::thread\b/,
	variant => qr/std::(?:variant|visit|holds_alternative|get_if|monostate)\b/,
	vector => qr/std::vector\b/,
	'doctest/doctest.h' => qr/\b(?:TEST_CASE|SUBCASE|REQUIRE|CHECK|FAIL|CAPTURE|INFO)(?:_\w+)?\(/,
);

my (%text, %library, %project);
find({no_chdir => 1, wanted => sub {
	return unless /[.][ch]pp$/;
	open my $file, '<', $_ or die "$_: $!\n";
	local $/;
	($text{$_} = <$file>) =~ s{//.*}{}g;
}}, @ARGV);
for my $file (keys %text) {
	$library{$file} = [$text{$file} =~ /^ *# *include <([^>]+)>/mg];
	my ($folder) = $file =~ m{(.*)/};
	for my $name ($text{$file} =~ /^ *# *include "([^"]+)"/mg) {
		my ($found) = grep { exists $text{$_} } map { "$_/$name" } $folder, @ARGV;
		push @{$project{$file}}, $found if defined $found;
	}
}

my (%seen, %has);  # by file: what it includes, directly or not
for my $file (keys %text) {
	my @left = $file;
	while (defined(my $next = pop @left)) {
		next if $seen{$file}{$next}++;
		$has{$file}{$_} = 1 for @{$library{$next}};
		push @left, @{$project{$next} // []};
	}
}

# The project's own names, and where something of that name is declared: what begins its line is seen by whoever includes the file; the
# rest, members and variables, may be what a use means as well, so it counts for those who see it.
my $no_type = qr/(?:return|co_return|else|case|throw|new|delete|goto|using|not)\b/;
my $type = qr/(?!$no_type)[\w:<>,*&\[\]]+(?: [\w:<>,*&\[\]]+)* [*&]*/;
my $foreign = qr/^(?:close|time|write|History)$/;
my (%given, %declared);
for my $file (keys %text) {
	my @outer = $text{$file} =~ /^ *# *define (\w+)/mg;
	$text{$file} =~ s/^ *#.*//mg;
	$text{$file} =~ s/R"(\w*)\(.*?\)\1"/""/sg;
	$text{$file} =~ s/"(?:[^"\\\n]|\\.)*"/""/g;
	my $code = $text{$file};
	push @outer, $code =~ /^(?:class|struct|union|enum(?: class)?|concept) (\w+)(?! *;)\b/mg, $code =~ /^using (\w+) =/mg,
		$code =~ /^(?:inline |static )*(?:constexpr|const) [^=({\n]*?\b(\w+)(?: =|[{(])/mg, $code =~ /^$type(\w+)\(/mg;
	my @inner = ((map { /\w+/g } $code =~ /\benum [^{;]*\{([^}]*)\}/g),
		$code =~ /\b(?:enum class|class|struct|enum|using|typename)(?:[.]{3})? (\w+)/g, $code =~ /\(\*(\w+)\)/g,
		$code =~ /(?:[\w>*]|(?<!&)&)(?<!return)(?<!\bcase) [*&]?(\w+)(?=[,)>({;\]]|\[\] =| [=:]\s)/g, $code =~ /[\[,] ?[*&]?(\w+)(?=[,\]]| = )/g);
	$given{$_} = 1 for $file =~ /[.]hpp$/ ? @outer : ();
	$declared{$_}{$file} = 1 for @outer, @inner;
}

for my $file (sort keys %text) {
	for my $header (sort keys %uses) {
		print "$file: <$header> for $&\n" if !$has{$file}{$header} && $text{$file} =~ $uses{$header};
	}
	my %told;
	(my $own = $text{$file}) =~ s/\b(?:std|fmt|boost|asio|msgpack|doctest|CLI)(?:::\w+)+//g;
	$own =~ s/\b([A-Z]\w*)(?:::\w+)+/$1/g;
	for my $name ($own =~ /(?<![.\w])(?<!->)((?:[A-Z]|\w+_|[a-z]\w*(?=[(]))\w*)\b(?!::[a-z])/g) {
		next if !$given{$name} || $name =~ $foreign || $told{$name}++;
		next if grep { $seen{$file}{$_} } keys %{$declared{$name}};
		print "$file: ", join(' or ', sort grep { /hpp$/ } keys %{$declared{$name}}), " for $name\n";
	}
}
