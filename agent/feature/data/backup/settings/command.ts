/** The subcommands of `skein backup` that show and change the cluster's destinations. */

import { resolve } from 'node:path'
import { stringify } from 'yaml'
import { printResult } from '../../../../framework/command/print-result.ts'
import {
  declareRecoveryKey,
  type RecoveryFlags,
  readRecoveryKey,
} from '../../../../framework/command/recovery-input.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { readSecretText } from '../../../../framework/command/secret-file.ts'
import { CommandError, type CommandGroup, type Subcommand } from '../../../../framework/command.ts'
import { backupConfigMap, settingsNamespace } from '../../../../framework/settings.ts'
import { readCredentials } from '../destination/credentials.ts'
import { addDestinationCall, removeDestinationCall, showSettingsCall } from './rpc.ts'

const settings: Subcommand<RunningNodeFlags> = {
  name: 'settings',
  summary: 'print the backup settings as a manifest for kubectl apply',
  description: 'The manifest has no credentials. Comments list the destinations that nodes have from --snapshots.',
  examples: { 'skein backup settings': 'Show the destinations, the schedule and the volume settings.' },
  async run(flags, _args, context) {
    const shown = await askNode(flags, showSettingsCall)
    const metadata = { name: backupConfigMap, namespace: settingsNamespace }
    const comments = shown.destinations
      .filter(({ isListed }) => !isListed)
      .map(({ name, nodes }) => `# ${name} is set with --snapshots on ${nodes.join(', ')}\n`)
    const manifest = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: shown.data }
    return printResult(context, shown, comments.join('') + stringify(manifest, { lineWidth: 0 }).trimEnd())
  },
}

const add: Subcommand<RunningNodeFlags & RecoveryFlags & { credentials: string; nodes?: string }> = {
  name: 'add-destination',
  summary: "add an S3 bucket or an SFTP server to the cluster's destinations",
  description:
    'The credentials are stored in a Secret. Repeat the command to replace them. The first destination needs the recovery key, to show that you have a copy outside the cluster. It also turns volume backups on. No node is restarted. For a directory, use skein install --snapshots.',
  examples: {
    'skein backup add-destination s3://backups/shop --credentials /root/s3': 'Copy all backups to this bucket.',
    'skein backup add-destination sftp://skein@nas/backups --credentials /root/nas --nodes office-1,office-2':
      'Use a server that only these nodes can reach.',
  },
  declare(command) {
    command
      .argument('<address>', 'sftp://USER@HOST/FOLDER or s3://BUCKET/PREFIX')
      .requiredOption('--credentials <file>', 'file with the credentials, as lines NAME=VALUE')
      .option('--nodes <names>', 'the only nodes that connect to it, separated by commas')
    declareRecoveryKey(command)
  },
  async run(flags, [address = ''], context) {
    const credentials = await credentialsIn(resolve(flags.credentials))
    const request = { address, credentials, nodes: flags.nodes?.split(',') }
    const { asksForKey } = await askNode(flags, showSettingsCall)
    const recoveryPublicKey = asksForKey ? (await readRecoveryKey(flags)).publicKey : undefined
    const added = await askNode(flags, addDestinationCall, { ...request, recoveryPublicKey })
    const { data, isPractice } = await askNode(flags, showSettingsCall)
    if (isPractice) return printResult(context, { address }, `this practice cluster only reads ${address}`)
    const lines = [`backups are copied to ${address} from now on`]
    if (added.enablesVolumes)
      lines.push(
        'volumes are backed up too, which briefly freezes the pods of local-path volumes; skein backup schedule --no-volumes turns that off',
      )
    else if (data.volumes === undefined)
      lines.push('to back up volumes outside protected namespaces too, run skein backup schedule --volumes')
    if (added.warning) lines.push(`! ${added.warning}`)
    return printResult(context, { address, ...added }, lines.join('\n'))
  },
}

async function credentialsIn(file: string): Promise<Record<string, string>> {
  try {
    const { SFTP_KEY_FILE: keyFile, ...credentials } = await readCredentials(file)
    if (keyFile) credentials.SFTP_KEY = await readSecretText(keyFile, 'SFTP_KEY_FILE')
    return credentials
  } catch (error) {
    throw new CommandError((error as Error).message)
  }
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove-destination',
  summary: 'stop using a destination of the cluster',
  description: 'The backups in it are not deleted. The Secret that add-destination has created for it is deleted.',
  examples: { 'skein backup remove-destination s3://backups/shop': 'Stop copying backups to this bucket.' },
  declare(command) {
    command.argument('<address>', 'the destination, as skein backup settings shows it')
  },
  async run(flags, [address = ''], context) {
    const { isLast } = await askNode(flags, removeDestinationCall, { address })
    const last = isLast ? '\n! this was the last destination: backups no longer leave the cluster' : ''
    return printResult(context, { address, isLast }, `${address} is no longer used; the backups in it remain${last}`)
  },
}

export const settingsSubcommands: CommandGroup['subcommands'] = [settings, add, remove]
