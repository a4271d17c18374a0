import { existsSync } from 'node:fs'
import type { Client } from '../../../../api/client/client.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { stateAnnotation } from '../../../network/ownership/ingress-state.ts'
import { programDirectory } from './haproxy/paths.ts'
import { endProxy } from './haproxy/processes.ts'

/** Stops the HAProxy that an earlier run has left, and releases its ports in the Node. */
export function releaseProxy(client: Client, nodeName: string, directory: DataDirectory, log: Logger): Started {
  const program = programDirectory(directory.network)
  if (!existsSync(program)) return {}
  const reconciler = new Reconciler({
    async reconcile() {
      await endProxy(program)
      await client
        .resource(nodes)
        .patch(nodeName, { metadata: { annotations: { [stateAnnotation]: null } } }, { type: 'merge' })
    },
    failed: ({ message }) => log.debug("failed to release the proxy's ports", { error: message }),
    retry: 30_000,
  })
  reconciler.wake()
  // Not awaited, because a write without quorum takes long.
  return { stop: async () => void reconciler.stop() }
}
