import { PeerStream } from '../../../../framework/peer-rpc.ts'
import { JobCall } from './job/peer-rpc.ts'
import type { RestoreRequest, Update } from './model/rpc.ts'

/** Asks the node of a PVC (NAMESPACE/NAME), or the peer that works for that node, to back it up now. */
export const backUpStream = streamFor('volume-backup')
/** The same for a namespace's user. Such a backup replaces no scheduled one. */
export const tenantBackUpStream = streamFor('volume-backup-tenant')

function streamFor(purpose: string): PeerStream<string, Update> {
  return new PeerStream<string, Update>({
    purpose,
    maxLineBytes: 64 * 1024,
    encodeRequest: (claim) => ({ claim }),
    decodeRequest: ({ claim = '' }) => claim,
    encodeItem: (update) => JSON.stringify(update),
    decodeItem: (line) => JSON.parse(line),
  })
}

/** With the passwords that the recovery key has opened on the calling node. */
export type PlacedRestore = RestoreRequest & { claim: string; node: string; passwords?: Record<string, string> }

export const restoreJob = new JobCall<PlacedRestore, Update>('volume-restore')
