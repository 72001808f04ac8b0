import LoopbackRuntime
import ProtocolKit
import Records

/// The generator of a system's load, specialised in the module that creates this value.
@usableFromInline
package struct CompiledLoad: Sendable {
    private let make: @Sendable (VariantOptions, LoadSeat, DriverSettings) throws -> LoadSession
    private let makeDriver: @Sendable (VariantOptions, DriverSettings) throws -> any Driver

    /// - Parameter driver: creates the driver on its loop, and says what the system promises with these options.
    @usableFromInline @inline(never)
    package init<ProvidedService: Service, SystemDriver: Driver>(
        _: ProvidedService.Type,
        driver: @escaping @Sendable (VariantOptions, DriverSettings) throws -> (SystemDriver, ProvidedService.Promise)
    ) where SystemDriver.Operation == ProvidedService.Operation, SystemDriver.Result == ProvidedService.Result {
        makeDriver = { try driver($0, $1).0 }
        make = { options, seat, settings in
            let (driver, promise) = try driver(options, settings)
            return ServiceSession<ProvidedService>.make(driver, promise: promise, seat, loop: settings.loop)
        }
    }

    /// Creates one generator with its driver.
    package func makeSession(
        _ options: VariantOptions, _ seat: LoadSeat, _ settings: DriverSettings
    ) throws -> LoadSession {
        try settings.loop.queue.sync {
            let session = try make(options, seat, settings)
            session.makeDriver = { numbers, node in
                var further = settings
                further.firstClient = numbers.lowerBound
                further.clients = numbers.count
                further.spreadsClients = true
                if let node {
                    further.addresses = [settings.addresses[node]]
                    further.preferred = NodeID(0)
                }
                return try makeDriver(options, further)
            }
            return session
        }
    }
}
