import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import type { ApiServer } from '../../../../api/server/server.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { Send } from './model/api.ts'
import { importNodeCall, importRequestCall } from './model/rpc.ts'
import { recordKey, recordNamespace, summariesOf } from './shared/summary.ts'
import { importUnfinished } from './warnings.ts'

interface Needs {
  assignment: { nodeName: string }
  directory: DataDirectory
  localApi: LocalApi
  apiServers: { main: ApiServer }
  log: Logger
}

const user = { name: 'system:skein:import', groups: ['system:masters', 'system:authenticated'] }

/** Uses the API server's handler, so that admission and the audit log apply. */
export function sendTo(server: ApiServer): Send {
  return async (method, path, body) => {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { 'content-type': type, 'user-agent': 'skein-import' }
    const response = await server.handle(new Request(`https://localhost${path}`, { method, headers, body }), user)
    return { code: response.status, text: await response.text(), warning: response.headers.get('warning') ?? undefined }
  }
}

export async function start({ assignment, directory, localApi, apiServers, log }: Needs): Promise<Started> {
  const selection = { namespace: recordNamespace, labelSelector: recordKey, log }
  const records = createInformer(localApi.client(user.name), configmaps, selection)
  const summaries = () => summariesOf(records.list()).filter(({ state }) => state !== 'abandoned')
  return {
    stop: async () => records.stop(),
    warnings: () => summaries().flatMap((one) => (one.state === 'unfinished' ? [importUnfinished(one)] : [])),
    metrics: () =>
      summaries().flatMap(({ id, pendingCount, pendingVolumeCount }) => [
        gauge('skein_import_pending_objects', 'Objects that an import has yet to create.', pendingCount, { id }),
        gauge('skein_import_pending_volumes', 'Volumes whose data an import still needs.', pendingVolumeCount, { id }),
      ]),
    admin: [
      handle(importNodeCall, () => ({ nodeName: assignment.nodeName, volumeDirectory: directory.volumes })),
      handle(importRequestCall, async ({ method, path, body, bodyFile }) =>
        sendTo(apiServers.main)(method, path, bodyFile ? await Bun.file(bodyFile).text() : body),
      ),
    ],
  }
}
