import { existsSync, openSync, unlinkSync } from 'node:fs'
import { mkdtemp, rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { choice } from '../../framework/command/choice.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../../framework/command/command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { type ListedImage, shortId } from '../../worker/image/listing.ts'

interface ImagesFlags extends RunningNodeFlags {
  untagged?: boolean
}

export const command: CommandModule<ImagesFlags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['import', 'list', 'remove']))
      .argument(
        '[files...]',
        'import: OCI image layouts in a tar file, or what docker save writes, - for standard input; remove: names or IDs of images',
      )
      .option('--untagged', 'remove: all unused images that have no tag')
    declareDataDirectory(command)
  },
  async run(flags, [action, ...words], context) {
    if (flags.untagged && action !== 'remove') {
      throw new CommandError('--untagged goes with skein images remove', usageStatus)
    }
    if (action === 'list' && words.length > 0) throw new CommandError('skein images list takes no names', usageStatus)
    if (action === 'list') await list(flags, context)
    else if (action === 'remove') await remove(words, flags, context)
    else await importArchives(words, flags, context)
    return 0
  },
}

async function list(flags: ImagesFlags, context: CommandContext): Promise<void> {
  const { images } = await askNode<{ images: ListedImage[] }>(flags, 'images-list')
  const rows = images.flatMap((image) => {
    const facts = [
      shortId(image.id),
      `${(image.sizeBytes / 1e6).toFixed(1)} MB`,
      image.source,
      image.inUse ? 'yes' : 'no',
    ]
    return namesOf(image).map((name) => [name, ...facts])
  })
  const heads = ['NAME', 'ID', 'SIZE', 'SOURCE', 'IN USE']
  context.print(context.output === 'json' ? JSON.stringify({ images }) : tableText(heads, rows))
}

async function remove(names: string[], flags: ImagesFlags, context: CommandContext): Promise<void> {
  const { untagged } = flags
  if (names.length === 0 && !untagged) {
    throw new CommandError('name the images to remove, or give --untagged: see skein images list', usageStatus)
  }
  const { images } = await askNode<{ images: ListedImage[] }>(flags, 'images-remove', { names, untagged })
  const lines = images.map((image) => `removed ${namesOf(image).join(', ')} (${shortId(image.id)})`)
  context.print(context.output === 'json' ? JSON.stringify({ images }) : lines.join('\n') || 'nothing to remove')
}

function namesOf({ tags, digests }: ListedImage): string[] {
  return tags.length > 0 ? tags : [`${digests[0]?.split('@')[0] ?? '<none>'}:<none>`]
}

/** Loads the archives into this node's container runtime, one after the other; the first that fails ends it. */
async function importArchives(archives: string[], flags: ImagesFlags, context: CommandContext): Promise<void> {
  if (archives.length === 0) throw new CommandError('skein images import FILE: which archive?', usageStatus)
  const imported: string[] = []
  for (const archive of archives) {
    const file = archive === '-' ? await keepInput(flags) : resolve(archive)
    const { images } = await askNode<{ images: string[] }>(flags, 'images-import', { file }).catch((error: Error) => {
      throw archive === '-' ? new CommandError(error.message.replaceAll(file, 'standard input')) : error
    })
    imported.push(...images)
    if (context.output !== 'json') for (const image of images) context.print(`imported ${image}`)
  }
  if (context.output === 'json') context.print(JSON.stringify({ images: imported }))
}

/**
 * Keeps standard input on the node's disk, since an archive is not read in its order. The file has no name: it is gone with
 * this process, however that ends. Gives the path by which the node opens it meanwhile.
 */
async function keepInput({ dataDir }: RunningNodeFlags): Promise<string> {
  const { adminSocket, run } = dataDirectoryAt(resolve(dataDir))
  // Throws that no node runs, before much is read.
  if (!existsSync(adminSocket)) await askNode({ dataDir }, 'images-import')
  const folder = await mkdtemp(join(run, 'import-'))
  const path = join(folder, 'archive')
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  await rmdir(folder)
  const writer = Bun.file(file).writer()
  for await (const chunk of Bun.stdin.stream()) {
    writer.write(chunk)
    await writer.flush()
  }
  return `/proc/${process.pid}/fd/${file}`
}
