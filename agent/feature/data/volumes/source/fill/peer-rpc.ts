import { PeerStream } from '../../../../../framework/peer-rpc.ts'
import type { CloneRequest, ConvertRequest, FillUpdate } from './rpc.ts'

/** Passes a conversion on to the node that has the folder. */
export const convertStream = new PeerStream<ConvertRequest, FillUpdate>({
  purpose: 'volume-convert',
  maxLineBytes: 16 * 1024,
  encodeRequest: ({ pvc, storageClass = '', size = '' }) => ({ pvc, storageClass, size }),
  decodeRequest: ({ pvc = '', storageClass = '', size }) => ({ pvc, storageClass, size: size || undefined }),
  encodeItem: (update) => JSON.stringify(update),
  decodeItem: (line) => JSON.parse(line),
})

/** Passes the clone of a diverged version on to the node that has it. */
export const cloneStream = new PeerStream<CloneRequest, FillUpdate>({
  purpose: 'volume-clone',
  maxLineBytes: 16 * 1024,
  encodeRequest: ({ pvc, to, diverged = '', storageClass = '' }) => ({ pvc, to, diverged, storageClass }),
  decodeRequest: ({ pvc = '', to = '', diverged = '', storageClass = '' }) => ({ pvc, to, diverged, storageClass }),
  encodeItem: (update) => JSON.stringify(update),
  decodeItem: (line) => JSON.parse(line),
})
