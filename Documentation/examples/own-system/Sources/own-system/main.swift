import CoordbenchCommand
import Harness

var systems = SystemCatalogue()
systems.add(FixedLeaderSystem.self)
systems.add(FlagLock.entry)
systems.add(TinyStore.self)
systems.add(TinyIDs.self)
runCoordbench(systems)
