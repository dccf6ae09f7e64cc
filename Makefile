# ddb: `make` builds bin/ddb-*; `make check` runs every test. See README.md.

PREFIX  ?= /usr/local
DESTDIR ?=
BUILD   ?= build
V       ?= 0

CXX      ?= g++
CXXFLAGS ?= -O2
# g++ warns wrongly of overflows in Asio, of values of std::expected that are not set, and of pointers to the temporaries of a
# conditional expression. Debian's Abseil includes <ciso646>, which has a #warning.
WARNINGS := -Wall -Wextra -Wshadow -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread \
  -Wno-maybe-uninitialized -Wno-cpp $(if $(findstring clang,$(CXX)),,-Wdangling-pointer=1)
# scripts/check sets this to -Werror. The warnings of a newer compiler must not stop a user.
WERROR ?=
# The same objects make programs and a shared library; with these options they are no slower for it.
SHAREABLE := -fPIC -fno-semantic-interposition -fvisibility=hidden
# On arm64, char is unsigned and a * b + c is rounded once. All machines of a cluster must compute the same keys and values.
PORTABLE := -fsigned-char -ffp-contract=off
DROP_UNUSED := -ffunction-sections -Wl,--gc-sections
ALL_CXXFLAGS := -std=c++23 -Ilibshared -DSQLITE_ENABLE_PREUPDATE_HOOK -MMD -MP -pthread $(SHAREABLE) $(PORTABLE) $(DROP_UNUSED) $(WARNINGS) $(WERROR) $(CXXFLAGS)
# -O2, or the -O1 of `scripts/check --ci`. It is empty in a build for debugging or with sanitizers.
OPTIMIZED := $(if $(findstring -fsanitize,$(CXXFLAGS)),,$(filter -O1 -O2,$(CXXFLAGS)))
# Abseil's assertions take half of a B-tree's time. Ours (DDB_ASSERT) stay in every build.
ALL_CXXFLAGS += $(if $(OPTIMIZED),-DNDEBUG)
# The checks of libstdc++ add 6 to 9 percent to the instructions of a scan, so only builds with sanitizers have them.
ALL_CXXFLAGS += $(if $(findstring -fsanitize,$(CXXFLAGS)),-D_GLIBCXX_ASSERTIONS)
# On x86, g++ clears a struct with `rep stos`, which takes longer to start than a few stores take.
GCC_ON_X86 := $(if $(findstring clang,$(CXX)),,$(filter x86_64-%,$(shell $(CXX) -dumpmachine)))
ALL_CXXFLAGS += $(if $(GCC_ON_X86),-mstringop-strategy=libcall)
# With huge pages, the compiler has fewer page faults. Without the second setting, ccache ignores what has a precompiled header.
COMPILE := GLIBC_TUNABLES=glibc.malloc.hugetlb=1 CCACHE_SLOPPINESS=pch_defines,time_macros $(shell command -v ccache) $(CXX)
# By default, g++ spends a tenth of its time collecting garbage.
COMPILE += $(if $(findstring clang,$(CXX)),,-fpch-preprocess --param ggc-min-heapsize=700000)
# Only what compiles needs the compiler: `make html` and `make clean` do not.
GCC_MIN   := 16
GCC_MAJOR := $(if $(findstring clang,$(CXX)),$(GCC_MIN),$(shell $(CXX) -dumpversion 2>/dev/null | cut -d . -f 1))
ifneq ($(shell [ 0$(GCC_MAJOR) -ge $(GCC_MIN) ] || echo older),)
COMPILE = $(error ddb needs GCC $(GCC_MIN) or later, but $(CXX) is $(or $(GCC_MAJOR),missing): install it, and put it first in PATH or name it in CXX)
endif
# Which files are compiled apart from their folder: edited, none or all (scripts/compile-units). The last shows a missing #include.
SINGLY ?= edited
# A tenth more transactions than with the allocator of glibc. Sanitizers bring their own.
ALLOCATOR := -ljemalloc
# These stay shared, so that Debian's updates reach them. So do ICU and the stemmer: see sql/tsearch/on_demand.hpp.
SHARED_LIBS := -lsqlite3 -lssl -lcrypto -lisal
# Only later releases of Abseil have this library.
ABSL_STRING_VIEW := $(if $(filter /%,$(shell $(CXX) -print-file-name=libabsl_string_view.so)),string_view)
SMALL_LIBS  := -llmdb -luring -lboost_context -lpg_query -ledit -ltinfo -lmd -lbsd -lmd -lz -lzstd -lsodium \
  $(addprefix -labsl_,time time_zone civil_time strings strings_internal $(ABSL_STRING_VIEW) int128 throw_delegate base spinlock_wait raw_logging_internal)
