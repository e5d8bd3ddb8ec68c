import RegistryStore
import SQLite

extension DataDirectory {
    /// Like `open`, but on a full disk it only reads the file, and returns the error instead of a writable file.
    func openOrRead(
        for reader: ValueReader?
    ) throws(DataDirectoryError) -> (
        file: RegistryFile?, reading: FileContents, damage: Damage?, outOfSpace: SQLiteError?
    ) {
        do throws(DataDirectoryError) {
            let (file, reading, damage) = try open(for: reader)
            return (file, reading, damage, nil)
        } catch {
            guard let outOfSpace = error.outOfSpace else { throw error }
            return (nil, try readInPlace(for: reader), nil, outOfSpace)
        }
    }
}
