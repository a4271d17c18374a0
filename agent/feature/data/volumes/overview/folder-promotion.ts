/** `skein volumes promote` for a local-path volume whose PV is older than a move to another node. */
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { moveVolume } from '../../../../worker/volume/local-path/move-volume.ts'
import { choose } from '../decision/choice.ts'
import type { PromotionPlan } from '../shared/promotion.ts'
import { pvcText, type VolumeSummary } from '../shared/summary.ts'
import type { Sources } from './sources.ts'

/** Folders have no versions, so a person has to name the node. Neither folder is changed. */
export async function planFolderPromotion(
  { client, clusterVolumes }: Sources,
  volume: VolumeSummary,
  to: string | undefined,
): Promise<Omit<PromotionPlan, 'digest'> & { apply(): Promise<void> }> {
  const { name, primary: from = '', places = [] } = volume
  const others = places.filter(({ kind, node, state }) => kind === 'folder' && node !== from && state !== 'absent')
  const pvc = pvcText(volume)
  if (others.length === 0)
    throw new AdminRefusal(`${pvc} is not a copied or mirrored volume, and no other node has a folder of it`)
  const choice = choose(others, { accepts: ({ node }) => node === to, allowedLossSeconds: 'any' })
  const folder = 'use' in choice && (await clusterVolumes.list([to!])).volumes.find((one) => one.name === name)
  if (!folder)
    throw new AdminRefusal(
      `--to: expected a node with a folder of ${pvc}: ${others.map(({ node }) => node).join(', ')}`,
    )
  const bound = await client.resource(persistentvolumes).get(name)
  return {
    from,
    to: folder.node,
    isPrimaryRunning: places.some(({ kind, node, state }) => kind === 'folder' && node === from && state === 'present'),
    volumes: [{ name, pvc, loss: { kind: 'other-folder' } }],
    apply: () => moveVolume(client, bound, folder.node, folder.path),
  }
}
