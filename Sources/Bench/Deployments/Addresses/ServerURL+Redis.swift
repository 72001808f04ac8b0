extension ServerURL {
    /// The schemes that name a server of the Redis protocol without TLS.
    package static let redisSchemes = ["redis", "valkey"]
}
