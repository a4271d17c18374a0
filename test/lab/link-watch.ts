import type { PathKind } from '../../mesh/link/links.ts'
import type { Server } from './server.ts'

const lookEveryMs = 500
const rankOf: Readonly<Record<PathKind, number>> = { udp: 0, websocket: 1, relayed: 2 }

/** What a link of one server was from a moment on. */
interface Change {
  atMs: number
  /** `s1 -> s2`. */
  link: string
  way: PathKind | 'idle' | undefined
  via: string | undefined
  /** Another way than before that is no better: none at all, or a worse one. */
  isWorse: boolean
}

/** What servers say of their links and terms, from the beginning on: there is no event across processes. */
export class LinkWatch {
  readonly changes: Change[] = []
  /** A term that was not seen before, and who led when it began. */
  readonly elections: { atMs: number; term: number; lostLeader: string | null }[] = []
  readonly #servers: readonly Server[]
  /** By server and key of its peer. */
  readonly #last = new Map<string, Change>()
  /** Links that a server knows, by its name. */
  readonly #known = new Map<string, number>()
  #term = 0
  #leader: string | null = null
  #isEnding = false
  readonly #done: Promise<void>

  constructor(servers: readonly Server[]) {
    this.#servers = servers
    this.#done = this.#look()
  }

  /** Since then every link is open or idle, as both ends say; undefined while some are down. */
  wholeSinceMs: number | undefined

  get #isWhole(): boolean {
    const wanted = this.#servers.length - 1
    const isLinked = ({ name }: Server) => {
      const links = [...this.#last].filter(([key, { way }]) => way !== undefined && key.startsWith(`${name} `))
      return links.length === wanted && this.#known.get(name) === wanted
    }
    return this.#servers.every(isLinked)
  }

  /** Links that lost their way or took a worse one in that time. */
  lossesBetween(fromMs: number, toMs: number): Change[] {
    return this.changes.filter(({ atMs, isWorse }) => isWorse && atMs > fromMs && atMs <= toMs)
  }

  async end(): Promise<void> {
    this.#isEnding = true
    await this.#done
  }

  async #look(): Promise<void> {
    while (!this.#isEnding) {
      await Promise.all(this.#servers.map((server) => this.#ask(server)))
      this.wholeSinceMs = this.#isWhole ? (this.wholeSinceMs ?? performance.now()) : undefined
      await Bun.sleep(lookEveryMs)
    }
  }

  async #ask(server: Server): Promise<void> {
    const status = await server.status().catch(() => undefined)
    if (status === undefined) {
      // It is off, or has just begun: all its links are new.
      this.#known.delete(server.name)
      for (const link of [...this.#last.keys()]) if (link.startsWith(`${server.name} `)) this.#last.delete(link)
      return
    }
    const { links = [], quorum } = status
    this.#known.set(server.name, links.length)
    // By their keys: a server that has just begun does not know the others' names yet.
    for (const { node, peer, state, isIdle, way, via } of links) {
      const shown = state !== 'connected' ? undefined : isIdle ? 'idle' : way
      this.#note(`${server.name} ${peer}`, `${server.name} -> ${node}`, shown, via)
    }
    if (quorum === undefined) return
    if (quorum.term > this.#term) {
      if (this.#term > 0) this.elections.push({ atMs: performance.now(), term: quorum.term, lostLeader: this.#leader })
      this.#term = quorum.term
      this.#leader = null
    }
    if (quorum.term === this.#term) this.#leader ??= quorum.leader
  }

  #note(key: string, link: string, way: Change['way'], via: string | undefined): void {
    const before = this.#last.get(key)
    if (before !== undefined && before.way === way && before.via === via) return
    const isWorse =
      before?.way !== undefined &&
      (way === undefined || (way !== 'idle' && before.way !== 'idle' && rankOf[way] >= rankOf[before.way]))
    const change = { atMs: performance.now(), link, way, via, isWorse }
    this.#last.set(key, change)
    this.changes.push(change)
  }
}
