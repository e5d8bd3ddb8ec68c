import Basics
package import Logging
package import Memberlist
package import NIOCore
import NIOPosix
import RegistryStore

/// The injected dependencies of a gossip node: clocks, randomness, an event loop and a logger.
package struct GossipEnvironment: Sendable {
    /// A monotonic clock in milliseconds.
    package var clock: @Sendable () -> Milliseconds = {
        Milliseconds(NIODeadline.now().uptimeNanoseconds / 1_000_000)
    }
    /// Unix time in milliseconds. Read once at startup.
    package var unixClock: @Sendable () -> Milliseconds = { SystemTime.unixMilliseconds() }
    /// The generator for protocol decisions. Nonces always come from the system generator.
    package var random: any RandomNumberGenerator & Sendable = SystemRandomNumberGenerator()
    package var eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
    package var logger = Logger(label: "regdns.gossip")

    package init() {}
}
