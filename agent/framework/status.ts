import { rmSync } from 'node:fs'
import type { LinkStatus } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { RetainedHistory } from '../../mesh/store/replicated/retention.ts'
import type { HealthFailure } from './health.ts'
import type { Acknowledgement, Warning } from './warning.ts'

export type ComponentName = 'mesh' | 'store' | 'api' | 'runtime' | 'network' | 'control'
export type ComponentState = 'starting' | 'ready' | 'failed' | 'stopped'

/** The state of one component. `message` says what is wrong and what to do. */
export interface ComponentStatus {
  name: ComponentName
  state: ComponentState
  message: string
}

/** An optional feature that does not run. It is `blocked` while the failed feature `cause` does not run. */
export interface InactiveFeature {
  name: string
  state: 'starting' | 'failed' | 'blocked'
  message: string
  cause?: string
}

/** What `skein status --output json` prints. A feature adds its own fields by `declare module`. */
export interface NodeStatus {
  node: string
  cluster: string
  pid: number
  version: string
  startedAt: string
  /** The current cluster time, once it is known. The machine's clock may differ. */
  clusterTime?: string
  ready: boolean
  parts: ComponentStatus[]
  /** The node was removed or replaced while it was away. It runs nothing, and `parts` is empty. */
  isRemoved?: boolean
  /** Only with `--disable-worker`. `parts` then lacks the network and the runtime. */
  isWorkerDisabled?: boolean
  inactiveFeatures?: InactiveFeature[]
  /**
   * Failing health checks, with the component that reports each. They are also in `remarks`.
   */
  failures?: (HealthFailure & { part?: ComponentName })[]
  /** Once this node is in a cluster. */
  quorum?: QuorumStatus
  /** Only on an edge node: the full peer that it uses. */
  edge?: { uplink: string | null; hasQuorum: boolean }
  /** The highly available addresses of the API, as `host:port`. */
  apiAddresses?: string[]
  /** The links to the other members. */
  links?: NamedLink[]
  /** How much change history this node has, and its retention limits. */
  history?: RetainedHistory
  /** The lines of `warnings`, except those about components that have failed or are starting. */
  remarks?: string[]
  /** This node's active warnings. */
  warnings?: NodeWarning[]
  /** The acknowledgements of the whole cluster. */
  acknowledgements?: Acknowledgement[]
}

export interface NodeWarning extends Warning {
  acknowledged: boolean
}

/** This node's view of Raft. Nodes are given by name, or by a key prefix if the name is unknown. */
export interface QuorumStatus {
  role: 'leader' | 'follower' | 'candidate' | 'pre-candidate'
  term: number
  leader: string | null
  voters: string[]
  learners: string[]
  /** A leader is known and a majority of the voters is reachable. */
  hasQuorum?: boolean
  /** What lets one of two voters continue alone: `router`, or `witness HOST:PORT`. */
  arbiter?: string
  /** Only on the leader: the nodes that are not promoted although more voters are wanted, and why. */
  heldBack: { node: string; reason: string }[]
}

export interface NamedLink extends LinkStatus {
  node: string
}

/** The states of a node's components, in start order. */
export class StatusBoard {
  readonly #parts = new Map<ComponentName, ComponentStatus>()
  readonly #log: Logger

  constructor(log: Logger) {
    this.#log = log
  }

  set(name: ComponentName, state: ComponentState, message = ''): void {
    if (Bun.deepEquals(this.#parts.get(name), { name, state, message })) return
    this.#parts.set(name, { name, state, message })
    const fields = { part: name, ...(message === '' ? {} : { message }) }
    if (state === 'failed') this.#log.error('part failed', fields)
    else this.#log.info(`part ${state}`, fields)
  }

  get parts(): ComponentStatus[] {
    return [...this.#parts.values()]
  }

  /** Whether every component is ready. */
  get ready(): boolean {
    return this.#parts.size > 0 && this.parts.every((part) => part.state === 'ready')
  }
}

/** Serves the node's status on a Unix socket in its private directory, so that root needs no certificate. */
export function serveStatus(socket: string, read: () => Promise<NodeStatus>): { stop(): Promise<void> } {
  rmSync(socket, { force: true })
  const server = Bun.serve({ unix: socket, fetch: async () => Response.json(await read()) })
  return {
    async stop() {
      await server.stop(true)
      rmSync(socket, { force: true })
    },
  }
}

/** Throws if a node is running on this socket. A second node would replace its sockets. */
export async function assertNoneRuns(socket: string): Promise<void> {
  const status = await readStatus(socket)
  if (status === undefined) return
  const node = status.node ? `the node ${status.node}` : 'a node that has not joined yet'
  throw new Error(`${node} is running there (pid ${status.pid}): stop it first`)
}

/** Reads the status of the node on this socket. Returns undefined if no node is running. */
export async function readStatus(socket: string): Promise<NodeStatus | undefined> {
  return requestStatus(socket).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ECONNRESET') throw error
    // An agent that stops closes its connections. A second request shows whether it has stopped.
    return requestStatus(socket)
  })
}

async function requestStatus(socket: string): Promise<NodeStatus | undefined> {
  try {
    const response = await fetch('http://node/status', { unix: socket, signal: AbortSignal.timeout(5000) })
    return (await response.json()) as NodeStatus
  } catch (error) {
    if ((error as Error).name === 'TimeoutError')
      throw new Error(
        'the agent did not respond within 5 s: it is still starting, short of CPU, or hung. Try again, and see top and journalctl -u skein',
        { cause: error },
      )
    const code = (error as { code?: string }).code ?? ''
    if (['ENOENT', 'ECONNREFUSED', 'FailedToOpenSocket', 'ConnectionRefused'].includes(code)) return undefined
    throw error
  }
}
