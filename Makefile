# Every target installs what it needs (scripts/install-*.sh) and works from a fresh clone.
# CONFIGURATION: debug (the development build, and the default) or release, for `make run` and the tests.
# INCREMENTAL=1: use the incremental build for them instead, as `make unit` does.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help run release check unit test test-more test-long test-cost test-peers bench fuzz sim conformance lint format generate install package image

help:
	@echo 'make run          build a development binary and start a server with the sample zone'
	@echo 'make release      build the optimized binary, .build/release/regdns'
	@echo 'make check        check lint, format, tidy rules, links and generated files, without compiling regdns'
	@echo 'make unit T=NAME  build and test one module (FILTER=regex selects tests)'
	@echo 'make test         run make check, and the tests that cover every feature'
	@echo 'make test-more    run the second tier of tests'
	@echo 'make test-long    run the slow tests in resumable stages (STAGES=names selects some)'
	@echo 'make test-cost    check the instruction budget of DNS responses, in a release build'
	@echo 'make test-peers   test with real Consul clients, Kubernetes and Podman (needs conda)'
	@echo 'make conformance  run the conformance suites against $$REGDNS or a new build'
	@echo 'make bench        benchmark regdns against other DNS servers and registries'
	@echo 'make fuzz         fuzz each parser with libFuzzer (FUZZ_SECONDS=n, default 300)'
	@echo 'make sim          run the cluster simulator with new random seeds (SEEDS=n, default 200; or NODES=n)'
	@echo 'make lint         lint Python and shell files, and type-check Python source'
	@echo 'make format       format the Swift sources in place'
	@echo 'make generate     rewrite all generated files, such as the reference pages'
	@echo 'make image        build the container image as .build/package/regdns-image.tar'
	@echo 'make install      install the binary, systemd units, man pages and completions in $$PREFIX (default /usr/local)'
	@echo 'make package      build a Debian package and a tarball in .build/package'

run:
	@scripts/run.sh

release:
	@scripts/install-build.sh
	@CONFIGURATION=release scripts/build.sh --product regdns
	@echo 'built .build/release/regdns'

check:
	@scripts/check.sh

unit:
	@scripts/unit.sh '$(T)'

test:
	@scripts/test.sh quick

test-more:
	@scripts/test.sh more

test-long:
	@scripts/test-long.sh

test-cost:
	@scripts/answer-cost.sh

test-peers:
	@scripts/conformance.sh - peers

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
	@scripts/swift-format.sh --in-place
	@echo 'formatted Package.swift, Sources and Tests'

generate:
	@scripts/generate.sh

install:
	@scripts/install-regdns.sh

package:
	@scripts/package.sh

image:
	@scripts/image.sh
