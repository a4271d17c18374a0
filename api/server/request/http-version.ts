/** What brought a request to the server behind the TLS front. */
export type HttpVersion = 'http1' | 'http2'

/** Stands before each body over HTTP/2 that may be silent for long, and is taken off by the front; no other begins so. */
export const firstByte = Buffer.of(0)
