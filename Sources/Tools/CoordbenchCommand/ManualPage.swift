import ArgumentParser
import Foundation
import Harness
import InputFiles

/// The manual page, made of the same texts as `--help`.
enum ManualPage {
    /// The flag that prints the page, named like the argument parser's `--generate-completion-script`.
    static let flag = "--generate-manual"

    /// The part of the argument parser's help dump that the page needs.
    private struct Tool: Decodable {
        var command: Command
    }

    private struct Command: Decodable {
        var commandName: String
        var abstract: String?
        var discussion: String?
        var subcommands: [Command]?
        var arguments: [Argument]?
    }

    private struct Argument: Decodable {
        struct Name: Decodable {
            var kind: String
            var name: String
        }

        var kind: String
        var shouldDisplay: Bool
        var isOptional: Bool
        var isRepeating: Bool
        var names: [Name]?
        var valueName: String?
        var defaultValue: String?
        var abstract: String?
    }

    /// The page, for `man`.
    static func text() throws -> String {
        let tool = try JSONDecoder().decode(Tool.self, from: Data(Coordbench._dumpHelp().utf8)).command
        var lines = [
            ".TH COORDBENCH 1 \"\" \"coordbench \(ProgramVersion.current)\" \"User Commands\"", ".SH NAME",
            "coordbench \\- \(escaped(tool.abstract ?? ""))", ".SH SYNOPSIS", ".B coordbench", ".I command",
            "[\\fIoptions\\fR]", ".SH DESCRIPTION",
        ]
        lines += paragraphs(tool.discussion ?? "") + [".SH COMMANDS"]
        for command in tool.subcommands ?? [] where command.commandName != "help" {
            lines += section(on: command)
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func section(on command: Command, under parent: String = "coordbench") -> [String] {
        let name = "\(parent) \(escaped(command.commandName))"
        let arguments = (command.arguments ?? []).filter {
            $0.shouldDisplay && $0.names?.contains { $0.name == "help" } != true
        }
        let words = arguments.filter { $0.kind == "positional" }.map { argument in
            let name = "\\fI\(escaped(argument.valueName ?? ""))\\fR" + (argument.isRepeating ? " ..." : "")
            return argument.isOptional ? "[\(name)]" : name
        }
        var lines = [
            ".SS \(name)",
            "\\fB\(name)\\fR "
                + (words + ["[\\fIoptions\\fR]"]).joined(separator: " "), ".PP", escaped(command.abstract ?? ""),
        ]
        lines += paragraphs(command.discussion ?? "")
        for argument in arguments where argument.kind != "positional" {
            let names = (argument.names ?? []).map { ($0.kind == "long" ? "\\-\\-" : "\\-") + escaped($0.name) }
            let value = argument.kind == "option" ? " \\fI\(escaped(argument.valueName ?? ""))\\fR" : ""
            let usual = argument.defaultValue.map { " (default: \(escaped($0)))" } ?? ""
            lines += [".TP", names.map { "\\fB\($0)\\fR" }.joined(separator: ", ") + value]
            lines.append(escaped(argument.abstract ?? "") + usual)
        }
        return lines + (command.subcommands ?? []).flatMap { section(on: $0, under: name) }
    }

    /// Converts text to roff paragraphs, with indented lines as preformatted examples.
    private static func paragraphs(_ text: String) -> [String] {
        var lines: [String] = []
        var isExample = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            let isNextExample = line.hasPrefix("  ") || isExample && line.isEmpty
            if isNextExample != isExample { lines.append(isNextExample ? ".PP\n.nf" : ".fi\n.PP") }
            isExample = isNextExample
            lines.append(line.isEmpty ? (isExample ? "" : ".PP") : escaped(String(line)))
        }
        if isExample { lines.append(".fi") }
        // Drop an empty line at the end of an example, since the next paragraph adds its own.
        return lines.indices.filter { !(lines[$0].isEmpty && $0 + 1 < lines.count && lines[$0 + 1].hasPrefix(".fi")) }
            .map { lines[$0] }
    }

    /// Escapes the characters that are special to roff.
    private static func escaped(_ text: String) -> String {
        let plain = text.replacing("\\", with: "\\e").replacing("-", with: "\\-").replacing("\n", with: " ")
        return plain.hasPrefix(".") || plain.hasPrefix("'") ? "\\&" + plain : plain
    }
}
