/** `skein volumes promote`, for a volume and all that share a pod with it. Callable on any node. */

import type { Client, ReadOptions } from '../../../../../api/client/client.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { nodes, persistentvolumeclaims, pods } from '../../../../../api/schema/generated/resources.ts'
import { nameOf, uidOf } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { updateTogether } from '../../../../control/volume-state/client.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import { promoteSet, recordLoss, reportOf, type SetOptions } from '../decision/failover.ts'
import { namedNodes } from '../decision/inventory.ts'
import { possibleLossSeconds } from '../decision/loss.ts'
import { setOf } from '../decision/volume-set.ts'
import type { HolderReports } from '../holder/report.ts'
import type { Loss } from '../shared/promotion.ts'
import { askNodes, nodesOf, runsWithoutHolder } from './node-view.ts'

export interface PromotionPlan {
  from: string
  to: string
  volumes: { volume: ReplicatedVolume; state: VolumeState; loss: Loss }[]
}

/** Writes nothing. Throws AdminRefusal if the volume cannot be promoted. */
export async function planPromotion(
  client: Client,
  holders: HolderReports,
  name: string,
  options: Omit<SetOptions, 'objection'> & { read?: ReadOptions } = {},
): Promise<PromotionPlan & { isHolderDown: boolean }> {
  const { read } = options
  const volumes = client.resource(replicatedVolumes)
  const { items } = await volumes.list(read)
  const namespace = items.find((one) => nameOf(one) === name)?.spec.claim.namespace
  // A list shows only the copy of a state that a site's log owns.
  const all = await Promise.all(
    items
      .filter(({ spec }) => spec.claim.namespace === namespace)
      .map((one) => (siteOwnerOf(one) ? volumes.get(nameOf(one)) : one)),
  )
  const volume = all.find((one) => nameOf(one) === name)
  if (!volume) throw new AdminRefusal(`there is no volume ${name}: see skein volumes list`)
  const from = volume.status.primary
  if (options.to === from) throw new AdminRefusal(`${from} is the primary already`)
  const { items: allNodes } = await client.resource(nodes).list(read)
  const facts = nodesOf(allNodes, Date.now())
  const asked = namedNodes(volume.status).filter((node) => node !== from && (options.to ?? node) === node)
  const reports = await askNodes(holders, asked, volume)
  const linked = await linkedVolumes(
    client,
    volume,
    all,
    reports.flatMap(({ set = [] }) => set),
    read,
  )
  const set = linked.filter(({ status }) => status.primary === from)
  const members = await Promise.all(
    set.map(async (one) => ({ ...one, reports: one === volume ? reports : await askNodes(holders, asked, one) })),
  )
  const to = options.to ?? linked.find(({ status }) => status.promotion?.from === from)?.status.primary
  const result = promoteSet(members, facts, { ...options, to })
  if ('refusal' in result) throw new AdminRefusal(`${name} cannot be promoted: ${result.refusal}`)
  const isHolderDown = allNodes.some((node) => nameOf(node) === from && runsWithoutHolder(node))
  return {
    from,
    to: result.to,
    isHolderDown,
    volumes: result.promoted.map((promoted, index) => {
      const member = members[index]!
      const lagSeconds = possibleLossSeconds(member, reportOf(member, result.to), facts, Date.now())
      return { volume: set[index]!, ...recordLoss(member, promoted, facts.get(from), Date.now(), lagSeconds) }
    }),
  }
}

/** The controller then deletes the pods on the former primary. */
export async function applyPromotion(client: Client, { volumes }: PromotionPlan, siteLogs?: SiteLogs): Promise<void> {
  const changed = volumes.map(({ volume, state }) => ({ ...volume, status: state }))
  const refuse = (volume: ReplicatedVolume) => (error: unknown) => {
    if (!isReason(error, 'Conflict')) throw error
    throw new AdminRefusal(
      `${nameOf(volume)} changed meanwhile and was not promoted: run the command again for that volume`,
    )
  }
  const updateOne = (volume: ReplicatedVolume) =>
    client.resource(replicatedVolumes).update(volume).catch(refuse(volume))
  await updateTogether(siteLogs, changed, updateOne).catch(refuse(changed[0]!))
}

/** @param copiedTogether Links the volumes of a pod that has been deleted. */
async function linkedVolumes(
  client: Client,
  volume: ReplicatedVolume,
  all: ReplicatedVolume[],
  copiedTogether: string[],
  read: ReadOptions | undefined,
): Promise<ReplicatedVolume[]> {
  const { namespace } = volume.spec.claim
  const claimUids = new Set((await client.resource(persistentvolumeclaims, namespace).list(read)).items.map(uidOf))
  if (volume.spec.share || !claimUids.has(volume.spec.claim.uid)) return [volume]
  const bound = all.filter(({ spec, status }) => status.populated && !spec.share && claimUids.has(spec.claim.uid))
  const groups = (await client.resource(pods, namespace).list(read)).items
    .filter((pod) => !isFinished(pod))
    .map(claimNamesOf)
  return setOf(volume, ({ spec }) => {
    const names = groups.filter((group) => group.includes(spec.claim.name)).flat()
    return bound.filter((other) => names.includes(other.spec.claim.name) || copiedTogether.includes(nameOf(other)))
  })
}
