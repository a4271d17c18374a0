import { PeerCall, PeerStream } from '../../../framework/peer-rpc.ts'
import type { Progress } from './model/backup.ts'
import type { Update } from './model/rpc.ts'

/** The backup and the restore that a node is running. */
export const progressCall = new PeerCall<object, Progress[]>('volume-backup-progress', 15_000)

/** Asks the node of a PVC (NAMESPACE/NAME) to back it up now. */
export const backUpStream = new PeerStream<string, Update>({
  purpose: 'volume-backup',
  maxLineBytes: 64 * 1024,
  encodeRequest: (claim) => ({ claim }),
  decodeRequest: ({ claim = '' }) => claim,
  encodeItem: (update) => JSON.stringify(update),
  decodeItem: (line) => JSON.parse(line),
})
