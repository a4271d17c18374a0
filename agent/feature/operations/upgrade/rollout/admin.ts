/** Serves `skein upgrade`. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ignoreNotFound, isReason } from '../../../../../api/object/api-error.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { release } from '../../../../framework/release.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { uploadedPath, uploadsIn } from '../../../../framework/upload/receive.ts'
import { executableFor, parseManifest, verifyFile } from '../../../../release/manifest.ts'
import { parseSigningKey } from '../../../../release/signature.ts'
import type { Overview, startUpgradeCall, trustCall } from '../model/rpc.ts'
import { settingsName, specProblems, trustedKeysIn, upgradeSchema } from '../model/settings.ts'
import { durationOf, isConfirmed, isRollback, releaseIdOf } from '../plan/goal.ts'
import { rolloutOrder } from '../plan/order.ts'
import { type Upgrade, type UpgradeSpec, upgradeName, upgrades } from '../shared/kind.ts'
import { rollbackPrefix } from '../shared/title.ts'
import { isStored, storeCopy } from '../switch/executables.ts'
import { type Context, nodeFacts, openSites, readUpgrade } from './context.ts'
import { ensureCrd } from './leader.ts'
import { findSkew } from './skew-check.ts'

export function overviewOf(context: Context, upgrade: Upgrade): Overview {
  const { spec, metadata } = upgrade
  const status = upgrade.status?.observedGeneration === metadata.generation ? upgrade.status : undefined
  const { phase = 'Progressing', message = 'waiting for the leader', snapshot, upgradedAt, confirmedAt } = status ?? {}
  const confirmsMs = upgradedAt && !confirmedAt ? Date.parse(upgradedAt) + durationOf(spec, 'confirmAfter') : undefined
  const confirmsAt = confirmsMs === undefined ? undefined : new Date(confirmsMs).toISOString()
  const isOpen = openSites(context)
  const nodes = rolloutOrder(nodeFacts(context, upgrade), spec.canary).map((node) => ({
    ...node,
    version: upgrade.status?.nodes?.[node.name]?.version,
    isWindowOpen: isOpen(node.site),
  }))
  return {
    version: parseManifest(spec.manifest).version,
    isRollback: isRollback(upgrade) || undefined,
    phase,
    message: message.replace(rollbackPrefix, ''),
    snapshot,
    upgradedAt,
    confirmedAt,
    confirmsAt,
    nodes,
  }
}

/** Nodes write the status meanwhile, and the CRD is served a moment after the first key is trusted. */
async function retried<T>(write: () => Promise<T>): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await write()
    } catch (error) {
      if (tries === 50 || !(isReason(error, 'Conflict') || isReason(error, 'NotFound'))) throw error
      await Bun.sleep(200)
    }
  }
}

export async function startUpgrade(
  context: Context,
  { upgrade: folder, run }: DataDirectory,
  { spec, directory, isUploaded, isDryRun }: RequestOf<typeof startUpgradeCall>,
): Promise<Overview> {
  const { client, view } = context
  const [problem] = specProblems(spec, trustedKeysIn(view))
  if (problem) throw new AdminRefusal(problem.join(': '))
  const manifest = parseManifest(spec.manifest)
  if (Bun.semver.order(manifest.version, release.version) < 0) {
    throw new AdminRefusal(
      `${manifest.version} is older than ${release.version}, which ${context.self} runs; to go back, use skein upgrade rollback`,
    )
  }
  const skew = findSkew(context, spec, release.version)
  if (skew) throw new AdminRefusal(skew)
  const nodes = nodeFacts(context)
  if (spec.canary !== undefined && !nodes.some(({ name }) => name === spec.canary)) {
    throw new AdminRefusal(`there is no node ${spec.canary}: "skein node list" shows the names`)
  }
  if (nodes.some(({ name, isEdge }) => isEdge && name === spec.canary))
    throw new AdminRefusal(`${spec.canary} is an edge node, which follows the full peers: choose another canary`)
  const replaceable = async () => {
    const stored = await readUpgrade(client)
    if (stored && stored.spec.manifest !== spec.manifest && overviewOf(context, stored).phase === 'Progressing') {
      throw new AdminRefusal('another upgrade is in progress: wait for it, or run skein upgrade abort')
    }
    return stored
  }
  await replaceable()
  for (const file of new Set(nodes.map(({ target }) => executableFor(manifest, target)))) {
    if (directory === undefined && (!isUploaded || isDryRun || isStored(folder, file))) continue
    const path = directory === undefined ? uploadedPath(uploadsIn(run), file) : join(directory, file.name)
    if (!existsSync(path)) throw new AdminRefusal(`${path} is missing, and the cluster has nodes of that architecture`)
    await verifyFile(path, file)
    if (isDryRun) continue
    await storeCopy(folder, path, file).catch((error: Error) => {
      throw new AdminRefusal(`the release cannot be stored on ${context.self}: ${error.message}`)
    })
  }
  const fresh = {
    apiVersion: `${upgrades.group}/${upgrades.version}`,
    kind: upgrades.kind,
    metadata: { name: upgradeName },
    spec,
  }
  if (isDryRun) {
    const overview = overviewOf(context, fresh)
    if (isUploaded) overview.storedFiles = manifest.files.flatMap((file) => (isStored(folder, file) ? file.name : []))
    return { ...overview, message: 'dry run' }
  }
  await ensureCrd(context)
  const written = await retried(async () => {
    const stored = await replaceable()
    // A repeated command must not void the result of a trial that is running.
    const isRepeated = stored && !stored.spec.stateRelease && overviewOf(context, stored).phase === 'Progressing'
    const attempt = (stored?.spec.attempt ?? 0) + Number(!isRepeated)
    const object: Upgrade = JSON.parse(JSON.stringify({ ...(stored ?? fresh), spec: { ...spec, attempt } }))
    return stored ? client.resource(upgrades).update(object) : client.resource(upgrades).create(object)
  })
  return overviewOf(context, written)
}

