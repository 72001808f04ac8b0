import Foundation
import PackagePlugin

/// Compiles the revision and the shipped scenarios, gates and baseline into the program.
///
/// A new commit changes no file that the build knows, so the script runs before every build.
@main
struct Distribute: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let package = context.package.directoryURL
        let script = package.appending(path: "Plugins/write-distribution")
        let output = context.pluginWorkDirectoryURL.appending(path: "Sources")
        return [
            .prebuildCommand(
                displayName: "Writing the revision and the shipped files", executable: URL(filePath: "/bin/sh"),
                arguments: [script.path(percentEncoded: false), package.path(percentEncoded: false)]
                    + [output.path(percentEncoded: false)],
                environment: ["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"],
                outputFilesDirectory: output)
        ]
    }
}
