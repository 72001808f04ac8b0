import CClientLibraries
import Glibc
import Records

/// The first end among the certificates that a session of OpenSSL has checked, with or without success.
func certificateEnd(of session: OpaquePointer?) -> WallTime? {
    guard session != nil, (try? Library.openSSL.require()) != nil else { return nil }
    let ssl = Library.openSSL.functions
    guard let chain = ssl.SSL_get0_verified_chain(session) else { return nil }
    return (0..<ssl.OPENSSL_sk_num(chain)).compactMap { place in
        var time = tm()
        let end = ssl.X509_get0_notAfter(OpaquePointer(ssl.OPENSSL_sk_value(chain, place)))
        return ssl.ASN1_TIME_to_tm(end, &time) == 1
            ? WallTime(millisecondsSince1970: Int64(timegm(&time)) * 1_000) : nil
    }.min()
}

/// Whether a library has loaded an older OpenSSL, whose sessions have another layout.
var hasOlderOpenSSL: Bool { dlopen("libssl.so.1.1", RTLD_LAZY | RTLD_NOLOAD) != nil }
