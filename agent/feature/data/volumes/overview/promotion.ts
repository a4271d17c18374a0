/** The node's side of `skein volumes promote`. */

import { objectWhen } from '../../../../../api/client/object-when.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { siteQuorumAdvice } from '../../../../control/volume-state/client.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { applyPromotion, planPromotion } from '../control/manual-promotion.ts'
import { isPrimaryFenced } from '../control/node-view.ts'
import { awaitsFence } from '../decision/failover.ts'
import { withLoss } from '../decision/loss-record.ts'
import { confirmPrimary } from '../decision/promote.ts'
import type { promoteVolumeCall } from '../rpc.ts'
import type { PromotionPlan } from '../shared/promotion.ts'
import { planFolderPromotion } from './folder-promotion.ts'
import { pvcOf, servesPvc } from './health.ts'
import { locally, type Sources } from './sources.ts'
import { describe } from './survey.ts'

type Request = RequestOf<typeof promoteVolumeCall>

const quorumTimeoutMs = 10_000
const primaryTimeoutMs = 3000

export async function promote(sources: Sources, request: Request): Promise<PromotionPlan> {
  const { client, holders } = sources
  const volume = await afterSiteLoss(sources, findVolume(sources, request.volume))
  if (!volume) return promoteFolder(sources, request)
  const name = nameOf(volume)
  const { primary: current, mirror } = volume.status
  const [primary] = (await orNothing(primaryTimeoutMs, holders.ask(current, name))) ?? []
  if (primary?.isWaiting && request.to === current) return keepWaitingPrimary(sources, volume, request)
  const keepsPrimary = mirror && request.force && request.to === current && current === sources.nodeName
  if (keepsPrimary || !(await orNothing(quorumTimeoutMs, client.resource(replicatedVolumes).get(name))))
    return promoteAlone(sources, volume, request)
  const options = { to: request.to, isForced: request.force, isStopped: primary?.missing || primary?.isWaiting }
  const plan = await (siteOwnerOf(volume)
    ? planPromotion(sources.siteClient ?? client, holders, name, { ...options, read: locally })
    : planPromotion(client, holders, name, options))
  const { from, to, isHolderDown } = plan
  const isPrimaryRunning =
    from !== current || isHolderDown || (primary !== undefined && !primary.missing && !primary.isWaiting)
  // The command itself refuses while the primary runs, with better advice.
  if (!isPrimaryRunning || request.digest) for (const one of plan.volumes) await checkFenced(sources, one)
  const terms = plan.volumes.map((one) => [nameOf(one.volume), one.state.epoch, one.loss.kind])
  const digest = digestOf(to, isPrimaryRunning, terms)
  if (isConfirmed(request, digest)) await applyPromotion(client, plan, sources.siteLogs)
  const volumes = plan.volumes.map((one) => ({ name: nameOf(one.volume), pvc: pvcOf(one.volume), loss: one.loss }))
  return { from, to, isPrimaryRunning, isHolderDown, volumes, digest }
}

/** The cluster takes a volume back a few seconds after `skein site lost`, which a script does not wait for. */
async function afterSiteLoss({ client }: Sources, volume?: ReplicatedVolume): Promise<ReplicatedVolume | undefined> {
  const owner = volume && siteOwnerOf(volume)
  const site = owner && (await client.resource(sites).get(owner.site, locally).catch(ignoreNotFound))
  if (!volume || !site?.spec?.lost) return volume
  return (await objectWhen(client.resource(replicatedVolumes), nameOf(volume), (one) => !siteOwnerOf(one))) ?? volume
}

async function checkFenced(
  { siteLogs }: Sources,
  { volume, state }: { volume: ReplicatedVolume; state: VolumeState },
): Promise<void> {
  if (!awaitsFence(volume) || state.promotion?.forced) return
  // Fencing freezes only the pods of volumes that fail over automatically.
  const isGuarded = volume.spec.policy.failover === 'auto'
  if (isGuarded && (await isPrimaryFenced(siteLogs, volume))) return
  const wait = isGuarded ? 'wait until its site has made sure that it has stopped, or ' : ''
  throw new AdminRefusal(
    `${volume.status.primary} may still be writing to ${pvcOf(volume)}: ${wait}make sure that it is off and add --force`,
  )
}

