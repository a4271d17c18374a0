import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Server } from '../lab/server.ts'
import { isServing, Shop, smallShop } from '../lab/sites/shop.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { storageClass, volumesOf } from '../storage/copied-volumes.ts'
import { newestVersionsOn } from '../storage/stored-snapshots.ts'
import { type ProcessCost, processCosts, stopDiskInitialization, writtenBytes } from './server-cost.ts'

/** In the order in which one cluster can run them. The folder comes first, because a replicated volume leaves code loaded. */
export const scenes = ['folder', 'copy', 'mirror'] as const
export type Scene = (typeof scenes)[number]

export interface Costs {
  figures: Record<string, number>
  /** CPU and memory by server and program. */
  details: Record<string, number>
}

const classes: Record<Scene, string> = { folder: 'local-path', copy: 'every-10s', mirror: 'skein-protected' }
const podCount = 10
const secondsPerDay = 86_400

/** Head office, and two servers behind a router that run shop.yaml. */
export class WorkingShop {
  #className: string | undefined
  /** The primary comes first. */
  readonly #servers: Server[]

  private constructor(
    readonly shop: Shop,
    readonly hasRealHosts: boolean,
  ) {
    this.#servers = [...shop.servers]
  }

  static async start(executable: string | undefined, hasRealHosts: boolean, signal: AbortSignal): Promise<WorkingShop> {
    const hosts = hasRealHosts ? { realHosts: [{}, {}] } : { diskMb: 8000 }
    const shop = await Shop.open('shop', { ...smallShop, flags: [], executable, signal, ...hosts })
    shop.patienceMs = 600_000
    try {
      await shop.cluster.start()
      for (const server of shop.servers) await stopDiskInitialization(server)
      const metadata = { name: 'retail', labels: { 'skein.local/site': 'shop' } }
      await shop.create({ apiVersion: 'v1', kind: 'Namespace', metadata }, storageClass('every-10s', { every: '10s' }))
      return new WorkingShop(shop, hasRealHosts)
    } catch (error) {
      await shop.close()
      throw error
    }
  }

  /** Returns when the pods are ready and the volume has its copy or mirror. */
  async enter(scene: Scene): Promise<void> {
    const { shop } = this
    await this.#deploy(classes[scene])
    if (scene === 'folder') return
    await shop.until(`the volume has its ${scene}`, async () => {
      await Bun.sleep(1000)
      if (scene === 'copy') return (await this.#sequence()) > 0
      return (await volumesOf(shop.office)).some(({ status }) => status.mirror?.state === 'current')
    })
  }

  async measure(seconds: number): Promise<Costs> {
    const { shop } = this
    const { uplink } = shop.cluster.sites[1]!
    const sample = async (server: Server) => ({
      written: await writtenBytes(server),
      processes: this.hasRealHosts ? new Map<string, ProcessCost>() : processCosts(server),
      atMs: performance.now(),
    })
    await resetUplinkMeter(uplink)
    const [startMs, firstSequence] = [performance.now(), await this.#sequence()]
    const before = await Promise.all(this.#servers.map(sample))
    await sleep(seconds * 1000, undefined, { signal: shop.cluster.signal })
    const after = await Promise.all(this.#servers.map(sample))
    const copies = (await this.#sequence()) - firstSequence
    const { bytes } = await readUplinkMeter(uplink)
    const totalSeconds = (performance.now() - startMs) / 1000
    await this.#assertRunning()

    const { figures, details }: Costs = { figures: {}, details: {} }
    for (const [index, role] of ['primary', 'standby'].entries()) {
      const [first, last] = [before[index]!, after[index]!]
      const perSecond = (amount: number): number => amount / ((last.atMs - first.atMs) / 1000)
      for (const [pid, { name, cpuSeconds, memoryBytes }] of last.processes) {
        const cpu = 100 * perSecond(cpuSeconds - (first.processes.get(pid)?.cpuSeconds ?? 0))
        for (const [unit, value] of Object.entries({ 'memory MB': memoryBytes / 2 ** 20, 'CPU %': cpu })) {
          figures[`${role} ${unit}`] = (figures[`${role} ${unit}`] ?? 0) + value
          details[`${role} ${name} ${unit}`] = (details[`${role} ${name} ${unit}`] ?? 0) + value
        }
      }
      figures[`${role} disk GB/day`] = (perSecond(last.written - first.written) * secondsPerDay) / 1e9
    }
    figures['uplink MB/day'] = ((bytes / totalSeconds) * secondsPerDay) / 1e6
    figures['copies/minute'] = (copies / totalSeconds) * 60
    return { figures, details }
  }

  async #deploy(className: string): Promise<void> {
    const { shop } = this
    if (className === this.#className) return
    if (this.#className) await shop.kubectl(shop.office, 'delete', 'statefulset', 'db', '--cascade=foreground')
    await this.#apply(className)
    await shop.until('all pods are ready on the primary', async () => {
      await Bun.sleep(1000)
      // The database only prefers a server, because it must be able to fail over. The other pods follow it.
      const database = (await shop.pods(shop.office)).find(({ metadata }) => metadata!.name === 'db-0')
      if (database?.spec?.nodeName === this.#servers[1]!.name) {
        this.#servers.reverse()
        await this.#apply(className)
      }
      await this.#assertRunning()
      return true
    })
  }

  async #apply(className: string): Promise<void> {
    const stdin = (await Bun.file(join(import.meta.dir, 'shop.yaml')).text())
      .replaceAll('PRIMARY', this.#servers[0]!.name)
      .replaceAll('IMAGE', `${this.hasRealHosts ? 'registry.test' : 'skein.local'}/busybox:1`)
      .replaceAll('CLASS', className)
    await this.shop.office.kubectl(['-n', 'retail', 'apply', '--validate=false', '-f', '-'], { stdin })
    this.#className = className
  }

  async #assertRunning(): Promise<void> {
    const nodes = (await this.shop.pods(this.shop.office)).filter(isServing).map(({ spec }) => spec!.nodeName)
    assert.deepEqual(nodes, Array(podCount).fill(this.#servers[0]!.name), 'the pods are not all ready on the primary')
  }

  /** Of the standby's newest version, whose name is copy-EPOCH-SEQUENCE-... */
  async #sequence(): Promise<number> {
    return Number(/copy-\d+-(\d+)-[^/]*$/.exec((await newestVersionsOn(this.#servers[1]!))[0] ?? '')?.[1] ?? 0)
  }
}
