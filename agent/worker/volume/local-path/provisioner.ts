import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { chmod, mkdir, readdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import type { Informer, WorkQueue } from '../../../../api/client/informer.ts'
import { createInformer, keyOf } from '../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { provisionsFolders } from '../../../../api/object/local-path.ts'
import {
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { readOwner, writeOwner } from './folder-owner.ts'
import type { VolumeFolder } from './folder-report.ts'
import { isScratch, withoutStaleMark, withScratchMark } from './scratch.ts'
import { VolumeTrash } from './trash.ts'
import { isProvisionedElsewhere, isProvisionedOn, originOf, ownerOf, returnToVolume } from './volume-origin.ts'

export const localPathProvisioner = 'skein/local-path'
const provisionedBy = 'pv.kubernetes.io/provisioned-by'
/**
 * external-provisioner's finalizer: a PV deleted while its node is offline remains until the node has removed the data.
 * If the node is gone permanently, the leader removes the finalizer.
 */
const dataFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer'
/** The status reason of a PV that was never bound to its PVC; set in control/controller/volume/binding.ts. */
const neverBound = 'NeverBound'
const volumePrefix = 'volume:'

/** The default StorageClass: directories on the node that runs the pod. */
export const localPathClass: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'local-path', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: localPathProvisioner,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
}

/** Creates the default StorageClass if it is missing. An existing class of this name is not changed. */
export async function ensureLocalPathClass(client: Client, log: Logger): Promise<void> {
  try {
    await client.resource(storageclasses).create(localPathClass)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) log.warn('failed to create the storage class', { error: String(error) })
  }
}

/** Whether a PVC waits for this node to provision its volume. */
function isForNode({ metadata, spec }: PersistentVolumeClaim, nodeName: string): boolean {
  const annotations = metadata?.annotations ?? {}
  return (
    !spec?.volumeName &&
    !metadata?.deletionTimestamp &&
    provisionsFolders(annotations['volume.kubernetes.io/storage-provisioner']) &&
    annotations['volume.kubernetes.io/selected-node'] === nodeName
  )
}

/** Builds the PV for a PVC: a directory on this node. */
export function volumeFor(
  claim: PersistentVolumeClaim,
  nodeName: string,
  path: string,
  reclaimPolicy: string,
): PersistentVolume {
  const { name, namespace, uid } = claim.metadata!
  const { accessModes, resources, storageClassName } = claim.spec ?? {}
  const hostname = { key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] }
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: `pvc-${uid}`,
      annotations: { [provisionedBy]: localPathProvisioner },
      finalizers: reclaimPolicy === 'Delete' ? [dataFinalizer] : [],
    },
    spec: {
      accessModes,
      capacity: { storage: resources?.requests?.storage ?? '0' },
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid },
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] } },
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName,
      volumeMode: 'Filesystem',
    },
  }
}

/**
 * Whether this exact PV object was ever bound. A PV re-created from a saved file may name a PVC of another time or
 * cluster, which says nothing about the data.
 */
function wasBound({ status }: PersistentVolume): boolean {
  return status?.phase === 'Bound' || (status?.phase === 'Released' && status.reason !== neverBound)
}

/** The directory for a PVC's folder. Undefined leaves the PVC to another provisioner. */
export type ChooseDirectory = (claim: PersistentVolumeClaim, storageClass: StorageClass) => Promise<string | undefined>

/** Creates the folders of local-path PVCs in one directory of this node, and moves them to the trash. */
export class LocalPathProvisioner {
  readonly #client: Client
  readonly #nodeName: string
  /** Contains one directory per volume. */
  readonly #directory: string
  readonly #own: OwnDirectory
  readonly #log: Logger
  readonly #claims: Informer<PersistentVolumeClaim>
  readonly #volumes: Informer<PersistentVolume>
  readonly #queue: WorkQueue
  #isSynced = false

  constructor(
    client: Client,
    nodeName: string,
    directory: string,
    log: Logger,
    readonly trash = new VolumeTrash(directory, { nodeName, log, clock: systemClock }),
    private readonly chooseDirectory: ChooseDirectory = async () => directory,
  ) {
    this.#client = client
    this.#nodeName = nodeName
    this.#directory = directory
    this.#own = new OwnDirectory(directory)
    this.#log = log
    this.#queue = createWorkQueue({ log, work: (key) => this.#work(key) })
    this.#claims = createInformer(client, persistentvolumeclaims, { log })
    this.#volumes = createInformer(client, persistentvolumes, { log })
  }

