/** Only full peers may make these calls. They can read every pull secret anyway, which edge nodes cannot. */
import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { BlobRequest, ImageOffer, ImageQuery } from '../../../worker/image/sharing/peers.ts'
import type { ImageTask, TaskResult } from './rpc.ts'

export const queryCall = new PeerCall<ImageQuery, ImageOffer>('image-query', 15_000)

export const blobCall = new PeerCall<BlobRequest>('image-blob', 60_000)

/** While the task runs, the node sends a space every `heartbeatMs`, which JSON ignores. */
export const peerTaskCall = new PeerCall<ImageTask, TaskResult>('image-task', 90_000)
export const heartbeatMs = 30_000
