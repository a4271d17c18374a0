import { join } from 'node:path'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { manifestFor } from '../../../../worker/volume/local-path/folder-manifest.ts'
import { moveVolume } from '../../../../worker/volume/local-path/move-volume.ts'
import { ownerOf } from '../../../../worker/volume/local-path/volume-origin.ts'
import type { RestoreBackup } from '../../volumes/index.ts'
import { holderAnnotation, type LocalVolume, restoredAgainAnnotation, restoredAnnotation } from '../shared/volume.ts'
import { type EngineParts, hasData } from './context.ts'
import type { Installed, InstallJob } from './disk/disk.ts'
import { download } from './disk/download.ts'
import { Jobs } from './job/jobs.ts'
import { claimOf, type ReportProgress } from './model/backup.ts'
import { chooseBackup } from './model/choice.ts'
import type { Outcome, RestoreRequest } from './model/rpc.ts'
import { settingsSchema } from './model/settings.ts'
import { assertSameTenant, assertUnused, classNamed, needsImage } from './restore/checks.ts'
import { Diagnosis } from './restore/diagnosis.ts'
import { restoredEvent } from './restore/event.ts'
import { removeLeftovers, swapClaim, temporaryPrefix } from './restore/swap-claim.ts'
import type { Found } from './store/stores.ts'

/** `node` is this node, or an edge node. */
export type Order = RestoreRequest & { node: string; signal: AbortSignal; isAutomatic?: boolean }
type Running = Order & { progress: ReportProgress }
type Details = Pick<Installed, 'leftOut' | 'trashed'>

const podStopTimeoutMs = 120_000

const sourceOf = ({ repository, id }: Found) => ({ kind: 'backup', volume: repository, backup: id }) as const

/** Restores volumes onto this node and onto edge nodes. A replicated volume is filled by its holder, which calls `fill`. */
export class Restores {
  readonly jobs = new Jobs(10_000)
  readonly #parts: EngineParts
  readonly #diagnosis = new Diagnosis()
  /** The rate that this node's running job was given. */
  #rate: string | undefined
  readonly #limit = new RateLimit(() => this.#rateOf(this.#rate))

  constructor(parts: EngineParts) {
    this.#parts = parts
  }