function changesFor(action: string, upgrade: Upgrade): Partial<UpgradeSpec> {
  const { spec, status } = upgrade
  const attempt = (spec.attempt ?? 0) + Number(status?.phase === 'Failed')
  const stateRelease = releaseIdOf(spec)
  switch (action) {
    case 'abort':
      return { state: 'Aborted', stateRelease }
    case 'pause':
      // Otherwise `resume` would continue in the other direction.
      if (isRollback(upgrade)) throw new AdminRefusal('a rollback cannot be paused: use skein upgrade abort')
      return spec.state === 'Aborted' ? {} : { state: 'Paused' }
    case 'resume':
      if (spec.state === 'Aborted') throw new AdminRefusal('the upgrade was aborted: start it again, or roll it back')
      return { state: isRollback(upgrade) ? 'RolledBack' : 'Active', attempt }
    case 'rollback':
      if (isConfirmed(upgrade))
        throw new AdminRefusal('the upgrade is confirmed: only a backup from before it leads back')
      return { state: 'RolledBack', stateRelease, attempt }
    default:
      throw new AdminRefusal(`this node does not know the action ${action}`)
  }
}

/** Writes the status, because a change to the spec would also apply to the next release that GitOps writes. */
async function confirm(context: Context, upgrade: Upgrade): Promise<void> {
  if (isConfirmed(upgrade)) return
  if (overviewOf(context, upgrade).phase !== 'Upgraded')
    throw new AdminRefusal('only a finished upgrade can be confirmed: see skein upgrade status')
  const status = { ...upgrade.status, confirmedAt: new Date(context.nowMs()).toISOString() }
  await context.client.resource(upgrades).updateStatus(structuredClone({ ...upgrade, status }))
}

export function steerUpgrade(context: Context, action: string): Promise<void> {
  const { client } = context
  return retried(async () => {
    const upgrade = await readUpgrade(client)
    if (upgrade === undefined) throw new AdminRefusal('there is no upgrade: start one with skein upgrade FILE')
    if (action === 'confirm') return confirm(context, upgrade)
    await client
      .resource(upgrades)
      .update(structuredClone({ ...upgrade, spec: { ...upgrade.spec, ...changesFor(action, upgrade) } }))
  })
}

export async function changeTrust(
  { client, view }: Context,
  { add, remove }: RequestOf<typeof trustCall>,
): Promise<string[]> {
  if (add === undefined && remove === undefined) return trustedKeysIn(view).map(({ fingerprint }) => fingerprint)
  const fingerprintsOf = (trustedKeys: string) =>
    upgradeSchema.inspect({ trustedKeys }).values.trustedKeys?.map(({ fingerprint }) => fingerprint) ?? []
  const maps = client.resource(configmaps, settingsNamespace)
  return retried(async () => {
    const stored = await maps.get(settingsName).catch(ignoreNotFound)
    const before = stored?.data?.trustedKeys ?? ''
    if (remove !== undefined && !fingerprintsOf(before).includes(remove)) {
      throw new AdminRefusal('no trusted key has this fingerprint: "skein upgrade trust" lists them')
    }
    const dropped = [remove, add && parseSigningKey(add).fingerprint]
    const kept = before.split('\n').filter((line) => !fingerprintsOf(line).some((each) => dropped.includes(each)))
    const data = { ...stored?.data, trustedKeys: [...kept, add?.trim()].filter(Boolean).join('\n') }
    if (stored) await maps.update({ ...structuredClone(stored), data })
    else await maps.create({ metadata: { name: settingsName, namespace: settingsNamespace }, data })
    return fingerprintsOf(data.trustedKeys)
  })
}
