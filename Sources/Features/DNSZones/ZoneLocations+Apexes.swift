package import DNSWire
import Files

extension ZoneLocations {
    /// Returns the zones that the files are meant for, whether or not the files are valid.
    ///
    /// It reads each file in the `--zones` directory up to its SOA record, because `$ORIGIN` overrides the file name.
    package func apexes() -> Set<OwnerName> {
        let sources = directory.flatMap { try? ZoneDirectory($0, self) }?.sources ?? []
        let found = sources.compactMap { source in
            var files = WatchedFiles()
            return (try? source.read(&files)).flatMap(source.zone(ofBroken:)) ?? source.zone
        }
        return Set(named.map(\.zone) + found)
    }
}
