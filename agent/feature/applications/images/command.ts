import { viewpoint } from '../../../framework/command/long-command.ts'
import { askNode, declareDataDirectory } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandGroup, usageStatus } from '../../../framework/command.ts'
import { listImagesCall, removeImagesCall } from '../../../worker/rpc.ts'
import { importArchives } from './add.ts'
import {
  assertTargets,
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
      needsNode: true,
      summary: "import image archives into a node's container runtime",
      description: 'No registry is needed. Other nodes fetch the images from that node when their pods need them.',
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
  const { images } = await askNode(await viewpoint(flags, context), listImagesCall)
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
  assertTargets(flags)
  if (hasTargets(flags)) return removeOnNodes(flags, { names, untagged }, context)
  const { images } = await askNode(flags, removeImagesCall, { names, untagged })
  const lines = images.map(removalText)
  context.print(context.output === 'json' ? JSON.stringify({ images }) : lines.join('\n') || 'nothing to remove')
  return 0
}
