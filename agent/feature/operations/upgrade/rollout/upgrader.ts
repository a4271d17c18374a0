/** One node's part in a rollout: it gets the executable, reports, and restarts when it has the turn. */

import { ApiError, ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { knownFeatureLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import type { Release } from '../../../../framework/release.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { executableFor, parseManifest, verifyRelease } from '../../../../release/manifest.ts'
import { ReleaseError } from '../../../../release/release-error.ts'
import { rebootLockName, trustedKeysIn } from '../model/settings.ts'
import { durationOf, goalOf, isConfirmed, isMoving, isRollback, releaseIdOf } from '../plan/goal.ts'
import { gapMs } from '../plan/order.ts'
import type { NodePhase, NodeReport, Upgrade } from '../shared/kind.ts'
import {
  assertExecutable,
  assertReplaceable,
  type Content,
  hasExecutables,
  isStored,
  keepOnly,
  ManualUpgradeNeeded,
  measureExecutable,
  stampOf,
  storeCopy,
  storedPath,
  verifyOrDelete,
} from '../switch/executables.ts'
import { failingChecks } from '../switch/health.ts'
import { changeState, readState } from '../switch/state.ts'
import { isOutdated, nodeFacts, readUpgrade, upgradeIn, writeReport } from './context.ts'
import { Fetcher, type FetcherOptions } from './fetcher.ts'
import { findSkew } from './skew-check.ts'
import { StandbyWait, standbyRecheckMs } from './standby-wait.ts'

export interface UpgraderOptions extends FetcherOptions {
  release: Pick<Release, 'version' | 'commit' | 'target'>
  /** The path of the installed executable. */
  installed: string
  /** Throws if the installed executable might not start again, which would leave nothing to go back to. */
  assertRestartable?(): void
  /** Names local data that the previous minor release could not open. */
  rollbackObstacle?(): Promise<string | undefined>
  holdLevel(level: number | undefined): void
  restart(): void
  /** Only on an edge node, which may not write the Upgrade and offers its executables to nobody. */
  sendReport?(report: NodeReport, resourceVersion?: string): Promise<void>
}

/** An Upgrade that GitOps has pruned or replaced can still be rolled back if it returns within this time. */
const deletionGraceMs = 60 * 60_000
const recheckMs = 15_000

export class Upgrader {
  readonly fetcher: Fetcher
  readonly #options: UpgraderOptions
  readonly #standby: StandbyWait
  #running: Content | undefined
  /** The release for which other files were last deleted. Once is enough, and spares files that a command is adding. */
  #pruned: string | undefined
  #missingSinceMs: number | undefined

  constructor(options: UpgraderOptions) {
    this.#options = options
    this.#standby = new StandbyWait(options)
    this.fetcher = new Fetcher(options)
  }

  async reconcile(): Promise<Requeue> {
    const { view, folder, signal } = this.#options
    if (signal.aborted) return
    const upgrade = upgradeIn(view)
    if (upgrade) this.#missingSinceMs = undefined
    try {
      await changeState(folder, { trustedKeys: trustedKeysIn(view).map(({ text }) => text) })
      return await (upgrade ? this.#advance(upgrade) : this.#cleanUp())
    } catch (error) {
      if (upgrade === undefined) throw error
      if (signal.aborted || isOutdated(view, upgrade)) return 0
      // A retry would pay for the whole download again.
      if (error instanceof ReleaseError && error.code === 'wrong-content') return this.#fail(upgrade, error.message)
      const phase = error instanceof ManualUpgradeNeeded ? 'Manual' : 'Blocked'
      if (!(error instanceof ApiError)) await this.#report(upgrade, phase, (error as Error).message)
      throw error
    }
  }

  /** Whether the running executable is that of a confirmed Upgrade. False if it was installed by hand after an earlier Upgrade. */
  async isFinal(): Promise<boolean> {
    const upgrade = upgradeIn(this.#options.view)
    if (upgrade === undefined || !isConfirmed(upgrade)) return false
    const { sha256 } = await this.#measure()
    return parseManifest(upgrade.spec.manifest).files.some((file) => file.sha256 === sha256)
  }

  async #cleanUp(): Promise<Requeue> {
    const { folder, client, nowMs } = this.#options
    if (!(await hasExecutables(folder)) && !(await readState(folder)).previous) return
    this.#missingSinceMs ??= nowMs()
    const waitMs = this.#missingSinceMs + deletionGraceMs - nowMs()
    if (waitMs > 0) return waitMs
    if (!(await readUpgrade(client))) await this.#forgetPrevious([])
    this.#missingSinceMs = undefined
  }

  async #advance(upgrade: Upgrade): Promise<Requeue> {
    const { folder, view, release, installed, running, self } = this.#options
    const { spec, status } = upgrade
    const { files, version } = parseManifest(spec.manifest)
    const goal = goalOf(upgrade)
    const { previous, failure, trial } = await readState(folder)
    if (this.#pruned !== releaseIdOf(spec)) await keepOnly(folder, previous ? [...files, previous] : files)
    this.#pruned = releaseIdOf(spec)
    const isOwnPrevious = previous?.release === releaseIdOf(spec)

    if (!(await this.#mustSwitch(upgrade))) {
      if (previous && (isConfirmed(upgrade) || (isRollback(upgrade) && isOwnPrevious)))
        await this.#forgetPrevious(files)
      const isNewer = Bun.semver.order(release.version, version) > 0
      return this.#report(upgrade, 'Done', isNewer ? `keeps the newer release ${release.version}` : '')
    }
    if (failure?.goal === goal) return this.#report(upgrade, 'Failed', failure.reason)
    if (trial?.goal === goal) return this.#report(upgrade, 'Failed', 'its data directory could not be written')
    if (!isMoving(upgrade)) return this.#report(upgrade, 'Pending')
    if (release.commit === 'source') throw new ManualUpgradeNeeded('it runs from source')

    let candidate: Content
    if (isRollback(upgrade)) {
      if (!isOwnPrevious || !isStored(folder, previous)) throw new ManualUpgradeNeeded('it has no previous executable')
      const obstacle = previous.featureLevel < knownFeatureLevel && (await this.#options.rollbackObstacle?.())
      if (obstacle) return this.#report(upgrade, 'Failed', obstacle)
      candidate = previous
    } else {
      const skew = findSkew(this.#options, spec, release.version)
      if (skew) return this.#report(upgrade, 'Failed', skew)
      const file = executableFor(
        verifyRelease(spec.manifest, spec.signature, trustedKeysIn(view)).manifest,
        release.target,
      )
      // This upgrade ends the rollback of an earlier one, whose level the next release would refuse.
      if (previous && !isOwnPrevious) await this.#forgetPrevious(files)
      if (!isStored(folder, file)) return this.fetcher.fetch(upgrade, file, this.#report.bind(this, upgrade))
      await storeCopy(folder, running, await this.#measure())
      candidate = file
    }
    await assertReplaceable(installed, candidate)
    await assertExecutable(folder, candidate)
    this.#options.assertRestartable?.()
    const hasTurn = status?.turn?.node === self && status.turn.goal === goal
    const delay = !isRollback(upgrade) && (await this.#standby.reason(goal, hasTurn))
    if (delay)
      return this.#report(upgrade, 'Pending', `waiting up to an hour, because ${delay}`).then(() => standbyRecheckMs)
    return hasTurn ? this.#beginTrial(upgrade, candidate) : this.#report(upgrade, 'Staged')
  }

  async #measure(): Promise<Content> {
    this.#running ??= await measureExecutable(this.#options.running)
    return this.#running
  }

  /** An Upgrade never downgrades a node, so an old signed release cannot be replayed and a newer package stays. */
  async #mustSwitch(upgrade: Upgrade): Promise<boolean> {
    const { release, self } = this.#options
    const { version, files } = parseManifest(upgrade.spec.manifest)
    const order = Bun.semver.order(release.version, version)
    const report = upgrade.status?.nodes?.[self]
    const wasDone = report?.phase === 'Done' && report.goal === goalOf(upgrade)
    if (order > 0 || (order === 0 && wasDone && isConfirmed(upgrade))) return false
    const { sha256 } = await this.#measure()
    return files.some((file) => file.sha256 === sha256) === isRollback(upgrade)
  }

  async #beginTrial(upgrade: Upgrade, { sha256, sizeBytes }: Content): Promise<Requeue> {
    const { client, folder, installed, health, log, restart } = this.#options
    const { spec } = upgrade
    const waitMs = Date.parse(upgrade.status!.turn!.since) + gapMs - this.#options.nowMs()
    if (waitMs > 0 && nodeFacts(this.#options, upgrade).some(({ phase }) => phase === 'Done'))
      return Math.min(waitMs, gapMs)
    const lock = await client.resource(configmaps, settingsNamespace).get(rebootLockName).catch(ignoreNotFound)
    if (lock?.data?.node && !lock.data.failure) return recheckMs
    const running = await this.#measure()
    const path = storedPath(folder, { sha256 })
    const verified = await stampOf(installed, path)
    await verifyOrDelete(path, { sha256, sizeBytes })
    if ((await measureExecutable(installed)).sha256 !== running.sha256) {
      // The restart would run an untested file as the supervisor.
      return this.#fail(upgrade, `${installed} was replaced since the node started: restart the node`)
    }
    const before = (await readState(folder)).requested
    const requested = { goal: goalOf(upgrade), count: before?.goal === goalOf(upgrade) ? before.count + 1 : 1 }
    if (requested.count > 3)
      return this.#fail(upgrade, 'it was upgraded three times, but runs another executable again')
    const trial = {
      goal: goalOf(upgrade),
      candidate: { sha256, sizeBytes },
      installedSha256: running.sha256,
      verified,
      starts: 0,
      timeoutMs: durationOf(spec, 'healthTimeout'),
      settleMs: durationOf(spec, 'minHealthy'),
      tolerated: failingChecks(await health()),
    }
    await this.#report(upgrade, 'Trial')
    const previous = { ...running, release: releaseIdOf(spec), featureLevel: knownFeatureLevel }
    await changeState(folder, isRollback(upgrade) ? { trial, requested } : { trial, requested, previous })
    log.info('restarting to try another executable; pods keep running', { sha256 })
    restart()
  }

  async #fail(upgrade: Upgrade, reason: string): Promise<Requeue> {
    await changeState(this.#options.folder, { failure: { goal: goalOf(upgrade), reason, atMs: Date.now() } })
    return this.#report(upgrade, 'Failed', reason)
  }

  async #forgetPrevious(kept: readonly Content[]): Promise<void> {
    await changeState(this.#options.folder, { previous: undefined })
    this.#options.holdLevel(undefined)
    await keepOnly(this.#options.folder, kept)
    if (kept.length === 0) this.#pruned = undefined
  }

  /** `Downloading` and `Trial` are claims: they conflict unless `upgrade` is the newest version. */
  async #report(upgrade: Upgrade, phase: NodePhase, message = ''): Promise<void> {
    const { client, view, self, folder, release } = this.#options
    const goal = goalOf(upgrade)
    const before = upgradeIn(view)?.status?.nodes?.[self]
    const holds = parseManifest(upgrade.spec.manifest).files.flatMap(
      (file) => (!this.#options.sendReport && isStored(folder, file) && file.target) || [],
    )
    const { latest } = this.fetcher
    const receivedBytes =
      latest?.goal === goal ? latest.sizeBytes : before?.goal === goal ? (before.receivedBytes ?? 0) : 0
    const report = { goal, phase, message: message.slice(0, 300), version: release.version, holds, receivedBytes }
    if (phase !== 'Trial' && Bun.deepEquals(before, report)) return
    const version = phase === 'Downloading' || phase === 'Trial' ? upgrade.metadata.resourceVersion : undefined
    await (this.#options.sendReport?.(report, version) ?? writeReport(client, self, report, version))
  }
}