LIBS := -Wl,--as-needed $(ALLOCATOR) $(SHARED_LIBS) $(SMALL_LIBS) -lfmt
# Programs contain the others, because loading twenty libraries takes longer than a statement. Sanitizers need the shared libstdc++,
# and other systems than Debian have few static libraries.
STATIC ?= $(if $(findstring -fsanitize,$(CXXFLAGS)),,$(wildcard /etc/debian_version))
ifneq ($(STATIC),)
PROGRAM_LIBS := -Wl,--as-needed,-Bstatic $(ALLOCATOR:=_pic) $(SMALL_LIBS) -Wl,-Bdynamic $(SHARED_LIBS) -static-libstdc++ -static-libgcc
# ICU brings a libstdc++ of its own, which must share no variables with this one.
PROGRAM_LIBS += -Wl,--exclude-libs,libstdc++.a
# That library may come with ten megabytes of debugging information.
PROGRAM_LIBS += $(if $(filter -g%,$(CXXFLAGS)),,-Xlinker --strip-debug)
# See libshared/net/loop.cpp.
PROGRAM_LIBS += -Wl,--wrap=_ZdlPv
else
PROGRAM_LIBS := $(LIBS)
endif
# Libraries beside the programs come before the system's: those of the archive, and the SQLite of `make sqlite`.
PROGRAM_LIBS += -Wl,--enable-new-dtags,-rpath,'$$ORIGIN/../lib/ddb:$$ORIGIN/../build/lib'

ifeq ($(V),0)
Q := @
say = @printf '%-8s %s\n' $(1) $(2);
endif

# The layers, in order: a folder includes only folders before it (t/0002-layers.t). Rooms of a folder, as sql/parse, are linked as one.
CORE_DIRS  := base env codec batch check proto regional raft mvcc replica range oracle txn policy keeper
SHELL_DIRS := wal runs lmdb net client server sql/parse sql/tree sql/bind sql/split sql/rewrite sql/schema_text sql/tsearch sql/regexp sql/row sql/text sql/statistics sql/fragment sql/condition sql/schema sql/constraint sql/numbering sql/change sql/catalog sql/access sql/write sql/read sql/optimize sql/report sql/execute sql/session sql migrate cli gateway hrana shell backup bucket status console sqlite pg/type pg/parse pg/query/tree pg/query/bind pg/query/rewrite pg/query/print pg/query pg/translate pg/define pg/depend pg/catalog pg/function pg/session pg/execute pg/routine pg/definer pg/wire pg/protocol pg jobs move bench

# What each layer's unit tests link: its declared dependencies and nothing else.
needs_base   := base
needs_env    := base env
needs_codec  := base env codec
needs_batch  := $(needs_codec) batch
needs_check  := $(needs_codec) check
needs_proto  := $(needs_codec) proto
needs_regional := $(needs_proto) regional
needs_raft   := $(needs_proto) raft
needs_mvcc   := $(needs_batch) mvcc
needs_replica := $(needs_raft) regional batch mvcc replica
needs_range  := $(needs_replica) range
needs_oracle := $(needs_replica) oracle
needs_txn    := $(needs_proto) txn
needs_policy := $(needs_proto) policy
needs_keeper := $(needs_replica) policy keeper
needs_wal    := $(needs_proto) wal
needs_runs   := $(needs_codec) runs
needs_lmdb   := $(needs_wal) runs lmdb
needs_net    := $(needs_proto) net
needs_client := $(needs_keeper) txn net client
needs_server := $(needs_client) $(needs_range) $(needs_lmdb) oracle server
needs_sql    := $(needs_policy) batch sql
needs_migrate := $(needs_sql) migrate
needs_cli    := $(needs_net) cli
needs_bench  := $(needs_check) bench
needs_gateway := $(needs_client) sql cli gateway
needs_hrana  := $(needs_gateway) hrana
needs_shell  := $(needs_gateway) shell
needs_backup := $(needs_shell) $(needs_range) $(needs_lmdb) oracle server backup
needs_bucket := $(needs_backup) bucket
needs_status := $(needs_backup) status
needs_console := $(needs_status) hrana console
needs_sqlite := $(needs_shell) sqlite
needs_pg     := $(needs_shell) pg
needs_move   := $(needs_shell) pg move

