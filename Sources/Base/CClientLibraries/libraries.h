// The client libraries of real systems, as tables of functions. A library is opened when a driver first needs it, so
// the program starts without it and node processes don't load it.
#ifndef CCLIENTLIBRARIES_H
#define CCLIENTLIBRARIES_H

#include <dlfcn.h>
#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stddef.h>
#if __has_include(<postgresql/libpq-fe.h>)
#include <postgresql/libpq-fe.h>
#else
#include <libpq-fe.h>
#endif

#define CCLIENT_FIELD(name) __typeof__(name) *name;
#define CCLIENT_FIND(name) \
    if (!(table->name = (__typeof__(name) *)dlsym(library, #name))) return dlerror();

// Declares a table, and a function that fills it. The function returns NULL, or the reason why it couldn't.
#define CCLIENT_LIBRARY(Table, file, FUNCTIONS)              \
    typedef struct {                                         \
        FUNCTIONS(CCLIENT_FIELD)                             \
    } Table;                                                 \
    static inline const char *open##Table(Table *table) {    \
        void *library = dlopen(file, RTLD_NOW | RTLD_LOCAL); \
        if (!library) return dlerror();                      \
        FUNCTIONS(CCLIENT_FIND)                              \
        return NULL;                                         \
    }

#define CCLIENT_NGHTTP2(X)                                                                                          \
    X(nghttp2_session_callbacks_new) X(nghttp2_session_callbacks_del)                                               \
    X(nghttp2_session_callbacks_set_on_header_callback) X(nghttp2_session_callbacks_set_on_frame_recv_callback)     \
    X(nghttp2_session_callbacks_set_on_data_chunk_recv_callback)                                                    \
    X(nghttp2_session_callbacks_set_on_stream_close_callback) X(nghttp2_session_client_new) X(nghttp2_session_del)  \
    X(nghttp2_submit_settings) X(nghttp2_session_set_local_window_size) X(nghttp2_submit_request)                   \
    X(nghttp2_session_resume_data) X(nghttp2_session_mem_send) X(nghttp2_session_mem_recv)                          \
    X(nghttp2_session_want_read) X(nghttp2_strerror)
CCLIENT_LIBRARY(NGHTTP2Functions, "libnghttp2.so.14", CCLIENT_NGHTTP2)

#define CCLIENT_OPENSSL(X)                                                                                          \
    X(TLS_client_method) X(SSL_CTX_new) X(SSL_CTX_free) X(SSL_CTX_set_verify) X(SSL_CTX_load_verify_locations)      \
    X(SSL_CTX_set_default_verify_paths) X(SSL_CTX_use_certificate_chain_file) X(SSL_CTX_use_PrivateKey_file)        \
    X(SSL_CTX_set_default_passwd_cb) X(SSL_new) X(SSL_free) X(SSL_set_bio) X(SSL_set_connect_state)                 \
    X(SSL_set1_host) X(SSL_ctrl) X(SSL_set_alpn_protos) X(SSL_do_handshake) X(SSL_read) X(SSL_write)                \
    X(SSL_get_error) X(SSL_get_verify_result) X(X509_verify_cert_error_string) X(BIO_new) X(BIO_s_mem) X(BIO_read)  \
    X(SSL_get0_verified_chain) X(OPENSSL_sk_num) X(OPENSSL_sk_value) X(X509_get0_notAfter) X(ASN1_TIME_to_tm)       \
    X(BIO_write) X(ERR_get_error) X(ERR_reason_error_string) X(ERR_clear_error)
CCLIENT_LIBRARY(OpenSSLFunctions, "libssl.so.3", CCLIENT_OPENSSL)

#define CCLIENT_LIBPQ(X)                                                                                            \
    X(PQconninfoParse) X(PQconninfoFree) X(PQfreemem)                                                               \
    X(PQconnectStartParams) X(PQconnectPoll) X(PQstatus) X(PQsocket) X(PQfinish) X(PQerrorMessage)                  \
    X(PQsetnonblocking) X(PQsetNoticeProcessor) X(PQsendQuery) X(PQsendQueryPrepared) X(PQflush) X(PQconsumeInput)  \
    X(PQsendQueryParams) X(PQbackendPID)                                                                            \
    X(PQisBusy) X(PQgetResult) X(PQresultStatus) X(PQresultErrorField) X(PQntuples) X(PQgetvalue) X(PQgetlength)    \
    X(PQcmdTuples) X(PQclear) X(PQtransactionStatus) X(PQsslStruct)
CCLIENT_LIBRARY(LibPQFunctions, "libpq.so.5", CCLIENT_LIBPQ)

#endif
