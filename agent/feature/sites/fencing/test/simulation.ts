/** Real site logs, confirmations, fencers and leases in simulated time, with one ordinal that every server wants to run. */
import { inFakeTime } from '../../../../../mesh/branch/test/fake-time.ts'
import { sleep, until } from '../../../../../mesh/branch/test/sleep.ts'
import { ToySite } from '../../../../../mesh/site-log/test/toy-site.ts'
import { fencedPrecondition, fencePrefix } from '../../../../control/object/fencing.ts'
import { StoreError } from '../../../../framework/state/site-logs.ts'
import { NeighbourWatch } from '../../failover/neighbour-watch.ts'
import { confirm, type GuardedServer, type Order } from '../protocol/confirmation.ts'
import { Fencer } from '../protocol/fencer.ts'
import { expiredLease, mayRun, withAnswer, withConfirmation } from '../protocol/lease.ts'
import { type FencingLog, type GuardedPod, isSoleVoter } from '../protocol/records.ts'
import type { Log, ModelSite, SiteNode } from './model-site.ts'

/** Safeguards outside the pure functions. */
export type Omission = 'precondition' | 'withdrawal' | 'replies only' | 'barrier' | 'early time' | 'clock rate'

type Site = Pick<ModelSite, keyof ModelSite>

const key = 'pods/shop/db-0'
const pick = <T>(items: readonly T[]) => items[Math.floor(Math.random() * items.length)]!
const pause = (maxMs: number) => sleep(Math.ceil(Math.random() * maxMs))

class Host implements GuardedServer {
  readonly name: string
  readonly rate: number
  order: Order | undefined
  lease = expiredLease
  isOn = true
  isExempt = false
  isFrozen = false
  running: string | undefined
  /** The hosts whose frames have arrived since the agent's last round. */
  heard = new Set<string>()

  constructor(
    readonly world: World,
    readonly node: SiteNode,
  ) {
    this.name = node.name
    this.rate = pick(world.omits === 'clock rate' ? [0.2, 1.3] : [0.9, 1, 1.1])
  }

  get others(): Host[] {
    return this.world.hosts.filter((host) => host !== this)
  }

  uptimeMs = () => (Date.now() - 1e12) * this.rate
  hosts = () => Object.fromEntries(this.others.map(({ name }) => [name, name]))

  pods(): GuardedPod[] {
    const uid = this.running ?? this.node.log?.records.get<{ uid: string }>(key)?.value.uid
    return uid?.startsWith(this.name) ? [{ uid, name: 'shop/db-0', freezer: '', isOrdinal: true, volumes: [] }] : []
  }

  get frozen() {
    return this.isFrozen ? (this.order?.pods ?? []) : []
  }

  ban() {}

  kill() {
    this.running = undefined
  }

  instruct(order: Order) {
    this.order = this.world.omits === 'early time' ? { ...order, confirmedMs: this.uptimeMs() } : order
  }

  exempt() {
    this.isExempt = true
  }

  guard() {
    const { order, world } = this
    if (!order) return
    const nowMs = this.uptimeMs()
    this.lease = withConfirmation(this.lease, this.isExempt ? nowMs : order.confirmedMs)
    for (const other of this.others) {
      if (world.carries(this, other)) other.heard.add(this.name)
      if (world.carries(other, this) && (world.carries(this, other) || world.omits === 'replies only'))
        this.lease = withAnswer(this.lease, other.name, nowMs)
    }
    this.isFrozen = !mayRun(this.lease, order.hosts, nowMs)
    if (!this.isFrozen && this.node.log) this.running ??= order.pods[0]?.uid
  }

  powerOff() {
    this.world.site.powerOff(this.node)
    Object.assign(this, { isOn: false, isExempt: false, order: undefined, running: undefined, lease: expiredLease })
  }

  async start() {
    this.isOn = true
    if (this.node.log) return
    await this.world.site.start(this.node)
    this.runAgent(this.node.log!)
  }

