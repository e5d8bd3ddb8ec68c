import NIOCore

extension ServerConnection {
    // MARK: Requests

    /// Starts a call. Invalid calls are rejected with the same messages as in grpc-go.
    func begin(_ head: HeaderBlock, isEnd: Bool, id: HTTP2StreamID) {
        guard let context else { return }
        let responseContentType = CallHeaders.responseContentType(to: head.contentType)
        if responseContentType == nil, let requests {
            return begin(head, isEnd: isEnd, id: id, for: requests)
        }
        let overheadBytes = max(ServerStream.overheadBytes, head.listBytes)
        guard memory.reserve(overheadBytes) else {
            metrics.count { $0.memoryOverLimit += 1 }
            return writeReset(id, .refusedStream)
        }
        metrics.count { $0.callsOpen += 1 }
        var (encoding, timeout): (String?, String?)
        for (name, value) in head.fields where name.utf8.first == UInt8(ascii: "g") {
            if name == "grpc-timeout" { timeout = value } else if name == "grpc-encoding" { encoding = value }
        }
        let stream = ServerStream(
            id: id, responseContentType: responseContentType ?? CallHeaders.contentType,
            reader: MessageReader(maxBytes: configuration.maxMessageBytes, encoding: encoding),
            connection: self, eventLoop: context.eventLoop, overheadBytes: overheadBytes)
        add(stream, head: head, isLast: isEnd)
        if responseContentType == nil {
            let type = head.contentType ?? ""
            return refuse(stream, 415, .init(.invalidArgument, "invalid gRPC request content-type \"\(type)\""))
        }
        if let method = head.method, method != "POST" {
            let text = "Received a HEADERS frame with :method \"\(method)\" which should be POST"
            return refuse(stream, 405, .init(.internalError, text))
        }
        if let timeout {
            guard let time = CallTimeout.parse(timeout) else {
                metrics.count { $0.notCalls += 1 }
                return reset(stream, .protocolError)
            }
            guard time > .zero else { return finish(stream, Self.deadlineExceeded) }
            stream.deadline = context.eventLoop.assumeIsolated().scheduleTask(in: time) {
                self.finish(stream, Self.deadlineExceeded)
                self.flushNow()
            }
        }
        begin(stream, path: head.path ?? "", head.fields)
        if isEnd { requestEnded(stream) }
    }

    private static let deadlineExceeded = GRPCStatus(.deadlineExceeded, "context deadline exceeded")
    private static let outOfMemory = GRPCStatus(
        .resourceExhausted,
        "etcdserver: the memory limit for in-flight requests and responses was reached (--memory-limit)")

    private func begin(_ stream: ServerStream, path: String, _ fields: HeaderFields) {
        guard let method = server.routes.method(path) else {
            return finish(stream, server.routes.unknownMethodStatus(path))
        }
        let call = GRPCCall(path: path, metadata: fields, peer: peer, arrival: localAddress)
        switch method {
        case .immediate, .immediateOrLater, .unary:
            stream.work = .collecting(method, call)
            stream.receivingSince = lastRead
        case .streaming(let make):
            do {
                let handler = try make(stream, call)
                guard !stream.isFinished else { return handler.closed() }
                stream.work = .streaming(handler)
                stream.handler = handler
            } catch {
                finish(stream, error)
            }
        }
    }

    func receive(_ bytes: ByteBuffer, on stream: ServerStream) {
        guard !stream.isFinished, stream.request == nil else { return }
        stream.reader.append(bytes)
        do {
            while let message = try stream.reader.next() {
                metrics.count { $0.messagesReceived += 1 }
                switch stream.work {
                case .streaming(let handler):
                    handler.received(message)
                case .collecting:
                    // As in grpc-go, the first message is the request and the rest is ignored.
                    stream.request = message
                    stream.reader.drop()
                    if !stream.remoteEnded { ready.append(stream) }
                case .beginning, .responding, .waiting, .finished:
                    stream.reader.drop()
                }
                if stream.isFinished { break }
            }
        } catch {
            if error.code == .resourceExhausted { metrics.count { $0.messagesOverLimit += 1 } }
            return finish(stream, error, offersEncodings: error.code == .unimplemented)
        }
        countRequest(stream)
    }

