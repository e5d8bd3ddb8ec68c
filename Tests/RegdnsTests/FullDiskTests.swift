import Foundation
import RegdnsTestKit
import Testing

@Suite("Starting on a full disk", .timeLimit(.minutes(2)))
struct FullDiskTests {
    /// Runs in its own mount and PID namespaces. The arguments are the binary, a directory and a signal.
    private static let script = #"""
        set -eu
        regdns=$1; cd "$2"; mkdir disk; mount -t tmpfs -o size=2m tmpfs disk
        start() {
            : >out
            "$regdns" serve --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off \
                --data-dir disk/data >out &
            pid=$!
            until grep -q 'regdns ready' out; do kill -0 $pid; sleep 0.05; done
            server=$(sed -n 's/.* http=\([^ ]*\).*/\1/p' out)
        }
        client() { "$regdns" "$@" --server "$server"; }
        start
        client add before 10.0.0.1:80 --lease never >/dev/null
        kill "-$3" $pid; wait $pid || true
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

    @Test(
        "A node serves its data, refuses writes and recovers", .enabled(if: geteuid() == 0, "mounts a file system"),
        arguments: ["TERM", "KILL"])
    func start(after signal: String) async throws {
        let folder = try TemporaryFolder()
        let isolation = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        let shell = ["bash", "-c", Self.script, "bash", RegdnsProcess.binary.path(), folder.path, signal]
        let child = try await ChildProcess(
            "/usr/bin/unshare", isolation + shell, environment: ["PATH": "/usr/bin:/bin"], patience: .seconds(90))
        defer { child.signal(SIGKILL) }
        let ended = try await child.end()
        #expect(ended.output == "serves reads\nreports the cause\nrefuses writes\nrecovered\n", "\(ended.errors)")
        withExtendedLifetime(folder) {}
    }
}
