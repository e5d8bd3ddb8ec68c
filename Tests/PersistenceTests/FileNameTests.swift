import RegdnsTestKit
import Testing

@testable import Persistence

@Suite("File operations")
struct FileNameTests {
    @Test("Directories are created with their parents, and an existing one is accepted", arguments: ["a", "b/c/d", "e//f/"])
    func folders(path: String) throws {
        let directory = try TemporaryDirectory()
        let folder = directory.path + "/" + path
        #expect(FileNames.makeFolder(folder) && FileTrace(folder)?.kind == .folder)
        #expect(FileNames.makeFolder(folder))
    }

    @Test("An existing file is never overwritten, and errno gives the reason")
    func inTheWay() throws {
        let directory = try TemporaryDirectory()
        let (file, other) = (directory.path + "/file", directory.path + "/other")
        for (path, text) in [(file, "1"), (other, "2")] {
            #expect(try #require(OpenFile(path, creating: true)).replace(with: text))
        }
        #expect(!FileNames.makeFolder(file) && OpenFile.reason == "File exists")
        #expect(!FileNames.makeFolder(file + "/a/b") && OpenFile.reason == "Not a directory")
        #expect(!FileNames.move(file, to: other) && OpenFile.reason == "File exists")
        #expect(OpenFile(other, creating: false)?.text == "2")
        FileNames.remove(other)
        #expect(FileNames.move(file, to: other) && FileTrace(file) == nil)
        #expect(OpenFile(other, creating: false)?.text == "1")
    }
}
