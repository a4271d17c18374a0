import type { LocalApi } from '../../../../api/local/local-api.ts'
import { ApiError } from '../../../../api/object/api-error.ts'
import { Counter } from '../../../../api/resource/metrics.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { CoreOptions } from '../../../cluster/component-options.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { runtimeSocketOf, stateDirectoryOf } from '../../../worker/runtime/state-directory.ts'
import { downCall, type Progress, projectObjectsCall, targetNodeCall, upCall } from './model/rpc.ts'

interface Needs {
  localApi: LocalApi
  options: CoreOptions
  directory: DataDirectory
  running: RunningNode
  assignment: { nodeName: string; nodeCidr: string }
}

export async function start({
  localApi,
  options,
  directory,
  running,
  assignment: { nodeName, nodeCidr },
}: Needs): Promise<Started> {
  const client = localApi.client('skein:root')
  const runtimeSocket = runtimeSocketOf(options.worker, stateDirectoryOf(directory.worker))
  const node = {
    name: nodeName,
    inspectImage: async (image: string) => (await import('./node/inspect-image.ts')).inspectImage(runtimeSocket, image),
    warnings: async () => (await running.warnings.status()).warnings ?? [],
  }
  const commands = new Counter(
    'skein_compose_commands_total',
    'Runs of skein up and skein down on this node, by result.',
  )
  for (const result of ['succeeded', 'failed']) commands.add({ result }, 0)
  const busy = new Set<string>()
  async function* exclusively(
    namespace: string,
    open: () => Promise<AsyncIterable<Progress>>,
  ): AsyncGenerator<Progress> {
    if (busy.has(namespace)) throw new AdminRefusal(`another command is changing the project ${namespace}; wait for it`)
    busy.add(namespace)
    try {
      yield* await open()
      commands.add({ result: 'succeeded' })
    } catch (error) {
      commands.add({ result: 'failed' })
      throw error instanceof ApiError ? new AdminRefusal(error.message) : error
    } finally {
      busy.delete(namespace)
    }
  }
  return {
    metrics: () => commands.samples(),
    admin: [
      handle(targetNodeCall, async ({ namespace }, signal) => {
        const { StoredProject } = await import('./node/stored-project.ts')
        const { routeFacts } = await import('./node/routes.ts')
        const { items } = await client
          .resource(nodes)
          .list({ fieldSelector: `metadata.name=${nodeName}`, resourceVersion: '0' })
        const project = new StoredProject(client, namespace, 0, signal)
        return {
          architecture: items[0]?.status?.nodeInfo?.architecture,
          name: nodeName,
          hasDockerSettings: true,
          ingress: await routeFacts(project, nodeCidr),
          exposures: await project.exposures(),
          address: items[0]?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address,
        }
      }),
      handle(upCall, (request, signal) =>
        exclusively(request.plan.namespace, async () =>
          (await import('./node/up.ts')).up(client, node, request, signal),
        ),
      ),
      handle(projectObjectsCall, async ({ namespace }, signal) => {
        const { StoredProject } = await import('./node/stored-project.ts')
        const objects = await new StoredProject(client, namespace, 0, signal).objects()
        return objects.map(({ kind, metadata }) => ({ kind: kind!, name: metadata!.name! }))
      }),
      handle(downCall, (request, signal) =>
        exclusively(request.namespace, async () =>
          (await import('./node/down.ts')).down(client, nodeName, request, signal),
        ),
      ),
    ],
  }
}
