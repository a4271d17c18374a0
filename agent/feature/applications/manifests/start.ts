import { resolve } from 'node:path'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { ApiServer } from '../../../../api/server/server.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { CoreOptions } from '../../../cluster/component-options.ts'
import { manifestsDirectory } from '../../../config/location.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { type ControllerOptions, ManifestController } from './controller.ts'
import { applyManifestCall, fileStates, listManifestsCall } from './rpc.ts'

interface EdgeNeeds {
  options: CoreOptions
  directory: DataDirectory
  log: Logger
}

interface Needs extends EdgeNeeds {
  assignment: NodeAssignment
  localApi: LocalApi
  apiServers: { main: ApiServer }
}

export const manifestUser = { name: 'system:skein:manifests', groups: ['system:masters', 'system:authenticated'] }

export async function start(node: Needs): Promise<Started> {
  return run(node, {
    client: node.localApi.client(manifestUser.name),
    send: (request) => node.apiServers.main.handle(request, manifestUser),
    nodeName: node.assignment.nodeName,
    stateFile: node.directory.manifestVersions,
    clock: node.localApi.registry.clock,
  })
}

export const startOnEdge = async (node: EdgeNeeds): Promise<Started> => run(node, undefined)

function run({ options, directory, log }: EdgeNeeds, cluster: ControllerOptions['cluster']): Started {
  const path = manifestsDirectory()
  const staticPodPath = resolve(options.worker.podManifestPath ?? directory.manifests)
  const controller = new ManifestController({
    path,
    staticPodPath,
    cluster,
    settleMs: 1000,
    log: log.child('manifests'),
  })
  controller.reconciler.wake()
  const count = (state: string) => controller.statuses.filter((status) => status.state === state).length
  return {
    stop: () => controller.stop(),
    warnings: () => controller.warnings,
    metrics: () =>
      fileStates.map((state) =>
        gauge('skein_manifest_files', "Files in this node's directory of auto-applied manifests.", count(state), {
          state,
        }),
      ),
    admin: [
      handle(listManifestsCall, async () => ({ directory: path, files: await controller.list() })),
      handle(applyManifestCall, ({ file }) => controller.force(file)),
    ],
  }
}