UNITS   := $(shell scripts/compile-units $(BUILD) $(SINGLY))
objects  = $(filter $(patsubst %,$(BUILD)/%.%,$(1)),$(UNITS))
layers   = $(call objects,$(addprefix libshared/,$(sort $(foreach layer,$(1),$(firstword $(subst /, ,$(layer)))))))

# Programs of another build stand beside its objects, with the scripts that start them.
BIN        := $(if $(filter build,$(BUILD)),bin,$(BUILD)/bin)
TOOLS      := $(patsubst tools/%/main.cpp,%,$(wildcard tools/*/main.cpp))
FUZZERS    := $(addprefix $(BUILD)/fuzz-,$(filter-out main,$(patsubst t/fuzz/%.cpp,%,$(wildcard t/fuzz/*.cpp))))
UNIT_DIRS  := $(sort $(patsubst t/unit/%/,%,$(dir $(wildcard t/unit/*/*.cpp))))
BINS       := $(addprefix $(BIN)/,$(TOOLS)) $(if $(filter build,$(BUILD)),,$(addprefix $(BIN)/,$(notdir $(wildcard scripts/ddb-*))))

.PHONY: all demo tuned tests check quick lint sim fuzz san install uninstall clean rewrite sqlite newer html dist FORCE
.SECONDARY:

all: $(BINS)

# What scripts/demo runs.
DEMO_TOOLS := ddb-route ddb-node ddb-oracle ddb-split ddb-status ddb-console
demo: $(addprefix $(BIN)/,$(DEMO_TOOLS))

CHECKERS := $(addprefix $(BUILD)/unit-,$(UNIT_DIRS)) $(BUILD)/sim $(BUILD)/sim-sql $(FUZZERS)

# Forty programs: gold links them in half of the time.
$(CHECKERS) build/newer/unit-sql build/newer/unit-pg: LIBS += $(if $(shell command -v ld.gold 2>/dev/null),-fuse-ld=gold)

tests: all $(CHECKERS)

check: tests
	$(Q)scripts/run-tests

quick:
	$(Q)scripts/quick

# All that is new since the first release; t/0012-lint.t by itself looks at what has changed since the commit that it names.
lint:
	$(Q)DDB_LINT=all prove --verbose t/0012-lint.t

# What is in an included file looks to gcc as if it were in a header.
$(BUILD)/%.o: $(BUILD)/%.cpp
	$(call say,CXX,$<) $(COMPILE) $(ALL_CXXFLAGS) $(use_precompiled) -Wno-subobject-linkage -I. -c -o $@ $<

$(BUILD)/%.o: %.cpp
	@mkdir -p $(@D)
	$(call say,CXX,$<) $(COMPILE) $(ALL_CXXFLAGS) $(use_precompiled) -c -o $@ $<

# Each header of scripts/precompiled saves a unit up to 15 seconds. Unit tests have other options, and so their own copies.
use_precompiled = $(patsubst %.gch,-include %,$(filter %.gch,$^))
define precompile
@mkdir -p $(@D) && printf '#include <%s>\n' $< $(1) >$(basename $@)
$(call say,CXX,$(basename $@)) $(COMPILE) $(ALL_CXXFLAGS) -I. -c -o $@ $(basename $@)
endef
$(BUILD)/precompiled/%.hpp.gch: scripts/precompiled/%.hpp
	$(precompile)
$(BUILD)/t/unit/%.hpp.gch: scripts/precompiled/%.hpp
	$(call precompile,doctest/doctest.h)

