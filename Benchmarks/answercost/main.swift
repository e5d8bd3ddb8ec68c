import DNSWire
import RegistryStore
import SignedResponses

@testable import DNSServer

// Answers several kinds of query the way a UDP worker does, but without a socket. `scripts/answer-cost.py` runs this
// under callgrind and counts the instructions inside `measure` for each kind.

/// Wire-format queries of one kind, stored `stride` bytes apart.
@safe struct Queries {
    static let stride = 128
    static let count = 100 * AnswerEngine.slots
    let memory = unsafe RawBlock.allocate((count + 1) * stride)
    let lengths: [Int]

    init(_ type: RRType, edns: Bool, dnssecOK: Bool = false, options: [UInt8] = [], name: (Int) -> String) throws {
        var lengths: [Int] = []
        for number in 0..<Self.count {
            var query = [UInt8(number >> 8 & 255), UInt8(number & 255), 1, 0, 0, 1, 0, 0, 0, 0, 0, edns ? 1 : 0]
            query += try DomainName(name(number)).wire + [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 255), 0, 1]
            if edns { query += [0, 0, 41, 4, 208, 0, 0, dnssecOK ? 0x80 : 0, 0, 0, UInt8(options.count)] + options }
            unsafe memory.copy(query, at: number * Self.stride)
            lengths.append(query.count)
        }
        self.lengths = lengths
    }
}

/// Processes the queries in batches, as a UDP worker does. Returns the total size of the responses.
@inline(never)
func answer(_ queries: Queries, _ engine: EngineBox, _ out: RawBlock, now: Int64) -> Int {
    var bytes = 0
    let client = IPAddress(octets: [127, 0, 0, 1])
    for first in stride(from: 0, to: Queries.count, by: AnswerEngine.slots) {
        let batch = unsafe UnsafeRawPointer(
            queries.memory.pointer(at: first * Queries.stride, count: AnswerEngine.slots * Queries.stride))
        engine.value.enter(now: now, unixSeconds: 1_700_000_000)
        for slot in 0..<AnswerEngine.slots {
            unsafe engine.value.prepare(slot, batch + slot * Queries.stride, length: queries.lengths[first + slot])
        }
        engine.value.lookAhead(AnswerEngine.slots)
        for slot in 0..<AnswerEngine.slots {
            let (query, response) = unsafe (batch + slot * Queries.stride, out.pointer(at: 0, count: 4096))
            let length = unsafe engine.value.answerPrepared(
                slot, query, length: queries.lengths[first + slot], out: response, capacity: 4096, transport: .udp,
                client: client
            ).length
            unsafe engine.countLookup(slot, query: query, response: UnsafeRawBufferPointer(start: response, count: length), client: client)
            bytes += length
        }
        engine.value.leave()
        engine.flush(to: totals)
    }
    return bytes
}

/// Callgrind looks for this function by name.
@inline(never)
func measure(_ queries: Queries, _ engine: EngineBox, _ out: RawBlock, now: Int64) -> Int {
    unsafe answer(queries, engine, out, now: now)
}

let names = 1_000
let totals = EngineTotals()
let clock = RegistryClock.system
let domain = try OwnerName("skydns.local")
let registry = Registry(
    layout: KeyLayout(prefix: "skydns", domain: domain, tenants: [(.default, [domain])]), node: "cost", origin: 1,
    clock: clock)
var configuration = ViewConfiguration(Tenant(.default, domain: domain))
configuration.forwards = true
let view = DNSView(configuration: configuration, layout: registry.layout, seed: 7)
registry.addObserver(view)
let stubs = StubMatcher(configuration, layout: registry.layout)
registry.addObserver(stubs)

/// Formats a number with leading zeros.
func padded(_ number: Int, _ width: Int) -> String {
    let digits = String(number)
    return String(repeating: "0", count: max(0, width - digits.count)) + digits
}

func register(_ service: String, _ id: String, tags: [String], _ number: Int) throws {
    let instance = InstanceAttributes(
        service: service, id: id, tags: tags, status: "UP", endpointType: "tcp", endpoint: "endpoint")
    let host = ServiceHost.ipv4(0x0A00_0000 | UInt32(number))
    _ = try registry.apply([
        .put(
            namespace: .default, key: registry.layout.primaryKey(service: service, id: id),
            value: .registration(Registration(host: host, port: 80 + number, instance: instance)),
            lease: .own(milliseconds: 3_600_000))
    ])
}

