/** Fills a new volume from another volume, on whichever node that is, by one full stream. */

import type { VolumeSource } from '../../../../../api/object/volume-kind.ts'
import { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import { CopyNetwork } from '../copy/network.ts'
import { namedNodes } from '../decision/inventory.ts'
import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { Image } from '../image/image.ts'
import type { ReportProgress } from './fill/fills.ts'
import { temporaryPrefix, temporarySnapshot, untilHandover } from './fill/temporary-snapshot.ts'

type Source = Extract<VolumeSource, { kind: 'clone' | 'snapshot' }>

export const readVolumeCall = new PeerCall<Source>('volume-read', 120_000)
const received = `${temporaryPrefix}source`

export async function* readVolume(context: HolderContext, source: Source): AsyncGenerator<Uint8Array> {
  const held = context.held(source.volume)
  if (source.kind === 'clone') {
    await using snapshot = await temporarySnapshot(held, temporaryPrefix + crypto.randomUUID())
    return yield* held!.image.send(snapshot, snapshot.signal)
  }
  // An image that was set aside has the volume's name with a suffix, and is mounted only when it is needed.
  const setAside = context.images
    .list()
    .filter(({ record }) => record.volume.startsWith(`${source.volume}.`) && record.isFormatted && !record.isLayered)
  for (const image of [context.images.get(source.volume), ...setAside]) {
    const isOrphan = (held?.role ?? 'orphan') === 'orphan' && !image?.record.isLayered
    if (image && (isOrphan || setAside.includes(image))) await image.mount()
    if (!image?.isMounted || !(await image.snapshotNames()).includes(source.snapshot)) continue
    using reading = held && image.record.isLayered ? untilHandover(held) : undefined
    return yield* image.send({ name: source.snapshot }, reading?.signal)
  }
  throw new Error(`this node cannot read the snapshot ${source.snapshot}`)
}

/** Tries each node that may have the source, this one first. */
export async function fillFromVolume(
  context: HolderContext,
  { image, volume }: HeldVolume,
  source: Source,
  progress: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { nodeName } = context
  const network = new CopyNetwork(context)
  const rate = volume.spec.policy.rateBytesPerSecond
  async function* chunksFrom(node: string): AsyncGenerator<Uint8Array> {
    if (node === nodeName) return yield* readVolume(context, source)
    const limit = rate ? new RateLimit(() => rate) : network.pathTo(node).defaultLimit
    for await (const chunk of readVolumeCall.askBytes(network.tunnels, network.keyOf(node), source))
      yield* limit.paced(chunk)
  }
  const problems: string[] = []
  for (const node of new Set(
    nodesWith(context, source).sort((a, b) => Number(b === nodeName) - Number(a === nodeName)),
  )) {
    try {
      await receive(image, chunksFrom(node), (bytes) => progress(`copying from ${node}`, bytes), signal)
    } catch (error) {
      signal.throwIfAborted()
      problems.push(`${node}: ${(error as Error).message}`)
      continue
    }
    await image.createData(received)
    return image.deleteSnapshot(received)
  }
  throw new Error(`the source volume ${source.volume} cannot be read (${problems.join('; ') || 'it does not exist'})`)
}

function nodesWith(context: HolderContext, source: Source): string[] {
  if (source.kind === 'snapshot' && source.node) return [source.node]
  const state = context.volume(source.volume)?.status
  if (!state) return []
  return source.kind === 'clone' ? [state.primary] : namedNodes(state)
}

async function receive(
  image: Image,
  chunks: AsyncIterable<Uint8Array>,
  progress: (bytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  await image.deleteSnapshot(received)
  async function* counted(): AsyncGenerator<Uint8Array> {
    let bytes = 0
    for await (const chunk of chunks) {
      yield chunk
      bytes += chunk.byteLength
      progress(bytes)
    }
  }
  await image.receive({ name: received }, counted(), signal)
  await image.acceptIncoming(received)
}