    /// Charges the buffered request bytes to the memory budget and updates the receive timer.
    private func countRequest(_ stream: ServerStream) {
        guard !stream.isFinished else { return }
        let bytes = stream.reader.bufferedBytes + (stream.request?.readableBytes ?? 0)
        if case .streaming = stream.work {
            stream.receivingSince = bytes == 0 ? nil : stream.receivingSince ?? lastRead
        } else if stream.request != nil {
            stream.receivingSince = nil
        }
        let more = bytes - stream.reservedRequestBytes
        if more > 0 {
            guard memory.reserve(more) else {
                metrics.count { $0.memoryOverLimit += 1 }
                return finish(stream, Self.outOfMemory)
            }
        } else if more < 0 {
            memory.release(-more)
        }
        stream.reservedRequestBytes = bytes
    }

    /// Handles END_STREAM from the client.
    func requestEnded(_ stream: ServerStream) {
        switch stream.work {
        case .collecting:
            guard stream.request != nil else { return finish(stream, .init(.unknown, "unexpected EOF")) }
            respond(to: stream)
        case .streaming(let handler):
            if stream.reader.bufferedBytes > 0 {
                finish(stream, .init(.internalError, "unexpected EOF"))
            } else {
                handler.endOfRequests()
            }
        case .beginning, .responding, .waiting, .finished:
            break
        }
    }

    // MARK: Responses

    /// Runs the handler for a complete request. The request stays charged to the memory budget until the call ends.
    func respond(to stream: ServerStream) {
        guard case .collecting(let method, let call) = stream.work, let request = stream.request else { return }
        stream.request = nil
        do {
            switch method {
            case .immediate(let handler):
                respond(to: stream, with: try handler(request, call))
            case .immediateOrLater(let handler):
                switch try handler(request, call) {
                case .now(let response): respond(to: stream, with: response)
                case .later(let response): respond(to: stream, byTask: response)
                case .after(let response, let wait): respond(to: stream, with: response, after: wait)
                }
            case .unary(let handler):
                respond(to: stream, byTask: { () throws(GRPCStatus) in try await handler(request, call) })
            case .streaming:
                break
            }
        } catch {
            finish(stream, error)
        }
    }

    private func respond(to stream: ServerStream, with response: ByteBuffer) {
        send(response, on: stream)
        finish(stream, .ok)
    }

    private func respond(
        to stream: ServerStream, byTask response: @escaping @Sendable () async throws(GRPCStatus) -> ByteBuffer
    ) {
        guard let context else { return }
        let eventLoop = context.eventLoop
        let loopBound = NIOLoopBound((self, stream), eventLoop: eventLoop)
        // The stream owns this task and cancels it when either side ends the call.
        let task = Task {
            let result: Result<ByteBuffer, GRPCStatus>
            do throws(GRPCStatus) {
                result = .success(try await response())
            } catch {
                result = .failure(error)
            }
            eventLoop.execute {
                let (connection, stream) = loopBound.value
                connection.completed(stream, result)
            }
        }
        stream.work = .responding(task)
    }

    private func respond(
        to stream: ServerStream, with response: ByteBuffer,
        after wait: (@escaping @Sendable (GRPCStatus?) -> Void) -> Void
    ) {
        guard let context else { return }
        guard memory.reserve(response.readableBytes) else {
            metrics.count { $0.memoryOverLimit += 1 }
            return finish(stream, Self.outOfMemory)
        }
        // Released together with the request's bytes.
        stream.reservedRequestBytes += response.readableBytes
        let eventLoop = context.eventLoop
        let loopBound = NIOLoopBound((self, stream), eventLoop: eventLoop)
        stream.work = .waiting
        wait { status in
            eventLoop.execute {
                let (connection, stream) = loopBound.value
                connection.completed(stream, status.map { .failure($0) } ?? .success(response))
            }
        }
    }

    private func completed(_ stream: ServerStream, _ result: Result<ByteBuffer, GRPCStatus>) {
        switch stream.work {
        case .responding, .waiting: break
        // The call has already ended.
        case .beginning, .collecting, .streaming, .finished: return
        }
        switch result {
        case .success(let response): respond(to: stream, with: response)
        case .failure(let status): finish(stream, status)
        }
    }

    func canAcceptWrites(of stream: ServerStream) -> Bool {
        guard stream.unsentBytes < configuration.unsentBytesHigh else { return false }
        guard unsentBytes < Self.connectionUnsentHigh else {
            isConnectionBlocked = true
            return false
        }
        return true
    }

    /// Writes a message. It is charged to the memory budget until it passes flow control.
    func send(_ message: ByteBuffer, on stream: ServerStream) {
        guard let context else { return }
        let length = message.readableBytes
        send(MessageFraming.prefixBytes + length, messages: 1, on: stream) {
            let (first, rest) = MessageFraming.frames(of: message, allocator: context.channel.allocator)
            sendData(first, on: stream)
            if let rest { sendData(rest, on: stream) }
        }
    }

