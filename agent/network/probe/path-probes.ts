import { setAlignedInterval } from '../../../mesh/clock/aligned-interval.ts'
import { NetworkChanges } from '../../../mesh/udx/network-changes.ts'
import type { Warning } from '../../framework/warning.ts'
import { addressOf, formatCidr, hostCidr } from '../address/address.ts'
import { probeAddresses, probePort } from '../address/probe-addresses.ts'
import { RouteNetlink } from '../netlink/route.ts'
import { HostRepair } from '../pod-network/host-repair.ts'
import { ipv6Obstacle } from '../pod-network/ipv6-host.ts'
import { checkHost } from '../pod-network/pod-network.ts'
import { CheckState, type Outcome } from './check-state.ts'
import { type Check, localChecks, outcomeOf, type PathProbesOptions, timeoutMs } from './local-checks.ts'
import { PeerPaths } from './peer-paths.ts'
import { ProbePods } from './probe-pods.ts'
import * as failures from './warnings.ts'

/** A multiple of the interval of the network's other checks, so that it adds no wake-up. */
const tickMs = 3000
/** Rounded up to the next tick, this makes 12 s. */
const localIntervalMs = 10_000
/** A tick that comes later than this shows an overloaded machine, on which timeouts mean nothing. */
const stallMs = 2000
const rulesPatienceMs = 30_000

/** Tests the paths that pods use, from where a pod stands, and restores the host's settings that they need. */
export class PathProbes {
  readonly #options: PathProbesOptions
  readonly #netlink = new RouteNetlink()
  readonly #changes = new NetworkChanges()
  readonly #repair: HostRepair
  #secondaryRepair: HostRepair | undefined
  readonly #peers = new PeerPaths()
  readonly #checks: Check[]
  /** Of the repairs, and of the probes' own devices. */
  readonly #upkeep = { repair: new CheckState(), pods: new CheckState() }
  readonly #errors = { repair: '', pods: '' }
  #pods: ProbePods | undefined
  #areRoutesStale = true
  /** A network of the host that has appeared within the cluster's ranges since the start. */
  #overlap: string | undefined
  #stopTicks: (() => void) | undefined
  /** The attempts to other nodes that the last tick began. */
  #peerAttempts: Promise<void>[] = []
  #tickedMs = performance.now()
  #stalledMs = Number.NEGATIVE_INFINITY
  /** What the paths to other nodes were last tested under. */
  #hostState = ''
  #logged = new Set<string>()

  constructor(options: PathProbesOptions) {
    this.#options = options
    this.#repair = new HostRepair(this.#netlink, options)
    this.#checks = localChecks(options, () => this.#pods)
  }

  start(): void {
    const { access, dnsAddress, podCidr } = this.#options
    const { client, target } = probeAddresses(podCidr)
    // A Service of the probe's own, at a port of the DNS's address, so that no address of the Service range is taken.
    const endpoints = [{ address: target, port: probePort, isLocal: true }]
    const service = { address: dnsAddress, protocol: 'tcp', port: probePort, scope: 'cluster' } as const
    access.setFrontends([{ ...service, endpoints, onlyFrom: [formatCidr(hostCidr(addressOf(client)))] }])
    this.#stopTicks = setAlignedInterval(() => this.#tick(), tickMs)
    this.#tick()
  }

  stop(): void {
    this.#stopTicks?.()
    this.#stopTicks = undefined
    this.#options.access.offerTarget(undefined)
    this.#closePods()
    this.#repair.close()
    this.#secondaryRepair?.close()
    this.#changes.close()
    this.#netlink.close()
  }

  get repairs(): number {
    return this.#repair.repairs + (this.#secondaryRepair?.repairs ?? 0)
  }