ifneq ($(SINGLY),all)
uses_base    := env codec batch check regional raft mvcc wal runs cli bench
uses_cluster := proto replica range oracle txn keeper net client server
uses_gateway := gateway hrana shell backup bucket status console sqlite jobs
$(call layers,$(uses_base)): $(BUILD)/precompiled/base.hpp.gch
$(call layers,$(uses_cluster) policy lmdb) $(call objects,t/sim): $(BUILD)/precompiled/cluster.hpp.gch
$(patsubst %.cpp,$(BUILD)/%.o,$(wildcard t/fuzz/*.cpp)): $(BUILD)/precompiled/cluster.hpp.gch
$(call layers,sql migrate move): $(BUILD)/precompiled/sql.hpp.gch
$(call layers,pg): $(BUILD)/precompiled/pg.hpp.gch
$(call layers,$(uses_gateway)) $(call objects,t/sim-sql $(TOOLS:%=tools/%)): $(BUILD)/precompiled/gateway.hpp.gch
$(call objects,$(uses_base:%=t/unit/%)): $(BUILD)/t/unit/base.hpp.gch
$(call objects,$(uses_cluster:%=t/unit/%)): $(BUILD)/t/unit/cluster.hpp.gch
$(call objects,$(addprefix t/unit/,$(uses_gateway) sql migrate pg move)): $(BUILD)/t/unit/gateway.hpp.gch
endif

# No statement runs in these programs, and -Og compiles in two thirds of the time. It must reach no server: of the copies of an inline
# function, the linker keeps the first, however slow it is. Without two options that -O2 implies, g++ ignores the precompiled header.
$(call objects,libshared/console tools/ddb-console tools/ddb-status): private ALL_CXXFLAGS += \
  $(if $(OPTIMIZED),-Og) $(if $(filter -O2,$(OPTIMIZED)),$(if $(GCC_ON_X86),-munroll-only-small-loops -mvzeroupper))

# A statement by key passes through these, in hundreds of short calls that move a string or copy a shared pointer.
# To inline them saves a twentieth of its instructions.
MORE_INLINING := early-inlining-insns=14 max-inline-insns-single=200 max-inline-insns-auto=40 inline-unit-growth=100
ON_EACH_STATEMENT := codec proto net client txn pg.top pg.wire pg.protocol pg.session pg.execute \
  pg.query-print sql.top sql.parse sql.tree sql.catalog sql.write sql.execute sql.session
$(call objects,$(addprefix libshared/,$(ON_EACH_STATEMENT))): private ALL_CXXFLAGS += \
  $(if $(findstring clang,$(CXX))$(filter -O1,$(CXXFLAGS)),,$(addprefix --param=,$(MORE_INLINING)))

# At -O2, g++ vectorizes only loops that need no test at run time.
$(call objects,libshared/batch): private ALL_CXXFLAGS += -ftree-vectorize

$(BUILD)/libddbcore.a: $(call layers,$(CORE_DIRS))
	$(Q)rm -f $@ && $(AR) rcs $@ $^

# The demo need not wait for these layers, so they have an archive of their own.
EXTRA_DIRS := migrate bucket sqlite move bench
$(BUILD)/libddb.a: $(call layers,$(filter-out $(EXTRA_DIRS),$(SHELL_DIRS)))
	$(Q)rm -f $@ && $(AR) rcs $@ $^

$(BUILD)/libddbextra.a: $(call layers,$(EXTRA_DIRS))
	$(Q)rm -f $@ && $(AR) rcs $@ $^

# For --version. The file changes only when the commit does.
$(BUILD)/commit.cpp: FORCE
	$(Q)echo "extern \"C\" const char* ddb_commit() { return \"$$(git --git-dir=.git describe --always --dirty --exclude='*' 2>/dev/null || echo unknown)\"; }" >$@.new
	$(Q)if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi

EXTRA := $(BUILD)/libddbextra.a
IN_PROGRAMS := $(call objects,tools/fmt) $(BUILD)/commit.o $(BUILD)/libddb.a $(BUILD)/libddbcore.a

define tool_rule
$(BIN)/$(1): $$(call objects,tools/$(1)) $(if $(filter $(1),$(DEMO_TOOLS)),,$$(EXTRA)) $$(IN_PROGRAMS)
	@mkdir -p $$(@D)
	$$(call say,LINK,$$@) $$(CXX) $$(ALL_CXXFLAGS) -o $$@ $$(filter-out %.ld,$$^) $$(addprefix -T ,$$(filter %.ld,$$^)) $$(PROGRAM_LIBS)
endef
$(foreach tool,$(TOOLS),$(eval $(call tool_rule,$(tool))))

# A statement runs through a thousand functions. Side by side, they need few entries of the processor's TLB, which saves a tenth of its time.
SERVERS := ddb-route ddb-node ddb-oracle
ifneq ($(STATIC),)
$(addprefix $(BIN)/,$(SERVERS)): $(BUILD)/hot-functions.ld
endif
$(BUILD)/hot-functions.ld: scripts/hot-functions.txt
	$(Q)awk 'BEGIN { print "SECTIONS { .text.hot : {" } /^_Z/ { print "*(.text." $$0 "*)" } END { print "} } INSERT BEFORE .text;" }' $< >$@

# The servers with their code laid out by a profile (scripts/tune). When one is linked again, it is plain until the next `make tuned`.
tuned: all $(BUILD)/tune/done

$(BUILD)/tune/ddb-%: $(BIN)/ddb-%
	@mkdir -p $(@D)
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -Wl,--emit-relocs -o $@ $(call objects,tools/$(@F)) $(IN_PROGRAMS) $(PROGRAM_LIBS)

$(BUILD)/tune/done: $(addprefix $(BUILD)/tune/,$(SERVERS)) scripts/tune | all
	$(call say,TUNE,'$(SERVERS)') scripts/tune $(@D) $(BIN) && touch $(addprefix $(@D)/,$(SERVERS)) $@

# The client with which ddb and PostgreSQL are measured alike.
$(BIN)/ddb-bench: PROGRAM_LIBS += -lpq

$(BIN)/ddb-move: PROGRAM_LIBS += -lpq
$(BUILD)/unit-move $(BUILD)/fuzz-pgoutput: LIBS += -lpq

# libcurl brings thirty libraries, which no other program should have to load.
BUCKET_LIBS := -lcurl -lexpat
$(BIN)/ddb-backup: PROGRAM_LIBS += $(BUCKET_LIBS)
$(BUILD)/unit-bucket $(BUILD)/fuzz-bucket: LIBS += $(BUCKET_LIBS)

# What `ddb-sqlite run` preloads into programs, and what they link as libddb-sqlite. They keep their own allocator.
LIBRARIES := $(BUILD)/lib/ddb-sqlite.so $(BUILD)/lib/ddb-sqlite-engine.so
all: $(LIBRARIES)

$(BUILD)/lib/ddb-sqlite.so: $(call objects,tools/sqlite-preload)
	@mkdir -p $(@D)
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -shared -nodefaultlibs -Wl,-soname,libddb-sqlite.so.0 -o $@ $^ -lc

# The engine contains its libraries: a program may load other versions under the same names, as Python does with OpenSSL, or export
# other functions under the same names, as PHP does with Boost.Context. Debian has no archives of ISA-L and libpg_query that fit.
ifneq ($(STATIC),)
ENGINE_LIBS := -Wl,--as-needed,-Bstatic -lssl -lcrypto $(filter-out -lpg_query,$(SMALL_LIBS)) -Wl,-Bdynamic -lsqlite3 -lisal -lpg_query -static-libstdc++
else
ENGINE_LIBS := $(subst -lboost_context,-l:libboost_context.a,$(filter-out $(ALLOCATOR),$(LIBS)))
endif
$(BUILD)/lib/ddb-sqlite-engine.so: $(call objects,tools/sqlite-engine tools/fmt) $(call layers,$(needs_sqlite) pg) tools/sqlite-engine/exports
	@mkdir -p $(@D)
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -shared -Wl,--version-script=$(lastword $^) -o $@ $(filter-out %/exports,$^) $(ENGINE_LIBS)

# What `ddb-up -F` preloads into servers, for the disk and clock faults of ddb-chaos.
all: $(BUILD)/lib/ddb-faults.so
$(BUILD)/lib/ddb-faults.so: $(call objects,tools/faults-preload)
	@mkdir -p $(@D)
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -shared -nodefaultlibs -o $@ $^ -lc
$(call objects,tools/faults-preload): private ALL_CXXFLAGS += -fno-exceptions

# A current SQLite in place of the system's, for the programs and for `make install`. Nothing is compiled again.
PINNED_SQLITE := build/sqlite/lib/libsqlite3.so.0
$(PINNED_SQLITE): scripts/fetch-sqlite
	$(call say,FETCH,$@) scripts/fetch-sqlite build/sqlite

sqlite: all $(PINNED_SQLITE)
	$(Q)install -m 644 $(PINNED_SQLITE) build/lib

NEWER_GRAMMAR := build/grammar/lib/libpg_query.a
$(NEWER_GRAMMAR): scripts/fetch-trixie
	$(call say,FETCH,$@) scripts/fetch-trixie libpg-query-dev $@

# Debian 13's shared library needs that system's glibc, but its static one does not.
build/trixie-sqlite/lib/libsqlite3.so.0: scripts/fetch-trixie
	$(call say,FETCH,$@) scripts/fetch-trixie libsqlite3-dev $(@D)/libsqlite3.a
	$(Q)$(CXX) -shared -o $@ -Wl,-soname,$(@F),-Bsymbolic,--whole-archive $(@D)/libsqlite3.a -Wl,--no-whole-archive -lm

# The gateway and the unit tests of SQL, linked again with that SQLite and that grammar as far as they have been fetched. Tests take them
# with BUILD=build/newer.
NEWER := $(addprefix build/newer/,bin/ddb-route unit-sql unit-pg)
newer: all $(NEWER)
	$(Q)for program in bin/ddb-* scripts/ddb-*; do [ -e build/newer/bin/$${program#*/} ] || ln -s ../../../$$program build/newer/bin; done

