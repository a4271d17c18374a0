import type { Client, ResourceClient } from '../../../../../../api/client/client.ts'
import { createInformer } from '../../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { silentNeighboursAnnotation, siteLabel } from '../../../../../../api/object/site.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  volumeDriver,
  volumeSupportAnnotation,
} from '../../../../../../api/object/volume-kind.ts'
import {
  events,
  namespaces,
  nodes,
  persistentvolumeclaims,
  pods,
  statefulsets,
  storageclasses,
} from '../../../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import { SimulatedCluster } from '../../../../../control/test/cluster.ts'
import { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { withSiteVolumes } from '../../../../../control/volume-state/client.ts'
import type { SiteLogs } from '../../../../../framework/state/site-logs.ts'
import type { HolderReport, HolderReports } from '../../holder/report.ts'
import { volumeControllers } from '../first-use.ts'

export const gibibyte = 2 ** 30

/** The real control plane in virtual time, with holders that only pretend. Objects are in the namespace `shop`. */
export class VolumeScene {
  readonly time = new VirtualTime(1)
  cluster!: SimulatedCluster
  client!: Client
  lagSeconds = 60
  primarySilentMs: number | undefined = 0
  /** By PVC: changes to the report of its copy. */
  copyReports: Record<string, Partial<HolderReport>> = {}
  /** The primaries do nothing, as during a long transfer. */
  isStalled = false
  isUpgraded = true
  isMirrorBlocked = false
  usedBytes = 0
  #stopHolders = (): void => {}

  readonly holders: HolderReports = {
    ask: async (node, volume = ''): Promise<HolderReport[]> => {
      if (this.cluster.workers.dead.has(node)) throw new Error('no answer')
      const { spec, status } = await this.of(replicatedVolumes).get(volume)
      const { epoch, purged, mirror, primary } = status
      const base = { node, volume, epoch, capacityBytes: gibibyte }
      if (purged) return []
      if (primary === node) return [{ ...base, role: 'primary', primaryEpoch: epoch, usedBytes: this.usedBytes }]
      if (mirror?.peer === node) return [{ ...base, role: 'mirror', mirror: { state: 'disconnected' } }]
      const newest = { epoch, sequence: 1, takenAtMs: this.time.nowMs() - this.lagSeconds * 1000 }
      return [
        {
          ...base,
          role: 'copy',
          newest,
          lagSeconds: this.lagSeconds,
          primarySilentMs: this.primarySilentMs,
          ...this.copyReports[spec.claim.name],
        },
      ]
    },
  }

  /** @param sites The site of `node-0`, `node-1` and so on. */
  static async start(sites = ['a', 'a', 'b'], siteLogs?: SiteLogs): Promise<VolumeScene> {
    // The leader loads these at first use, and virtual time would run on while it waits for the disk.
    await Promise.all([import('../controllers.ts'), import('../crd.ts')])
    const scene = new VolumeScene()
    const featureControllers = volumeControllers(scene.holders, () => scene.isUpgraded)
    scene.cluster = await SimulatedCluster.start({
      nodes: sites.length,
      clock: scene.time,
      featureControllers,
      siteLogs,
      fateOf: ({ spec }) => (spec?.containers[0]?.name === 'pend' ? 'pend' : 'run'),
    })
    scene.client = withSiteVolumes(scene.cluster.client, siteLogs)
    await scene.of(namespaces).create({ metadata: { name: 'shop' } })
    for (const [index, site] of sites.entries()) {
      await scene.patch(nodes, `node-${index}`, { metadata: { labels: { [siteLabel]: site } } })
      await scene.setRoom(`node-${index}`, 100 - index)
    }
    const volumes = createInformer(scene.cluster.client, replicatedVolumes, { log: silentLogger })
    // A conflict is retried in the next round.
    const timer = setInterval(() => Promise.allSettled(volumes.list().map((volume) => scene.#hold(volume))), 1000)
    scene.#stopHolders = () => {
      clearInterval(timer)
      volumes.stop()
    }
    return scene
  }

  async stop(): Promise<void> {
    this.#stopHolders()
    await this.cluster.stop()
    this.time.restore()
  }

  async #hold(volume: ReplicatedVolume): Promise<void> {
    const { dead } = this.cluster.workers
    if (this.isStalled || dead.has(volume.status.primary)) return
    const status = { ...structuredClone(volume.status), populated: true, capacityBytes: volume.spec.sizeBytes }
    if (status.handover) status.handover.flushed = true
    if (status.mirror)
      status.mirror.state = this.isMirrorBlocked || dead.has(status.mirror.peer) ? 'outdated' : 'current'
    if (!Bun.deepEquals(status, volume.status)) await this.of(replicatedVolumes).update({ ...volume, status })
  }

  of<T extends KubernetesObject>(ref: ResourceRef<T>): ResourceClient<T> {
    return this.client.resource(ref, ref.namespaced ? 'shop' : undefined)
  }

  patch(ref: ResourceRef, name: string, patch: object): Promise<unknown> {
    return this.of(ref).patch(name, patch, { type: 'merge' })
  }

  pass(seconds: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, seconds * 1000))
  }

  setRoom(node: string, gibibytes: number, shares?: true, lacksFilesystem?: string): Promise<unknown> {
    const support = JSON.stringify({
      modes: ['copied', 'mirrored'],
      freeBytes: gibibytes * gibibyte,
      shares,
      lacksFilesystem,
    })
    return this.patch(nodes, node, { metadata: { annotations: { [volumeSupportAnnotation]: support } } })
  }

  setModes(node: string, modes: string[] | null): Promise<unknown> {
    const support = modes && JSON.stringify({ modes, freeBytes: 9 * gibibyte })
    return this.patch(nodes, node, { metadata: { annotations: { [volumeSupportAnnotation]: support } } })
  }

  addClass(name: string, parameters: Record<string, string>, more: object = {}): Promise<unknown> {
    return this.of(storageclasses).create({
      metadata: { name },
      provisioner: volumeDriver,
      parameters,
      volumeBindingMode: 'WaitForFirstConsumer',
      ...more,
    })
  }

  addClaim(name: string, storageClassName: string | undefined, more: object = {}): Promise<unknown> {
    const spec = {
      storageClassName,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      ...more,
    }
    return this.of(persistentvolumeclaims).create({ metadata: { name }, spec })
  }

  /** Starts a StatefulSet with new PVCs. */
  async run(storageClass: string | undefined, claims = ['data'], more: object = {}, app = 'db'): Promise<void> {
    for (const name of claims) await this.addClaim(name, storageClass)
    const labels = { app }
    const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
    const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }], volumes, ...more } }
    await this.of(statefulsets).create({
      metadata: { name: app },
      spec: { selector: { matchLabels: labels }, template },
    })
    await this.pass(10)
  }

  async podNode(): Promise<string | undefined> {
    return (await this.of(pods).get('db-0')).spec?.nodeName
  }

  async volume(claim = 'data'): Promise<ReplicatedVolume> {
    return (await this.of(replicatedVolumes).list()).items.find(({ spec }) => spec.claim.name === claim)!
  }

  async drain(node: string): Promise<void> {
    await this.patch(nodes, node, { spec: { unschedulable: true } })
    await this.of(pods).delete('db-0')
    await this.pass(4)
  }

  /** Switches `node-0` off, which `node-1` reports after 6 s. */
  async killPrimary(): Promise<void> {
    this.cluster.workers.dead.add('node-0')
    await this.pass(6)
    await this.patch(nodes, 'node-1', { metadata: { annotations: { [silentNeighboursAnnotation]: 'node-0' } } })
  }

  async events(): Promise<string> {
    return (await this.of(events).list()).items.map(({ reason, message }) => `${reason}: ${message}`).join('\n')
  }
}
