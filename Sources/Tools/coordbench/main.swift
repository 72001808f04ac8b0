import CoordbenchCommand
import InputFiles
import Systems

// The plugin `Distribute` generates `distribution`.
Distribution.current = distribution
runCoordbench(.all)