  /** Begins the probes that are due without waiting for the next tick, and waits up to 1 s for those to other nodes. */
  async probeNow(): Promise<void> {
    if (this.#stopTicks === undefined) return
    this.#tick()
    await Promise.race([Promise.all(this.#peerAttempts), Bun.sleep(1000)])
  }

  /** By the other node's name; a node that is idle, off or starting is missing. */
  peerStates(): Map<string, CheckState['state']> {
    return this.#peers.states()
  }

  /** Causes first; what only follows from another failure is left out. */
  warnings(): Warning[] {
    const { access, clusterCidr } = this.#options
    const isFailing = ({ verdict, needs }: Check) =>
      needs ? verdict.failsDespite(needs.verdict) : verdict.state === 'failing'
    const waitingMs = performance.now() - (access.rulesWaitingSinceMs() ?? Number.POSITIVE_INFINITY)
    const peers = this.#peers.failingDespite(this.#checks[0]!.verdict)
    return [
      ...(this.#overlap === undefined ? [] : [failures.networkOverlap(this.#overlap)]),
      ...(this.#upkeep.repair.state === 'failing' ? [failures.noRepair(this.#errors.repair)] : []),
      ...(this.#upkeep.pods.state === 'failing' ? [failures.noProbes(this.#errors.pods)] : []),
      ...(waitingMs > rulesPatienceMs ? [failures.rulesWait()] : []),
      ...this.#checks.filter(isFailing).map(({ failure }) => failure()),
      ...peers.map((name) => failures.podToPeer(name, clusterCidr)),
    ]
  }

  #tick(): void {
    const nowMs = performance.now()
    if (nowMs - this.#tickedMs > tickMs + stallMs) this.#stalledMs = nowMs
    this.#tickedMs = nowMs
    try {
      this.#keepUp(nowMs)
      this.#options.access.offerTarget(this.#pods && probeAddresses(this.#options.podCidr).target)
      this.#peers.set(this.#pods === undefined ? [] : this.#options.access.peers())
      if (this.#pods !== undefined) this.#probe(this.#pods, nowMs)
      this.#logChanges()
    } catch (error) {
      this.#options.log.warn('the pod network cannot be tested', { error: (error as Error).message })
    }
  }

  #keepUp(nowMs: number): void {
    const { instance, podCidr } = this.#options
    const active = this.#options.secondary?.()
    // IPv6 may just have been disabled, which has a warning of its own.
    const secondary = active?.family === 'IPv6' && ipv6Obstacle() ? undefined : active
    const podCidrs = secondary ? [podCidr, secondary.podCidr] : [podCidr]
    const hasChanged = this.#changes.take() || this.#areRoutesStale
    const attempt = (what: 'repair' | 'pods', action: () => void) => {
      try {
        action()
        this.#upkeep[what].note('passed', nowMs, nowMs)
      } catch (error) {
        this.#errors[what] = (error as Error).message
        this.#upkeep[what].note('failed', nowMs, nowMs)
        this.#areRoutesStale = true
      }
    }
    this.#areRoutesStale = false
    if (this.#pods?.podCidrs.length !== podCidrs.length) this.#closePods()
    attempt('repair', () => {
      const ranges = secondary ? [this.#options, secondary] : [this.#options]
      if (hasChanged) this.#overlap = ranges.flatMap((one) => checkHost(one).errors)[0]
      if (secondary) this.#secondaryRepair ??= new HostRepair(this.#netlink, { ...this.#options, ...secondary })
      for (const repair of secondary ? [this.#repair, this.#secondaryRepair!] : [this.#repair]) {
        if (hasChanged) repair.routes()
        repair.settings()
      }
    })
    attempt('pods', () => {
      if (hasChanged && this.#pods?.areConnected === false) this.#closePods()
      this.#pods ??= new ProbePods(this.#netlink, instance, podCidrs)
      this.#pods.tidy()
    })
  }

  #closePods(): void {
    const pods = this.#pods
    this.#pods = undefined
    pods?.close()
  }

  #probe(pods: ProbePods, nowMs: number): void {
    const { access } = this.#options
    for (const check of this.#checks) {
      if (check.isRunning || nowMs < check.verdict.dueMs(localIntervalMs)) continue
      check.isRunning = true
      void this.#judge(check.attempt(pods), pods, nowMs).then((outcome) => {
        check.isRunning = false
        check.verdict.note(outcome, nowMs, performance.now())
      })
    }
    const hostState = `${access.firewallChanges()} ${this.repairs} ${this.#checks[0]!.verdict.state === 'failing'}`
    if (hostState !== this.#hostState) this.#peers.changed()
    this.#hostState = hostState
    this.#peerAttempts = this.#peers.begin(nowMs).map(async ({ peer, done }) => {
      // A thin line that is full holds packets for seconds.
      const connects = pods.connects(peer.target, probePort, timeoutMs + 2 * Math.min(peer.roundTripMs ?? 0, 5000))
      done(await this.#judge(connects.then(outcomeOf), pods, nowMs), performance.now())
    })
  }

  /** A failure counts only if this process ran normally meanwhile, and the probe's devices were the same throughout. */
  async #judge(attempt: Promise<Outcome>, pods: ProbePods, beganMs: number): Promise<Outcome> {
    try {
      const outcome = await attempt
      const isStalled = this.#stalledMs > beganMs || performance.now() - this.#tickedMs > tickMs + stallMs
      return outcome === 'failed' && (isStalled || pods !== this.#pods) ? 'unclear' : outcome
    } catch (error) {
      this.#options.log.debug('a probe could not be sent', { error: (error as Error).message })
      return 'unclear'
    }
  }

  #logChanges(): void {
    const { log } = this.#options
    const failing = new Set(this.warnings().map(({ text }) => text))
    for (const problem of failing.difference(this.#logged)) log.warn('a health check fails', { problem })
    for (const problem of this.#logged.difference(failing)) log.info('a health check no longer fails', { problem })
    this.#logged = failing
  }
}
