import type { Hello } from './hello.ts'
import { FrequentKeepAlive } from './keep-alive/frequent-keep-alive.ts'
import type { KeepAlive } from './keep-alive/keep-alive.ts'
import { QuietKeepAlive } from './keep-alive/quiet-keep-alive.ts'
import type { PathKind } from './links.ts'

/** What the shell knows about a connection. */
export interface PathTraits {
  kind: PathKind
  /** The remote address is on a local network. */
  isLocal: boolean
  isIpv6?: boolean
  /** A circuit through a relaying peer. Unlike a connection that Hyperswarm relays, it never becomes direct. */
  isCircuit?: boolean
}

/** From best to worst. */
const kindRanks: Readonly<Record<PathKind, number>> = { udp: 2, websocket: 3, relayed: 4 }

/**
 * UDP on a local network is best. A neighbour may also answer through its router's mapped port. IPv4 is preferred there,
 * because a router withdraws its IPv6 prefix when the uplink fails.
 */
const rankOf = ({ traits, isLocal }: OpenPath): number =>
  traits.kind === 'udp' && isLocal ? Number(traits.isIpv6 === true) : kindRanks[traits.kind]

/** A connection whose peer sends no hello within this time is closed. */
const helloTimeoutMs = { local: 5000, remote: 10_000 }

/** A connection as a link sees it. */
export class OpenPath {
  readonly id: number
  traits: PathTraits
  keepAlive: KeepAlive
  /** The token of the ping that tests whether the competing path is still alive. */
  challengeToken: number | undefined
  readonly #isChooser: boolean
  readonly #openedAtMs: number
  #hello: Pick<Hello, 'isRemote'> | undefined

  constructor(id: number, traits: PathTraits, isChooser: boolean, nowMs: number) {
    this.id = id
    this.traits = traits
    this.#isChooser = isChooser
    this.#openedAtMs = nowMs
    this.keepAlive = new FrequentKeepAlive(isChooser, nowMs)
  }

  /** True once the peer's hello has arrived. */
  get isAttached(): boolean {
    return this.#hello !== undefined
  }

  /** Both ends must agree: behind a reverse proxy or a masquerading router, a remote peer has a local address. */
  get isLocal(): boolean {
    return this.traits.isLocal && this.#hello?.isRemote !== true
  }

  /** When the path next needs attention, if it is not the active one. */
  get standbyDeadlineMs(): number {
    if (this.isAttached) return this.keepAlive.reserveDeadlineMs()
    return this.#openedAtMs + helloTimeoutMs[this.traits.isLocal ? 'local' : 'remote']
  }

  attach({ isRemote }: Hello, nowMs: number): void {
    this.#hello = { isRemote }
    this.change(this.traits, nowMs)
  }

  change(traits: PathTraits, nowMs: number): void {
    this.traits = traits
    const isQuiet = this.isAttached && !this.isLocal
    if (isQuiet === this.keepAlive.isQuiet) return
    this.keepAlive = new (isQuiet ? QuietKeepAlive : FrequentKeepAlive)(this.#isChooser, nowMs)
  }
}

/** The best attached path. The active path wins a tie. */
export function bestPath(paths: Iterable<OpenPath>, active: OpenPath | undefined): OpenPath | undefined {
  let best = active
  for (const path of paths) {
    if (path.isAttached && (best === undefined || rankOf(path) < rankOf(best))) best = path
  }
  return best
}
