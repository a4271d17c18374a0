import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import { replicatedVolumes, volumeDriver } from '../../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../../api/schema/generated/resources.ts'
import { askText, type Choice, choose, waitText } from '../../decision/choice.ts'
import type { HolderReport } from '../../decision/holder-report.ts'
import { type Evidence, folderNodeOf, inventoryOf, namedNodes } from '../../decision/inventory.ts'
import { restoreNeed } from '../../decision/needs.ts'
import type { Place } from '../../shared/place.ts'
import type { SourceContext } from './context.ts'

/** Asks these nodes what they have of a volume. */
export async function evidenceFrom(
  { peers, isKnown, holders, clusterVolumes }: SourceContext,
  volume: Pick<Evidence, 'volume' | 'state' | 'folderNode'>,
  asked: readonly string[],
): Promise<Evidence> {
  const silent = new Set<string>()
  const ask = async (node: string): Promise<HolderReport[]> => {
    if (peers.members().some(({ name }) => name === node))
      return holders.ask(node).catch(() => {
        silent.add(node)
        return []
      })
    if (isKnown(node)) silent.add(node)
    return []
  }
  const [listing, ...reports] = await Promise.all([clusterVolumes.list(asked), ...[...new Set(asked)].map(ask)])
  for (const { node } of listing.unanswered) silent.add(node)
  const { volumes: folders, trash } = listing
  return { ...volume, reports: reports.flat(), folders, trash, isAwaited: (node) => silent.has(node) }
}

/** See `ReplicatedData.checkRestore`. Returns the highest epoch that any image of the volume has seen. */
export async function checkRestore(
  context: SourceContext,
  name: string,
  isRequested: boolean,
  emptyEdge?: string,
): Promise<number> {
  const { client, peers, nodeName } = context
  const { spec } = await client.resource(persistentvolumes).get(name)
  const isReplicated = spec?.csi?.driver === volumeDriver
  const state = isReplicated ? (await client.resource(replicatedVolumes).get(name)).status : undefined
  const own = state?.primary ?? folderNodeOf({ spec })
  const members = peers.members().map((member) => member.name)
  const lostNode = isRequested && own && !members.includes(own) ? own : emptyEdge
  const possibleHolders = context.possibleHolders()
  const named = [nodeName, ...possibleHolders, ...(state ? namedNodes(state) : own ? [own] : [])]
  const need = restoreNeed({ isRequested, lostNode })
  const pvc = `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`
  if (lostNode && !isReplicated) await checkNoConversion(context, name, pvc)
  const from = async (asked: string[]) => {
    const evidence = await evidenceFrom(context, { volume: name, state, folderNode: own }, asked)
    chosen(choose(inventoryOf({ ...evidence, possibleHolders, backup: {} }), need), pvc)
    return Math.max(0, ...evidence.reports.flatMap(({ volume, epoch }) => (volume === name ? epoch : [])))
  }
  // The objects may be older than the data, so all members are asked. That is spared while a named holder is awaited.
  await from(named)
  return from([...named, ...members])
}

/** A conversion whose node is lost never ends, and its empty copies would be taken for newer data. */
async function checkNoConversion(context: SourceContext, name: string, pvc: string): Promise<void> {
  const state = (await context.client.resource(replicatedVolumes).get(name).catch(ignoreNotFound))?.status
  if (!state || state.populated) return
  const others = namedNodes(state).filter((node) => node !== state.primary)
  const { reports, isAwaited } = await evidenceFrom(context, { volume: name, state }, others)
  const images = reports.filter(({ volume }) => volume === name)
  if (state.purged) {
    if (images.length > 0) throw new Error('its cancelled conversion is being removed: try again')
    return
  }
  // In a restored cluster, the conversion may have finished after the snapshot.
  const mayHaveData = images.some(({ newest, primaryEpoch, isUnchecked }) => newest || primaryEpoch || isUnchecked)
  if (mayHaveData || others.some(isAwaited)) return
  throw new Error(`${state.primary} was lost during its conversion: run skein volumes convert ${pvc} --cancel first`)
}

/** Throws with the reason unless a place can be used. */
export function chosen(choice: Choice, pvc: string): Place {
  if ('use' in choice) return choice.use
  throw new Error('wait' in choice ? waitText(choice.wait) : askText(choice.ask, pvc))
}