build/newer/bin/ddb-route: $(call objects,tools/ddb-route) $(IN_PROGRAMS)
build/newer/unit-sql: $(call layers,$(needs_sql)) $(call objects,t/unit t/unit/sql)
build/newer/unit-pg: $(call layers,$(needs_pg)) $(call objects,t/unit t/unit/pg)
$(NEWER): $(wildcard $(NEWER_GRAMMAR))
	@mkdir -p $(@D)
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -o $@ $(filter-out $(NEWER_GRAMMAR),$^) -Wl,-rpath,$(CURDIR)/$(dir $(PINNED_SQLITE)) \
	  $(patsubst -lpg_query,$(or $(filter $(NEWER_GRAMMAR),$^),-lpg_query),$(if $(filter %/ddb-route,$@),$(PROGRAM_LIBS),$(LIBS)))

$(BUILD)/bin/ddb-%: scripts/ddb-%
	@mkdir -p $(@D)
	@ln -sf $(CURDIR)/$< $@

# Unit tests of one layer: build/unit-raft and so on. t/unit/DIR/ mirrors libshared/DIR/.
define unit_rule
$$(BUILD)/unit-$(1): $$(call layers,$$(needs_$(1))) $$(call objects,t/unit t/unit/$(1))
	$$(call say,LINK,$$@) $$(CXX) $$(ALL_CXXFLAGS) -o $$@ $$^ $$(LIBS)
