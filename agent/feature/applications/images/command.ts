import { createReadStream, existsSync, openSync, statSync, unlinkSync } from 'node:fs'
import { mkdtemp, rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandGroup, usageStatus } from '../../../framework/command.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { importImagesCall, listImagesCall, removeImagesCall } from '../../../worker/rpc.ts'
import {
  declareTargets,
  hasTargets,
  listOnNodes,
  previewRemoval,
  pull,
  removeOnNodes,
  type TargetFlags,
} from './cluster-commands.ts'
import { imageHeads, imageRows, removalText } from './text.ts'

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [
    {
      name: 'list',
      summary: 'list the images on this node or on others, and which of them are in use',
      examples: {
        'skein images list': 'Show each image with its ID, size and source.',
        'skein images list --site shop-12': 'Show the images on each node of a site.',
      },
      declare: declareTargets,
      run: list,
    },
    {
      name: 'add',
      aliases: ['import'],
      summary: "import image archives into this node's container runtime",
      description: 'No registry is needed. Other nodes fetch the images from this node when their pods need them.',
      examples: {
        'skein images add ./app.tar': 'Import an archive from a file.',
        'docker save app:1 | skein images add -': 'Import an image from Docker.',
      },
      declare(command) {
        command.argument(
          '<files...>',
          'OCI image layouts in tar files, or the output of docker save, optionally compressed with gzip or zstd; - reads standard input',
        )
      },
      run: importArchives,
    },
    pull,
    {
      name: 'remove',
      summary: 'remove images from this node or from others',
      examples: {
        'skein images remove app:1': 'Remove one image by its name.',
        'skein images remove app:1 --all-nodes': 'Remove an image from every node that has it.',
        'skein images remove --untagged': 'Remove all unused images that have no tag.',
      },
      declare(command) {
        command
          .argument('[images...]', 'names or IDs, as skein images list shows them')
          .option('--untagged', 'remove all unused images that have no tag')
        declareTargets(command)
      },
      preview: previewRemoval,
      run: remove,
    },
  ],
}

async function list(flags: TargetFlags, _args: string[], context: CommandContext): Promise<number> {
  if (hasTargets(flags)) return listOnNodes(flags, context)
  const { images } = await askNode(flags, listImagesCall)
  context.print(
    context.output === 'json' ? JSON.stringify({ images }) : tableText(imageHeads, images.flatMap(imageRows)),
  )
  return 0
}

async function remove(
  flags: TargetFlags & { untagged?: boolean },
  names: string[],
  context: CommandContext,
): Promise<number> {
  const { untagged } = flags
  if (names.length === 0 && !untagged) {
    throw new CommandError('name the images to remove, or give --untagged: see skein images list', usageStatus)
  }
  if (hasTargets(flags)) return removeOnNodes(flags, { names, untagged }, context)
  const { images } = await askNode(flags, removeImagesCall, { names, untagged })
  const lines = images.map(removalText)
  context.print(context.output === 'json' ? JSON.stringify({ images }) : lines.join('\n') || 'nothing to remove')
  return 0
}

/** Loads the archives into this node's container runtime, one after the other. Stops at the first that fails. */
async function importArchives(flags: RunningNodeFlags, archives: string[], context: CommandContext): Promise<number> {
  const imported: string[] = []
  for (const archive of archives) {
    const file = await readablePath(flags, archive)
    const { images } = await askNode(flags, importImagesCall, { file }).catch((error: Error) => {
      const name = archive === '-' ? 'standard input' : resolve(archive)
      throw name === file ? error : new CommandError(error.message.replaceAll(file, name))
    })
    imported.push(...images)
    if (context.output !== 'json') for (const image of images) context.print(`imported ${image}`)
  }
  if (context.output === 'json') context.print(JSON.stringify({ images: imported }))
  return 0
}

/** By the first bytes of a file, in hexadecimal. */
const decompressors = { '1f8b08': createGunzip, '28b52f': createZstdDecompress }

/** The path at which the node can read the archive, uncompressed. */
async function readablePath(flags: RunningNodeFlags, archive: string): Promise<string> {
  const path = archive === '-' ? await keepInput(flags, Bun.stdin.stream()) : resolve(archive)
  // The node explains what is wrong with anything else.
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return path
  const magic = Buffer.from(await Bun.file(path).slice(0, 3).bytes()).toString('hex')
  if (!(magic in decompressors)) return path
  const decompressor = decompressors[magic as keyof typeof decompressors]()
  // An error of either stream reaches the reader of the result.
  const chunks = pipeline(createReadStream(path), decompressor, () => {})
  return keepInput(flags, chunks).catch((error: Error) => {
    throw error instanceof CommandError ? error : new CommandError(`cannot decompress ${archive}: ${error.message}`)
  })
}

/**
 * Copies a stream to the node's disk, because an archive is not read sequentially. The file is unlinked at once, so it
 * disappears however this process ends. Returns the path by which the node can open it until then.
 */
async function keepInput({ dataDir }: RunningNodeFlags, chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const { adminSocket, run } = dataDirectoryAt(resolve(dataDir))
  // Reports that no node runs before a large archive is read.
  if (!existsSync(adminSocket)) await askNode({ dataDir }, listImagesCall)
  const folder = await mkdtemp(join(run, 'import-'))
  const path = join(folder, 'archive')
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  await rmdir(folder)
  const writer = Bun.file(file).writer()
  for await (const chunk of chunks) {
    writer.write(chunk)
    await writer.flush()
  }
  return `/proc/${process.pid}/fd/${file}`
}
