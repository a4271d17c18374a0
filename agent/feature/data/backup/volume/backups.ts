import { randomBytes } from 'node:crypto'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { activeKeyId } from '../../../../../mesh/identity/keys/key-sets.ts'
import {
  byDefaultAnnotation,
  consistencyAnnotation,
  holderAnnotation,
  type LocalVolume,
  lastBackupAnnotation,
  lastBackupIdAnnotation,
} from '../shared/volume.ts'
import type { CaptureJob } from './capture/capture.ts'
import { captureSnapshot } from './capture/from-snapshot.ts'
import type { EngineParts } from './context.ts'
import { unreadable } from './disk/disk.ts'
import { Jobs } from './job/jobs.ts'
import { backupsPerNode } from './job/turns.ts'
import { nextLineage, uidLength } from './model/ancestry.ts'
import { type Findings, type Lineage, type ReportProgress, splitKeyId, withKeyId } from './model/backup.ts'
import { isOfPresentWriter, missingLast } from './model/choice.ts'
import type { Outcome } from './model/rpc.ts'
import { nodeFacts } from './node-facts.ts'
import { tagsOf } from './restic/snapshots.ts'
import type { BackupStore } from './store/store.ts'
import { firstWorking, noDestination, withRetries } from './store/stores.ts'

/** What the backups of one volume in all destinations share. */
interface Round {
  found: Findings
  lineage: Lineage
  tags: string
  order: CaptureJob['order']
  /** The key of the volume's node. */
  holder: string | undefined
  /** Without quorum, a round only adds to the repositories, and its record waits. */
  isUnconfirmed: boolean
}

type Result = Outcome & { lineage?: Lineage; epoch?: number }

/** The volume's backups without quorum, newest first. After a restart of the agent, only the destinations know of them. */
function unconfirmedAmong({ backups }: Findings, volume: LocalVolume): Result[] {
  return backups
    .filter((one) => one.origin?.isUnconfirmed && !one.isByTenant && !one.damage && isOfPresentWriter(one, volume))
    .map(({ destination, time, consistency, sizeBytes, lineage }) => ({
      claim: volume.claim,
      destination,
      backup: { time, consistency, sizeBytes },
      lineage,
    }))
}

/** Backs up the volumes of this node and of edge nodes to all destinations. */
export class Backups {
  readonly jobs = new Jobs(60_000, backupsPerNode)
  /** The last outcome in each destination, by the name of the PV. A retry skips the destinations that are up to date. */
  readonly outcomes = new Map<string, Result[]>()
  /** The results of `findMissing`, by the name of the PV. Each applies until the PV records another backup. */
  readonly missing = new Map<string, { lastBackupMs: number; reason: string }>()
  /** The namespaces whose users wait for a backup. */
  readonly #tenants = new Set<string>()
  readonly #context: EngineParts

  constructor(context: EngineParts) {
    this.#context = context
  }