endef
$(foreach dir,$(UNIT_DIRS),$(eval $(call unit_rule,$(dir))))
$(BUILD)/t/%.o: private ALL_CXXFLAGS += -It
# The tests themselves need no speed: half of the time of compiling them.
$(BUILD)/t/unit%.o $(BUILD)/t/unit/%.gch: private ALL_CXXFLAGS += -O0 -DDOCTEST_CONFIG_SUPER_FAST_ASSERTS -Wno-shadow
# But these spend most of their time in their own models.
$(call objects,t/unit/policy t/unit/lmdb): ALL_CXXFLAGS += $(if $(OPTIMIZED),-O1)

# The simulator: whole clusters of cores from one seed.
$(BUILD)/sim: $(call objects,t/sim) $(BUILD)/libddbcore.a
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -o $@ $^ $(LIBS)

# One program per decoder: with t/fuzz/main.cpp for a driver, or, by clang, libFuzzer instead of it.
$(BUILD)/fuzz-%: $(BUILD)/t/fuzz/%.o $(BUILD)/t/fuzz/main.o $(EXTRA) $(BUILD)/libddb.a $(BUILD)/libddbcore.a
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -o $@ $^ $(LIBS)

# The same with SQL gateways.
$(BUILD)/sim-sql: $(call objects,t/sim t/sim-sql) $(EXTRA) $(BUILD)/libddb.a $(BUILD)/libddbcore.a
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -o $@ $^ $(LIBS)

sim: $(BUILD)/sim
	$(Q)$(BUILD)/sim --seeds 1000

# Recorded interaction scripts: rewrite what was recorded, then review the diff.
rewrite: $(BUILD)/unit-raft
	$(Q)DDB_REWRITE=1 $(BUILD)/unit-raft

# Each in a tree of its own, so that none is built anew for another.
debug:
	$(Q)$(MAKE) BUILD=build-debug CXXFLAGS="-O0 -g3 -D_GLIBCXX_ASSERTIONS -rdynamic" tests

