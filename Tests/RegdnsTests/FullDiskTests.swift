import Foundation
import RegdnsTestKit
import Testing

@Suite("Starting on a full disk", .timeLimit(.minutes(2)), .enabled(if: geteuid() == 0, "mounts a file system"))
struct FullDiskTests {
    private static let prelude = #"""
        set -eu
        regdns=$1; cd "$2"; mkdir disk; mount -t tmpfs -o size=48m tmpfs disk
        start() {
            : >out
            "$regdns" serve --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off \
                --data-dir disk/data >out 2>log &
            pid=$!
            until grep -q 'regdns ready' out; do kill -0 $pid; sleep 0.05; done
            server=$(sed -n 's/.* http=\([^ ]*\).*/\1/p' out)
        }
        client() { "$regdns" "$@" --server "$server"; }
        trap 'cat log >&2' EXIT
        start
        """#

    private static let restart = #"""
        client add before 10.0.0.1:80 --lease never >/dev/null
        kill "-$signal" $pid; wait $pid || true
        rm -f disk/data/registry.db-shm
        cat /dev/zero >disk/filler 2>/dev/null || true
        start
        client get before >/dev/null && echo 'serves reads'
        client status | grep -q 'disk is full' && echo 'reports the cause'
        client add after 10.0.0.2:80 --lease never 2>&1 | grep -q 'writes are refused' && echo 'refuses writes'
        rm disk/filler
        until client add after 10.0.0.2:80 --lease never >/dev/null 2>&1; do sleep 0.1; done
        kill -KILL $pid; wait $pid || true
        start
        client get before >/dev/null && client get after >/dev/null && echo 'recovered'
        """#

    /// Leaves a WAL whose file has room, but whose content does not fit in the database.
    private static let blockedCheckpoint = #"""
        head -c 400000 /dev/urandom >value
        put() { curl -fsS --noproxy '*' -o /dev/null -X PUT --data-binary @value "http://$server/v1/kv/$1"; }
        count=0
        while [ "$(stat -c %s disk/data/registry.db-wal)" -le $((16 << 20)) ]; do put $((count += 1)); done
        put last1; put last2
        kill -KILL $pid; wait $pid || true
        cat /dev/zero >disk/filler 2>/dev/null || true
        start
        for name in a b c d; do client add $name 10.0.0.1:80 --lease never >/dev/null; done
        grep -c 'failed to checkpoint' log
        """#

    @Test("A node serves its data, refuses writes and recovers", arguments: ["TERM", "KILL"])
    func start(after signal: String) async throws {
        try await run(
            "signal=\(signal)\n" + Self.restart,
            expecting: "serves reads\nreports the cause\nrefuses writes\nrecovered\n")
    }

    @Test("Writes continue while they fit in the WAL, and the failing checkpoint is logged once")
    func checkpoint() async throws { try await run(Self.blockedCheckpoint, expecting: "1\n") }

    /// Runs `prelude` and then `script` in their own mount and PID namespaces.
    private func run(_ script: String, expecting output: String) async throws {
        let folder = try TemporaryFolder()
        let isolation = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        let shell = ["bash", "-c", Self.prelude + "\n" + script, "bash", RegdnsProcess.binary.path(), folder.path]
        let child = try await ChildProcess(
            "/usr/bin/unshare", isolation + shell, environment: ["PATH": "/usr/bin:/bin"], timeLimit: .seconds(90))
        defer { child.signal(SIGKILL) }
        let result = try await child.end()
        #expect(result.output == output, "\(result.errors)")
        withExtendedLifetime(folder) {}
    }
}
