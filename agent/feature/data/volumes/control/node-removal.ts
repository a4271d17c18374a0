/** What keeps a node from leaving the cluster without loss. */
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { choose } from '../decision/choice.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import { inventoryOf, namedNodes } from '../decision/inventory.ts'
import { departureNeed } from '../decision/needs.ts'
import type { HolderReports } from '../holder/report.ts'
import { type Place, placeText } from '../shared/place.ts'
import { askNodes } from './node-view.ts'

/** Small volumes are verified within one request. */
const patienceMs = 15_000

/** Describes the data that no other node is known to have intact. */
export async function dataOnlyOn(
  node: string,
  volumes: readonly ReplicatedVolume[],
  holders: HolderReports,
  onlyMovable = false,
): Promise<string[]> {
  const deleted = onlyMovable ? [] : await Promise.all(volumes.map((volume) => trashOnlyOn(node, volume, holders)))
  const live = await describeEach(node, volumes, holders, (all, pvc, { status }) => {
    const inventory = all.filter(({ kind }) => !onlyMovable || kind !== 'diverged')
    if (!inventory.some((place) => place.node === node)) return []
    // The snapshots of a deleted volume are on its copies too.
    const allowedLossSeconds = status.trashedAt ? 'any' : undefined
    const choice = choose(inventory, { ...departureNeed(node), allowedLossSeconds })
    if ('use' in choice) return []
    const places = 'ask' in choice ? choice.ask : choice.wait
    const own = places.filter((place) => place.node === node)
    if (own.length > 0) return own.map((place) => `${ownText(place)} of ${pvc}`)
    const [other] = places
    if (other?.state === 'damaged') return [`the only intact copy of ${pvc} (${placeText(other)} is damaged)`]
    return [other?.isVerifying ? unverifiedText(other, pvc) : `the last reachable copy of ${pvc}`]
  })
  return [...live, ...deleted.flat()]
}

/** A volume in the trash is closed and does not move, so only its primary and a current mirror have all of its writes. */
async function trashOnlyOn(node: string, volume: ReplicatedVolume, holders: HolderReports): Promise<string[]> {
  const { spec, status } = volume
  if (!status.trashedAt || status.purged || !status.populated || !namedNodes(status).includes(node)) return []
  const complete = namedNodes(status).filter((name) => name === status.primary || isCurrentPeer(status, name))
  const reports = await askNodes(holders, [...new Set([node, ...complete])], volume)
  const isElsewhere = reports.some((report) => report.node !== node && !report.missing && !report.isDamaged)
  const diverged = reports.flatMap((report) => (report.node === node ? (report.diverged ?? []) : []))
  const pvc = `the deleted PVC ${spec.claim.namespace}/${spec.claim.name}`
  return [
    ...(complete.includes(node) && !isElsewhere ? ['the only complete image'] : []),
    ...diverged.map(({ snapshot }) => `the diverged version ${snapshot}`),
  ].map((data) => `${data} of ${pvc} (undelete it, or run skein volumes purge ${nameOf(volume)})`)
}

/** Describes the copies that may take over from the node, and are not known to be intact yet. A damaged copy is sent again. */
export function unverifiedSuccessors(
  node: string,
  volumes: readonly ReplicatedVolume[],
  holders: HolderReports,
): Promise<string[]> {
  const led = volumes.filter(({ status }) => status.primary === node)
  return describeEach(node, led, holders, (inventory, pvc) =>
    inventory
      .filter(({ kind, state, isVerifying }) => kind === 'copy' && (isVerifying || state === 'damaged'))
      .map((place) =>
        place.isVerifying
          ? unverifiedText(place, pvc)
          : `${pvc} (${placeText(place)} is damaged, and is being replaced)`,
      ),
  )
}

const unverifiedText = (place: Place, pvc: string): string => `${pvc} (${placeText(place)} is being verified)`

function ownText({ kind, name }: Place): string {
  if (kind === 'image') return 'the primary copy'
  return kind === 'diverged' ? `the diverged version ${name}` : 'what may be the newest copy'
}

/** Includes the volumes in the trash that stay open for their VolumeSnapshots. */
async function describeEach(
  node: string,
  volumes: readonly ReplicatedVolume[],
  holders: HolderReports,
  describe: (inventory: Place[], pvc: string, volume: ReplicatedVolume) => string[],
): Promise<string[]> {
  const held = volumes.filter(
    ({ status }) =>
      namedNodes(status).includes(node) && status.populated && (!status.trashedAt || status.snapshots?.length),
  )
  const texts = held.map(async (volume) => {
    const { namespace, name } = volume.spec.claim
    return describe(await verifiedInventory(node, volume, holders), `PVC ${namespace}/${name}`, volume)
  })
  return (await Promise.all(texts)).flat()
}

async function verifiedInventory(node: string, volume: ReplicatedVolume, holders: HolderReports): Promise<Place[]> {
  const { status: state } = volume
  const others = namedNodes(state).filter((other) => other !== node)
  // First, so that it cannot have received a version that the others' reports do not know yet.
  const own = await holders.ask(node, nameOf(volume)).catch(() => undefined)
  for (const endMs = performance.now() + patienceMs; ; await Bun.sleep(1000)) {
    // A node that does not respond cannot replace a damaged copy, so its removal waits for no verification.
    const reports = await askNodes(holders, others, volume, own !== undefined)
    if (own && reports.some(({ isVerifying }) => isVerifying) && performance.now() < endMs) continue
    const isAwaited = (name: string) => name === node && !own
    const all = [...(own ?? []), ...reports.map((report) => (own ? report : { ...report, isVerifying: false }))]
    return inventoryOf({ volume: nameOf(volume), state, reports: all, isAwaited })
  }
}
