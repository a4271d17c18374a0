import type { StartPlugin } from '../holder/plugin.ts'

/** A link must last this long before the primary has certainly told the copy how far it is behind. */
const settledMs = 10_000

/** Remembers when this node last had a lasting link to each peer. */
export class Contacts {
  readonly #linkedAtMs = new Map<string, number>()
  readonly #lostAtMs = new Map<string, number>()

  observe(linked: ReadonlySet<string>, nowMs: number): void {
    for (const peer of linked) if (!this.#linkedAtMs.has(peer)) this.#linkedAtMs.set(peer, nowMs)
    for (const peer of this.#linkedAtMs.keys()) {
      if (linked.has(peer)) continue
      if (this.silentMs(peer, nowMs) === 0) this.#lostAtMs.set(peer, nowMs)
      this.#linkedAtMs.delete(peer)
    }
  }

  silentMs(peer: string, nowMs: number): number | undefined {
    if (nowMs - (this.#linkedAtMs.get(peer) ?? nowMs) >= settledMs) return 0
    const lostAtMs = this.#lostAtMs.get(peer)
    return lostAtMs === undefined ? undefined : Math.round(nowMs - lostAtMs)
  }
}

/** Adds to the reports what this node has seen of the primary's agent and host. */
export const startContacts: StartPlugin = ({ node: { mesh, neighbours } }) => {
  const contacts = new Contacts()
  const observe = (): void => {
    const linked = mesh.links.status().filter(({ state, isIdle }) => state === 'connected' && !isIdle)
    contacts.observe(new Set(linked.flatMap(({ peer }) => mesh.nameOf(peer) ?? [])), performance.now())
  }
  observe()
  const unsubscribe = mesh.links.onChange(observe)
  return {
    hold: (held) => ({
      report: () => ({
        primarySilentMs: contacts.silentMs(held.volume.status.primary, performance.now()),
        primaryQuietMs: neighbours.quietMs(held.volume.status.primary),
        bootWaitMs: neighbours.bootWaitMs || undefined,
      }),
    }),
    stop: async () => unsubscribe(),
  }
}
