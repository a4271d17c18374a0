/** The automatic work of a node. Each round returns the delay until its next retry, and loads the engine only for work. */
import type { Reconciler } from '../../../../framework/reconciler.ts'
import { firstBackupAtMs, isInherited, isScheduled, type LocalVolume } from '../shared/volume.ts'
import { type BackupContext, hasData, isHere, timingOf } from './context.ts'
import type { Engine } from './engine.ts'
import type { Jobs } from './job/jobs.ts'
import type { Lazy } from './job/lazy.ts'
import { backupsPerNode, Turns } from './job/turns.ts'
import { currentSinceMs, needsBackup, overdueAtMs } from './model/schedule.ts'

export type LazyEngine = Lazy<Engine>

/** Returns the function that wakes the backup rounds. Each namespace has its own, so that none waits for another's round to end. */
export function backupRounds(
  context: BackupContext,
  engine: LazyEngine,
  reconcilerOf: (work: () => Promise<number | undefined>) => Reconciler,
): () => void {
  const turns = new Turns(backupsPerNode)
  const rounds = new Map<string, Reconciler>()
  const keepOnly = (namespaces: ReadonlySet<string>) => {
    for (const [namespace, round] of rounds)
      if (!namespaces.has(namespace) && rounds.delete(namespace)) void round.stop()
  }
  context.signal.addEventListener('abort', () => keepOnly(new Set()))
  return () => {
    forgetRemoved(context, engine)
    const namespaces = new Set(ownVolumes(context).map(({ namespace }) => namespace))
    keepOnly(namespaces)
    for (const namespace of namespaces)
      rounds
        .getOrInsertComputed(namespace, () => reconcilerOf(() => backupRound(context, engine, namespace, turns)))
        .wake()
  }
}

/** Backs up the volumes whose last backup is older than the cluster's newest snapshot, is overdue or has failed, and new protected volumes. */
export async function backupRound(
  context: BackupContext,
  engine: LazyEngine,
  namespace: string,
  turns: Turns,
): Promise<number | undefined> {
  const hasFailed = (name: string) => engine.loaded?.backups.jobs.failures.has(name)
  const selected = () =>
    (context.isInHours() ? ownVolumes(context) : []).filter(
      (volume) => volume.namespace === namespace && isScheduled(volume, context.settings().enabled),
    )
  const wanted = () =>
    selected().filter(
      (volume) => (needsBackup(volume, timingOf(context)) || hasFailed(volume.name)) && hasData(context, volume),
    )
  const startMs = context.clock.nowMs()
  let retryMs: number | undefined
  if (wanted().length > 0) {
    const { backups } = await engine.open()
    retryMs = await workThrough(wanted, backups.jobs, turns, (volume) =>
      backups.backUp(volume, currentSinceMs(volume, timingOf(context))),
    )
  }
  const delays = selected()
    .flatMap((volume) => [firstBackupAtMs(volume) ?? 0, overdueAtMs(volume, timingOf(context)) ?? 0])
    .filter((atMs) => atMs > startMs)
    // A creation time from a wrong clock must not overflow the timer.
    .map((atMs) => Math.min(Math.max(1, atMs - context.clock.nowMs()), 24 * 3600_000))
    .concat(retryMs ?? [])
  return delays.length === 0 ? undefined : Math.min(...delays)
}

/** Restores the volumes that were lost with an earlier server of this node's name. */
export async function restoreRound(context: BackupContext, engine: LazyEngine): Promise<number | undefined> {
  const { peers, settings, signal, log } = context
  const self = peers.members().find(({ key }) => key === peers.links.self)
  // A replicated volume may have been backed up by another primary. One that is being filled is the holder's work.
  const isElsewhere = ({ replicated, holder }: LocalVolume) =>
    replicated && (!replicated.isPopulated || peers.members().some(({ key }) => key === holder))
  const wanted = () =>
    ownVolumes(context).filter(
      (volume) =>
        (settings().enabled || volume.lastBackupMs || volume.source) &&
        // Skein writes to a user's directories only on request.
        !volume.isBindMount &&
        self &&
        isInherited(volume, self) &&
        !hasData(context, volume) &&
        !isElsewhere(volume),
    )
  if (wanted().length === 0) return undefined
  const { restores } = await engine.open()
  return workThrough(wanted, restores.jobs, new Turns(1), async (volume) => {
    const order = { node: context.nodeName, signal, isAutomatic: true }
    const error = restores.jobs.note(volume.name, await restores.inPlace(volume, order))
    if (error && !signal.aborted)
      log.warn('a lost volume was not restored; trying again', { claim: volume.claim, error })
  })
}

export function ownVolumes(context: BackupContext): LocalVolume[] {
  return context.volumes().filter((volume) => !volume.isExcluded && isHere(context, volume))
}

/** A job can take hours, so each volume is looked up again when its turn has come. */
async function workThrough(
  wanted: () => LocalVolume[],
  jobs: Jobs,
  turns: Turns,
  work: (volume: LocalVolume) => Promise<unknown>,
): Promise<number | undefined> {
  for (const { name, namespace } of wanted()) {
    await turns.run(namespace, async () => {
      const volume = wanted().find((other) => other.name === name)
      if (volume && jobs.untilRetryMs(name) === 0) await work(volume)
    })
  }
  const delays = wanted().flatMap(({ name }) => (jobs.failures.has(name) ? jobs.untilRetryMs(name) : []))
  return delays.length === 0 ? undefined : Math.min(...delays)
}

function forgetRemoved(context: BackupContext, { loaded }: LazyEngine): void {
  if (!loaded) return
  const present = new Set(context.volumes().map(({ name }) => name))
  const { backups, restores } = loaded
  for (const byVolume of [backups.outcomes, backups.missing, backups.jobs.failures, restores.jobs.failures]) {
    for (const name of byVolume.keys()) if (!present.has(name)) byVolume.delete(name)
  }
}