  start(): void {
    const claim = (object: PersistentVolumeClaim) => this.#queue.add(keyOf(object))
    const volume = (object: PersistentVolume) => this.#queue.add(volumePrefix + keyOf(object))
    this.#claims.addHandler({ added: claim, updated: (_, object) => claim(object) })
    this.#volumes.addHandler({ added: volume, updated: (_, object) => volume(object) })
    Promise.all([this.#claims.synced(), this.#volumes.synced()]).then(
      () => {
        this.#isSynced = true
      },
      // Stopped before that.
      () => {},
    )
  }

  /** The folders on the disk, and those that should be there. Empty until the PVs are known. */
  folders(): VolumeFolder[] {
    if (!this.#isSynced) return []
    const volumes = this.#volumes.list()
    // After a restore of the cluster, a PV may name the node that the volume had before a move.
    const elsewhere = new Set(
      volumes.filter((one) => isProvisionedElsewhere(one, this.#nodeName)).map((one) => one.metadata!.name),
    )
    const users = new Map(
      volumes
        .filter((volume) => !elsewhere.has(volume.metadata!.name))
        // If several PVs share a folder, its own PV wins.
        .sort((a, b) => Number(this.#isOurs(a)) - Number(this.#isOurs(b)))
        .map((volume) => [this.#folderOf(volume), volume.metadata!.name]),
    )
    const waiting = this.#claims.list().filter((claim) => isForNode(claim, this.#nodeName))
    const beingMade = new Set(waiting.map(({ metadata }) => `pvc-${metadata!.uid}`))
    const present = new Set(existsSync(this.#directory) ? readdirSync(this.#directory) : [])
    const found = [...present]
      .filter((name) => name.startsWith('pvc-') && !beingMade.has(name))
      .sort()
      .map((name): VolumeFolder => {
        const [path, volume] = [join(this.#directory, name), users.get(name)]
        return {
          name,
          path,
          state: volume ? 'used' : 'orphaned',
          volume,
          owner: readOwner(path),
          ...(elsewhere.has(name) && { hasPvElsewhere: true }),
        }
      })
    const missing = volumes
      .filter(({ metadata, status }) => status?.phase === 'Bound' && !metadata!.deletionTimestamp)
      .filter((volume) => !present.has(volume.metadata!.name!) && this.#isOurs(volume))
      .map((volume): VolumeFolder => {
        const name = volume.metadata!.name!
        return { name, path: join(this.#directory, name), state: 'missing', volume: name, owner: ownerOf(volume) }
      })
    return [...found, ...missing]
  }

  async stop(): Promise<void> {
    this.#claims.stop()
    this.#volumes.stop()
    await this.#queue.stop()
  }

  async #work(key: string): Promise<void> {
    if (key.startsWith(volumePrefix)) await this.#reclaim(key.slice(volumePrefix.length))
    else await this.#provision(key)
  }

  async #provision(key: string): Promise<void> {
    const claim = this.#claims.get(key)
    if (claim?.spec?.volumeName) await this.#unmarkKept(claim)
    if (!claim || !isForNode(claim, this.#nodeName)) return
    const name = claim.spec?.storageClassName
    const storageClass = name ? await this.#client.resource(storageclasses).get(name) : localPathClass
    if ((await this.chooseDirectory(claim, storageClass)) !== this.#directory) return
    const path = join(this.#directory, `pvc-${claim.metadata!.uid}`)
    await mkdir(path, { recursive: true })
    // Any user that a pod runs as may write.
    await chmod(path, 0o777)
    try {
      const volume = volumeFor(claim, this.#nodeName, path, storageClass.reclaimPolicy ?? 'Delete')
      this.#label(volume)
      await this.#client.resource(persistentvolumes).create(withScratchMark(volume, claim))
      this.#log.info('local volume created', { claim: key, volume: volume.metadata!.name })
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
    }
  }

  async #unmarkKept(claim: PersistentVolumeClaim): Promise<void> {
    await this.#volumes.synced()
    const volume = this.#volumes.get(claim.spec!.volumeName!)
    const kept = volume && this.#isOurs(volume) && withoutStaleMark(volume, claim)
    if (kept) await this.#client.resource(persistentvolumes).update(kept)
  }

  /** Applies the reclaim policy to a released volume. */
  async #reclaim(name: string): Promise<void> {
    const known = this.#volumes.get(name)
    if (!known || !this.#isOurs(known)) return
    await returnToVolume(this.#client, this.trash, known)
    this.#label(known)
    const isDeleting = known.metadata?.deletionTimestamp !== undefined
    if (known.spec?.persistentVolumeReclaimPolicy === 'Delete') {
      if (known.status?.phase !== 'Released' && !isDeleting) return this.#hold(known, true)
      // Read from the leader, because the policy may have changed while this node was offline.
      const volume = await this.#client.resource(persistentvolumes).get(name)
      const isSame = volume.metadata?.uid === known.metadata?.uid
      if (!isSame || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return
      const isReleased = volume.status?.phase === 'Released'
      if ((isReleased || volume.spec.claimRef?.uid) && (wasBound(volume) || (await this.#isEmpty(name)))) {
        // Only the binder knows whether a PVC or a pod still uses it.
        if (isReleased) await this.#remove(volume)
        return
      }
    }
    // The data must be retained.
    if (isDeleting) await this.#hold(known, false)
  }

  /** Also for folders that an earlier release made, and for a volume that is given to another PVC. */
  #label(volume: PersistentVolume): void {
    const owner = ownerOf(volume)
    const folder = join(this.#directory, volume.metadata!.name!)
    if (owner === undefined || !existsSync(folder) || writeOwner(folder, owner)) return
    this.#log.warn('a volume folder could not be labelled with its PVC', { folder })
  }

  /** The name of the local directory that contains a volume, regardless of who created the volume. */
  #folderOf(volume: PersistentVolume): string | undefined {
    if (this.#isOurs(volume)) return volume.metadata!.name
    const { spec } = volume
    const path = resolve('/', spec?.local?.path ?? spec?.hostPath?.path ?? '')
    const directory = [this.#directory, this.#own.path].find((one) => path.startsWith(`${one}/`))
    return directory && path.slice(directory.length + 1).split('/')[0]
  }

  async #isEmpty(name: string): Promise<boolean> {
    this.trash.assertMounted()
    try {
      return (await readdir(join(this.#own.path, name))).length === 0
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true
      throw error
    }
  }

  /**
   * Whether this node provisioned the volume below this directory, under any spelling of its path. Other nodes use the
   * same path.
   */
  #isOurs(volume: PersistentVolume): boolean {
    if (!isProvisionedOn(volume, this.#nodeName)) return false
    const { path } = volume.spec!.local!
    if (dirname(path) === this.#directory) return true
    try {
      return realpathSync(dirname(path)) === this.#own.path
    } catch {
      return false
    }
  }

  async #remove(volume: PersistentVolume): Promise<void> {
    const { name, uid, resourceVersion } = volume.metadata!
    const other = await this.#otherIn(name!)
    if (other !== undefined)
      this.#log.warn('the data of a local volume is kept, because another volume shares it', { volume: name, other })
    else if (isScratch(volume)) {
      this.trash.assertMounted()
      await this.#own.remove(join(this.#own.path, name!))
    } else await this.trash.add(await originOf(this.#client, volume))
    try {
      await this.#client.resource(persistentvolumes).delete(name!, { preconditions: { uid, resourceVersion } })
      await this.#hold(await this.#client.resource(persistentvolumes).get(name!), false)
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
    }
    this.#log.info('local volume removed', { volume: name })
  }

  /**
   * The name of another PV inside this volume's directory. Administrators create such PVs to reuse data under a new
   * name.
   */
  async #otherIn(name: string): Promise<string | undefined> {
    const folders = [this.#directory, this.#own.path].map((directory) => `${join(directory, name)}/`)
    const { items } = await this.#client.resource(persistentvolumes).list()
    const other = items.find(({ metadata, spec }) => {
      const path = spec?.local?.path ?? spec?.hostPath?.path
      return metadata?.name !== name && path && folders.some((folder) => `${resolve(path)}/`.startsWith(folder))
    })
    return other?.metadata?.name
  }

  /** Adds or removes the data finalizer; PVs created by older releases lack it. */
  async #hold(volume: PersistentVolume, isHeld: boolean): Promise<void> {
    const { finalizers = [] } = volume.metadata!
    if (finalizers.includes(dataFinalizer) === isHeld) return
    const others = finalizers.filter((name) => name !== dataFinalizer)
    const metadata = { ...volume.metadata, finalizers: isHeld ? [...others, dataFinalizer] : others }
    await this.#client.resource(persistentvolumes).update({ ...volume, metadata })
  }
}
