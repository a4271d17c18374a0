import type { Member } from '../../../mesh/identity/member.ts'
import type { PeerKey } from '../../../mesh/link/links.ts'
import type { Tunnel, Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { FrameReader, send } from '../../cluster/pod-stream/frame.ts'
import type { AuditFiles } from './audit-files.ts'
import { type EventQuery, parseQuery, queryText } from './event-query.ts'
import { merge, type Source, type Told } from './merge.ts'
import { ownEvents, type TimedLine, upToNow } from './own-events.ts'

/**
 * In a tunnel of this purpose come lines: an event's time, a space and the event. An empty line: these were all until now.
 */
const purpose = 'audit-events'
/** For a node that is away. */
const openTimeoutMs = 5000
/** What there was goes out together, what is new at once. */
const chunkLength = 64 * 1024

interface Cluster {
  tunnels: Tunnels
  /** This node's name, and those of all members once they are known. */
  nodeName: string
  members(): readonly Pick<Member, 'name' | 'key'>[]
}

/** Answers the other nodes. To be called before the links know any peer. */
export function serveEvents(tunnels: Tunnels, files: AuditFiles): void {
  tunnels.accept(purpose, (tunnel, { metadata }) => {
    const query = parseQuery(JSON.parse(metadata?.query ?? '{}'))
    void answer(tunnel, files, query).catch((error) => tunnel.destroy(error))
  })
}

async function answer(tunnel: Tunnel, files: AuditFiles, query: EventQuery): Promise<void> {
  const left = new AbortController()
  // What is wrong with it is told to who writes into it.
  tunnel.on('error', () => {})
  tunnel.on('close', () => left.abort())
  const reader = new FrameReader(tunnel)
  let text = ''
  let isNew = false
  for await (const event of ownEvents(files, query, left.signal)) {
    if (event === upToNow) isNew = true
    text += event === upToNow ? '\n' : `${event.time} ${event.line}\n`
    if (!isNew && text.length < chunkLength) continue
    await send(tunnel, Buffer.from(text))
    text = ''
  }
  if (text !== '') await send(tunnel, Buffer.from(text))
  tunnel.end(null)
  // The tunnel closes when both ends were read.
  await reader.chunk()
}

/** The events of all nodes as one, until the signal; of one that is away it is said. */
export async function* clusterEvents(
  { tunnels, nodeName, members }: Cluster,
  files: AuditFiles,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<Told, void> {
  const over = new AbortController()
  const others = members().filter(({ name }) => name !== nodeName)
  const end = () => over.abort()
  signal.addEventListener('abort', end)
  const own: Source = { node: nodeName, events: ownEvents(files, query, over.signal) }
  const theirs = others.map(({ name, key }): Source => {
    return { node: name, events: eventsOf(tunnels, key, query, over.signal) }
  })
  try {
    yield* merge([own, ...theirs])
  } finally {
    signal.removeEventListener('abort', end)
    end()
    // Who wants no more leaves them in the middle, with their files open.
    for (const { events } of [own, ...theirs]) events.return?.().catch(() => {})
  }
}

async function* eventsOf(
  tunnels: Tunnels,
  peer: PeerKey,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | typeof upToNow, void> {
  const tunnel = await tunnels
    .open(peer, { purpose, metadata: { query: queryText(query) } }, openTimeoutMs)
    .catch((error: Error) => {
      // What a node says of tunnels that its build does not know.
      if (!error.message.endsWith('are not served here')) throw error
      throw new Error('it runs an earlier release, which keeps no audit log: upgrade it')
    })
  tunnel.on('error', () => {})
  signal.addEventListener('abort', () => tunnel.destroy())
  if (signal.aborted) tunnel.destroy()
  const reader = new FrameReader(tunnel)
  tunnel.end(null)
  let rest = Buffer.alloc(0)
  // Who wants no more resets the tunnel.
  const next = () => reader.chunk().catch((error) => (signal.aborted ? undefined : Promise.reject(error)))
  for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
    const bytes = Buffer.concat([rest, chunk])
    let start = 0
    for (let end = bytes.indexOf('\n'); end >= 0; end = bytes.indexOf('\n', start)) {
      const line = bytes.toString('utf8', start, end)
      const space = line.indexOf(' ')
      yield line === '' ? upToNow : { time: line.slice(0, space), line: line.slice(space + 1) }
      start = end + 1
    }
    rest = bytes.subarray(start)
  }
}
