import type { Clock } from '../../clock/clock.ts'
import { anyRole, type Channel, type ChannelHandlers, type Links, type PeerKey, type Role } from '../../link/links.ts'
import { compare, isMark, type Mark, type Memory, remember } from './ancestry.ts'
import type { AncestryFile } from './ancestry-file.ts'

/** JSON. Fields only get added. */
interface Message {
  /** A full peer's first message: what it remembers of the receiver. */
  memory?: Memory | null
  /** With `memory`: this session has replaced one that was in use a moment ago. */
  wasLinked?: boolean
  /** With `wasLinked`: that machine has come back after an earlier refutation, so it certainly runs. */
  isCloned?: boolean
  /** The sender descends from that memory, and is now here. */
  mark?: Mark
  /** The sender does not descend from it. */
  isRefuted?: true
}

export interface Refutation {
  by: PeerKey
  /** `unclear`: the machine that the peer knew may still run, which the next session will show. */
  verdict: 'clone' | 'older' | 'unclear'
}

/** What a full peer has noticed of another node. */
export interface Finding {
  node: PeerKey
  /** `cloned` once the machine that it knew has been heard again. */
  kind: 'rolled-back' | 'cloned'
  /** `clock.monotonicMs()` */
  atMs: number
}

interface ExchangeOptions {
  links: Links
  /** This node's. The word of an edge node stops nobody. */
  role: Role
  file: AncestryFile
  clock: Pick<Clock, 'monotonicMs'>
  /** Called once. The links close right afterwards, so that nothing of this disk reaches a peer. */
  refuted(refutation: Refutation): void
}

/** While the cluster is written to, a node takes a step and tells its linked peers at most this often. */
export const stepMs = 20_000
/** No machine boots this fast. */
const replacedWithinMs = 2000
/** A clone that restarts is back within this time. */
const cloneEvidenceMs = 600_000
const maxMessageBytes = 1024

/** At the start of each session, both ends check that the other is the machine that they knew, or its continuation. */
export class AncestryExchange {
  readonly findings = new Map<PeerKey, Finding>()
  readonly #options: ExchangeOptions
  /** The sessions whose peer wants this node's marks. */
  readonly #listeners = new Set<Channel>()
  readonly #linkedMs = new Map<PeerKey, number>()
  #linked: PeerKey[] = []
  /** The nodes whose latest session has confirmed a mark. */
  readonly #confirmedNodes = new Set<PeerKey>()
  #revision: number | undefined
  #nextWriteMs = 0
  #isUnsaved = false
  #isRefuted = false

  /** Before any other protocol is served, so that its first message arrives before theirs. */
  constructor(options: ExchangeOptions) {
    const { links, role } = options
    this.#options = options
    const roles = role === 'peer' ? anyRole : undefined
    links.serve({ name: 'ancestry', priority: 'control', roles, opened: (channel) => this.#opened(channel) })
    if (role === 'peer') links.onChange(() => this.#linksChanged())
  }

  /** Call it about once a second, with the revision of the last write that is not routine. An idle node does nothing. */
  async check(revision: number): Promise<void> {
    const { file, clock } = this.#options
    this.#revision ??= revision
    const mustAdvance = revision !== this.#revision || !file.hasRun
    if (this.#isRefuted || clock.monotonicMs() < this.#nextWriteMs || !(mustAdvance || this.#isUnsaved)) return
    this.#nextWriteMs = clock.monotonicMs() + stepMs
    this.#revision = revision
    this.#isUnsaved = false
    if (!mustAdvance) await file.save()
    else if (await file.advance()) for (const channel of this.#listeners) this.#sendMark(channel)
  }

  async stop(): Promise<void> {
    this.#nextWriteMs = Number.POSITIVE_INFINITY
    if (this.#isUnsaved) await this.#options.file.save()
  }

  #linksChanged(): void {
    const { links, clock } = this.#options
    for (const peer of this.#linked) if (this.#confirmedNodes.has(peer)) this.#linkedMs.set(peer, clock.monotonicMs())
    this.#linked = links
      .status(anyRole)
      .flatMap(({ peer, state, isIdle }) => (state === 'connected' && !isIdle ? [peer] : []))
  }

  #opened(channel: Channel): ChannelHandlers {
    const { role, file, links, clock } = this.#options
    const { peer } = channel
    if (role === 'peer') {
      const wasLinked = clock.monotonicMs() - (this.#linkedMs.get(peer) ?? Number.NEGATIVE_INFINITY) < replacedWithinMs
      send(channel, {
        memory: file.others.get(peer) ?? null,
        wasLinked: wasLinked || undefined,
        isCloned: (wasLinked && this.#isCloned(peer)) || undefined,
      })
      this.#confirmedNodes.delete(peer)
    }
    return {
      received: (bytes) => {
        if (bytes.byteLength > maxMessageBytes) throw new RangeError('an ancestry message is too long')
        const { memory, mark, isRefuted, ...evidence } = JSON.parse(Buffer.from(bytes).toString()) as Message
        if (memory !== undefined && links.roleOf(peer) === 'peer') this.#compare(channel, memory, evidence)
        if (role !== 'peer') return
        if (isMark(mark)) this.#confirmed(peer, mark)
        else if (isRefuted && !this.#isCloned(peer)) this.#note(peer, 'rolled-back')
      },
      closed: () => this.#listeners.delete(channel),
    }
  }

  #compare(channel: Channel, memory: Memory | null, { wasLinked, isCloned }: Message): void {
    const { file, links, refuted } = this.#options
    if (this.#isRefuted) return
    const result = memory === null ? 'descends' : compare(file.own, memory)
    // A new origin must not take the place of a machine that still runs.
    if (result === 'descends' || (result === 'new' && !wasLinked)) {
      this.#listeners.add(channel)
      this.#sendMark(channel)
      return
    }
    this.#isRefuted = true
    send(channel, { isRefuted: true })
    // After the link's own microtask, which sends that message.
    queueMicrotask(() => void links.close())
    refuted({ by: channel.peer, verdict: isCloned ? 'clone' : wasLinked ? 'unclear' : 'older' })
  }

  #confirmed(node: PeerKey, { origin, run, id, step }: Mark): void {
    const { file, links } = this.#options
    this.#confirmedNodes.add(node)
    const before = file.others.get(node)
    const isSameRun = before?.mark.id === id
    if (this.findings.get(node)?.kind === 'rolled-back') {
      if (isSameRun) this.#note(node, 'cloned')
      else this.findings.delete(node)
    }
    if (isSameRun && before.mark.step === step) return
    file.others.delete(node)
    file.others.set(node, remember(before, { origin, run, id, step }))
    this.#isUnsaved = true
    // A new run is stored soon. An edge node must not cause writes at will.
    if (!isSameRun && links.roleOf(node) === 'peer' && Number.isFinite(this.#nextWriteMs)) this.#nextWriteMs = 0
  }

  #isCloned(node: PeerKey): boolean {
    const finding = this.findings.get(node)
    return finding?.kind === 'cloned' && this.#options.clock.monotonicMs() - finding.atMs < cloneEvidenceMs
  }

  #note(node: PeerKey, kind: Finding['kind']): void {
    this.findings.set(node, { node, kind, atMs: this.#options.clock.monotonicMs() })
  }

  #sendMark(channel: Channel): void {
    const { own, hasRun } = this.#options.file
    if (hasRun) send(channel, { mark: own.at(-1) })
  }
}

function send(channel: Channel, message: Message): void {
  channel.send(Buffer.from(JSON.stringify(message)))
}
