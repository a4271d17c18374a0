import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import type { ResourceClient } from '../../../../../api/client/client.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  configmaps,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import type { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import { seededRandom } from '../../../../../test/random/random.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { VirtualTime } from '../../../../control/test/virtual-time.ts'
import { LocalPathProvisioner, localPathClass } from '../../../../worker/volume/local-path/provisioner.ts'
import type { VolumeTrash } from '../../../../worker/volume/local-path/trash.ts'
import { trashName } from '../../../../worker/volume/local-path/trash-directory.ts'
import { type UndeleteRequest, undelete } from '../../../../worker/volume/local-path/undelete.ts'
import type { HolderReports, VolumeListing } from '../../volumes/index.ts'
import { Permissions, rootUser } from '../model/permissions.ts'
import { type HistorySources, queryContextOf } from '../model/query-context.ts'
import { recreatedClaimGuard } from '../recreated/admission.ts'
// The guard loads this on demand, and virtual time would not wait for the disk.
import '../recreated/former-data.ts'
import '../recreated/backup-record.ts'
import { emptyStartRisks } from '../recreated/empty-start.ts'
import '../recreated/forgotten-data.ts'
import { earlierDataWarnings } from '../recreated/health.ts'
import { reverse } from '../reversal/reversal.ts'
import type { ReversalSpec, ReversalStatus } from '../shared/kinds.ts'
import { MemoryPast } from './memory-past.ts'

export const namespace = 'shop'
/** On a ConfigMap, it stands for an operator's object with a database outside the cluster. */
export const operatorFinalizer = 'example.com/database'
const nodeName = 'node-0'
/** Longer than the longest back-off of a controller. */
const quietMs = 35_000

/**
 * For tests: the real API, controllers and local-path provisioner in virtual time, with real folders as volumes. Storage
 * class `local-path` has the reclaim policy Delete, and `kept` has Retain.
 */
export class VolumeCluster {
  readonly past: MemoryPast
  /** An edge node lists its trash only if it is asked by name. */
  isEdge = false
  /** A removed node is not asked for its trash. */
  isRemoved = false
  /** What the node has kept from before a restore of the cluster. */
  orphans: { folders: VolumeListing['volumes']; images: Awaited<ReturnType<HolderReports['ask']>> } | undefined
  readonly #directory = mkdtempSync(join(tmpdir(), 'skein-volumes-'))
  /** The uids of the operator's objects whose database exists. */
  readonly #databases = new Set<string>()
  #provisioner: LocalPathProvisioner | undefined

