import DNSWire

/// The source of a UDP worker's queries and the sink for its responses: a `DatagramSocket` or an AF_XDP socket.
///
/// The worker gets a batch with `receive`, writes responses to the send slots starting at 0 (`sendBytes`, `stage`), and
/// sends them with `flush`, which frees the slots. Deferred responses are sent from any thread through a `ReturnPath`.
/// SAFETY: conforming types guarantee that a receive slot is followed by 64 readable bytes and stays valid until the
/// next `receive`, and that a send slot has room for `sendSize` bytes. `UDPWorker` passes only slot indices below the
/// count that `receive` returned.
protocol DatagramTransport: AnyObject, Sendable {
    /// The size of a send slot, at least 64 bytes more than the longest response.
    var sendSize: Int { get }

    /// Waits up to 200 ms for datagrams and returns their number, from 0 to 64.
    func receive() throws(SystemCallError) -> Int

    /// Returns the bytes in a receive slot. The length is 0 if the datagram is unusable.
    func received(_ slot: Int) -> (bytes: UnsafeRawPointer, length: Int)
    /// Returns the sender of a received datagram.
    func client(_ slot: Int) -> IPAddress
    /// Returns the source and destination of a received datagram.
    func endpoints(_ slot: Int) -> MessageEndpoints
    /// Returns the path for sending a deferred response.
    func returnPath(_ slot: Int) -> DatagramSocket.ReturnPath

    func sendBytes(_ slot: Int) -> UnsafeMutableRawPointer
    /// Addresses a send slot to the sender of a received datagram.
    func stage(_ slot: Int, answering received: Int, length: Int)
    /// Sends the first `count` slots.
    func flush(_ count: Int) -> SentDatagrams

    /// Serves until the worker stops. Implementations call `worker.answer(from: self)`, so that the loop is specialized
    /// for each type and needs no dynamic dispatch per datagram.
    func serve(_ worker: UDPWorker) -> SystemCallError?
}

/// The result of sending a batch of responses.
struct SentDatagrams {
    /// Responses that the kernel refused. They are dropped.
    var refused = 0
    /// Responses that were sent together as segments of one message.
    var segmented = 0
    /// Segmented messages that the kernel rejected, whose responses were then sent individually.
    var segmentFallbacks = 0
}