  /** A backup outlasts its command, so a namespace's users could otherwise fill the queue. */
  async backUpForTenant(volume: LocalVolume): Promise<Outcome[]> {
    const { namespace, claim } = volume
    if (this.#tenants.has(namespace))
      return [{ claim, problem: `another backup of the namespace ${namespace} is running: try again afterwards` }]
    this.#tenants.add(namespace)
    return this.backUp(volume, undefined, true).finally(() => this.#tenants.delete(namespace))
  }

  /** @param sinceMs a destination that has a backup from this time or later gets no new one. A person's command gives none. */
  async backUp(volume: LocalVolume, sinceMs = Number.POSITIVE_INFINITY, isByTenant = false): Promise<Outcome[]> {
    const { stores, disks, log, signal, clock } = this.#context
    const { claim, name, node } = volume
    const isCurrent = ({ backup }: Outcome) => {
      const takenMs = Date.parse(backup?.time ?? '')
      return takenMs >= sinceMs && takenMs <= clock.nowMs() + 60_000
    }
    const result = await this.jobs.run(node, claim, async (progress) => {
      if (!volume.replicated && !(await disks.of(node).has(volume))) {
        throw new Error(unreadable(volume))
      }
      const round = await this.#begin(volume, sinceMs === Number.POSITIVE_INFINITY, isByTenant)
      const outcomes: Result[] = []
      const epoch = volume.replicated?.epoch
      const known = [
        ...(this.outcomes.get(name) ?? []).filter((outcome) => outcome.epoch === epoch),
        ...unconfirmedAmong(round.found, volume),
      ]
      for (const [destination, routes] of await stores.all()) {
        signal.throwIfAborted()
        const earlier = known.find((outcome) => outcome.destination === destination && isCurrent(outcome))
        outcomes.push(
          earlier ?? { ...(await this.#backUpTo(routes, volume, round, progress)), lineage: round.lineage, epoch },
        )
      }
      if (outcomes.length === 0) throw new Error(noDestination)
      if (!isByTenant) this.outcomes.set(name, outcomes)
      await this.#record(volume, round, outcomes)
      return outcomes.map(({ lineage: _, epoch: _epoch, ...outcome }) => outcome)
    })
    // An automatic retry would be the cluster's own backup, and replace an older one.
    if (isByTenant) return result
    const error = this.jobs.note(name, result)
    if (error && !signal.aborted) log.warn('a volume backup has failed', { claim, error })
    return result
  }

  /** Looks for the backup that the PV records. restic's check finds nothing wrong if a snapshot or a repository is gone. */
  async findMissing(volume: LocalVolume): Promise<string | undefined> {
    const { stores, clock, settings } = this.#context
    const { name, claim, repository, lastBackup, lastBackupMs, isExcluded } = volume
    if (!lastBackupMs || isExcluded || settings().enabled === false) return undefined
    const { backups, unreadable, problems } = await stores.find(claim, repository)
    // The checks of the repositories report these.
    if (unreadable.length + problems.length > 0) return undefined
    const reason = missingLast(backups, { lastBackup, lastBackupMs, nowMs: clock.nowMs() })
    if (reason) this.missing.set(name, { lastBackupMs, reason })
    else this.missing.delete(name)
    return reason
  }

  async #begin(volume: LocalVolume, isRequested: boolean, isByTenant: boolean): Promise<Round> {
    const { stores, clock, client, records } = this.#context
    const found = await stores.find(volume.claim)
    const isHere = await records.confirm(volume).then(Boolean, () => 'unknown' as const)
    if (!isHere) throw new Error('the volume was deleted, or has moved to another node')
    const isUnconfirmed = isHere === 'unknown'
    const lineage = nextLineage(found, volume.lastBackup, randomBytes(uidLength / 2).toString('hex'), clock.nowMs())
    const node = (await nodeFacts(this.#context)).find(({ name }) => name === volume.node)
    const { metadata } = await client.resource(namespaces).get(volume.namespace, { resourceVersion: '0' })
    const origin = {
      node: volume.node,
      site: node?.site,
      namespaceUid: metadata?.uid,
      epoch: volume.replicated?.epoch,
      ...(isUnconfirmed && { isUnconfirmed }),
    }
    const own = found.backups.filter(({ repository }) => splitKeyId(repository).volume === volume.repository)
    const stored = Math.max(0, ...own.map((backup) => backup.lineage?.generation ?? 0))
    const order = { stored, next: lineage.generation, request: isRequested ? lineage.uid : undefined }
    return {
      found,
      lineage,
      order,
      tags: tagsOf(volume, lineage, origin, isByTenant ? 'tenant' : isRequested ? 'hand' : undefined),
      holder: node?.key,
      isUnconfirmed,
    }
  }

  async #backUpTo(
    routes: BackupStore[],
    volume: LocalVolume,
    { found, tags, order, isUnconfirmed }: Round,
    progress: ReportProgress,
  ): Promise<Outcome> {
    const { claim, name, namespace, claimName, path, node, isBindMount } = volume
    const { disks, signal } = this.#context
    const repository = withKeyId(volume.repository, activeKeyId(this.#context.liveKeyring.current))
    const place = { claim, destination: routes[0]!.name }
    try {
      const store = await firstWorking(routes, (route) => route.prepare(repository))
      const base = found.backups.find((one) => one.repository === repository && one.destination === store.name)
      const job: CaptureJob = {
        name,
        namespace,
        claimName,
        path,
        isBindMount,
        tags,
        order,
        baseId: base?.damage ? undefined : base?.id,
      }
      const files = withRetries(store.files(repository))
      const { backup, problem } = volume.replicated
        ? await captureSnapshot(this.#context, { ...job, isUnconfirmed }, files, progress)
        : await disks.of(node).capture(job, { files, progress, signal })
      const { time: _, unreadable, ...facts } = backup
      this.#context.log.info('volume backed up', { ...place, ...facts, unreadable: JSON.stringify(unreadable) })
      if (isUnconfirmed) return { ...place, backup, problem }
      progress('removing old backups')
      const later = await store.maintain(repository).then(
        () => undefined,
        (error: Error) => `the backup is stored, but pruning or repairing the repository failed: ${error.message}`,
      )
      return { ...place, backup, problem: problem ?? later }
    } catch (error) {
      return { ...place, problem: (error as Error).message }
    }
  }

  /** Records the earliest time of the round, so that each of its destinations has a backup at least that new. */
  async #record(volume: LocalVolume, { holder, isUnconfirmed }: Round, outcomes: Result[]): Promise<void> {
    const { records } = this.#context
    const backups = outcomes.flatMap(({ backup }) => backup ?? [])
    if (backups.length === 0) return
    const worst = backups.find(({ consistency }) => consistency === 'inconsistent') ?? backups[0]!
    const [{ generation, uid }] = outcomes
      .flatMap(({ backup, lineage }) => (backup && lineage) ?? [])
      .sort((a, b) => a.generation - b.generation) as [Lineage]
    const annotations = {
      [lastBackupIdAnnotation]: `${generation}/${uid}`,
      [lastBackupAnnotation]: backups.map(({ time }) => time).sort()[0],
      [consistencyAnnotation]: worst.consistency,
      [holderAnnotation]: holder,
      ...(volume.isOnByDefault && { [byDefaultAnnotation]: 'true' }),
    }
    if (isUnconfirmed) return records.defer(volume, annotations)
    await records.write(volume, annotations).catch((error: Error) => {
      throw new Error(`the backup is stored, but was not recorded on the PV: ${error.message}`)
    })
  }
}
