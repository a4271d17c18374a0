import type { Logger } from '../../../../mesh/logger/logger.ts'
import { askAdmin } from '../../../framework/admin-socket/client.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { writePending } from './pending-files.ts'
import { certificateChange } from './records.ts'
import { recordCall } from './rpc.ts'

/** Records a certificate that a command has issued. It never fails, because a kubeconfig is needed most when the node has a problem. */
export async function recordIssued(
  directory: DataDirectory,
  certificatePem: string,
  nowMs: number,
  log: Pick<Logger, 'warn'>,
): Promise<void> {
  const change = certificateChange(certificatePem, { timeMs: nowMs, node: '' })
  if (!change) return
  // The node may be stopped or starting.
  const ask = () => askAdmin(directory.adminSocket, recordCall, { certificatePem }).catch(() => undefined)
  let response = await ask()
  if (!response) {
    await writePending(directory.pendingUsers, change).catch((error: Error) =>
      log.warn(`the certificate was not recorded: ${error.message}`),
    )
    // A starting node may have read the directory in the meantime.
    response = await ask()
  }
  if (response?.isNameRevoked)
    log.warn(`${change.value.name} is revoked: this new certificate works, and earlier certificates stay revoked`)
}
