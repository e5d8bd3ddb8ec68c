#!/usr/bin/env bash
# generate.sh [--check] [PART…]: writes the generated files, or with --check fails if one is stale. The parts, in the
# default order, are api, catalog, alerts, protobuf and program, which uses $REGDNS or a fresh build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
check=()
if [ "${1:-}" = --check ]; then
    check=(--check)
    shift
fi
[ $# -gt 0 ] || set -- api catalog alerts protobuf program
scripts/install-python.sh scripts/requirements.txt
python=(.venv/bin/python -B)

# The generator takes minutes to compile, so it runs only when its input has changed.
generate_protobuf() {
    local folder=Sources/Protocols/EtcdMessages stamp
    stamp="// Generated from etcd.proto with SHA-256 $(sha256sum <"$folder/etcd.proto" | cut -d ' ' -f 1)"
    if [ "$(tail -n 1 "$folder/etcd.pb.swift")" = "$stamp" ]; then return; fi
    if [ ${#check[@]} -gt 0 ]; then
        echo "$folder/etcd.pb.swift is out of date: run make generate"
        return 1
    fi
    scripts/generate-etcd-messages.sh && echo "$stamp" >>"$folder/etcd.pb.swift"
}

generate_program() {
    # shellcheck source=scripts/swift-options.sh
    source scripts/swift-options.sh
    if [ -z "${REGDNS:-}" ]; then scripts/install-build.sh && scripts/build.sh --product regdns || return; fi
    scripts/install-packages.sh openssl && "${python[@]}" scripts/describe-program.py "${REGDNS:-$built_regdns}" "${check[@]}"
}

status=0
for part in "$@"; do
    case $part in
        api | catalog | alerts) "${python[@]}" "scripts/describe-$part.py" "${check[@]}" ;;
        protobuf) generate_protobuf ;;
        program) generate_program ;;
        *)
            echo "regdns: generate.sh: unknown part '$part'; the parts are api, catalog, alerts, protobuf and program" >&2
            exit 2
            ;;
    esac || { echo "FAIL generated files: $part" && status=1; }
done
exit "$status"