# With AddressSanitizer and UndefinedBehaviorSanitizer: unit tests, the simulator, and programs under a part of the tests.
# UBSan's pointer checks add half to the build time. Without them, misaligned accesses and bad casts go unseen: SAN_OMIT= adds them.
SAN_OPTIMIZE ?= -Og
SAN_OMIT     ?= -fno-sanitize=null,alignment,vptr,pointer-overflow,object-size
SAN := BUILD=build-san ALLOCATOR= CXXFLAGS="$(SAN_OPTIMIZE) -g1 -fsanitize=address,undefined $(SAN_OMIT) -fno-sanitize-recover=all"
SAN_SEEDS  ?= 20
SAN_TESTS  ?= $(wildcard $(patsubst %,t/%-*.t,1006 1015 5000 5005 5007 5020 5030 5031 5032 5034 6025 7003 7004 7005 7101 8003))
FUZZ_COUNT ?= 1000000

san:
	$(Q)$(MAKE) --keep-going $(SAN) run-checkers run-programs

# With ThreadSanitizer: what has threads. Not the state, whose tests damage its pages.
TSAN := BUILD=build-tsan ALLOCATOR= CXXFLAGS="-O1 -g1 -fsanitize=thread -Wno-error=tsan -DBOOST_ASIO_DISABLE_FENCED_BLOCK"
tsan:
	$(Q)$(MAKE) --keep-going $(TSAN) run-threads

fuzz:
	$(Q)$(MAKE) --keep-going $(SAN) run-fuzzers

.PHONY: debug tsan run-checkers run-programs run-threads run-fuzzers
run-checkers: $(addprefix run-unit-,$(UNIT_DIRS)) run-sim run-sim-sql
run-threads: run-unit-wal run-unit-net
run-fuzzers: $(FUZZERS:$(BUILD)/%=run-%)

run-unit-%: $(BUILD)/unit-% FORCE
	$(call say,RUN,$<) $<

run-sim run-sim-sql: run-%: $(BUILD)/% FORCE
	$(call say,RUN,$<) $< --seeds $(SAN_SEEDS)

run-fuzz-%: $(BUILD)/fuzz-% FORCE
	$(call say,RUN,$<) $< --count $(FUZZ_COUNT)

run-programs: all
	$(Q)BUILD=$(BUILD) DDB_TEST_SANITIZED=1 DDB_TEST_JOBS=3 scripts/run-tests $(SAN_TESTS)

bindir         := $(DESTDIR)$(PREFIX)/bin
libdir         := $(DESTDIR)$(PREFIX)/lib/ddb
pkgconfigdir   := $(DESTDIR)$(PREFIX)/lib/pkgconfig
mandir         := $(DESTDIR)$(PREFIX)/share/man
datadir        := $(DESTDIR)$(PREFIX)/share/ddb
completionsdir := $(DESTDIR)$(PREFIX)/share/bash-completion/completions
COMMANDS       := $(TOOLS) $(notdir $(wildcard scripts/ddb-*))

