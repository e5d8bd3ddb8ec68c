import DNSClient
import NIOCore
import RegistryStore

extension NameLookupResult {
    /// Looks up every address of `name`, because a service may listen on any of them. Blocks the calling thread.
    static func fromSystem(_ name: String) -> NameLookupResult {
        switch SystemResolver.addresses(of: name) {
        case .success(let addresses):
            .addresses(addresses.compactMap(\.ipAddress).map { ServiceHost(text: $0).canonical })
        case .failure(.outOfResources): .failed(.outOfResources)
        case .failure(let error): .failed(ProbeOutcome(.critical, "cannot resolve \(name): \(error.rawValue)"))
        }
    }
}