func instance(_ number: Int) -> (id: String, service: String, tag: String) {
    ("i" + padded(number, 6), "s" + padded(number / 10, 5), "t" + padded(number / 200, 4))
}
for number in 0..<names {
    let (id, service, tag) = instance(number)
    try register(service, id, tags: [tag], number)
}
for number in 0..<50 { try register("fifty", "f\(number)", tags: [], names + number) }

/// Publishes one A record the way the forwarder's cache does for the worker threads.
func cache(_ name: String, in forwardCache: ForwardCache) throws {
    let question = try DomainName(name).wire + [0, 1, 0, 1]
    guard
        let response = ForwardCache.Response(
            type: .a, rcode: .noError, body: [0xC0, 12, 0, 1, 0, 1, 0, 0, 14, 16, 0, 4, 192, 0, 2, 1],
            records: [(ttlOffset: 6, end: 16, ttl: 3600)], answerCount: 1, rotating: 0..<0, since: now - 10_000,
            until: now + 3_600_000)
    else { fatalError("the response is too large") }
    forwardCache.publish(response, for: QuestionKey(question: question, dnssecOK: false, checkingDisabled: false))
}
let now = clock.monotonicMilliseconds()
let forwardCache = ForwardCache(ndots: 2)
forwardCache.clients = IPNetwork.privateUse
for number in 0..<names { try cache("www.host\(number).example.org", in: forwardCache) }

guard
    let value = AnswerEngine(
        view: view, deadlines: registry.deadlines, stubs: stubs, forwardCache: forwardCache, udpSizes: UDPSizes(),
        version: "cost")
else { fatalError("no free reader slot") }
let lookups = LookupFilter(slotCount: 8_192, ringBytes: 1 << 18, countsExternalNames: false, seed: 7)
let engine = EngineBox(value, lookups: lookups)
let out = unsafe RawBlock.allocate(8192)

func name(_ number: Int) -> String {
    let (id, service, tag) = instance(number * 7 % names)
    return "\(id).\(service).\(tag).skydns.local"
}
var kinds: [(String, Queries)] = [
    ("A", try Queries(.a, edns: false, name: name)),
    ("A, EDNS", try Queries(.a, edns: true, name: name)),
    ("A, cookie", try Queries(.a, edns: true, options: [0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8], name: name)),
    ("SRV", try Queries(.srv, edns: false, name: name)),
    ("SRV, EDNS", try Queries(.srv, edns: true, name: name)),
    ("missing name, EDNS", try Queries(.a, edns: true) { "x" + name($0) }),
    ("50 members, EDNS", try Queries(.a, edns: true) { _ in "fifty.skydns.local" }),
    ("forwarded before, EDNS", try Queries(.a, edns: true) { "www.host\($0 % names).example.org" }),
]
let firstPolicyKind = kinds.count
for (index, policyCase) in PolicyCase.all.enumerated() {
    for hasPolicy in [false, true] {
        let service = PolicyCase.service(index, hasPolicy: hasPolicy)
        let queries = try Queries(policyCase.type, edns: true) { _ in "\(service).skydns.local" }
        kinds.append(("\(policyCase.title), \(hasPolicy ? "policy" : "no policy")", queries))
    }
}
let firstSignedKind = kinds.count + SigningCase.all.count
for state in ["unsigned", "signed"] {
    for signingCase in SigningCase.all {
        let queries = try Queries(signingCase.type, edns: true, dnssecOK: signingCase.dnssecOK) { number in
            signingCase.service.map { "\($0).skydns.local" } ?? name(number)
        }
        kinds.append(("\(signingCase.title), \(state)", queries))
    }
}
for (position, (kind, queries)) in kinds.enumerated() {
    // More names would change the probe lengths in the hash table, and with them the counts of the earlier kinds.
    if position == firstPolicyKind { try PolicyCase.register(in: registry) }
    if position == firstSignedKind {
        view.use(signer: ConstantSigner(signedZones: SignedZones(apexRecords: [domain: []])))
    }
    // Warm up: the first pass composes and caches the responses. The lookup filter admits only some of a client's
    // names per second, so it needs several.
    for pass in 0..<8 {
        _ = unsafe answer(queries, engine, out, now: now + (pass.isMultiple(of: 2) ? 1_024 : 0))
        lookups.takeReports { _, _ in }
    }
    let bytes = unsafe answer(queries, engine, out, now: now)
    guard unsafe bytes == measure(queries, engine, out, now: now) else {
        fatalError("the same queries got different responses")
    }
    print("\(kind)\t\(Queries.count)\t\(bytes / Queries.count)")
}
