/** The long-running btrfs programs. Each function returns or throws only after its process has exited. */
import { rm } from 'node:fs/promises'
import { startProgram, streamProgram, tryProgram } from '../../../../../../mesh/program/program.ts'
import { StreamError } from '../image-file.ts'

/** With `--chroot`, symlinks in the stream cannot lead out of the directory. */
export async function receiveStream(
  btrfs: string[],
  directory: string,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const command = [...btrfs, 'receive', '-e', '--chroot', directory]
  const { exitCode, stderr, outcome } = await tryProgram(command, { input, signal, timeoutMs: Infinity })
  if (exitCode !== 0)
    throw new StreamError(`btrfs receive failed: ${stderr.trim().slice(-1000).replaceAll('\n', '; ') || outcome}`)
}

/** From the kernel's fs/btrfs/send.h. A command's header begins with the length of its body. */
const [streamHeaderBytes, commandHeaderBytes] = [17, 10]

/** Every stream has one command to begin and one without a body to end. */
export async function hasChanges(send: string[]): Promise<boolean> {
  let stream = Buffer.alloc(0)
  for await (const chunk of streamProgram(send)) {
    stream = Buffer.concat([stream, chunk])
    if (stream.length > 4096) return true
  }
  return stream.length > streamHeaderBytes + 2 * commandHeaderBytes + stream.readUInt32LE(streamHeaderBytes)
}

/** The exit status of `btrfs scrub` for errors that it could not repair. */
const damagedStatus = 3

export async function scrubFindsDamage(btrfs: string[], path: string, signal: AbortSignal): Promise<boolean> {
  // Only SIGINT makes the program cancel the kernel's scrub.
  const options = { stderr: 'pipe', signal, killSignal: 'SIGINT' } as const
  const child = startProgram([...btrfs, 'scrub', 'start', '-B', '-f', path], options)
  const [output, errors, status] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited])
  // btrfs-progs 6.2 has no option to leave out its status file.
  const [, filesystem] = / for ([0-9a-f-]{36})/.exec(output) ?? []
  if (filesystem) await rm(`/var/lib/btrfs/scrub.status.${filesystem}`, { force: true })
  signal.throwIfAborted()
  if (status !== 0 && status !== damagedStatus) throw new Error(`btrfs scrub failed: ${errors.trim().slice(-300)}`)
  return status === damagedStatus
}
