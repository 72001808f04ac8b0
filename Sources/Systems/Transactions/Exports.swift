// The transaction service was released as part of this module.
@_exported import Transactional
