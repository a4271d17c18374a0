import type { Channel, Links, PeerKey } from '../link/links.ts'
import type { Fork } from '../raft/configuration.ts'

/** JSON. Fields only get added. */
export interface PairNotice {
  fork?: Fork
  /** The node is stopping gracefully. */
  isLeaving?: true
  /** The node has no usable log, and waits for the others to commit without it. */
  hasNoLog?: true
}

const empty = '{}'

/** Keeps linked peers informed of this node's notice, which arrives before any Raft message that is sent after it. */
export class PairChannel {
  readonly #sessions = new Map<PeerKey, Channel>()
  readonly #notices = new Map<PeerKey, PairNotice>()
  #own = empty

  /** Before the Raft channel is served. */
  constructor(links: Links, received: () => void) {
    links.serve({
      name: 'pair',
      priority: 'control',
      opened: (channel) => {
        const { peer } = channel
        this.#sessions.set(peer, channel)
        this.#notices.delete(peer)
        if (this.#own !== empty) channel.send(Buffer.from(this.#own))
        return {
          received: (bytes) => {
            this.#notices.set(peer, { ...JSON.parse(Buffer.from(bytes).toString()) })
            received()
          },
          closed: () => {
            if (this.#sessions.get(peer) === channel) this.#sessions.delete(peer)
          },
        }
      },
    })
  }

  /** A peer's notice is kept until its next session. */
  get notices(): ReadonlyMap<PeerKey, PairNotice> {
    return this.#notices
  }

  /** Sends it if it has changed. */
  announce(notice: PairNotice): void {
    const text = JSON.stringify(notice)
    if (text === this.#own) return
    this.#own = text
    for (const channel of this.#sessions.values()) channel.send(Buffer.from(text))
  }
}
