/// The program that has started this process as one of several ranks, as its variables show it.
package struct Launcher: Sendable, Equatable {
    /// The variable that names the MPI library, or says `off`.
    package static let setting = "COORDBENCH_MPI"

    /// The number of ranks.
    package let size: Int
    /// The files to try as the MPI library, in order.
    package let libraries: [String]

    private static let openMPI = ["libmpi.so.40"]
    /// Intel MPI, MVAPICH and Cray's MPI share MPICH's binary interface.
    private static let mpich = ["libmpich.so.12", "libmpi.so.12"]

    /// Finds the launcher; nil without one, or if it has started a single rank.
    package init?(_ variable: (String) -> String?) {
        // `mpirun` comes first, because it inherits the variables of the Slurm job that it runs in.
        let kinds = [
            ("OMPI_COMM_WORLD_SIZE", Self.openMPI),
            ("PMI_SIZE", Self.mpich + Self.openMPI),
            ("SLURM_STEP_NUM_TASKS", Self.openMPI + Self.mpich),
        ]
        let chosen = variable(Self.setting) ?? ""
        guard chosen != "off", let (name, usual) = kinds.first(where: { variable($0.0) != nil }),
            let size = variable(name).flatMap({ Int($0) }), size > 1
        else { return nil }
        self.size = size
        libraries = chosen.isEmpty ? usual : [chosen]
    }
}