    /// Sends messages in order, packing as many into each frame as fit.
    func send(_ messages: [ByteBuffer], on stream: ServerStream) {
        guard let context else { return }
        var rest = messages[...]
        while let next = rest.first {
            var bytes = 0
            let batch = rest.prefix { message in
                bytes += MessageFraming.prefixBytes + message.readableBytes
                return bytes <= Self.maxBatchBytes
            }
            if batch.count < 2 {
                send(next, on: stream)
                rest = rest.dropFirst()
            } else {
                let frame = MessageFraming.frame(of: batch, allocator: context.channel.allocator)
                send(frame.readableBytes, messages: batch.count, on: stream) { sendData(frame, on: stream) }
                rest = rest.dropFirst(batch.count)
            }
        }
    }

    /// HTTP/2's default maximum frame size.
    private static let maxBatchBytes = 16_384

    /// Charges `count` bytes to the memory budget, sends the response headers if needed, and then calls `send`.
    private func send(_ count: Int, messages: Int, on stream: ServerStream, _ send: () -> Void) {
        guard let context, !stream.isFinished else { return }
        guard memory.reserve(count) else {
            metrics.count { $0.memoryOverLimit += 1 }
            return finish(stream, Self.outOfMemory)
        }
        let wasDrained = stream.unsentBytes == 0
        stream.unsentBytes += count
        unsentBytes += count
        if !stream.headSent {
            stream.headSent = true
            let fields = CallHeaders.responseHead(contentType: stream.responseContentType)
            sendHeaders(status: 200, fields, isLast: false, on: stream)
        }
        metrics.count { $0.messagesSent += messages }
        send()
        if wasDrained, stream.unsentBytes > 0 { stream.unsentSince = context.eventLoop.now }
    }

    /// Ends a call with a status. Messages that are already queued are still sent.
    ///
    /// - Parameter offersEncodings: Whether to add `grpc-accept-encoding`, for a client that sent a compressed message.
    func finish(_ stream: ServerStream, _ status: GRPCStatus, offersEncodings: Bool = false) {
        guard !stream.isFinished else { return }
        if stream.headSent {
            finish(stream, status, http: nil, CallHeaders.trailers(status))
        } else {
            var fields =
                CallHeaders.responseHead(contentType: stream.responseContentType) + CallHeaders.trailers(status)
            if offersEncodings { fields.append(("grpc-accept-encoding", "identity")) }
            finish(stream, status, http: 200, fields)
        }
    }

    /// Rejects a request that is not a gRPC call.
    private func refuse(_ stream: ServerStream, _ http: Int, _ status: GRPCStatus) {
        metrics.count { $0.notCalls += 1 }
        finish(stream, status, http: http, [("content-type", CallHeaders.contentType)] + CallHeaders.trailers(status))
    }

    /// - Parameter http: The HTTP status of a Trailers-Only response.
    private func finish(_ stream: ServerStream, _ status: GRPCStatus, http: Int?, _ trailers: HeaderFields) {
        if case .responding(let task) = stream.work { task.cancel() }
        stream.work = .finished
        stream.status = status.code
        stream.deadline?.cancel()
        stream.deadline = nil
        stream.receivingSince = nil
        stream.request = nil
        stream.reader.drop()
        memory.release(stream.reservedRequestBytes)
        stream.reservedRequestBytes = 0
        sendHeaders(status: http, trailers, isLast: true, on: stream)
        flushSoon()
    }
}

extension GRPCRoutes {
    /// Returns the method for a path. As in grpc-go, the leading slash is optional.
    func method(_ path: String) -> GRPCMethod? {
        methods[path] ?? (path.utf8.first == UInt8(ascii: "/") ? nil : methods["/" + path])
    }

    /// Returns grpc-go's status for a path that matches no method.
    func unknownMethodStatus(_ path: String) -> GRPCStatus {
        let name = path.utf8.first == UInt8(ascii: "/") ? path.dropFirst() : path[...]
        guard let slash = name.lastIndex(of: "/") else {
            return GRPCStatus(.resourceExhausted, "malformed method name: \"\(path)\"")
        }
        let service = String(name[..<slash])
        guard services.contains(service) else { return GRPCStatus(.unimplemented, "unknown service \(service)") }
        let method = name[name.index(after: slash)...]
        return GRPCStatus(.unimplemented, "unknown method \(method) for service \(service)")
    }
}
