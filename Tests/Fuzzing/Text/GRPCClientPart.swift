import NIOCore
import NIOEmbedded

@testable import GRPC

/// A read size, and a ``FrameScript`` from a server. Every call must end when the connection closes.
struct GRPCClientPart: FuzzPart {
    var maximumLength: Int { 512 }

    var dictionary: [String] { ["grpc-status", "grpc-message", ":status"] }

    func seeds() throws -> [[UInt8]] {
        let (step, fields) = (FrameScript.step, FrameScript.fields)
        let (head, data) = (step(.head, 0, 1, []), step(.data, 0, 1, FrameScript.message([1, 2, 3])))
        let (send, finish) = (step(.application, 2, 0, []), step(.application, 3, 0, []))
        var bodies: [[[UInt8]]] = [
            [head, data, step(.headers, 5, 1, fields(["grpc-status": "0"]))],
            [step(.head, 1, 1, fields(["grpc-status": "5", "grpc-message": "100%25 %zz"]))],
            [head, step(.largeMessage, 3, 1, []), step(.application, 4, 0, [])],
            [step(.goAway, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0, 0x78])], [step(.wait, 11, 0, []), step(.wait, 11, 0, [])],
            [send, send, step(.settings, 0, 0, [0, 4, 0, 0, 0, 0]), finish, step(.windowUpdate, 0, 1, [0, 9, 0, 0])],
            [step(.settings, 0, 0, [0, 3, 0, 0, 0, 1]), step(.application, 1, 0, []), head, step(.data, 1, 1, [0])],
            [step(.pushPromise, 4, 1, [0, 0, 0, 2, 0x82])],
        ]
        bodies += ([7, 8, 11, 12, 1] as [UInt8]).map { [step(.reset, 0, 1, [0, 0, 0, $0])] }
        bodies += ["100", "400", "401", "403", "404", "503"].map { [step(.headers, 4, 1, fields([":status": $0]))] }
        return bodies.map { [0] + step(.settings, 0, 0, []) + step(.application, 0, 0, []) + $0.joined() }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        var configuration = GRPCClientConfiguration()
        (configuration.authority, configuration.streamWindow, configuration.maxCalls) = ("h", 65_535, 8)
        let channel = EmbeddedChannel()
        let loop = channel.eventLoop
        let connection = ClientConnection(configuration, handshake: loop.makePromise())
        try channel.pipeline.syncOperations.addHandler(connection)
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
        var calls: [GRPCClientStream] = []
        let script = FrameScript(channel: channel, readSize: input.byte(), head: Self.head) { action, index in
            guard action % 5 >= 2, !calls.isEmpty else {
                let head = ClientCallHead(
                    path: "/a/b", metadata: [], timeout: .seconds(60), configuration: configuration)
                let call = GRPCClientStream(
                    connection: NIOLoopBound(connection, eventLoop: loop), eventLoop: loop, head: head,
                    configuration: configuration)
                calls.append(call)
                return call.start(first: ByteBuffer(string: "request"), isLast: action % 5 == 1)
            }
            let call = calls[Int(index) % calls.count]
            switch action % 5 {
            case 2: connection.send(ByteBuffer(repeating: 1, count: 256 * Int(action)), on: call)
            case 3: call.finishSending()
            default: call.cancel()
            }
        }
        try script.run(&input, skippedOutput: 24) {
            try check(
                calls.count { !$0.hasEnded } <= connection.streams.count, "a call without a stream has no status")
        }
        try check(calls.allSatisfy(\.hasEnded), "a call outlives its connection")
    }

    private static func head(_ variant: UInt8) -> [UInt8] {
        FrameScript.fields([":status": variant % 8 == 7 ? "103" : "200", "content-type": "application/grpc"])
    }
}
