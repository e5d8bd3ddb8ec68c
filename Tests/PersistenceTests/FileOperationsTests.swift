import Files
import RegdnsTestKit
import Testing

@testable import Persistence

@Suite("File operations")
struct FileOperationsTests {
    @Test(
        "Directories are created with their parents, and an existing one is accepted",
        arguments: ["a", "b/c/d", "e//f/"])
    func folders(path: String) throws {
        let directory = try TemporaryDirectory()
        let folder = directory.path + "/" + path
        #expect(FileOperations.makeDirectory(folder) && FileStatus(folder)?.kind == .directory)
        #expect(FileOperations.makeDirectory(folder))
    }

    @Test("An existing file is never overwritten, and errno gives the reason")
    func inTheWay() throws {
        let directory = try TemporaryDirectory()
        let (file, other) = (directory.path + "/file", directory.path + "/other")
        for (path, text) in [(file, "1"), (other, "2")] {
            #expect(try #require(OpenFile(path, creating: true)).replace(with: text))
        }
        #expect(!FileOperations.makeDirectory(file) && OpenFile.reason == "File exists")
        #expect(!FileOperations.makeDirectory(file + "/a/b") && OpenFile.reason == "Not a directory")
        #expect(!FileOperations.move(file, to: other) && OpenFile.reason == "File exists")
        #expect(OpenFile(other, creating: false)?.text == "2")
        FileOperations.remove(other)
        #expect(FileOperations.move(file, to: other) && FileStatus(file) == nil)
        #expect(OpenFile(other, creating: false)?.text == "1")
    }
}
