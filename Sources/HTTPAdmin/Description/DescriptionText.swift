// Written by scripts/describe-api.py from openapi.yaml.

/// The description of the API, as JSON.
enum DescriptionText {
    static let whole = part1 + part2 + part3
}
