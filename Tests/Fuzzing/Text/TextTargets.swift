/// The targets for the protocols and formats of the APIs and discovery sources.
let textTargets: [any FuzzTarget] = []
