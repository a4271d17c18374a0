import type { ClientFactory } from '../../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { JsonSchema } from '../../../../../api/schema/validation/structural/schema.ts'
import type { VirtualResource } from '../../../../../api/server/verb/virtual.ts'
import { virtualKind } from '../../../../../api/server/verb/virtual-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Membership } from '../../../../../mesh/identity/membership.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import { nodeDetailsCall } from '../../../../cluster/rpc.ts'
import { withSiteVolumes } from '../../../../control/volume-state/client.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../../framework/feature.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import { listVolumesCall } from '../../../../worker/rpc.ts'
import { possibleHolders } from '../decision/possible-holders.ts'
import { folderUsageCall } from '../peer-rpc.ts'
import {
  describeVolumeCall,
  overviewCall,
  promoteVolumeCall,
  purgeDivergedCall,
  purgeOrphanCall,
  purgeVolumeCall,
  undeleteVolumeCall,
} from '../rpc.ts'
import { reportGroup } from '../shared/summary.ts'
import { FolderUsage } from './folder-usage.ts'
import { nodeWarnings } from './health.ts'
import { volumeMetrics } from './metrics.ts'
import type { ReportApi } from './report-api.ts'
import { holderNodes, type Sources } from './sources.ts'

interface Needs extends Pick<Sources, 'holders' | 'clusterVolumes'> {
  assignment: NodeAssignment
  mesh: Mesh
  cluster: { membership: Membership }
  localApi: LocalApi
  running: RunningNode
  siteClient: ClientFactory
  siteLogs: SiteLogs
}

const reportSchema: JsonSchema = {
  type: 'object',
  description:
    'A query for the usage, copies and backups of the volumes whose PVCs the user may list. It is not stored.',
  properties: {
    spec: { type: 'object', properties: { namespace: { type: 'string', description: 'Default: all namespaces.' } } },
    status: { type: 'object', description: 'The volumes and the trash.', 'x-kubernetes-preserve-unknown-fields': true },
  },
}

const surveys = () => import('./survey.ts')
const trash = () => import('./trash.ts')

/** Has no timer and no watch. The code for a request is loaded with the first request. */
export async function start(node: Needs): Promise<Started> {
  const sources = sourcesOf(node)
  const { holders, client, siteClient } = sources
  node.clusterVolumes.connect(client)
  let api: Promise<ReportApi> | undefined
  const reports = () => (api ??= import('./report-api.ts').then((module) => new module.ReportApi(sources)))
  const resource: VirtualResource = virtualKind(reportGroup, 'VolumeReport', reportSchema, {
    verbs: ['create'],
    answer: async (serving, call) => (await reports()).respond(resource, serving, call),
  })
  node.localApi.registry.define(resource)
  /** The next report must show a change, so it does not reuse an earlier survey. */
  const changed = () => {
    api = undefined
  }
  return {
    async warnings() {
      const volumes = holders.volumes()
      // The cached reports may be hours old. They serve only if the images do not respond in time.
      const own = await within(2000, holders.ask(sources.nodeName), () => new Error('late')).catch(() => holders.own())
      return nodeWarnings(volumes, own, await holderNodes(siteClient, volumes))
    },
    metrics: () => volumeMetrics(holders.volumes(), holders.own()),
    admin: [
      handle(overviewCall, async ({ node, namespace }) =>
        namespace ? (await reports()).overview(namespace) : (await surveys()).survey(sources, node),
      ),
      handle(describeVolumeCall, async ({ volume, namespace }) =>
        namespace ? (await reports()).describe(volume, namespace) : (await surveys()).describe(sources, volume),
      ),
      handle(promoteVolumeCall, async (request) =>
        (await import('./promotion.ts')).promote(sources, request).finally(changed),
      ),
      handle(undeleteVolumeCall, async (request) => (await trash()).undelete(sources, request).finally(changed)),
      handle(purgeVolumeCall, async (request) => (await trash()).purge(sources, request).finally(changed)),
      handle(purgeOrphanCall, async (request) => (await trash()).purgeOrphan(sources, request)),
      handle(purgeDivergedCall, async (request) => (await trash()).purgeDiverged(sources, request)),
    ],
  }
}

function sourcesOf({
  assignment: { nodeName },
  mesh,
  localApi,
  running,
  holders,
  cluster,
  clusterVolumes,
  siteClient,
  siteLogs,
}: Needs): Required<Sources> {
  const members = () => mesh.roster.members
  const usage = new FolderUsage()
  const ownUsage = async () => {
    const { folders = [] } = (await running.admin.call(listVolumesCall)) ?? {}
    return usage.of(folders.filter(({ state }) => state === 'used'))
  }
  folderUsageCall.serve(mesh.tunnels, ownUsage)
  return {
    nodeName,
    holders,
    clusterVolumes,
    client: withSiteVolumes(localApi.client('system:skein:volumes'), siteLogs),
    siteClient: withSiteVolumes(siteClient('system:skein:volumes'), siteLogs),
    siteLogs,
    nodeNames: () => members().map(({ name }) => name),
    nodeDetails: () => running.admin.call(nodeDetailsCall),
    isEdge: (node) => mesh.roster.nodeNamed(node)?.role === 'edge',
    possibleHolders: () => possibleHolders(cluster.membership, mesh.consensus.clock.nowMs()),
    async folderUsage(node) {
      if (node === nodeName) return ownUsage()
      const member = members().find(({ name }) => name === node)
      return member ? folderUsageCall.ask(mesh.tunnels, member.key, {}) : {}
    },
  }
}
