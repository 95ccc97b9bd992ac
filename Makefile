# The one definition of how this tree is built and tested: .ci/run calls these
# targets. Everything that is built lands in .build/ and conformance/target/.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := build

# Each has a go.mod of its own, so that what only tests and tools need stays out
# of the product's requirements.
modules := . tools conformance bench

FUZZTIME ?= 5000x
PREFIX ?= $(if $(filter 0,$(shell id -u)),/usr/local,$(HOME)/.local)
dest = $(DESTDIR)$(PREFIX)

# The tag of this commit, or else its time and hash.
VERSION ?= $(patsubst v%,%,$(shell git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null || \
	TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format=0.0.0-%cd.g%h))

staticcheck := .build/staticcheck

buildflags ?= -trimpath -ldflags=-s

.PHONY: build
build: ## the binaries: .build/kafsck and .build/kafsck-restore
	CGO_ENABLED=0 go build -buildvcs=auto $(buildflags) -o .build/ . ./cmd/kafsck-restore

.PHONY: manual
manual: build ## man pages and shell completions, in .build/share
	packaging/manual.sh .build/kafsck .build/share

.PHONY: notices
notices: ## the licence notices of the dependencies, in .build/share
	mkdir -p .build/share
	packaging/notices.sh >.build/share/THIRD-PARTY-NOTICES

