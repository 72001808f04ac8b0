import Glibc

/// The few calls of MPI that carry bytes between ranks. The library is opened at run time, so building needs no MPI.
///
/// Open MPI's handles are addresses and MPICH's are 32-bit numbers. Both fit a register, and so are passed as `Int`.
struct MPILibrary {
    /// An unfinished send or receive.
    typealias Request = Int
    private typealias Raw = UnsafeMutableRawPointer
    private typealias Transfer = @convention(c) (Raw?, Int32, Int, Int32, Int32, Int, Raw) -> Int32

    private let initialise: @convention(c) (Raw?, Raw?) -> Int32
    private let finalise: @convention(c) () -> Int32
    private let rankOf: @convention(c) (Int, Raw) -> Int32
    private let sizeOf: @convention(c) (Int, Raw) -> Int32
    private let beginSend: Transfer
    private let beginReceive: Transfer
    private let look: @convention(c) (Int32, Int32, Int, Raw, Raw) -> Int32
    private let countOf: @convention(c) (Raw, Int, Raw) -> Int32
    private let test: @convention(c) (Raw, Raw, Raw) -> Int32
    private let world: Int
    private let byte: Int
    private let anySource: Int32
    /// Where the source stands in an `MPI_Status`, in words of 32 bits. The tag follows it.
    private let sourcePlace: Int

    /// Opens the first of these libraries that is installed.
    init(_ files: [String]) throws(RankError) {
        // Open MPI's plug-ins need its symbols.
        guard let handle = files.lazy.compactMap({ dlopen($0, RTLD_NOW | RTLD_GLOBAL) }).first else {
            throw RankError(
                "this was started as several MPI ranks, but no MPI library can be loaded (tried "
                    + "\(files.joined(separator: ", "))). Install the launcher's library, such as libopenmpi3 or "
                    + "libmpich12, or name its file in \(Launcher.setting). With \(Launcher.setting)=off, each rank "
                    + "runs a benchmark of its own")
        }
        func find<Function>(_ name: String) throws(RankError) -> Function {
            guard let address = dlsym(handle, name) else { throw RankError("the MPI library has no \(name)") }
            return unsafeBitCast(address, to: Function.self)
        }
        (initialise, finalise) = (try find("MPI_Init"), try find("MPI_Finalize"))
        (rankOf, sizeOf) = (try find("MPI_Comm_rank"), try find("MPI_Comm_size"))
        (beginSend, beginReceive) = (try find("MPI_Isend"), try find("MPI_Irecv"))
        (look, countOf, test) = (try find("MPI_Iprobe"), try find("MPI_Get_count"), try find("MPI_Test"))
        if let communicator = dlsym(handle, "ompi_mpi_comm_world") {
            (world, byte, anySource, sourcePlace) = (Int(bitPattern: communicator), try find("ompi_mpi_byte"), -1, 0)
        } else {
            guard dlsym(handle, "MPI_Abi_get_version") == nil || dlsym(handle, "MPIR_Dup_fn") != nil else {
                throw RankError("the MPI library has neither Open MPI's binary interface nor MPICH's")
            }
            (world, byte, anySource, sourcePlace) = (0x4400_0000, 0x4C00_010D, -2, 2)
        }
    }

    // By default a call that fails ends the job, so results needn't be checked.

    /// Joins the job.
    func start() -> (rank: Int, size: Int) {
        var (rank, size) = (Int32(0), Int32(0))
        _ = initialise(nil, nil)
        _ = rankOf(world, &rank)
        _ = sizeOf(world, &size)
        return (Int(rank), Int(size))
    }

    func finish() { _ = finalise() }

    /// Begins to send bytes, which must stay in place until the request is done.
    func send(_ bytes: UnsafeMutableRawBufferPointer, to rank: Int, tag: Int32) -> Request {
        var request = 0
        _ = beginSend(bytes.baseAddress, Int32(bytes.count), byte, Int32(rank), tag, world, &request)
        return request
    }

    func receive(_ bytes: UnsafeMutableRawBufferPointer, from rank: Int, tag: Int32) -> Request {
        var request = 0
        _ = beginReceive(bytes.baseAddress, Int32(bytes.count), byte, Int32(rank), tag, world, &request)
        return request
    }

    /// The next message that has begun to arrive, if any.
    func arriving() -> (source: Int, tag: Int32, count: Int)? {
        withStatus { status in
            var (isThere, count) = (Int32(0), Int32(0))
            _ = look(anySource, -1, world, &isThere, status)
            guard isThere != 0 else { return nil }
            _ = countOf(status, byte, &count)
            let word = { (place: Int) in status.load(fromByteOffset: 4 * place, as: Int32.self) }
            return (Int(word(sourcePlace)), word(sourcePlace + 1), Int(count))
        }
    }

    /// Whether a request is done. It must not be asked again once it is.
    func isDone(_ request: Request) -> Bool {
        withStatus { status in
            var (request, flag) = (request, Int32(0))
            _ = test(&request, &flag, status)
            return flag != 0
        }
    }

    private func withStatus<Value>(_ body: (Raw) -> Value) -> Value {
        var status = SIMD8<UInt64>()
        return withUnsafeMutablePointer(to: &status) { body($0) }
    }
}
