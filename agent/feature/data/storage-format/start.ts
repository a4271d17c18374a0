import type { LocalApi } from '../../../../api/local/local-api.ts'
import { compactStorageLevel } from '../../../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { LeaderTask } from '../../../framework/runnable.ts'
import { diskUsage, writtenBytes } from './disk-usage.ts'
import { checkIntervalMs, hasHint, type LeaderOptions, reconcileFormat } from './leader.ts'
import { nodeStorageCall, type OwnStorage, queryNodes } from './peer-rpc.ts'
import { overviewCall, switchCall } from './rpc.ts'
import { type StorageFormat, stepsBeforeSwitch } from './shared/overview.ts'
import { compactUse } from './state.ts'
import { switchFailed } from './warnings.ts'

interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  isUpgradeFinal(): Promise<boolean>
  log: Logger
}

export async function start(node: Needs): Promise<Started> {
  const { links, tunnels, consensus } = node.mesh
  const { store, levels, membership } = node.cluster
  const log = node.log.child('storage-format')
  const format = (): StorageFormat => (levels.has(compactStorageLevel) ? 'compact' : 'classic')
  const own = async (): Promise<OwnStorage> => ({
    state: (consensus.heldLevel ?? Infinity) < compactStorageLevel ? 'unconfirmed' : 'ready',
    ...(await diskUsage(node.directory)),
  })
  const nodes = () => queryNodes({ links, tunnels, members: () => membership.admitted }, own)
  nodeStorageCall.serve(tunnels, own)
  const client = node.localApi.client('system:skein:storage-format')
  let failure: string | undefined
  const setFailure = (message: string | undefined): void => {
    failure = message
  }
  return {
    runnables: [{ runsOn: 'leader', client, log, start: ({ term }) => lead({ ...node, log }, term, setFailure) }],
    warnings: () =>
      failure && format() === 'classic' && consensus.leadership.role === 'leader' ? [switchFailed(failure)] : [],
    async status() {
      // A store that has stopped is reported by its own component.
      const canSwitch = format() === 'classic' && (await hasHint(store, consensus.status.term).catch(() => false))
      return { storageFormat: { format: format(), canSwitch } }
    },
    metrics() {
      const written = writtenBytes()
      return [
        gauge('skein_storage_format_info', 'The storage format: classic or compact. Always 1.', 1, {
          format: format(),
        }),
        ...(written === undefined
          ? []
          : [counter('skein_agent_written_bytes_total', 'Bytes that the agent process has written to disk.', written)]),
      ]
    },
    admin: [
      handle(overviewCall, async () => ({
        format: format(),
        featureLevel: consensus.status.featureLevel,
        nodes: await nodes(),
      })),
      handle(switchCall, async ({ ignoresUnreachable }) => {
        // The gate alone would pass over a node that has been silent for long, whose release may be too old.
        const all = format() === 'compact' ? [] : await nodes()
        const steps = stepsBeforeSwitch(all.filter(({ state }) => !(ignoresUnreachable && state === 'unreachable')))
        if (steps.length > 0) throw new AdminRefusal(`the storage format cannot be switched yet: ${steps.join('; ')}`)
        return { format: 'compact' as const, ...(await levels.require(compactUse)) }
      }),
    ],
  }
}

function lead(
  { mesh, cluster, assignment, isUpgradeFinal, log }: Needs,
  term: number,
  setFailure: LeaderOptions['setFailure'],
): LeaderTask {
  const { store, levels, membership } = cluster
  const isSupported = async (): Promise<boolean> => {
    const { reached } = mesh.consensus.tree
    if (!membership.admitted.every(({ key }) => key === mesh.links.self || reached.has(key))) return false
    return (await mesh.consensus.requireLevel(compactStorageLevel, { isDryRun: true })).length === 0
  }
  const reconciler = new Reconciler({
    reconcile: () =>
      reconcileFormat({
        store,
        levels,
        nodeName: assignment.nodeName,
        term,
        isSupported,
        isUpgradeFinal,
        setFailure,
        log,
      }),
    failed: ({ message }) =>
      log.warn('the storage format could not be checked or switched; trying again', { error: message }),
    retry: { firstMs: checkIntervalMs, maxMs: 3600_000 },
  })
  // A failure from an earlier term may no longer apply.
  setFailure(undefined)
  reconciler.wake()
  // A run may be waiting for a snapshot or for quorum, and can safely be interrupted.
  return { stop: async () => void reconciler.stop() }
}
