/// The targets for DNS, gossip and storage formats.
let binaryTargets: [any FuzzTarget] = []
