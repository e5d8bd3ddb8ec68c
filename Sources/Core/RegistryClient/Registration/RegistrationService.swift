#if ServiceLifecycle
    public import ServiceLifecycle

    /// A `ServiceGroup` service that keeps an instance registered while the group runs and deregisters it on shutdown.
    /// Services listed after it stop before it.
    ///
    /// Requires the package trait `ServiceLifecycle`.
    public struct RegistrationService: Service {
        private let instance: NewInstance
        private let client: RegdnsClient

        /// - Parameters:
        ///   - instance: The instance, which is registered as soon as a server is reachable.
        ///   - client: The client to use. It can be shared with other code.
        public init(_ instance: NewInstance, with client: RegdnsClient) {
            self.instance = instance
            self.client = client
        }

        /// Runs until shutdown and returns after deregistering.
        ///
        /// - Throws: ``RegdnsError`` if a server rejects the registration.
        public func run() async throws {
            try await cancelWhenGracefulShutdown { try await client.keepRegistered(instance) }
        }
    }
#endif
