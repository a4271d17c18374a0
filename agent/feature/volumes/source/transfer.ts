/** Fills a new volume from another volume, on whichever node that is, by one full `btrfs send`. */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { holdersOf, type VolumeSource } from '../../../../api/object/volume-kind.ts'
import { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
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
    return yield* send(context, snapshot.path, snapshot.signal)
  }
  const image = context.images.get(source.volume)
  // An orphan is not mounted until it is needed.
  if (image && !held && image.record.isFormatted && !image.record.isLayered) await image.mount()
  const snapshot = image?.isMounted ? (await image.snapshots()).find(({ name }) => name === source.snapshot) : undefined
  if (!snapshot) throw new Error(`this node cannot read the snapshot ${source.snapshot}`)
  using reading = held && untilHandover(held)
  yield* send(context, snapshot.path, reading?.signal)
}

async function* send({ images }: HolderContext, path: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  await using child = Bun.spawn(await images.btrfsCommand('-q', 'send', path), { stderr: 'pipe', signal })
  yield* child.stdout
  signal?.throwIfAborted()
  if ((await child.exited) !== 0) throw new Error(`btrfs send failed: ${(await child.stderr.text()).trim()}`)
}

/** Tries each node that may have the source, this one first. */
export async function fillFromVolume(
  context: HolderContext,
  { image, volume }: HeldVolume,
  source: Source,
  progress: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { nodeName, peers } = context
  const limit = new RateLimit(() => volume.spec.policy.rateBytesPerSecond)
  async function* chunksFrom(node: string): AsyncGenerator<Uint8Array> {
    if (node === nodeName) return yield* readVolume(context, source)
    const member = peers.members().find(({ name }) => name === node)
    if (!member) throw new Error('this node has left the cluster')
    for await (const chunk of readVolumeCall.askBytes(peers.tunnels, member.key, source)) yield* limit.paced(chunk)
  }
  const problems: string[] = []
  for (const node of new Set(
    nodesWith(context, source).sort((a, b) => Number(b === nodeName) - Number(a === nodeName)),
  )) {
    try {
      await receive(context, image, chunksFrom(node), (bytes) => progress(`copying from ${node}`, bytes), signal)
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
  return source.kind === 'clone' ? [state.primary] : [...holdersOf(state), ...(state.retiring ?? [])]
}

async function receive(
  { images }: HolderContext,
  image: Image,
  chunks: AsyncIterable<Uint8Array>,
  progress: (bytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  await image.clearIncoming()
  await image.deleteSnapshot(received)
  const command = await images.btrfsCommand('-q', 'receive', '--chroot', image.incomingPath)
  await using child = Bun.spawn(command, { stdio: ['pipe', 'ignore', 'pipe'], signal })
  let bytes = 0
  try {
    for await (const chunk of chunks) {
      if (child.killed) break
      await child.stdin.write(chunk)
      await child.stdin.flush()
      bytes += chunk.byteLength
      progress(bytes)
    }
    await child.stdin.end()
  } catch (error) {
    // After EPIPE, the program's own message says more.
    if ((error as NodeJS.ErrnoException).code !== 'EPIPE') throw error
  }
  if ((await child.exited) !== 0) throw new Error(`btrfs receive failed: ${(await child.stderr.text()).trim()}`)
  // Under the source's name, it would count as a user's snapshot or a diverged version of the new volume.
  const [name = received] = await readdir(image.incomingPath)
  await rename(join(image.incomingPath, name), join(image.incomingPath, received))
  await image.acceptIncoming(received)
}
