/** Carries out the plan on the leader. */

import { writeCrds } from '../../../../control/controller-runtime/crd-installer.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { parseManifest } from '../../../../release/manifest.ts'
import { configMapIn, rebootLockName, trustedKeysIn, upgradeCrds } from '../model/settings.ts'
import { goalOf, isConfirmed, isRollback, releaseIdOf } from '../plan/goal.ts'
import { planRollout } from '../plan/plan.ts'
import { type Progress, type Upgrade, upgradeName, upgrades } from '../shared/kind.ts'
import { rollbackPrefix } from '../shared/title.ts'
import { type Context, nodeFacts, openSites, upgradeIn } from './context.ts'

/** A cluster that trusts no key does not carry the CRD. */
export async function ensureCrd({ view, client }: Context): Promise<void> {
  if (trustedKeysIn(view).length > 0) await writeCrds(client, upgradeCrds)
}

/** Returns the reconcile function for one term. */
export function leadRollout(context: Context, takeSnapshot: () => Promise<string>): () => Promise<Requeue> {
  /** Outlives a conflict when the status is written. */
  let taken: { goal: string; name: string } | undefined
  return async () => {
    await ensureCrd(context)
    const upgrade = upgradeIn(context.view)
    if (upgrade === undefined) return undefined
    const { logGeneration } = upgrade.status ?? {}
    const isRestored = logGeneration !== undefined && logGeneration !== context.logGeneration
    // The snapshot from before an upgrade contains the Upgrade. Restoring it must not install that release again.
    if (isRestored && (upgrade.spec.state ?? 'Active') === 'Active' && !isConfirmed(upgrade)) {
      await context.client.resource(upgrades).patch(upgradeName, { spec: { state: 'Paused' } }, { type: 'merge' })
      return 0
    }
    // GitOps leaves the fields that it does not own, so a command's state would also stop all later releases.
    const { state, stateRelease } = upgrade.spec
    const { resourceVersion } = upgrade.metadata
    if (stateRelease !== undefined && stateRelease !== releaseIdOf(upgrade.spec)) {
      const spec = { stateRelease: null, ...((state === 'Aborted' || state === 'RolledBack') && { state: null }) }
      await context.client
        .resource(upgrades)
        .patch(upgradeName, { metadata: { resourceVersion }, spec }, { type: 'merge' })
      return 0
    }
    const [goal, nodes] = [goalOf(upgrade), nodeFacts(context, upgrade)]
    const lock = configMapIn(context.view, rebootLockName)?.data
    const { progress, needsSnapshot, requeueMs } = planRollout({
      upgrade,
      nodes,
      nowMs: context.nowMs(),
      isOpen: openSites(context),
      rebooting: lock?.failure ? undefined : lock?.node,
      isTryingSettings: lock?.step === 'settings',
    })
    if (needsSnapshot && logGeneration !== undefined) {
      try {
        if (taken?.goal !== goal) taken = { goal, name: await takeSnapshot() }
        progress.snapshot = taken.name
      } catch (error) {
        await write(context, upgrade, {
          ...progress,
          phase: 'Failed',
          message: 'no backup could be taken: see skein backup list',
        })
        throw error
      }
    }
    await write(context, upgrade, progress)
    return requeueMs
  }
}

/** Conflicts if a node has reported since `upgrade` was read. So a turn is either withdrawn or used, never both. */
async function write(
  { client, members, log, logGeneration }: Context,
  upgrade: Upgrade,
  progress: Progress,
): Promise<void> {
  const { spec, metadata } = upgrade
  const names = new Set(members().map(({ name }) => name))
  const status = {
    ...progress,
    message: (isRollback(upgrade) && progress.phase !== 'RolledBack' ? rollbackPrefix : '') + progress.message,
    observedGeneration: metadata.generation,
    logGeneration,
    release: releaseIdOf(spec),
    goal: goalOf(upgrade),
    version: parseManifest(spec.manifest).version,
    nodes: Object.fromEntries(Object.entries(upgrade.status?.nodes ?? {}).filter(([name]) => names.has(name))),
  }
  if (Bun.deepEquals(status, upgrade.status)) return
  await client.resource(upgrades).updateStatus(JSON.parse(JSON.stringify({ ...upgrade, status })))
  log.info('the rollout has a new status', { phase: status.phase, detail: status.message })
}
