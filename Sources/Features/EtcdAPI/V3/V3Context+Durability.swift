import GRPC
import NIOCore
import RegistryStore

extension V3Context {
    /// Wraps a method that may write, so that it responds only after its writes are durable.
    func durably(
        _ body: @escaping @Sendable (ByteBuffer, GRPCCall) throws(GRPCStatus) -> ByteBuffer
    ) -> GRPCMethod {
        guard keyspace.durability != nil else { return .immediate(body) }
        return .immediateOrLater { buffer, call throws(GRPCStatus) in
            try self.durably { () throws(GRPCStatus) in try body(buffer, call) }
        }
    }

    /// Runs `body`, and responds once its writes are durable.
    func durably(
        _ body: @escaping @Sendable () throws(GRPCStatus) -> ByteBuffer
    ) throws(GRPCStatus) -> GRPCResponse {
        guard let durability = keyspace.durability else { return .now(try body()) }
        let run = { @Sendable () -> Result<ByteBuffer, GRPCStatus> in
            do throws(GRPCStatus) { return .success(try body()) } catch { return .failure(error) }
        }
        let outcome = durability.run(run) { result in
            if case .failure = result { true } else { false }
        }
        switch outcome {
        case .done(let result): return .now(try result.get())
        case .written(.success(let result)):
            return .after(result) { done in durability.whenSettled { done($0.map { GRPCStatus($0) }) } }
        case .written, .waiting:
            return .later { () throws(GRPCStatus) in
                let result: Result<ByteBuffer, GRPCStatus>
                do throws(RegistryError) {
                    result = try await durability.value(of: outcome)
                } catch {
                    throw GRPCStatus(error)
                }
                return try result.get()
            }
        }
    }

    /// Waits until all writes so far are durable.
    func settle() async throws(GRPCStatus) {
        do throws(RegistryError) {
            try await keyspace.durability?.settle()
        } catch {
            throw GRPCStatus(error)
        }
    }
}
