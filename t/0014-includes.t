#!/bin/sh
# Every file includes what it uses, of libraries and of the project. Files are compiled several at a time, and so one may do without until another moves.
test_seconds=1800
test_computes=25
test_ci_only=yes
. t/lib/tap.sh

missing() {
	(cd "$1" && perl "$top/t/lib/includes.pl" libshared tools t)
}

test_expect_success 'no file leans on what others include' '
	missing "$top" >found &&
	test_cmp /dev/null found
'

test_expect_success 'a missing header is noticed, and one that comes with an include is not missed' '
	mkdir -p libshared/base tools t &&
	printf "#include <map>\n" >libshared/base/a.hpp &&
	printf "#include \"base/a.hpp\"\nstd::map<int, int> a; std::set<int> b;  // std::list<int>\n" >libshared/base/a.cpp &&
	missing . >found &&
	echo "libshared/base/a.cpp: <set> for std::set" >expected &&
	test_cmp expected found
'

test_expect_success 'so is a missing one of our own, unless something else has that name' '
	mkdir -p libshared/base tools t &&
	printf "struct Lamp {\n  int watts;\n};\nint lamp_count(int shelf);\n" >libshared/base/lamp.hpp &&
	printf "#include \"base/lamp.hpp\"\nLamp shown{lamp_count(3)};\n" >libshared/base/shop.cpp &&
	printf "int stock = lamp_count(3);\n" >libshared/base/stock.cpp &&
	printf "enum class Sort { Lamp, Bulb };\nSort best = Sort::Lamp;\n" >libshared/base/sort.cpp &&
	missing . | grep -v std:: >found &&
	echo "libshared/base/stock.cpp: libshared/base/lamp.hpp for lamp_count" >expected &&
	test_cmp expected found
'

export GLIBC_TUNABLES=glibc.malloc.hugetlb=1 # fewer page faults

# All files would take eight minutes: those that were touched last are where something may be missing.
test_expect_success 'the files that were touched last compile by themselves' '
	git -C "$top" log -n 40 --name-only --format= -- "*.cpp" "*.hpp" | awk "!seen[\$0]++" >touched &&
	(cd "$top" && while read -r file; do [ ! -e "$file" ] || echo "$file"; done <"$trash/touched" | head -n 5) >files && wc -l files &&
	(cd "$top" && xargs -P 2 -I FILE sh -c "g++ \$(cat compile_flags.txt) -Itools/\$(basename \$(dirname FILE)) -w -fsyntax-only FILE" <"$trash/files")
'

test_done
