import CoordbenchCommand
import Harness
import Systems

// The plugin `Distribute` generates `distribution`.
Distribution.current = distribution
runCoordbench(.all)