.PHONY: install
install: manual ## binaries, man pages, completions and the manual, below PREFIX
	mkdir -p "$(dest)"/{bin,share/{man/man1,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}}
	install -m 755 .build/kafsck .build/kafsck-restore "$(dest)/bin"
	install -m 644 .build/share/man/* "$(dest)/share/man/man1"
	install -m 644 .build/share/completions/kafsck.bash "$(dest)/share/bash-completion/completions/kafsck"
	install -m 644 .build/share/completions/_kafsck "$(dest)/share/zsh/site-functions"
	install -m 644 .build/share/completions/kafsck.fish "$(dest)/share/fish/vendor_completions.d"
	mkdir -p "$(dest)/share/doc/kafsck"
	tar -cf - README.md docs deploy conformance/java/PutBack.java | tar -xf - --no-same-owner -C "$(dest)/share/doc/kafsck"
	@[[ :$$PATH: == *":$(PREFIX)/bin:"* ]] || echo "Installed. Add $(PREFIX)/bin to your PATH."

.PHONY: uninstall
uninstall:
	rm -f "$(dest)"/bin/kafsck{,-restore} "$(dest)"/share/man/man1/kafsck{,-*}.1.gz \
		"$(dest)"/share/{bash-completion/completions/kafsck,zsh/site-functions/_kafsck,fish/vendor_completions.d/kafsck.fish}
	rm -rf "$(dest)/share/doc/kafsck"

.PHONY: release
release: ## archives, packages and checksums, in .build/dist (needs GoReleaser 2)
	VERSION=$(VERSION) goreleaser release --snapshot --clean

.PHONY: docs
docs: .build/jsonref ## regenerate the reference pages and the output that the manual shows
	.build/jsonref
	go test ./incident/check ./records/query -run 'Document$$|^TestFaults$$|^TestReference$$' -update
	go test ./cli -run '^TestDocs' -update
	go test ./cmd/kafsck-restore/command -run '^TestDocs' -update

.PHONY: screens
screens: build .build/venv/installed ## regenerate the browser's picture and captures (needs tmux)
	.build/venv/bin/python tools/screenshot.py .build/kafsck docs/browser.svg
	conformance/screens.sh

.PHONY: schema
schema: .build/jsonref ## the JSON reference and schema match the code
	.build/jsonref -check

.build/jsonref: $(wildcard tools/jsonref/*.go) tools/go.mod
	go -C tools build -o ../$@ ./jsonref

.build/checks: $(wildcard tools/checks/*.go) tools/go.mod
	go -C tools build -o ../$@ ./checks

# The scripts in conformance/live have no annotations and are not checked.
python = $(filter-out $(addprefix conformance/live/,forks.py parquet.py putback.py),$(wildcard conformance/*/*.py conformance/lab/*/*.py bench/*/*.py deploy/*/*.py tools/*.py))

.PHONY: python
python: .build/venv/installed ## ruff and mypy
	.build/venv/bin/ruff check $(python)
	.build/venv/bin/mypy --strict --cache-dir .build/mypy $(python)

.build/venv/installed: tools/requirements.txt
	python3 -m venv .build/venv
	.build/venv/bin/pip install -q -r $<
	touch $@

.PHONY: fmt
fmt: ## gofmt has nothing to say
	@files=$$(gofmt -l .); if [[ -n $$files ]]; then echo "gofmt -w is needed:"; echo "$$files"; exit 1; fi

.PHONY: tidy
tidy: ## go.mod and go.sum of every module are as go mod tidy leaves them
	@for m in $(modules); do echo "tidy $$m"; go -C $$m mod tidy -diff; done

# With the tag, so that the tests that start brokers keep compiling.
.PHONY: vet
vet:
	@for m in $(modules); do echo "vet $$m"; go -C $$m vet -tags broker ./...; done

.PHONY: staticcheck
staticcheck: $(staticcheck)
	@for m in $(modules); do echo "staticcheck $$m"; (cd $$m && $(abspath $(staticcheck)) -tags broker ./...); done

$(staticcheck): tools/go.mod tools/go.sum
	go -C tools build -o ../$@ honnef.co/go/tools/cmd/staticcheck

# The imports do not show this, because Parquet's brotli imports net/http for a function that the linker drops.
.PHONY: offline
offline: ## the binary of kafsck has no HTTP server and no HTTP client
	CGO_ENABLED=0 go build -trimpath -ldflags=-w -o .build/kafsck-with-symbols .
	go tool nm .build/kafsck-with-symbols >.build/symbols
	grep -q ' main\.main$$' .build/symbols
	! grep -E ' (net\.Listen|net/http\.\(\*(Server|conn|Client)\)\.(Serve|serve|do))$$' .build/symbols

.PHONY: workflow
workflow: ## actionlint accepts the GitHub workflows
	go -C tools tool actionlint $(abspath $(wildcard .github/workflows/*.yml))

.PHONY: lint
lint: fmt tidy vet staticcheck python workflow schema

.PHONY: layout
layout: ## imports, writers and package comments are as the table in internal/archtest says
	go test ./internal/archtest

.PHONY: test
test:
	go test -timeout 1h ./...

# The packages that start goroutines or share memory between them: the detector can find
# nothing in the others. -short: less of what the test target does in full, where that is
# long.
RACED ?= $$(grep -rlE --include='*.go' --exclude='*_test.go' --exclude-dir=conformance --exclude-dir=bench --exclude-dir=tools --exclude-dir=.build '\bgo func|\.Go\(|"sync("|/atomic)' . | xargs -n1 dirname | sort -u)

.PHONY: race
race:
	CGO_ENABLED=1 go test -vet=off -race -short -timeout 3h $(RACED)

.PHONY: fuzz
fuzz: ## every fuzz target with FUZZTIME inputs
	.ci/fuzz $(FUZZTIME)

.PHONY: demo
demo: ## the README's first command
	go run . demo

.PHONY: conformance
conformance: ## against Kafka's own code (JDK 17, Maven)
	conformance/run.sh

.PHONY: conformance-full
conformance-full: ## and against running brokers
	conformance/run.sh --brokers

.PHONY: bench
bench: ## kafsck, a bare loop and kafka-dump-log over the same bytes
	bench/run.sh

.PHONY: ci
ci:
	.ci/run

.PHONY: clean
clean:
	rm -rf .build conformance/target

.PHONY: help
help:
	@grep -hE '^[a-z-]+:.*' $(MAKEFILE_LIST) | sed -E 's/:[^#]*(## )?/\t/' | expand -t 20
