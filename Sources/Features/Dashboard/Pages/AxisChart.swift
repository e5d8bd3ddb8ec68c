/// A line chart with labelled axes. The labels are HTML, so they keep their size at any width.
struct AxisChart {
    struct Line {
        let title: String
        let cssClass: String
        /// Oldest first. Nil leaves a gap.
        let values: [Double?]
    }

    let title: String
    let lines: [Line]
    /// The number of values that fill the width, and the time that they span.
    let capacity: Int
    let seconds: Int
    /// Formats a value of the vertical axis.
    var label: (Double) -> String = TrafficCharts.rate

    /// Returns the smallest round number from `value` on, whose half is round too.
    static func axisTop(_ value: Double) -> Double {
        guard value.isFinite, value > 0 else { return 2 }
        var scale: Double = 0.001
        while scale * 10 < value { scale *= 10 }
        return scale * ([1, 2, 4, 6, 8].first { $0 * scale >= value } ?? 10)
    }

    /// - Parameter minTop: The lowest value for the top of the vertical axis.
    func write(minTop: Double, into html: inout HTMLWriter) {
        let top: Double = Self.axisTop(max(minTop, lines.flatMap { $0.values.compactMap(\.self) }.max() ?? 0))
        html.add(.section, .class("tile graph"), .init(.ariaLabel, title)) { html in
            html.add(.h2, text: title)
            html.add(.div, .class("plot")) { html in
                html.add(.div, .class("axis-y")) { html in
                    for text in [label(top), label(top / 2), "0"] { html.add(.span, text: text) }
                }
                html.add(
                    .svg, .class("chart"), .init(.viewBox, "0 0 240 40"), .init(.preserveAspectRatio, "none"),
                    .init(.role, "img"), .init(.ariaLabel, "\(title), from 0 to \(label(top))")
                ) { html in
                    html.add(.path, .class("grid"), .init(.d, "M0 1H240M0 20H240M0 39H240M0 1V39M120 1V39M240 1V39"))
                    for line in lines.reversed() {
                        html.add(
                            .path, .class(line.cssClass),
                            .init(.d, TrafficCharts.path(line.values, top: top, capacity: capacity)))
                    }
                }
                html.add(.div, .class("axis-x")) { html in
                    for age in [seconds, seconds / 2] {
                        html.add(.span, text: "\(HTMLWriter.decimal(Double(age) / 60)) min ago")
                    }
                    html.add(.span, text: "now")
                }
            }
            html.add(.ul, .class("legend")) { html in
                for line in lines { html.add(.li, .class(line.cssClass), text: line.title) }
            }
        }
    }
}
