import { CheckState, type Outcome } from './check-state.ts'

/** A node that is linked and has a probe target. */
export interface ProbedPeer {
  name: string
  /** The address of its target. */
  target: string
  /** When its link came up: nothing is concluded across an outage. */
  linkedSinceMs: number | undefined
  /** How packets get there, in words. */
  way: string
  /** On a network of this node's own, where packets cost nothing. */
  isNear: boolean
  roundTripMs: number | undefined
}

interface Path {
  peer: ProbedPeer
  verdict: CheckState
  /** Something has changed since the last attempt began. */
  isStale: boolean
  isRunning: boolean
}

/** While a path is near, in use or changing. */
const intervalMs = 15_000
/** fail2ban and Docker change the firewall all day. After so many changes in a row, one counts per pause. */
const [promptChanges, changePauseMs] = [5, 600_000]

/**
 * Decides when the pod network to each other node is tested. A path between sites is tested when it is set up, when it
 * changes and while pods use it; otherwise not one packet is sent. Pure: monotonic time is given.
 */
export class PeerPaths {
  #paths = new Map<string, Path>()
  #hasHostChanged = false
  /** Each change that counted moves this time on by one pause. */
  #changesPaidMs = Number.NEGATIVE_INFINITY

  /** The nodes that can be tested now. What was known of any other is forgotten: a node that is off has no broken path. */
  set(peers: readonly ProbedPeer[]): void {
    this.#paths = new Map(
      peers.map((peer): [string, Path] => {
        const path = this.#paths.get(peer.name)
        if (path === undefined || path.peer.target !== peer.target || path.peer.linkedSinceMs !== peer.linkedSinceMs)
          return [peer.name, { peer, verdict: new CheckState(), isStale: false, isRunning: false }]
        return [peer.name, Object.assign(path, { peer, isStale: path.isStale || path.peer.way !== peer.way })]
      }),
    )
  }

  /** Something on this host has changed that may concern every path. */
  changed(): void {
    this.#hasHostChanged = true
  }

  /** The attempts to make now. Call `done` of each. */
  begin(nowMs: number, isUsed: (peer: ProbedPeer) => boolean) {
    this.#takeHostChange(nowMs)
    const isDue = ({ peer, verdict, isStale, isRunning }: Path) =>
      !isRunning &&
      nowMs >= verdict.dueMs(intervalMs) &&
      (nowMs >= verdict.dueMs(Number.POSITIVE_INFINITY) || peer.isNear || isStale || isUsed(peer))
    return [...this.#paths.values()].filter(isDue).map((path) => {
      Object.assign(path, { isStale: false, isRunning: true })
      const done = (outcome: Outcome, endedMs: number) => {
        path.isRunning = false
        path.verdict.note(outcome, nowMs, endedMs)
      }
      return { peer: path.peer, done }
    })
  }

  #takeHostChange(nowMs: number): void {
    if (!this.#hasHostChanged || this.#changesPaidMs - nowMs > (promptChanges - 1) * changePauseMs) return
    this.#hasHostChanged = false
    // A burst of changes, such as the reload of a firewall, leads to one attempt and so counts once.
    const paths = [...this.#paths.values()].filter(({ isStale }) => !isStale)
    if (paths.some(({ peer }) => !peer.isNear))
      this.#changesPaidMs = Math.max(this.#changesPaidMs, nowMs) + changePauseMs
    for (const path of paths) path.isStale = true
  }

  /** The nodes whose paths fail while the pod network of this node works. */
  failingDespite(local: CheckState): string[] {
    return [...this.#paths].filter(([, { verdict }]) => verdict.failsDespite(local)).map(([name]) => name)
  }

  /** By the node's name. */
  states(): Map<string, CheckState['state']> {
    return new Map([...this.#paths].map(([name, { verdict }]) => [name, verdict.state]))
  }
}
