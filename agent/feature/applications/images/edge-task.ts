import { forwardCall } from '../../../framework/admin-api/forward.ts'
import { currentAuthor } from '../../../framework/author/command-author.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { findImage } from '../../../worker/image/listing.ts'
import { listImagesCall, removeImagesCall } from '../../../worker/rpc.ts'
import type { ImageTask, TaskResult } from './rpc.ts'

/** An edge node runs no image tasks, but its worker lists and removes images. Never rejects. */
export async function runOnEdge(
  peers: Peers,
  node: string,
  { pull, remove }: ImageTask,
  signal: AbortSignal,
): Promise<TaskResult> {
  if (pull) return { images: [], error: 'an edge node pulls only for its pods: use skein images add --node' }
  const author = currentAuthor()!
  const ask = async (name: string, fields: object): Promise<TaskResult> => {
    const parts = await Array.fromAsync(forwardCall(peers, { name, fields, node }, author, signal))
    return { images: (parts.find((part) => 'result' in part)!.result as TaskResult).images }
  }
  try {
    const { images } = await ask(listImagesCall.name, {})
    if (!remove) return { images }
    return await ask(removeImagesCall.name, {
      ...remove,
      names: remove.names.filter((name) => findImage(images, name)),
    })
  } catch (error) {
    return { images: [], error: (error as Error).message }
  }
}
