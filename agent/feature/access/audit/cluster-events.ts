import type { Member } from '../../../../mesh/identity/member.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import type { AuditFiles } from './audit-files.ts'
import type { EventQuery } from './event-query.ts'
import { merge, type NodeEvent, type Source } from './merge.ts'
import { caughtUp, ownEvents, type TimedLine } from './own-events.ts'
import { eventStream } from './peer-rpc.ts'

/** Stored events are sent in batches of about this many characters, and new events at once. */
const batchLength = 64 * 1024

interface Cluster {
  tunnels: Tunnels
  /** This node's name. `members` is empty until the membership is known. */
  nodeName: string
  members(): readonly Pick<Member, 'name' | 'key'>[]
}

/** Serves this node's events to other nodes. Call it before any link is established. */
export function serveEvents(tunnels: Tunnels, files: AuditFiles): void {
  eventStream.serve(tunnels, async function* (query, signal) {
    let batch: (TimedLine | typeof caughtUp)[] = []
    let length = 0
    let isNew = false
    for await (const event of ownEvents(files, query, signal)) {
      batch.push(event)
      if (event === caughtUp) isNew = true
      else length += event.line.length
      if (!isNew && length < batchLength) continue
      yield batch
      batch = []
      length = 0
    }
    yield batch
  })
}

/** Merges the events of all nodes, until the signal is aborted. Yields a problem for a node that is unreachable. */
export async function* clusterEvents(
  { tunnels, nodeName, members }: Cluster,
  files: AuditFiles,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<NodeEvent, void> {
  const over = new AbortController()
  const others = members().filter(({ name }) => name !== nodeName)
  const end = () => over.abort()
  signal.addEventListener('abort', end)
  const own: Source = { node: nodeName, events: ownEvents(files, query, over.signal) }
  const theirs = others.map(({ name, key }): Source => {
    return { node: name, events: eventsOf(tunnels, key, query, over.signal) }
  })
  try {
    for await (const event of merge([own, ...theirs])) {
      if (signal.aborted) return
      yield event
    }
  } finally {
    signal.removeEventListener('abort', end)
    end()
    // A consumer that stops early would leave the sources' files open. Errors no longer matter to it.
    for (const { events } of [own, ...theirs]) events.return?.().catch(() => {})
  }
}

async function* eventsOf(
  tunnels: Tunnels,
  peer: PeerKey,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | typeof caughtUp, void> {
  try {
    yield* eventStream.ask(tunnels, peer, query, signal)
  } catch (error) {
    if (!(error instanceof UnknownPurposeError)) throw error
    throw new Error('it is still starting')
  }
}
