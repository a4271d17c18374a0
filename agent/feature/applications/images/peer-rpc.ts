import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { BlobRequest, ImageOffer, ImageQuery } from '../../../worker/image/sharing/peers.ts'
import type { ImageTask, TaskResult } from './rpc.ts'

/** Full peers may ask for any image, because they can read every pull secret anyway. */
export const queryCall = new PeerCall<ImageQuery, ImageOffer>('image-query', 15_000)

export const blobCall = new PeerCall<BlobRequest>('image-blob', 60_000)

/** While the task runs, the node sends a space every `heartbeatMs`, which JSON ignores. */
export const peerTaskCall = new PeerCall<ImageTask, TaskResult>('image-task', 90_000)
export const heartbeatMs = 30_000

/** See `ImagePeers.remoteHolders`. */
export interface Holders {
  nodes: string[]
  version: string
}

/** These cover only the images of the calling edge node's pods. */
export const edgeCalls = {
  holders: new PeerCall<{ name: string }, Holders>('edge-image-holders', 15_000, ['edge']),
  query: new PeerCall<ImageQuery, ImageOffer>('edge-image-query', 15_000, ['edge']),
  blob: new PeerCall<BlobRequest>('edge-image-blob', 60_000, ['edge']),
}
