import { existsSync } from 'node:fs'
import { lstat, mkdir, readdir, rename, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import { syncDirectory } from '../../../../mesh/identity/private-file.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { manifestFor } from '../../../worker/volume/local-path/folder-manifest.ts'
import { holderAnnotation, type LocalVolume } from '../shared/volume.ts'
import { type BackupContext, isHere } from './context.ts'
import { Jobs } from './jobs.ts'
import { type Choice, chooseBackup, type ReportProgress } from './model/backup.ts'
import type { Outcome } from './model/rpc.ts'
import { moveVolume } from './move-volume.ts'
import type { Restic } from './restic/restic.ts'
import type { FoundBackups, Stores } from './store/stores.ts'

type Found = FoundBackups['backups'][number]

/**
 * Restores volumes onto this node. A volume's folder appears by one rename, after all its data is on the disk. Until
 * then the worker refuses to mount the volume, as it does for any missing folder.
 */
export class Restores {
  readonly jobs = new Jobs(10_000)
  readonly #context: BackupContext & { restic: Restic; stores: Stores }

  constructor(context: BackupContext & { restic: Restic; stores: Stores }) {
    this.#context = context
  }

  /** Whether the volume's node has left the cluster, or is this node and lacks the folder. */
  isLost({ node, path }: LocalVolume): boolean {
    const { nodeName, peers } = this.#context
    return node === nodeName ? !existsSync(path) : !peers.members().some(({ name }) => name === node)
  }

  /** Restores into a new PVC in the namespace of the original, which need not exist any more. */
  intoNewClaim(claim: string, to: string, choice: Choice, signal: AbortSignal): Promise<Outcome[]> {
    const { client, stores, storage, nodeName } = this.#context
    const namespace = claim.split('/')[0]!
    const claims = client.resource(persistentvolumeclaims, namespace)
    return this.jobs.run(`${namespace}/${to}`, async (progress) => {
      if ((await claims.list({ fieldSelector: `metadata.name=${to}` })).items.length > 0) {
        throw new Error('this PVC exists already: give --to a new name')
      }
      const backup = chooseBackup(await stores.find(claim), choice)
      const name = `pvc-${crypto.randomUUID()}`
      const path = join(storage, name)
      const [volume, newClaim] = manifestFor({ name, path }, { ...backup.spec, namespace, name: to }, nodeName)
      await claims.create(newClaim, { dryRun: true })
      await this.#download(backup, path, progress, signal)
      await claims.create(newClaim).catch(async (error) => {
        await new OwnDirectory(storage).remove(path)
        throw error
      })
      await client.resource(persistentvolumes).create(volume)
      return [this.#outcome(`${namespace}/${to}`, backup)]
    })
  }

  /** Gives a lost volume its data back, under the same PVC. Never replaces a folder. */
  inPlace({ claim, name }: LocalVolume, choice: Choice, signal: AbortSignal): Promise<Outcome[]> {
    const { client, stores, storage, nodeName, peers, users, volumes } = this.#context
    const path = join(storage, name)
    const stillLost = () => {
      const volume = volumes().find((other) => other.name === name && other.claim === claim)
      if (!volume || !this.isLost(volume)) {
        throw new Error(
          "the volume is not lost, or its node is still a member: restore into a new PVC with --to, or run this on the volume's node",
        )
      }
      if (existsSync(path)) throw new Error(`${path} exists and may hold newer data: move it away, or use --to`)
      return volume
    }
    return this.jobs.run(claim, async (progress) => {
      const { repository, lastBackupMs, namespace, claimName } = stillLost()
      const found = await stores.find(claim, choice.id === undefined ? repository : undefined)
      const backup = chooseBackup(found, { ...choice, lastBackupMs })
      await this.#download(backup, path, progress, signal, async () => {
        const volume = stillLost()
        if (!isHere(this.#context, volume)) await moveVolume(client, volume.object, nodeName, path)
      })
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

  async #download(
    backup: Found,
    path: string,
    progress: ReportProgress,
    signal: AbortSignal,
    beforeRename?: () => Promise<void>,
  ): Promise<void> {
    const { storage, restic } = this.#context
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
      await restic.run(backup.files, ['restore', '--no-lock', '--sparse', `--target=${target}`, backup.id], {
        signal,
        progress: (done, total) => progress('restoring', done, total),
      })
      const [folder, ...others] = (await readdir(target)).map((name) => join(target, name))
      if (!folder || others.length > 0 || !(await lstat(folder)).isDirectory())
        throw new Error('this is not a backup of a volume')
      // restic does not flush, and a power cut must not leave a volume with empty files.
      if ((await Bun.spawn(['sync', '-f', target]).exited) !== 0)
        throw new Error(`${storage} cannot be flushed: check its disk`)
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
