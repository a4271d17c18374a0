// Every use of Hyperswarm's private members. The test beside this file checks them against the package.
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type Hyperswarm from 'hyperswarm'

type Internals = { _allConnections: Iterable<NoiseSecretStream>; _attemptClientConnections(): void }

/** Unlike `connections`, this includes those that are still opening. */
export function allConnectionsOf(swarm: Hyperswarm): Iterable<NoiseSecretStream> {
  return (swarm as unknown as Internals)._allConnections
}

/** Begins as many queued connections as `maxParallel` allows. */
export function dialQueuedPeers(swarm: Hyperswarm): void {
  ;(swarm as unknown as Internals)._attemptClientConnections()
}