  private constructor(
    readonly cluster: SimulatedCluster,
    private readonly time: VirtualTime,
  ) {
    this.past = new MemoryPast(cluster.store)
    cluster.api.registry.admission.add(recreatedClaimGuard(this.#sources()))
  }

  static async start(seed = 1): Promise<VolumeCluster> {
    const time = new VirtualTime(seed)
    const made = new VolumeCluster(
      await SimulatedCluster.start({ nodes: 1, clock: time, random: seededRandom(seed) }),
      time,
    )
    await made.of(storageclasses).create(localPathClass as never)
    await made.create(storageclasses, { ...localPathClass, metadata: { name: 'kept' }, reclaimPolicy: 'Retain' })
    await made.create(namespaces, { metadata: { name: namespace } })
    made.startProvisioner()
    await made.settle()
    return made
  }

  async stop(): Promise<void> {
    await this.stopProvisioner()
    await this.cluster.stop()
    this.time.restore()
    rmSync(this.#directory, { recursive: true, force: true })
  }

  startProvisioner(): void {
    const client = this.cluster.api.client(`system:node:${nodeName}`)
    this.#provisioner = new LocalPathProvisioner(client, nodeName, this.#directory, silentLogger)
    this.#provisioner.start()
  }

  /** As when the node with the volumes is off. */
  async stopProvisioner(): Promise<void> {
    await this.#provisioner?.stop()
    this.#provisioner = undefined
  }

  of(ref: ResourceRef): ResourceClient<ApiObject> {
    return this.cluster.client.resource(ref as ResourceRef<ApiObject>, ref.namespaced ? namespace : undefined)
  }

  // Each of these writes as a user, waits for the controllers, and returns the revision of the write.
  create = (ref: ResourceRef, object: object) => this.#write(() => this.of(ref).create(object as ApiObject))
  patch = (ref: ResourceRef, name: string, patch: object) =>
    this.#write(() => this.of(ref).patch(name, patch, { type: 'merge' }))
  delete = (ref: ResourceRef, name: string, propagationPolicy: 'Background' | 'Foreground' | 'Orphan' = 'Background') =>
    this.#write(() => this.of(ref).delete(name, { propagationPolicy }))

  /** Undoes or restores, and waits for the controllers. Without an authorizer everything is allowed. */
  async reverse(spec: ReversalSpec, authorizer?: Authorizer, dryRun = false): Promise<ReversalStatus> {
    const inquiry = queryContextOf(this.#sources(), new Permissions(rootUser, this.cluster.store, authorizer))
    const status = await reverse(inquiry, spec, { dryRun })
    await this.settle()
    return status
  }

  #sources(): HistorySources {
    const { store, api } = this.cluster
    return {
      registry: api.registry,
      clusterVolumes: {
        list: async (nodes) =>
          this.isEdge && !nodes?.includes(nodeName) ? { volumes: [], trash: [], unanswered: [] } : this.#listing(),
        undelete: (_: string, request: UndeleteRequest) => this.undelete(request),
      },
      holderReports: { ask: async () => this.orphans?.images ?? [] },
      wasRestored: () => this.orphans !== undefined,
      store: Object.assign(store, { past: this.past }) as unknown as ReplicatedStore,
    }
  }

  /** The lines of this feature's warnings and risks about earlier data. */
  async health(): Promise<string[]> {
    const sources = this.#sources()
    return [...(await earlierDataWarnings(sources)), ...(await emptyStartRisks(sources))].map(({ line }) => line)
  }

  get trash(): VolumeTrash {
    return this.#provisioner!.trash
  }

  async undelete(request: UndeleteRequest): Promise<{ pvc: string }> {
    return { pvc: await undelete(this.cluster.api.client(`system:node:${nodeName}`), nodeName, this.trash, request) }
  }

  #listing(): VolumeListing {
    if (this.isRemoved) return { volumes: [], trash: [], unanswered: [] }
    if (!this.#provisioner)
      return { volumes: [], trash: [], unanswered: [{ node: nodeName, reason: 'unreachable', message: 'it is off' }] }
    return {
      volumes: this.orphans?.folders ?? [],
      trash: this.trash.list().map((one) => ({ ...one, node: nodeName })),
      unanswered: [],
    }
  }

  #folders(): string[] {
    return readdirSync(this.#directory).filter((name) => name !== trashName)
  }

  /** The data outside the trash: the folders of volumes by the name of their PV, and the operator's databases. */
  data(): string[] {
    return [...this.#folders(), ...this.#databases].sort()
  }

  async volumeOf(claim: string): Promise<string> {
    return (await this.of(persistentvolumeclaims).get(claim)).spec!.volumeName as string
  }

  /** Waits until no controller has anything left to do, and then writes a file into each volume. */
  async settle(): Promise<void> {
    for (let count = -1; count !== this.past.operations.length || (await this.#isProvisionerBusy());) {
      count = this.past.operations.length
      await this.#runOperator()
      await new Promise((resolve) => setTimeout(resolve, quietMs))
      await this.#finishProvisioning()
    }
    for (const folder of this.#folders()) writeFileSync(join(this.#directory, folder, 'orders'), 'data')
  }

  async #write(write: () => Promise<unknown>): Promise<number> {
    const from = this.past.operations.length
    await write()
    const own = this.past.operations.slice(from).find(({ author }) => author.user === 'alice')
    await this.settle()
    return own?.revision ?? 0
  }

  /** A folder may still be being removed when its PV is gone already. Stopping the provisioner waits for that. */
  async #finishProvisioning(): Promise<void> {
    if (this.#provisioner === undefined) return
    await this.stopProvisioner()
    this.startProvisioner()
  }

  /** The provisioner waits for a real disk, while virtual time runs on. */
  async #isProvisionerBusy(): Promise<boolean> {
    if (this.#provisioner === undefined) return false
    const [claims, volumes] = [await this.of(persistentvolumeclaims).list(), await this.of(persistentvolumes).list()]
    const isWaiting = ({ metadata, spec }: ApiObject) =>
      metadata.annotations?.['volume.kubernetes.io/selected-node'] &&
      !metadata.deletionTimestamp &&
      !spec?.volumeName &&
      !volumes.items.some((volume) => volume.metadata.name === `pvc-${metadata.uid}`)
    const isToRemove = ({ spec, status }: ApiObject) =>
      status?.phase === 'Released' && status.reason === undefined && spec?.persistentVolumeReclaimPolicy === 'Delete'
    return claims.items.some(isWaiting) || volumes.items.some(isToRemove)
  }

  async #runOperator(): Promise<void> {
    const client = this.cluster.api.client('system:serviceaccount:operators:database').resource(configmaps, namespace)
    for (const { metadata } of (await client.list()).items) {
      const { name = '', uid = '', finalizers = [], deletionTimestamp } = metadata!
      if (!finalizers.includes(operatorFinalizer)) continue
      if (deletionTimestamp === undefined) this.#databases.add(uid)
      else {
        this.#databases.delete(uid)
        const rest = finalizers.filter((one) => one !== operatorFinalizer)
        await client.patch(name, { metadata: { finalizers: rest } }, { type: 'merge' })
      }
    }
  }
}

export const claimSpec = (storageClassName = 'local-path') => ({
  storageClassName,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
})

/** A PVC that gets its volume without waiting for a pod. */
export function claim(name: string, storageClassName?: string, metadata: object = {}): object {
  const annotations = { 'volume.kubernetes.io/selected-node': nodeName }
  return { metadata: { name, annotations, ...metadata }, spec: claimSpec(storageClassName) }
}

/** A Deployment or StatefulSet. `volume`: the source of its pods' only volume. */
export function workload(name: string, spec: object, volume?: object): object {
  const pod = { containers: [{ name: 'main', image: 'one' }], volumes: volume && [{ name: 'files', ...volume }] }
  const template = { metadata: { labels: { name } }, spec: pod }
  return { metadata: { name }, spec: { selector: { matchLabels: { name } }, template, ...spec } }
}

/** Its PVCs are called `data-db-0` and so on. */
export function statefulSet(spec: object, storageClassName?: string): object {
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimSpec(storageClassName) }]
  return workload('db', { volumeClaimTemplates, ...spec })
}

export const ephemeralVolume = { ephemeral: { volumeClaimTemplate: { spec: claimSpec() } } }

export const imagePatch = (image: string) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image }] } } },
})

export const policyPatch = (policy: string) => ({ spec: { persistentVolumeReclaimPolicy: policy } })

export function referenceTo({ apiVersion, kind, metadata }: ApiObject) {
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid }
}
