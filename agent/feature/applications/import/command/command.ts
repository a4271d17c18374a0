import { resolve } from 'node:path'
import type { Command } from 'commander'
import { declareDataDirectory } from '../../../../framework/command/running-node.ts'
import { declareConfirmation } from '../../../../framework/command/standard-flags.ts'
import type { CommandGroup, Subcommand } from '../../../../framework/command.ts'
import type { ImportFlags } from './actions.ts'

function action(name: keyof typeof import('./actions.ts')): Subcommand<ImportFlags>['run'] {
  return async (flags, [directory = '.'], context) =>
    (await import('./actions.ts'))[name](flags, resolve(directory), context)
}

const withDirectory = (command: Command) => command.argument('<directory>', 'the directory of the saved cluster')

const withSocket = (command: Command) =>
  withDirectory(command).option(
    '--runtime-socket <path>',
    "the source's containerd socket (default: that of k3s, or of the host)",
  )

const withSkip = (command: Command) =>
  withDirectory(command).option(
    '--skip <objects...>',
    'leave out objects and their dependents, such as namespace/test or job/shop/load',
  )

const withChoices = (command: Command) =>
  withSkip(command)
    .option(
      '--node <pairs...>',
      'OLD=NEW: the Skein node that replaces a source node (default: the node with the same name)',
    )
    .option('--volume-dir <directory>', "copy this node's volumes to a directory on another disk")
    .option('--keep-copies', 'use earlier copies of volumes even if they differ from the source')

export const command: CommandGroup = {
  isLocal: true,
  description:
    'Run "save" while the source cluster runs. Then stop its pods, start Skein and run "apply". The source is never changed.',
  declare: declareDataDirectory,
  subcommands: [
    {
      name: 'save',
      summary: "save a running cluster's objects and this server's images, and print the plan",
      description: 'Skein does not have to be installed. The directory will contain all Secrets, unencrypted.',
      examples: { 'skein import save /root/move': 'Save the k3s or kubeadm cluster that runs on this server.' },
      declare: (command) =>
        withSocket(command)
          .option(
            '--kubeconfig <file>',
            "an administrator's kubeconfig for the source (default: that of k3s or kubeadm)",
          )
          .option('--context <name>', 'the context in that kubeconfig')
          .option('--no-images', 'save no images, so that Skein pulls them'),
      run: action('save'),
    },
    {
      name: 'save-images',
      summary: 'add the images of another source server to a saved cluster',
      examples: { 'skein import save-images /root/move': "Save this server's images while its containerd runs." },
      declare: withSocket,
      run: action('saveOwnImages'),
    },
    {
      name: 'save-volumes',
      summary: "add this server's volume data to a saved cluster, for a move to another server",
      examples: {
        'skein import save-volumes /root/move': 'Copy the local-path volumes after their pods have stopped.',
      },
      declare: withSkip,
      run: action('saveOwnVolumes'),
    },
    {
      name: 'plan',
      summary: 'show what would be imported, and what will not work',
      examples: { 'skein import plan /root/move': 'Print the plan and change nothing.' },
      declare: withChoices,
      run: action('plan'),
    },
    {
      name: 'apply',
      summary: 'print the plan, and import a saved cluster',
      description:
        'Run it on each node that gets volumes. Workloads are created when all volumes have their data. You can interrupt and repeat it. The exit status is 1 while the import is unfinished.',
      examples: {
        'skein import apply /root/move': 'Import after a confirmation.',
        'skein import apply /root/move --node old-1=s1 --skip namespace/test --yes':
          'Import to a node with another name, without one namespace.',
      },
      declare: (command) => declareConfirmation(withChoices(command)),
      run: action('apply'),
    },
    {
      name: 'status',
      summary: 'show the progress of imports',
      examples: { 'skein import status': 'Show what an unfinished import waits for.' },
      run: action('status'),
    },
    {
      name: 'abandon',
      summary: 'clear the warning about unfinished imports, and keep what they have imported',
      examples: { 'skein import abandon': 'Give up. A later skein import apply can still continue.' },
      run: action('abandon'),
    },
  ],
}
