// Options and descriptors were released as parts of this module.
@_exported import Variants
