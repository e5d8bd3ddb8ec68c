# Every target installs what it needs (scripts/install-*.sh) and works from a fresh clone.
# CONFIGURATION: debug or release. `make test` builds one configuration and uses it for everything.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help run test test-long bench fuzz sim conformance lint format install package image

help:
	@echo 'make run          build the server, start it with the sample zone, say what to type next'
	@echo 'make test         lint, format, tidy, build, tests, conformance suites'
	@echo 'make test-long    what takes longer; writes Tests/long-results.md'
	@echo 'make conformance  the conformance suites alone, against $$REGDNS or a fresh build'
	@echo 'make bench        paired measurement beside the programs of its fields'
	@echo 'make fuzz         parsers against random bytes'
	@echo 'make sim          the simulated cluster with fresh seeds: SEEDS=n of them, 200 otherwise'
	@echo 'make lint         lint Python and shell files, and type-check Python source'
	@echo 'make format       format the sources in place'
	@echo 'make image        the container image; .build/package/regdns-image.tar holds it'
	@echo 'make install      the release binary with units, manual pages and completions to $$PREFIX (default /usr/local)'
	@echo 'make package      the same as a package of Debian and as a tarball, in .build/package'

run:
	@scripts/run.sh

test:
	@scripts/test.sh

test-long:
	@scripts/test-long.sh

conformance:
	@scripts/conformance.sh

bench:
	@scripts/bench.sh

fuzz:
	@scripts/fuzz.sh

sim:
	@scripts/sim.sh

lint:
	@scripts/lint.sh

format:
	@swift format --in-place --recursive Sources Tests
	@echo 'formatted Sources and Tests'

install:
	@scripts/install-regdns.sh

package:
	@scripts/package.sh

image:
	@scripts/image.sh
