import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { Membership } from '../../../../../mesh/identity/membership.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import { withSiteVolumes } from '../../../../control/volume-state/client.ts'
import { AdminRefusal, handle } from '../../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../../framework/feature.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { trashConvertedCall } from '../../../../worker/volume/local-path/rpc.ts'
import { possibleHolders } from '../decision/possible-holders.ts'
import type { HeldVolume } from '../holder/plugin.ts'
import type { SourceContext } from './fill/context.ts'
import { Fills } from './fill/fills.ts'
import { cloneStream, convertStream } from './fill/peer-rpc.ts'
import { type ReplicatedData, replicatedData } from './fill/replicated-data.ts'
import { cancelConversionCall, cloneCall, conversionCandidatesCall, convertCall, definitionsCall } from './fill/rpc.ts'
import { volumeOnBtrfs } from './risks.ts'
import { volumeSnapshotOrphaned } from './warnings.ts'

interface Needs {
  directory: DataDirectory
  assignment: { nodeName: string }
  mesh: Mesh
  cluster: { membership: Membership; levels: { readonly isConfirmed: boolean } }
  localApi: LocalApi
  siteLogs: SiteLogs
  running: RunningNode
  holderReports: SourceContext['holders']
  clusterVolumes: SourceContext['clusterVolumes']
}

const conversions = () => import('../convert/requests.ts')

/** Only registers the calls. Their code is loaded at first use. */
export async function start({
  directory,
  assignment,
  mesh,
  cluster,
  localApi,
  siteLogs,
  running,
  holderReports,
  clusterVolumes,
}: Needs): Promise<Started<{ fills: Fills; replicatedData: ReplicatedData }>> {
  const context: SourceContext = {
    nodeName: assignment.nodeName,
    storage: directory.volumes,
    client: withSiteVolumes(localApi.client('system:skein:volume-sources'), siteLogs),
    peers: { tunnels: mesh.tunnels, members: () => mesh.roster.members },
    isUpgraded: () => cluster.levels.isConfirmed,
    isKnown: (name) => Boolean(cluster.membership.nodeNamed(name) ?? cluster.membership.awaitedNamed(name)),
    possibleHolders: () => possibleHolders(cluster.membership, mesh.consensus.clock.nowMs()),
    holders: holderReports,
    clusterVolumes,
    fills: new Fills((volume) => running.admin.call(trashConvertedCall, { volume })),
  }
  convertStream.serve(mesh.tunnels, async function* (request, signal) {
    for await (const update of (await conversions()).convert(context, request, signal)) yield [update]
  })
  cloneStream.serve(mesh.tunnels, async function* (request, signal) {
    for await (const update of (await import('./clone.ts')).clone(context, request, signal)) yield [update]
  })
  return {
    gives: { fills: context.fills, replicatedData: replicatedData(context) },
    warnings: () => (context.fills.holder?.allHeld() ?? []).flatMap(orphanedSnapshots),
    risks() {
      const all = localApi.registry.view().list(replicatedVolumes) as unknown as ReplicatedVolume[]
      const old = all.filter(({ spec, status }) => !spec.filesystem && !status.trashedAt && !status.provisioning)
      return { risks: old.map((volume) => volumeOnBtrfs(volume)) }
    },
    admin: [
      handle(definitionsCall, async () => ({
        created: await (await import('../snapshot/install.ts')).installSnapshotApi(context.client),
      })),
      handle(conversionCandidatesCall, async () => {
        // Until then, a conversion gives a btrfs volume.
        if (!context.isUpgraded()) throw new AdminRefusal('--all needs a confirmed upgrade: run skein upgrade confirm')
        return (await import('../convert/candidates.ts')).planConversions(localApi.registry.view())
      }),
      handle(cancelConversionCall, async ({ pvc }) => (await conversions()).cancel(context, pvc)),
      handle(convertCall, async function* (request, signal) {
        yield* asRefusals((await conversions()).convert(context, request, signal))
      }),
      handle(cloneCall, async function* (request, signal) {
        yield* asRefusals((await import('./clone.ts')).clone(context, request, signal))
      }),
    ],
  }
}

function orphanedSnapshots({ name, role, volume: { spec, status } }: HeldVolume): Warning[] {
  const handles = (status.snapshots ?? []).filter(({ orphaned }) => orphaned).map((one) => `${name}/${one.name}`)
  if (role !== 'primary' || handles.length === 0) return []
  return [volumeSnapshotOrphaned(`${spec.claim.namespace}/${spec.claim.name}`, handles)]
}

/** Errors of the API, of disks and of other nodes are for the administrator to correct. */
async function* asRefusals<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
  try {
    yield* items
  } catch (error) {
    throw new AdminRefusal((error as Error).message)
  }
}