function needsQuorum(volume: ReplicatedVolume): string {
  const site = siteOwnerOf(volume)?.site
  return `a promotion needs quorum: ${site ? siteQuorumAdvice(site) : 'bring the voters back, or see skein recover --help'}`
}

async function keepWaitingPrimary(
  { client }: Sources,
  cached: ReplicatedVolume,
  request: Request,
): Promise<PromotionPlan> {
  const [name, { primary, epoch }] = [nameOf(cached), cached.status]
  if (!request.force)
    throw new AdminRefusal(`another node may have newer data than ${primary}: to give that up, add --force`)
  const volume = await orNothing(quorumTimeoutMs, client.resource(replicatedVolumes).get(name))
  if (!volume) throw new AdminRefusal(needsQuorum(cached))
  const digest = digestOf('keep', name, epoch, volume.status.epoch)
  const loss = { kind: 'other-holders' } as const
  const state = withLoss(confirmPrimary(volume.status), { until: timestamp(Date.now()) })
  const sides = { from: primary, to: primary }
  if (isConfirmed(request, digest)) await applyPromotion(client, { ...sides, volumes: [{ volume, state, loss }] })
  return { ...sides, isPrimaryRunning: false, volumes: [{ name, pvc: pvcOf(volume), loss }], digest }
}

async function promoteFolder(sources: Sources, request: Request): Promise<PromotionPlan> {
  const { apply, ...plan } = await planFolderPromotion(sources, await describe(sources, request.volume), request.to)
  if (plan.isPrimaryRunning && !request.force)
    throw new AdminRefusal(
      `${plan.from} has a folder of this volume too: to use the other one, stop the pods and add --force`,
    )
  const digest = digestOf(plan)
  if (isConfirmed(request, digest)) await apply()
  return { ...plan, digest }
}

/** Without quorum, or to keep a primary that refuses to write, the node decides alone and notes that on its disk. */
async function promoteAlone(
  { nodeName, holders }: Sources,
  volume: ReplicatedVolume,
  request: Request,
): Promise<PromotionPlan> {
  const { primary, mirror, epoch } = volume.status
  const name = nameOf(volume)
  if (!mirror || (siteOwnerOf(volume) && !request.force)) throw new AdminRefusal(needsQuorum(volume))
  if (!request.force || (request.to ?? nodeName) !== nodeName || ![primary, mirror.peer].includes(nodeName))
    throw new AdminRefusal(
      `there is no quorum: if one of ${primary} and ${mirror.peer} is off, run this command with --force on the other`,
    )
  const digest = digestOf('alone', name, epoch)
  if (isConfirmed(request, digest))
    await holders.force(name).catch((error: Error) => {
      throw new AdminRefusal(error.message)
    })
  // This node's view may be stale, so a mirror cannot know that it is current.
  const loss = { kind: nodeName === primary ? 'nothing' : 'since-fencing' } as const
  return {
    from: primary,
    to: nodeName,
    isPrimaryRunning: false,
    isAlone: true,
    volumes: [{ name, pvc: pvcOf(volume), loss }],
    digest,
  }
}

function findVolume({ holders }: Sources, name: string): ReplicatedVolume | undefined {
  const found = holders
    .volumes()
    .filter((one) => nameOf(one) === name || (servesPvc(one, name) && !one.status.trashedAt))
  if (found.length > 1)
    throw new AdminRefusal(`${name} matches several volumes: specify one of ${found.map(nameOf).join(', ')}`)
  return found[0]
}

function isConfirmed(request: Request, digest: string): boolean {
  if (request.digest === undefined) return false
  if (request.digest === digest) return true
  throw new AdminRefusal(
    'the volume or its primary has changed meanwhile, so nothing was promoted: run the command again',
  )
}

const digestOf = (...facts: unknown[]): string => Bun.hash(JSON.stringify(facts)).toString(16)

/** Undefined if the request fails or is late. */
function orNothing<T>(timeoutMs: number, request: Promise<T>): Promise<T | undefined> {
  return within(timeoutMs, request, () => new Error('no response')).catch(() => undefined)
}
