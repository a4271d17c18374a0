import { PeerStream } from '../../../../../framework/peer-rpc.ts'
import type { ConvertRequest, FillUpdate } from './rpc.ts'

/** Passes a conversion on to the node that has the folder. */
export const convertStream = new PeerStream<ConvertRequest, FillUpdate>({
  purpose: 'volume-convert',
  maxLineBytes: 16 * 1024,
  encodeRequest: ({ pvc, storageClass, size = '' }) => ({ pvc, storageClass, size }),
  decodeRequest: ({ pvc = '', storageClass = '', size }) => ({ pvc, storageClass, size: size || undefined }),
  encodeItem: (update) => JSON.stringify(update),
  decodeItem: (line) => JSON.parse(line),
})