  runAgent(log: Log) {
    const { world, name } = this
    const hang = async () => {
      if (world.hasFaults && Math.random() < 0.04) await pause(90_000)
      if (this.node.log !== log) throw new StoreError('Unknown', 'the agent has exited')
    }
    const fencingLog: FencingLog = {
      own: {
        get status() {
          return log.status
        },
        get records() {
          return log.records
        },
        barrier: () => (world.omits === 'barrier' ? hang() : log.barrier().then(hang)),
      },
      client: { commit: (changes) => hang().then(() => log.commit(changes).finally(hang)) },
    }
    // One timer for the steps that wait from the same moment, because timers take most of the simulation's time.
    let rest = { fromMs: 0, ended: Promise.resolve() }
    const rested = () => {
      if (rest.fromMs !== Date.now()) rest = { fromMs: Date.now(), ended: sleep(2000) }
      return rest.ended
    }
    const repeat = async (step: () => Promise<unknown>) => {
      for (; this.node.log === log; await rested())
        await step().catch((error) => {
          if (!(error instanceof StoreError)) world.violation ??= String(error)
        })
    }
    const [watch, fencer] = [new NeighbourWatch(), new Fencer(name)]
    void repeat(() => confirm(this, fencingLog))
    void repeat(async () => {
      const results = this.others.map((other) => ({
        name: other.name,
        hasResponded: this.heard.delete(other.name) || (world.carries(this, other) && world.carries(other, this)),
        hasWitness: true,
      }))
      watch.round(results, this.uptimeMs(), Infinity)
      if (watch.silent.length > 0) await hang()
    })
    void repeat(async () => {
      const changes = fencer.changes(log, (node) => watch.silenceOf(node), this.uptimeMs())
      if (changes.length > 0) await fencingLog.client.commit(changes)
    })
    void repeat(async () => {
      const record = log.records.get<{ node: string }>(key)
      const fenced =
        record && record.value.node !== name && fencedPrecondition(log.records.list(fencePrefix), record.value.node)
      if (!fenced) return
      if (Math.random() < 0.3) await pause(60_000)
      const change = { key, version: record.version, value: { node: name, uid: `${name}${record.version}` } }
      await log.commit(world.omits === 'precondition' ? [change] : [change, fenced])
      world.takeovers++
    })
  }
}

class World {
  readonly hosts: Host[]
  readonly cuts = new Set<string>()
  hasFaults = true
  takeovers = 0
  violation: string | undefined

  constructor(
    readonly site: Site,
    readonly omits: Omission | undefined,
  ) {
    this.hosts = this.site.nodes.map((node) => new Host(this, node))
    this.site.reaches = (from, to) => {
      const host = this.hosts.find(({ name }) => name === from)!
      if (host.isExempt && omits !== 'withdrawal' && host.node.log && !isSoleVoter(host.node.log.status, from))
        host.isExempt = false
      return !this.cuts.has(from + to)
    }
  }

  get writers() {
    return this.hosts.filter(({ running, isFrozen }) => running && !isFrozen)
  }

  carries(from: Host, to: Host) {
    return from.isOn && to.isOn && (this.cuts.size === 0 || !this.cuts.has(from.name + to.name))
  }

  async heal() {
    this.cuts.clear()
    this.site.setLine(true)
    for (const host of this.hosts) await host.start()
  }

  fault() {
    const { site, cuts } = this
    const host = pick([...this.writers, ...this.writers, pick(this.hosts)])
    const cut = (others: Host[]) => others.map(({ name }) => cuts.add(host.name + name).add(name + host.name))
    return pick<() => unknown>([
      () => cut(host.others),
      () => cut(host.others),
      () => cut([pick(host.others)]),
      () => host.others.map(({ name }) => cuts.add(host.name + name)),
      () => host.others.map(({ name }) => cuts.add(name + host.name)),
      () => site.powerOff(host.node),
      () => site.shutDown(host.node),
      () => host.powerOff(),
      () => site.setLine(false),
      () => cuts.clear(),
      () => cuts.clear(),
      () => this.heal(),
      () => this.heal(),
      () => this.heal(),
    ])()
  }
}

/** Returns the number of takeovers. */
export async function simulate(
  seed: number,
  omits?: Omission,
  Logs: new (size: number) => Site = ToySite,
): Promise<number> {
  let takeovers = 0
  await inFakeTime(seed, async () => {
    const world = new World(new Logs(pick([2, 2, 3, 4])), omits)
    const { site, hosts } = world
    await site.found()
    await site.nodes[0]!.log!.commit([{ key, version: 0, value: { node: 'a', uid: 'a' } }])
    for (const host of hosts) host.runAgent(host.node.log!)
    let latest = { version: 0, value: { uid: 'a' } }
    setInterval(() => {
      for (const { node } of hosts) {
        const record = node.log?.records.get<{ uid: string }>(key)
        if (record && record.version > latest.version) latest = record
      }
      for (const { name, running } of world.writers)
        if (running !== latest.value.uid) world.violation ??= `${name} writes after it was replaced`
      for (const host of hosts) host.guard()
    }, 1000)
    for (let step = 0; step < 12 && !world.violation; step++) {
      await pause(pick([3000, 60_000, 120_000]))
      await world.fault()
    }
    if (world.violation) throw new Error(world.violation)
    world.hasFaults = false
    await world.heal()
    const healedMs = Date.now() - 1e12
    const isConfirmed = ({ order, rate }: Host) => order?.hosts && order.confirmedMs > healedMs * rate
    await until('one pod runs', () => hosts.every(isConfirmed) && world.writers.length === 1, 240_000)
    await sleep(3000)
    for (const { node } of hosts) await site.shutDown(node)
    await sleep(40_000)
    if (world.writers.length !== 1) world.violation ??= 'stopping the agents froze the pod'
    if (world.violation) throw new Error(world.violation)
    takeovers = world.takeovers
  }).catch((cause) => {
    throw new Error(`seed ${seed}: ${cause.message}`, { cause })
  })
  return takeovers
}
