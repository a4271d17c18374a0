import { setTimeout as sleep } from 'node:timers/promises'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import { type Dial, firstToOpen } from '../../../../../mesh/link/first-to-open.ts'
import type { Connection } from '../../../../../mesh/link/transport.ts'
import { type Logger, silentLogger } from '../../../../../mesh/logger/logger.ts'
import { SwarmTransport } from '../../../../../mesh/swarm/swarm-transport.ts'
import { dialWebSocket } from '../../../../../mesh/websocket/dial.ts'
import { guestPath } from '../../../../../mesh/websocket/listener.ts'
import type { Directory } from '../protocol/messages.ts'

export type Path = Pick<Connection, 'stream' | 'peer' | 'pathKind'>

/** One attempt to reach the cluster. It has its own sockets, because earlier ones are useless after sleep or a move. */
export interface Dialler {
  /** `upgraded` gets a direct connection that opens after a relayed one. */
  dial(signal: AbortSignal, upgraded: (path: Path) => void): Promise<Path>
  /** Also closes its UDP connections. */
  close(): Promise<void>
}

/** The head start of each node over the next, and of UDP over WebSocket. */
const staggerMs = 400
const webSocketTimeoutMs = 10_000

export function createDialler(
  keyPair: NoiseKeyPair,
  { nodes, rendezvous, usesPublicDht }: Directory,
  log: Logger,
): Dialler {
  // The transport's messages are written for a node's administrator.
  const debug = log.debug.bind(log)
  const swarm = new SwarmTransport({
    keyPair,
    bootstrap: rendezvous,
    dht: usesPublicDht ? 'public' : 'none',
    isBrief: true,
    log: { ...silentLogger, debug, info: debug, warn: debug, error: debug },
  })
  const dials = nodes.flatMap((node, index): Dial<Path>[] => [
    async (signal) => {
      await sleep(index * staggerMs, undefined, { signal })
      return swarm.dial(node.key, node, signal) ?? Promise.reject(new Error(`${node.name} has no UDP address`))
    },
    ...node.webSocket.map(
      (url): Dial<Path> =>
        async (signal) => {
          await sleep((index + 1) * staggerMs, undefined, { signal })
          const { href } = new URL(guestPath, url)
          const stream = await dialWebSocket(href, keyPair, Buffer.from(node.key, 'hex'), webSocketTimeoutMs, signal)
          return { stream: stream.on('error', () => {}), peer: node.key, pathKind: 'websocket' }
        },
    ),
  ])
  return {
    async dial(signal, upgraded) {
      await swarm.start({ isAllowed: () => false, accept: upgraded, pathChanged() {} })
      return firstToOpen({ dials, streamOf: ({ stream }) => stream, none: 'no node is known', signal })
    },
    close: () => swarm.close(),
  }
}
