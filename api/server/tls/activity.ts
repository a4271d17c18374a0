/**
 * What a connection is waiting for, derived from the bytes that pass the TLS terminator. Bun.serve does not report it.
 */
export interface Activity {
  /** `busy`: a request has its headers and its response is not complete, or the connection has left HTTP. */
  readonly phase: 'headers' | 'busy' | 'idle'
  /** Time in this phase. The terminator adds to it, and a change of phase resets it. */
  waitedMs: number
  fromClient(chunk: Buffer): void
  fromServer(chunk: Buffer): void
  /** What to send before an idle connection is closed. */
  farewell(): Buffer | undefined
}
