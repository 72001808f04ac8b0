import CoordbenchCommand
import Harness

var systems = SystemCatalogue()
systems.add(FixedLeaderSystem.self)
systems.add(FlagLock.entry)
systems.add(TinyStore.self)
runCoordbench(systems)