  /** Whether the volume's node has left the cluster, or is this node and lacks the data. */
  isLost(volume: LocalVolume): boolean {
    const { nodeName, nodes, isAwaited } = this.#parts
    const { node } = volume
    if (node === nodeName) return !hasData(this.#parts, volume)
    return !isAwaited(node) && !nodes().some(({ name }) => name === node)
  }

  /**
   * The backup for a request. Only the volume's own backups count for a lost volume, unless the request names an ID. Until it has
   * one, the backup from which it was filled stands in. Later backups of that PV have the data that a person has replaced.
   */
  async choose(claim: string, request: RestoreRequest, lost?: LocalVolume): Promise<Found> {
    const { stores, clock, volumes } = this.#parts
    const volume = lost ?? volumes().find((other) => other.claim === claim)
    const { lastBackup, lastBackupMs } = volume ?? {}
    const found = await stores.find(claim, request.id === undefined ? lost?.repository : undefined)
    const source = lost?.source
    const hasNone = !lastBackupMs && [found.backups, found.unreadable, found.problems].flat().length === 0
    if (source && hasNone && (request.id ?? request.asOfMs) === undefined)
      return this.choose(claimOf(source.repository), { ...request, id: source.id })
    const backup = chooseBackup(found, { ...request, lastBackup, lastBackupMs, volume, nowMs: clock.nowMs() })
    if (!request.allowsRecreatedNamespace) await assertSameTenant(this.#parts, backup)
    if (!request.isPartial) this.#diagnosis.assertRestorable(backup)
    return backup
  }

  /** Restores into a new PVC in the namespace of the original, which need not exist any more. */
  intoNewClaim(claim: string, to: string, order: Order): Promise<Outcome[]> {
    const { client, replicatedData } = this.#parts
    const namespace = claim.split('/')[0]!
    const claims = client.resource(persistentvolumeclaims, namespace)
    return this.#run(`${namespace}/${to}`, order, async (running) => {
      if ((await claims.list({ fieldSelector: `metadata.name=${to}` })).items.length > 0) {
        throw new Error('this PVC exists already: choose another name, or put the backup into it with --replace')
      }
      const backup = await this.choose(claim, order)
      const { storageClass: storageClassName = backup.spec.storageClassName, size = backup.spec.storage } = order
      const wanted = { ...backup.spec, namespace, name: to, storageClassName, storage: size }
      if (await needsImage(client, backup, order)) {
        this.#assertImagePossible(order)
        const created = await replicatedData.createClaim(wanted, sourceOf(backup))
        await replicatedData.untilFilled(created, running.progress, order.signal)
        return [backup]
      }
      const name = `pvc-${crypto.randomUUID()}`
      const manifest = (path: string) => manifestFor({ name, path }, wanted, order.node)
      const nodePath = (await classNamed(client, storageClassName))?.parameters?.nodePath
      await claims.create(manifest('')[1], { dryRun: true })
      const place = { name, namespace, claimName: to, path: nodePath && join(nodePath, name) }
      const installed = await this.#install(backup, place, running, async (path) => {
        await claims.create(manifest(path)[1])
      })
      await client.resource(persistentvolumes).create(manifest(installed.path)[0])
      return [backup, installed]
    })
  }

  /** Restores under the same PVC. Data that is present is replaced only if the order says so. */
  inPlace({ claim, name }: LocalVolume, order: Order): Promise<Outcome[]> {
    const { client, volumes, replicatedData, disks, nodes, nodeName } = this.#parts
    const { node, signal, isAutomatic } = order
    const look = async () => {
      const volume = volumes().find((other) => other.name === name && other.claim === claim)
      if (!volume) throw new Error('the PVC was deleted: restore into a new PVC with --to')
      const isOnEdge = volume.node === node && node !== nodeName
      const isLost = isOnEdge ? !(await disks.of(node).has(volume)) : this.isLost(volume)
      if (!isLost && !(order.replaces && volume.node === node))
        throw new Error('the volume is not lost: restore into a new PVC with --to, or over its data with --replace')
      if (!isLost && !volume.replicated && !(await disks.of(node).has(volume)))
        throw new Error(`${volume.path} is not in the node's data directory: restore into a new PVC with --to`)
      if (!isLost) await assertUnused(client, volume, { signal, timeoutMs: podStopTimeoutMs })
      return { ...volume, isLost }
    }
    return this.#run(claim, order, async (running) => {
      const volume = await look()
      if (volume.replicated) this.#assertImagePossible(order)
      if (volume.isBindMount && node !== nodeName) throw new Error('an edge node runs no Compose project: use --to')
      const emptyEdge = volume.node === node && node !== nodeName ? node : undefined
      if (volume.isLost) await replicatedData.checkRestore(name, !isAutomatic, emptyEdge)
      const backup = await this.choose(claim, order, volume.isLost ? volume : undefined)
      let details: Details | undefined
      if (!volume.replicated) {
        const job = { ...volume, replaces: order.replaces }
        details = await this.#install(backup, job, running, async (path) => {
          const now = await look()
          if (now.node !== node || (now.isLost && now.path !== path)) await moveVolume(client, now.object, node, path)
        })
      } else if (!volume.isLost) return [backup, await this.#replaceImage(volume, backup, running)]
      else {
        await replicatedData.refill(name, sourceOf(backup), backup.spec.storage, !isAutomatic)
        await replicatedData.untilFilled(name, running.progress, signal)
        this.#parts.users.retryMounts(volume.namespace, volume.claimName)
      }
      if (volume.isLost) this.#parts.events.record(restoredEvent(volume, backup, node))
      const restored = {
        [restoredAnnotation]: isAutomatic ? backup.time : null,
        [restoredAgainAnnotation]: isAutomatic && volume.restoredAsOf ? new Date().toISOString() : null,
      }
      // The holder is cleared first, because `undo --last` would skip a command that has changed no object.
      for (const holder of [null, nodes().find((one) => one.name === node)?.key]) {
        const annotations = { [holderAnnotation]: holder, ...restored }
        // The next backup records the holder too.
        await client
          .resource(persistentvolumes)
          .patch(name, { metadata: { annotations } }, { type: 'merge' })
          .catch(() => {})
      }
      return [backup, details]
    })
  }

  readonly fill: RestoreBackup = async ({ volume: repository, backup: id }, target, progress, signal) => {
    const { stores, restic, clock } = this.#parts
    const backup = chooseBackup(await stores.find(claimOf(repository), repository), { id, nowMs: clock.nowMs() })
    this.#diagnosis.assertRestorable(backup)
    const result = download(restic, backup, { target, limit: this.#limit, progress, signal })
    return (await this.#diagnosis.explaining(result, backup, progress)).folder
  }

  /** The PVC keeps its present volume until the new one is complete. */
  async #replaceImage(volume: LocalVolume, backup: Found, { progress, signal }: Running): Promise<Details> {
    const { client, replicatedData } = this.#parts
    const { namespace, claimName: name, object } = volume
    await removeLeftovers(client, namespace, name)
    const temporary = temporaryPrefix(name) + crypto.randomUUID().slice(0, 4)
    const volumeName = await replicatedData.createClaim({ ...ownerOf(object)!, name: temporary }, sourceOf(backup))
    try {
      await replicatedData.untilFilled(volumeName, progress, signal)
      await assertUnused(client, volume)
    } catch (error) {
      await client.resource(persistentvolumeclaims, namespace).delete(temporary)
      throw error
    }
    await swapClaim(client, namespace, { name, temporary, volumeName })
    return { trashed: volume.name }
  }

  #install(
    backup: Found,
    { name, namespace, claimName, path, replaces, isBindMount }: Omit<InstallJob, 'id' | 'sizeBytes'>,
    { node, isPartial, rate, progress, signal }: Running,
    approve: (path: string) => Promise<void>,
  ): Promise<Installed> {
    const { id, sizeBytes, files } = backup
    const job = {
      name,
      namespace,
      claimName,
      path,
      replaces,
      isBindMount,
      id,
      sizeBytes,
      isPartial,
      rate: this.#rateOf(rate),
    }
    const result = this.#parts.disks.of(node).install(job, { files, progress, signal }, approve)
    return this.#diagnosis.explaining(result, backup, progress, isPartial)
  }

  #assertImagePossible({ node, isPartial }: Order): void {
    const advice = 'restore into a new PVC with --to and --class local-path'
    if (node !== this.#parts.nodeName) throw new Error(`an edge node has no copied or mirrored volumes: ${advice}`)
    if (isPartial) throw new Error(`--partial cannot fill a copied or mirrored volume: ${advice}`)
  }

  #rateOf(rate: string | undefined): number | undefined {
    return (rate ? settingsSchema.inspect({ rate }).values : this.#parts.settings()).rate
  }

  #run(claim: string, order: Order, work: (running: Running) => Promise<[Found, Details?]>): Promise<Outcome[]> {
    const { node } = order
    const isOwn = node === this.#parts.nodeName
    return this.jobs.run(node, claim, async (progress) => {
      if (isOwn) this.#rate = order.rate
      const [{ destination, time, consistency, sizeBytes }, { leftOut, trashed } = {}] = await work({
        ...order,
        progress,
      }).finally(() => {
        if (isOwn) this.#rate = undefined
      })
      this.#parts.log.info('volume restored', { claim, node, destination, taken: time, leftOut: leftOut?.count })
      return [{ claim, node, destination, backup: { time, consistency, sizeBytes }, leftOut, trashed }]
    })
  }
}
