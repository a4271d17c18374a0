import { existsSync, statSync } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { pinned } from '../../../framework/command/long-command.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../framework/command.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { chunksOf, upload } from '../../../framework/upload/send.ts'
import { importImagesCall, listImagesCall } from '../../../worker/rpc.ts'

/** Loads the archives into a node's container runtime, one after the other. Stops at the first that fails. */
export async function importArchives(
  flags: RunningNodeFlags,
  archives: string[],
  context: CommandContext,
): Promise<number> {
  // Reports a missing node or runtime before a large archive is read.
  if (flags.remote || !existsSync(dataDirectoryAt(resolve(flags.dataDir)).adminSocket))
    await askNode(flags, listImagesCall)
  const imported: string[] = []
  for (const archive of archives) {
    const images = await importArchive(flags, archive, context)
    imported.push(...images)
    if (context.output !== 'json') for (const image of images) context.print(`imported ${image}`)
  }
  if (context.output === 'json') context.print(JSON.stringify({ images: imported }))
  return 0
}

async function importArchive(flags: RunningNodeFlags, archive: string, context: CommandContext): Promise<string[]> {
  const name = archive === '-' ? 'standard input' : resolve(archive)
  const importFrom = async (file: string): Promise<string[]> => {
    const { images } = await askNode(flags, importImagesCall, { file }).catch((error: Error) => {
      throw name === file ? error : new CommandError(error.message.replaceAll(file, name))
    })
    return images
  }
  if (archive !== '-' && !statSync(name, { throwIfNoEntry: false })?.isFile()) {
    if (flags.remote) throw new CommandError(`${name} is not a file on this machine: name an archive, or - for a pipe`)
    // The node explains what is wrong with it.
    return importFrom(name)
  }
  const scratch = scratchOf(flags)
  await using given = await (archive === '-' ? spool(Bun.stdin.stream(), scratch) : open(name))
  await using plain = await decompressed(given, scratch).catch((error: Error) => {
    throw new CommandError(`cannot decompress ${archive}: ${error.message}`)
  })
  const file = plain ?? given
  if (!flags.remote) return await importFrom(plain || archive === '-' ? `/proc/${process.pid}/fd/${file.fd}` : name)
  const uploaded = await upload(await pinned(flags), file, name, context)
  const images = await importFrom(uploaded.path)
  await uploaded.remove()
  return images
}

/** Imports the archive that `write` puts into an empty file. `name` is for messages. */
export async function importWritten(
  flags: RunningNodeFlags,
  name: string,
  write: (descriptor: number) => Promise<void>,
  context: CommandContext,
): Promise<void> {
  await using file = await spool([], scratchOf(flags))
  await write(file.fd)
  const uploaded = flags.remote && (await upload(await pinned(flags), file, name, context))
  await askNode(flags, importImagesCall, { file: uploaded?.path ?? `/proc/${process.pid}/fd/${file.fd}` })
  await uploaded?.remove()
}

const scratchOf = (flags: RunningNodeFlags): string =>
  flags.remote ? tmpdir() : dataDirectoryAt(resolve(flags.dataDir)).run

/** By the first bytes of a file, in hexadecimal. */
const decompressors = { '1f8b08': createGunzip, '28b52f': createZstdDecompress }

/** Undefined if the file is not compressed. */
async function decompressed(file: FileHandle, scratch: string): Promise<FileHandle | undefined> {
  const magic = (await file.read(Buffer.alloc(3), 0, 3, 0)).buffer.toString('hex')
  if (!(magic in decompressors)) return undefined
  const decompressor = decompressors[magic as keyof typeof decompressors]({ chunkSize: 1024 * 1024 })
  // The pipeline starts with the first read, because an error of either stream is uncaught while it has no reader.
  async function* chunks(): AsyncIterable<Uint8Array> {
    yield* pipeline(chunksOf(file), decompressor, () => {})
  }
  return spool(chunks(), scratch)
}

/** An archive is not read sequentially. The copy is unlinked at once, so it disappears however this process ends. */
async function spool(chunks: AsyncIterable<Uint8Array> | Uint8Array[], directory: string): Promise<FileHandle> {
  const path = join(directory, `skein-import-${crypto.randomUUID()}`)
  const file = await open(path, 'ax+', 0o600)
  try {
    await unlink(path)
    for await (const chunk of chunks) await file.appendFile(chunk)
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}
