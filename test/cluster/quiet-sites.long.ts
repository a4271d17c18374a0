/** What users notice of a cluster whose links have gone idle. The two clusters mostly wait, so they run side by side. */
import { expect, test } from 'bun:test'
import type { Line } from '../lab/delay-box.ts'
import { leaderOf } from '../lab/leader.ts'
import type { Server } from '../lab/server.ts'
import { LeaseHolder } from '../lab/sites/lease-holder.ts'
import { secondsOf } from '../lab/sites/scenes.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { SitePods } from '../lab/sites/site-pods.ts'
import { until } from '../lab/until.ts'

const lines: [string, Line | undefined][] = [
  ['good', undefined],
  ['bad', { bitsPerSecond: 256_000, roundTripMs: 600, lossPercent: 2 }],
]

const get = (server: Server, path: string, ...what: string[]) =>
  server.kubectl(['get', ...what, '-o', `jsonpath=${path}`])
const leaseMs = 40_000

class IdleSites {
  readonly #addresses = new Map<Server, number>()

  private constructor(
    readonly cluster: SiteCluster,
    readonly pods: SitePods,
    readonly leader: Server,
    readonly learner: Server,
    readonly otherLearner: Server,
  ) {}

  static async open(cluster: SiteCluster): Promise<IdleSites> {
    const pods = await SitePods.start(cluster)
    // A link stays open for two minutes after its last use, and then the NATs have to forget it.
    await Bun.sleep(160_000)
    const leader = await leaderOf(cluster.servers)
    const { voters } = (await leader.status())!.quorum!
    const [learner, otherLearner] = cluster.servers.filter(({ name }) => !voters.includes(name)) as [Server, Server]
    await cluster.until('the link between the learners is idle', async () =>
      (await learner.status())?.links?.some(({ node, isIdle }) => node === otherLearner.name && isIdle),
    )
    return new IdleSites(cluster, pods, leader, learner, otherLearner)
  }

  async term(): Promise<number> {
    return (await this.leader.status())!.quorum!.term
  }

  /** The cluster has paused the renewals of Node Leases, and the first read ends the pause. */
  async expectFreshLeases(): Promise<void> {
    const sinceMs = Date.now()
    const path = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases?resourceVersion=0'
    const { items } = JSON.parse(await this.learner.kubectl(['get', '--raw', path]))
    expect(items).toHaveLength(this.cluster.servers.length)
    for (const { spec } of items) expect(Date.parse(spec.renewTime)).toBeGreaterThan(sinceMs - leaseMs)
  }

  /** A read on a learner sees the renewal of a Lease and a write that were just acknowledged. */
  async expectFreshReads(): Promise<void> {
    const { leader, learner, otherLearner } = this
    const holder = await LeaseHolder.start(leader)
    try {
      const sinceMs = Date.now()
      await holder.renew()
      expect(Date.parse(await get(learner, '{.spec.renewTime}', 'lease/operator'))).toBeGreaterThanOrEqual(sinceMs)
    } finally {
      holder.stop()
    }
    await learner.kubectl(['create', 'configmap', 'fresh', '--from-literal=key=value'])
    expect(await get(otherLearner, '{.data.key}', 'configmap/fresh')).toBe('value')
  }

  /** A pod's only datagram to another learner's site arrives. */
  async expectDatagram(): Promise<void> {
    const { pods, learner, otherLearner } = this
    await pods.run(learner, `nslookup -type=a -retry=1 -timeout=1 name.test. ${pods.addressOf(otherLearner)}; true`)
    expect((await pods.datagrams(learner)).sent).toBe(1)
    await until('it arrives', async () => (await pods.datagrams(otherLearner)).received === 1, 40_000)
  }

  async expectLogsAndExec(): Promise<void> {
    for (const { name } of this.cluster.servers) {
      expect(await this.otherLearner.kubectl(['logs', name])).toBe(`${name}\n`)
      expect(await this.learner.kubectl(['exec', name, '--', 'hostname'])).toBe(`${name}\n`)
    }
  }

  /** All nodes stay Ready, and writes and pod traffic resume. Returns how long these took. */
  async changeAddress(server: Server): Promise<string> {
    const reaches = () => this.cluster.until('pod traffic flows', () => this.pods.reaches(this.otherLearner, server))
    const before = await this.#readySince()
    await reaches()
    const holder = await LeaseHolder.start(this.learner)
    await this.#giveNewAddress(server)
    const seconds = await Promise.all([secondsOf(() => holder.renew()), secondsOf(reaches)]).finally(() =>
      holder.stop(),
    )
    await this.#untilLeasesAreRenewed()
    expect(await this.#readySince()).toBe(before)
    return `a write after ${seconds[0].toFixed(1)} s, pod traffic after ${seconds[1].toFixed(1)} s`
  }

  /** All nodes stay Ready. No request or pod packet reveals the change, so only keepalives do. */
  async changeAddressUnnoticed(server: Server): Promise<void> {
    const before = await this.#readySince()
    await this.#giveNewAddress(server)
    // Longer than the grace period of a silent node.
    await Bun.sleep(75_000)
    await this.#untilLeasesAreRenewed()
    expect(await this.#readySince()).toBe(before)
  }

  #readySince(): Promise<string> {
    return get(this.leader, '{.items[*].status.conditions[?(@.type=="Ready")].lastTransitionTime}', 'nodes')
  }

  async #untilLeasesAreRenewed(): Promise<void> {
    const sinceMs = Date.now()
    await until(
      'every Node Lease is renewed',
      async () => {
        const times = await get(this.learner, '{.items[*].spec.renewTime}', 'leases', '-n', 'kube-node-lease').catch(
          () => '',
        )
        return times.split(' ').filter((time) => Date.parse(time) > sinceMs).length === this.cluster.servers.length
      },
      300_000,
    )
  }

  async #giveNewAddress(server: Server): Promise<void> {
    const { uplink, number } = this.cluster.siteOf(server)
    const from = this.#addresses.get(server) ?? number
    this.#addresses.set(server, from + 50)
    await (await this.cluster.lab.segment()).changePublicAddress(uplink, from, from + 50)
  }
}

test.concurrent.each(lines)(
  'five idle sites on %s lines',
  async (name, line) => {
    const cluster = await SiteCluster.open(name, { nodes: 5, line })
    try {
      await cluster.start()
      const sites = await IdleSites.open(cluster)
      const term = await sites.term()
      // A read waits only 2 s for a quorum, which takes longer on the bad lines.
      if (line === undefined) await sites.expectFreshLeases()
      await sites.expectFreshReads()
      await sites.expectDatagram()
      await sites.expectLogsAndExec()
      console.log(`${name} lines, new address of a learner: ${await sites.changeAddress(sites.learner)}`)
      await sites.changeAddressUnnoticed(sites.otherLearner)
      expect(await sites.term()).toBe(term)
      console.log(`${name} lines, new address of the leader: ${await sites.changeAddress(sites.leader)}`)
      await sites.changeAddressUnnoticed(await leaderOf(cluster.servers))
    } finally {
      await cluster.close()
    }
  },
  2_400_000,
)