# bash-completion looks for a file with the command's name. GNU strip would break a tuned program.
install: all $(filter tuned sqlite,$(MAKECMDGOALS))
	install -d $(bindir) $(libdir)/link $(pkgconfigdir) $(mandir)/man1 $(mandir)/man5 $(mandir)/man7 $(completionsdir)
	set -e; for tool in $(addprefix bin/,$(TOOLS)); do \
	  install $$(readelf -SW $$tool | grep -q bolt_info || echo -s) -m 755 $$tool $(bindir); done
	install -m 755 scripts/ddb-* $(bindir)
	install -s -m 644 build/lib/*.so* $(libdir)
	ln -sf ddb/ddb-sqlite.so $(dir $(libdir))libddb-sqlite.so.0
	ln -sf libddb-sqlite.so.0 $(dir $(libdir))libddb-sqlite.so
	ln -sf ../ddb-sqlite.so $(libdir)/link/libddb-sqlite.so.0
	install -m 644 tools/sqlite-preload/libsqlite3.ld $(libdir)/link/libsqlite3.so
	sed 's|@PREFIX@|$(PREFIX)|; s|@VERSION@|$(VERSION)|' tools/sqlite-preload/ddb-sqlite.pc | install -m 644 /dev/stdin $(pkgconfigdir)/ddb-sqlite.pc
	for s in 1 5 7; do install -m 644 man/*.$$s $(mandir)/man$$s; done
	install -D -m 644 -t $(datadir)/monitoring scripts/monitoring/*
	install -D -m 644 -t $(datadir)/setup scripts/setup.d/*
	install -D -m 644 -t $(datadir)/units scripts/debian/units/*
	install -m 644 scripts/completion.bash $(completionsdir)/ddb
	for command in $(COMMANDS); do ln -sf ddb $(completionsdir)/$$command; done

# The manual for a browser: build/html/index.html.
html:
	$(call say,HTML,$(BUILD)/html/index.html) rm -rf $(BUILD)/html && scripts/render-manual $(BUILD)/html

# In the archive, each of these groups is one file (tools/multi-call). The second loads libcurl and libpq, which takes time.
MULTI_CALL := changes console dump migrate split sqlite status
MULTI_CALL_REMOTE := backup bench move
$(BUILD)/tools/ddb-%.renamed: $(BUILD)/tools/ddb-%.o
	$(Q)objcopy --redefine-sym main=$(firstword $(subst ., ,$*))_main $< $@

multi_call_of = $(patsubst %.o,%.renamed,$(call objects,$(1:%=tools/ddb-%))) $(call objects,tools/multi-call) $(EXTRA) $(IN_PROGRAMS)
$(BUILD)/multi-call: $(call multi_call_of,$(MULTI_CALL))
$(BUILD)/multi-call-remote: $(call multi_call_of,$(MULTI_CALL_REMOTE))
$(BUILD)/multi-call-remote: PROGRAM_LIBS += $(BUCKET_LIBS) -lpq
$(BUILD)/multi-call $(BUILD)/multi-call-remote:
	$(call say,LINK,$@) $(CXX) $(ALL_CXXFLAGS) -o $@ $^ $(PROGRAM_LIBS) -Wl,--strip-all

# One relocatable archive, in build/, with the libraries that the programs load. The servers keep their symbols.
VERSION := $(shell sed -n 's/.*program_version = "\(.*\)";/\1/p' libshared/proto/version.hpp)
ARCHIVE := $(BUILD)/ddb-$(VERSION)-linux-$(shell uname -m).tar.gz
STAGED  := $(BUILD)/dist/ddb-$(VERSION)
dist: $(PINNED_SQLITE) tuned build/multi-call build/multi-call-remote
	$(Q)rm -rf $(STAGED)
	$(Q)$(MAKE) --silent -o all install DESTDIR= PREFIX=$(STAGED)
	$(Q)install $(SERVERS:%=bin/%) $(STAGED)/bin
	$(Q)install -m 644 $(PINNED_SQLITE) $(STAGED)/lib/ddb
	$(Q)set -e; cp build/multi-call $(BUILD)/dist; for tool in $(MULTI_CALL); do ln -f $(BUILD)/dist/multi-call $(STAGED)/bin/ddb-$$tool; done
	$(Q)set -e; cp build/multi-call-remote $(BUILD)/dist; for tool in $(MULTI_CALL_REMOTE); do \
	  ln -f $(BUILD)/dist/multi-call-remote $(STAGED)/bin/ddb-$$tool; done
	$(call say,DIST,$(ARCHIVE)) CXX='$(CXX)' scripts/dist $(STAGED) $(ARCHIVE) && rm -r $(BUILD)/dist

# Packages for the Debian release of this machine, in build/: ddb has the programs, ddb-server what a machine needs to serve.
.PHONY: deb
deb: all $(filter tuned sqlite,$(MAKECMDGOALS))
	rm -rf $(BUILD)/deb && mkdir -p $(BUILD)/deb/ddb && cp -r scripts/debian $(BUILD)/deb/ddb
	cd $(BUILD)/deb/ddb && printf 'ddb (%s) stable; urgency=low\n\n  * See the history of its source.\n\n -- ddb <root@localhost>  %s\n' \
	  $(VERSION) "$$(date -R)" >debian/changelog && SOURCE=$(CURDIR) dpkg-buildpackage --build=binary --no-sign
	mv $(BUILD)/deb/*.deb $(BUILD) && rm -r $(BUILD)/deb

uninstall:
	rm -rf $(libdir) $(datadir)
	rm -f $(dir $(libdir))libddb-sqlite.so $(dir $(libdir))libddb-sqlite.so.0 $(pkgconfigdir)/ddb-sqlite.pc
	rm -f $(addprefix $(bindir)/,$(COMMANDS)) $(addprefix $(completionsdir)/,ddb $(COMMANDS))
	for s in 1 5 7; do for page in man/*.$$s; do rm -f $(mandir)/man$$s/$${page#man/}; done; done

clean:
	rm -rf build build-* $(addprefix bin/,$(TOOLS))

-include $(shell find $(BUILD) -name '*.d' -type f 2>/dev/null)
