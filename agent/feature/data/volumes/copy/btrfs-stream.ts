/** Runs `btrfs send` and `btrfs receive`. Each function returns or throws only after its process has exited. */

import { type ProgramOptions, streamProgram, tryProgram } from '../../../../../mesh/program/program.ts'
import type { Image, ImageStore } from '../image/image.ts'
import { snapshotPath } from './ledger.ts'
import type { StreamId } from './peer-rpc.ts'

export type Programs = Pick<ImageStore, 'btrfsCommand'>

/** The program failed, as opposed to the connection. */
export class BtrfsError extends Error {}

async function run(programs: Programs, args: string[], options?: ProgramOptions): Promise<string> {
  const result = await tryProgram(await programs.btrfsCommand(...args), { ...options, timeoutMs: Infinity })
  if (result.exitCode === 0) return result.stdout
  const reason = result.stderr.trim().slice(-1000).replaceAll('\n', '; ') || result.outcome
  throw new BtrfsError(`btrfs ${args[0]} failed: ${reason}`)
}

async function* outputOf(programs: Programs, args: string[], signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  yield* streamProgram(await programs.btrfsCommand(...args), signal)
}

export const runBtrfs = (programs: Programs, ...args: string[]): Promise<string> => run(programs, args)

const sendArguments = (image: Image, { name, parent }: StreamId): string[] => [
  ...(parent ? ['-p', snapshotPath(image, parent)] : []),
  snapshotPath(image, name),
]

export function sendStream(
  programs: Programs,
  image: Image,
  id: StreamId,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  return outputOf(programs, ['-q', 'send', ...sendArguments(image, id)], signal)
}

/** Leaves the subvolume in `incoming/`. With `--chroot`, symlinks in the stream cannot lead out of that directory. */
export async function receiveStream(
  programs: Programs,
  image: Image,
  stream: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  await run(programs, ['receive', '-e', '--chroot', image.incomingPath], { input: stream, signal })
}

/** From the kernel's fs/btrfs/send.h. A command's header has its length (32 bits), its type (16) and a checksum. */
const streamHeaderBytes = 17
const commandHeaderBytes = 10
const updateExtentCommand = 22

/** The approximate size of a stream and its number of changes, from metadata alone. */
export async function measureStream(
  programs: Programs,
  image: Image,
  id: StreamId,
  signal?: AbortSignal,
): Promise<{ sizeBytes: number; changes: number }> {
  let [rest, at, sizeBytes, commands] = [Buffer.alloc(0), streamHeaderBytes, 0, 0]
  for await (const chunk of outputOf(programs, ['-q', 'send', '--no-data', ...sendArguments(image, id)], signal)) {
    sizeBytes += chunk.byteLength
    rest = Buffer.concat([rest, chunk])
    while (at + commandHeaderBytes <= rest.length) {
      const end = at + commandHeaderBytes + rest.readUInt32LE(at)
      if (end > rest.length) break
      // Its last attribute is the length of the data that was left out.
      if (rest.readUInt16LE(at + 4) === updateExtentCommand) sizeBytes += Number(rest.readBigUInt64LE(end - 8))
      commands++
      rest = rest.subarray(end)
      at = 0
    }
  }
  // Every stream has one command to begin and one to end.
  return { sizeBytes, changes: commands - 2 }
}

/** A pod may create subvolumes, for example with Docker's btrfs driver. Snapshots leave them out. */
export async function assertNoNestedSubvolume(programs: Programs, image: Image): Promise<void> {
  if (!(await image.mayHaveNestedSubvolume())) return
  const [line] = (await runBtrfs(programs, 'subvolume', 'list', '-o', image.dataPath)).split('\n')
  if (!line) return
  const path = JSON.stringify(line.slice(line.indexOf(' path ') + ' path '.length).replace(/^data\//, ''))
  throw new Error(`${path} in the volume is a btrfs subvolume, which is not copied: replace it with a directory`)
}
