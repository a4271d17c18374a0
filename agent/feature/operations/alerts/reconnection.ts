import { linkedMembers } from '../../../framework/peer-rpc.ts'
import { connectionProblem } from './delivery.ts'
import type { IncidentOptions } from './incidents.ts'
import type { Notification } from './notification.ts'
import type { Receiver } from './receiver.ts'

const reconnectMs = 2 * 60_000
/** Longer than the pause between two attempts to deliver a message. */
const rememberedMs = 30 * 60_000

/**
 * When a site's connection returns, the receiver is reachable before the other nodes are. The site would then deliver
 * its own, outdated alert about the cut, which the other side has alerted already. This holds that alert back.
 */
export class Reconnection {
  readonly #options: IncidentOptions
  readonly #outages = new Map<string, { failedMs: number; returnedMs?: number }>()

  constructor(options: IncidentOptions) {
    this.#options = options
  }

  /** Why this node must not send the message now. */
  async obstacle(receiver: Receiver, { wrong }: Notification): Promise<string | undefined> {
    if (wrong.length === 0) return undefined
    const problem = this.#isCutOff() ? await connectionProblem(receiver) : undefined
    const nowMs = this.#options.clock.monotonicMs()
    if (problem !== undefined) {
      this.#outages.set(receiver.name, { failedMs: nowMs })
      return problem
    }
    const outage = this.#outages.get(receiver.name)
    if (outage && nowMs - outage.failedMs < rememberedMs) {
      const isFirst = outage.returnedMs === undefined
      outage.returnedMs ??= nowMs
      if (isFirst || (this.#isCutOff() && nowMs - outage.returnedMs < reconnectMs))
        return 'its connection has just returned, and it waits for the other nodes'
    }
    this.#outages.delete(receiver.name)
    return undefined
  }

  /** It reaches no other node, or no other site. */
  #isCutOff(): boolean {
    const { peers, facts } = this.#options
    const linked = linkedMembers(peers).map(({ name }) => name)
    const members = facts.nodes().filter(({ isEdge }) => !isEdge)
    const sites = new Set(members.filter(({ name }) => linked.includes(name)).map(({ site }) => site))
    return linked.length === 1 ? members.length > 1 : sites.size === 1 && members.some(({ site }) => !sites.has(site))
  }
}
