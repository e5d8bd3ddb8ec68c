import JSON
import Testing

@testable import Discovery
@testable import DockerSource
@testable import RegistryStore

@Suite("Tag templates")
struct TagTemplateTests {
    private static let description = """
        {"Id":"e20f9c1a76565d62ae24","Name":"/web","RestartCount":3,
         "Config":{"Hostname":"box","Image":"a/web:1","Tty":false,"Cmd":null,
          "Env":["ENVIRONMENT=test","SERVICE_8105_NAME=foo","HOME=/home/f","SERVICE_9404_NAME=bar"],
          "Labels":{"com.example.task":"arn:x:task/368f","App":"one","json":"{\\"a\\":{\\"b\\":\\"c\\"}}"}}}
        """

    private func text(_ template: String) throws -> String {
        try TagTemplate(template).text(for: JSONValue.parse(Array(Self.description.utf8)))
    }

    @Test(
        "Templates produce the same output as in Go",
        arguments: [
            ("", ""), ("a,b", "a,b"), ("{a}", "{a}"),
            ("{{.Name}}", "/web"), ("{{ .ID }}", "e20f9c1a76565d62ae24"), ("x-{{.Config.Hostname}},y", "x-box,y"),
            ("{{.RestartCount}}{{.Config.Tty}}", "3false"), ("a {{- `b` -}} c", "abc"), (#"{{"}}"}}"#, "}}"),
            (#"{{"a\"b\\"}}"#, #"a"b\"#),
            ("{{strSlice .ID 0 12}}", "e20f9c1a7656"), ("{{strSlice .ID 16}}", "ae24"),
            ("{{strSlice .ID 0 99}}", "e20f9c1a76565d62ae24"), ("{{strSlice .ID 16 3}}", "ae24"),
            ("{{sIndex 0 .Config.Env}}", "ENVIRONMENT=test"), ("{{sIndex -1 .Config.Env}}", "SERVICE_9404_NAME=bar"),
            ("{{sIndex 9 .Config.Env}}", "SERVICE_9404_NAME=bar"), ("{{sIndex -9 .Config.Env}}", "ENVIRONMENT=test"),
            (#"{{mIndex "com.example.task" .Config.Labels}}"#, "arn:x:task/368f"),
            (#"{{mIndex "app" .Config.Labels}}"#, ""), ("{{.Config.Labels.App}}{{.Config.Labels.app}}", "one"),
            ("{{toUpper .Config.Hostname}}{{.Name | toUpper | toLower}}", "BOX/web"),
            (#"{{replace -1 "=" "" "=foo="}}{{replace 1 "=" "" "=foo="}}"#, "foofoo="),
            (#"{{split "," "a,b,," | join "-"}}{{split "," "a,b"}}"#, "a-b--[a b]"),
            (#"{{splitIndex -1 "/" .Config.Labels.x}}{{splitIndex -1 "/" "a/b"}}"#, "b"),
            (#"{{matchFirstElement "^SERVICE_" .Config.Env | splitIndex 1 "="}}"#, "foo"),
            (
                #"{{join "," (matchAllElements "^SERVICE_" .Config.Env)}}"#,
                "SERVICE_8105_NAME=foo,SERVICE_9404_NAME=bar"
            ),
            (#"{{matchFirstElement "^x" .Config.Cmd}}"#, ""),
            (#"{{replace 0 "a" "b" "aa"}}{{replace 9 "aa" "b" "aaaaa"}}{{replace -1 "a" "b" ""}}"#, "aabba"),
            (#"{{splitIndex 1 "\n" "a\r\nb"}}{{replace -1 "\r" "" "c\r\n"}}"#, "bc\n"),
            // A backtracking matcher would take exponential time.
            (#"{{split "," "\#(String(repeating: "a", count: 99))" | matchFirstElement "(a*)*b"}}"#, ""),
            (#"{{jsonParse .Config.Labels.json "a::b"}}{{jsonParse .Config.Labels.json "a"}}"#, #"c{"b":"c"}"#),
        ])
    func known(_ template: String, _ expected: String) throws { #expect(try text(template) == expected) }

    @Test(
        "Unsupported syntax is rejected when the template is parsed",
        arguments: [
            ("{{", "has an unclosed {{"), ("{{.Name", "has an unclosed {{"), ("{{}}", "has 0 values where"),
            ("{{if .Name}}a{{end}}", "uses the unknown function if (supported: strSlice"),
            (#"{{httpGet "http://x"}}"#, "uses httpGet, which is not supported"),
            ("{{$x}}", "has the unsupported syntax $x"), ("{{.Name .ID}}", "has 2 values where one is expected"),
            ("{{toUpper}}", "calls toUpper with 0 arguments instead of 1"),
            ("{{.Name | .ID}}", "has 2 values where one is expected"),
            ("{{toUpper toLower .ID}}", "uses toLower as an argument without parentheses"),
            ("{{(.Name}}", "has unbalanced parentheses"), ("{{.Name)}}", "has unbalanced parentheses"),
            ("{{.Config..Env}}", "has the invalid field path .Config..Env"), (#"{{"a}}"#, "has an unterminated string"),
            ("{{`a}}", "has an unterminated string"), ("{{}", "has } where a value is expected"),
            ("{{" + String(repeating: "(", count: 99), "has too many nested parentheses"),
        ])
    func refused(_ template: String, _ why: String) {
        let problem = #expect(throws: TagTemplate.Problem.self) { try TagTemplate(template) }
        #expect(problem?.why.hasPrefix(why) == true, "\(problem?.why ?? "")")
    }

    @Test(
        "Missing fields and invalid arguments are reported",
        arguments: [
            ("{{.Foo}}", "refers to the unknown field .Foo"),
            ("{{.Config.Foo.Bar}}", "refers to the unknown field .Config.Foo"),
            ("{{sIndex 0 .Config.Cmd}}", "calls sIndex with an empty"),
            ("{{sIndex 0 .Name}}", "calls sIndex with a value that is not a list"),
            ("{{toUpper .Config}}", "calls toUpper with a value that is not a string"),
            ("{{strSlice .ID -1}}", "calls strSlice with a negative index"),
            (#"{{matchAllElements "(" .Config.Env}}"#, "calls matchAllElements with an invalid regular expression"),
            (
                "{{`a`" + String(repeating: " | replace -1 `a` `\(String(repeating: "a", count: 999))`", count: 9)
                    + "}}",
                "calls replace with values that produce more than 262144 bytes"
            ),
            (#"{{jsonParse .Name "a"}}"#, "calls jsonParse with invalid JSON"),
            (#"{{sIndex "a" .Config.Env}}"#, "calls sIndex with a value that is not an integer"),
        ])
    func missing(_ template: String, _ why: String) {
        let problem = #expect(throws: TagTemplate.Problem.self) { try text(template) }
        #expect(problem?.why.hasPrefix(why) == true, "\(problem?.why ?? "")")
    }
}
