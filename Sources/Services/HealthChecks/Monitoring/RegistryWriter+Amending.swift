import Basics
import RegistryStore

extension RegistryWriter {
    /// Applies a batch, and returns its error instead of throwing it.
    func failure(applying intents: [Intent]) async -> RegistryError? {
        do {
            try await apply(intents)
            return nil
        } catch {
            return error
        }
    }

    /// Applies each intent as its own write, a few at a time, and returns their errors in order. After the store turns
    /// out to be unavailable, the remaining intents fail without being sent.
    func applySeparately(_ intents: [Intent], concurrency: Int = 16) async -> [RegistryError?] {
        var errors: [RegistryError?] = []
        var outage: RegistryError?
        for batch in intents.batches(of: concurrency) {
            errors +=
                outage == nil ? await batch.concurrentMap { await failure(applying: [$0]) } : batch.map { _ in outage }
            for case let error? in errors.suffix(batch.count) { if case .unavailable = error { outage = error } }
        }
        return errors
    }
}
