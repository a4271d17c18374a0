import type { Clock } from '../clock/clock.ts'
import { msUntilNextInterval } from '../clock/interval-boundary.ts'
import { pulseMs, raftTickMs } from '../clock/mesh-timing.ts'
import type { PeerKey } from '../link/links.ts'
import type { MemberLog } from '../log/member-log.ts'
import { votersOf } from '../raft/configuration.ts'
import { LinkPlanner } from '../route/link-planner.ts'
import { Router } from '../route/router.ts'
import { type FeedTunnelOptions, FeedTunnels } from './feed-tunnel.ts'

interface TreeOptions extends FeedTunnelOptions {
  /** Cluster time. */
  clock: Clock
}

const pulseTicks = pulseMs / raftTickMs
/** The pulse leaves this long after each mark of cluster time, so that it carries what was written at the mark. */
const pulseDelayTicks = 20

/** The tree of standing links, as the log uses it: the routes, the link plan, the feeds of operations, and the pulse. */
export class Tree {
  readonly router: Router
  readonly planner: LinkPlanner
  readonly feeds: FeedTunnels
  readonly #options: TreeOptions
  readonly #log: () => MemberLog | undefined
  #pulseTimer: ReturnType<typeof setTimeout> | undefined

  /** Before the links know any peer. `log` returns undefined until the log is open. */
  constructor(options: TreeOptions, log: () => MemberLog | undefined) {
    this.#options = options
    this.#log = log
    this.router = new Router({ ...options, log: `${options.cluster.slice(0, 16)} ${options.generation}` })
    this.planner = new LinkPlanner({ ...options, router: this.router })
    this.feeds = new FeedTunnels(options, this.router, log)
  }

  /** On a voter: the members that it has a connection or a route to. */
  get reached(): Set<PeerKey> {
    const open = this.#options.links.status().filter(({ state, isIdle }) => state === 'connected' && !isIdle)
    return new Set([...open.map(({ peer }) => peer), ...this.router.learners])
  }

  /** Follows the log's configuration and leader. To be called about once a second, and when the leader changes. */
  check(): void {
    const { configuration, leader = null, term = 0, role } = this.#log()?.status ?? {}
    this.planner.setRaft({ voters: configuration === undefined ? [] : votersOf(configuration), leader, term })
    this.feeds.check()
    if (role === 'leader') this.#pulseTimer ??= this.#planPulse()
  }

  close(): void {
    clearTimeout(this.#pulseTimer)
    this.router.close()
  }

  #planPulse(): ReturnType<typeof setTimeout> {
    const { clock, tickMs } = this.#options
    const pulse = (): void => {
      this.#pulseTimer = undefined
      this.#log()?.pulse()
    }
    return setTimeout(pulse, msUntilNextInterval(clock.nowMs() - pulseDelayTicks * tickMs, pulseTicks * tickMs))
  }
}
