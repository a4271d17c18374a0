/** The protocol of the connection between the TLS terminator and the HTTP server. */
export type HttpVersion = 'http1' | 'http2'

/**
 * Precedes each HTTP/2 body that may stay idle for a long time. The TLS terminator removes it. No other body starts
 * with it.
 */
export const firstByte = Buffer.of(0)
