import { existsSync } from 'node:fs'
import { mkdir, rename, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { provisionsFolders } from '../../../../api/object/local-path.ts'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import {
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../api/schema/generated/resources.ts'
import type { StorageClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import { parseQuantity, quantityValue } from '../../../../api/schema/quantity.ts'
import { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import { syncDirectory } from '../../../../mesh/identity/private-file.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { manifestFor } from '../../../worker/volume/local-path/folder-manifest.ts'
import { moveVolume } from '../../../worker/volume/local-path/move-volume.ts'
import { storageOf } from '../../../worker/volume/local-path/node-path.ts'
import { ignoreNotFound } from '../../../worker/volume/local-path/volume-origin.ts'
import type { RestoreBackup } from '../../volumes/index.ts'
import { holderAnnotation, type LocalVolume } from '../shared/volume.ts'
import { type BackupContext, hasData, isHere } from './context.ts'
import { download } from './download.ts'
import { Jobs } from './jobs.ts'
import { chooseBackup, type ReportProgress } from './model/backup.ts'
import type { Outcome, RestoreRequest } from './model/rpc.ts'
import { settingsSchema } from './model/settings.ts'
import type { Restic } from './restic/restic.ts'
import type { FoundBackups, Stores } from './store/stores.ts'

type Found = FoundBackups['backups'][number]
type Choice = Omit<RestoreRequest, 'claim' | 'to'>

const sourceOf = ({ repository, id }: Found) => ({ kind: 'backup', volume: repository, backup: id }) as const

/**
 * Restores volumes onto this node. A volume's folder appears by one rename, after all its data is on the disk. Until
 * then the worker refuses to mount the volume, as it does for any missing folder. A replicated volume is filled by its holder, which
 * calls `fill`.
 */
export class Restores {
  readonly jobs = new Jobs(10_000)
  readonly #context: BackupContext & { restic: Restic; stores: Stores }
  /** The rate that the running job was given. */
  #rate: string | undefined
  readonly #limit = new RateLimit(
    () => (this.#rate ? settingsSchema.inspect({ rate: this.#rate }).values : this.#context.settings()).rate,
  )

  constructor(context: BackupContext & { restic: Restic; stores: Stores }) {
    this.#context = context
  }

  /** Whether the volume's node has left the cluster, or is this node and lacks the data. */
  isLost(volume: LocalVolume): boolean {
    const { nodeName, nodes } = this.#context
    const { node } = volume
    return node === nodeName ? !hasData(this.#context, volume) : !nodes().some(({ name }) => name === node)
  }

  /** Restores into a new PVC in the namespace of the original, which need not exist any more. */
  intoNewClaim(claim: string, to: string, choice: Choice, signal: AbortSignal): Promise<Outcome[]> {
    const { client, stores, storage, nodeName, replicatedData } = this.#context
    const namespace = claim.split('/')[0]!
    const claims = client.resource(persistentvolumeclaims, namespace)
    return this.#run(`${namespace}/${to}`, choice, async (progress) => {
      if ((await claims.list({ fieldSelector: `metadata.name=${to}` })).items.length > 0) {
        throw new Error('this PVC exists already: choose another name')
      }
      const backup = chooseBackup(await stores.find(claim), choice)
      const { storageClass: storageClassName = backup.spec.storageClassName, size = backup.spec.storage } = choice
      const wanted = { ...backup.spec, namespace, name: to, storageClassName, storage: size }
      if (await this.#needsImage(backup, choice)) {
        await replicatedData.untilFilled(await replicatedData.createClaim(wanted, sourceOf(backup)), progress, signal)
        return [this.#outcome(`${namespace}/${to}`, backup)]
      }
      const name = `pvc-${crypto.randomUUID()}`
      const nodePath = (await this.#classNamed(storageClassName))?.parameters?.nodePath
      const path = join(storageOf(nodePath && join(nodePath, name), storage), name)
      const [volume, newClaim] = manifestFor({ name, path }, wanted, nodeName)
      await claims.create(newClaim, { dryRun: true })
      await this.#download(backup, path, progress, signal)
      await claims.create(newClaim).catch(async (error) => {
        await new OwnDirectory(dirname(path)).remove(path)
        throw error
      })
      await client.resource(persistentvolumes).create(volume)
      return [this.#outcome(`${namespace}/${to}`, backup)]
    })
  }

  /** Gives a lost volume its data back, under the same PVC. Never replaces a folder, or data that may be newer. */
  inPlace(
    { claim, name, path: formerPath }: LocalVolume,
    choice: Choice,
    signal: AbortSignal,
    isRequested = true,
  ): Promise<Outcome[]> {
    const { client, stores, storage, nodeName, peers, users, volumes, replicatedData } = this.#context
    const path = join(storageOf(formerPath, storage), name)
    const stillLost = () => {
      const volume = volumes().find((other) => other.name === name && other.claim === claim)
      if (!volume || !this.isLost(volume)) {
        throw new Error(
          "the volume is not lost, or its node is still a member: restore into a new PVC with --to, or run this on the volume's node",
        )
      }
      return volume
    }
    return this.#run(claim, choice, async (progress) => {
      const { repository, lastBackupMs, namespace, claimName, replicated } = stillLost()
      await replicatedData.checkRestore(name, isRequested)
      const found = await stores.find(claim, choice.id === undefined ? repository : undefined)
      const backup = chooseBackup(found, { ...choice, lastBackupMs })
      if (replicated) {
        await replicatedData.refill(name, sourceOf(backup), backup.spec.storage, isRequested)
        await replicatedData.untilFilled(name, progress, signal)
      } else {
        await this.#download(backup, path, progress, signal, async () => {
          const volume = stillLost()
          if (existsSync(path)) throw new Error(`${path} exists and may hold newer data: move it away, or use --to`)
          if (!isHere(this.#context, volume)) await moveVolume(client, volume.object, nodeName, path)
        })
      }
      users.retryMounts(namespace, claimName)
      const metadata = { annotations: { [holderAnnotation]: peers.links.self } }
      // The next backup records the holder too.
      await client
        .resource(persistentvolumes)
        .patch(name, { metadata }, { type: 'merge' })
        .catch(() => {})
      return [this.#outcome(claim, backup)]
    })
  }

  readonly fill: RestoreBackup = async ({ volume: repository, backup: id }, target, progress, signal) => {
    const { stores, restic } = this.#context
    const backup = chooseBackup(await stores.find(repository.split('/', 2).join('/'), repository), { id })
    return download(restic, backup, { target, limit: this.#limit, progress, signal })
  }

  #run(claim: string, { rate }: Choice, work: (progress: ReportProgress) => Promise<Outcome[]>): Promise<Outcome[]> {
    return this.jobs.run(claim, (progress) => {
      this.#rate = rate
      return work(progress).finally(() => {
        this.#rate = undefined
      })
    })
  }

  async #classNamed(name: string | undefined): Promise<StorageClass | undefined> {
    return name ? this.#context.client.resource(storageclasses).get(name).catch(ignoreNotFound) : undefined
  }

  /** Whether the new PVC is copied or mirrored. Throws if the class or size that was asked for cannot work. */
  async #needsImage({ spec, sizeBytes }: Found, { storageClass, size }: Choice): Promise<boolean> {
    if (size !== undefined && !(parseQuantity(size) && quantityValue(size) > 0))
      throw new Error('--size: expected a quantity such as 10Gi')
    const name = storageClass ?? spec.storageClassName
    const found = await this.#classNamed(name)
    if (found?.provisioner !== volumeDriver) {
      if (storageClass === undefined || provisionsFolders(found?.provisioner)) return false
      throw new Error('--class: expected local-path, copied, mirrored, or another StorageClass of their provisioners')
    }
    // The size of a backup counts holes, so a size that was given, or that held the data before, is tried.
    if (size !== undefined || name === spec.storageClassName || sizeBytes <= quantityValue(spec.storage ?? '0'))
      return true
    throw new Error(
      `the backup has ${Math.ceil(sizeBytes / 2 ** 20)}Mi, and its PVC only ${spec.storage}: give a larger --size`,
    )
  }

  async #download(
    backup: Found,
    path: string,
    progress: ReportProgress,
    signal: AbortSignal,
    beforeRename?: () => Promise<void>,
  ): Promise<void> {
    const { restic } = this.#context
    const storage = dirname(path)
    const staging = join(storage, '.restore')
    const clear = () => new OwnDirectory(storage).remove(staging)
    await clear()
    const { bavail, bsize } = await statfs(storage)
    if (backup.sizeBytes > bavail * bsize) {
      throw new Error(`the backup needs ${Math.ceil(backup.sizeBytes / 1e6)} MB: free some space in ${storage}`)
    }
    // The restic of a killed agent may still be writing to its own target.
    const target = join(staging, crypto.randomUUID())
    await mkdir(target, { recursive: true, mode: 0o700 })
    try {
      const folder = await download(restic, backup, { target, limit: this.#limit, progress, signal })
      await beforeRename?.()
      await rename(folder, path)
      await syncDirectory(storage)
    } finally {
      await clear()
    }
  }

  #outcome(claim: string, { destination, time, consistency, sizeBytes }: Found): Outcome {
    this.#context.log.info('volume restored', { claim, destination, taken: time })
    return { claim, destination, backup: { time, consistency, sizeBytes } }
  }
}
