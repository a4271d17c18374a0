import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { askNode, nodeItems, type RunningNodeFlags } from '../../../../../framework/command/running-node.ts'
import { CommandError, type CommandGroup, type Subcommand } from '../../../../../framework/command.ts'
import { backUpCall, forgetCall, listBackupsCall, planForgetCall, type Verdict, verifyCall } from '../model/rpc.ts'
import { checked, claimHelp, declareUnlock, follow, type UnlockFlags, unlock } from './calls.ts'
import { restore } from './restore.ts'
import { listingText, verdictText } from './text.ts'

const backup: Subcommand<RunningNodeFlags> = {
  name: 'backup',
  summary: 'back up volumes to all destinations now',
  description:
    'Pods that write to a volume are frozen briefly. The exit status is 1 if a backup fails or is inconsistent.',
  examples: {
    'skein volumes backup': 'Back up all volumes of the cluster that are not excluded.',
    'skein volumes backup shop/data': 'Back up one volume.',
  },
  declare(command) {
    command.argument('[pvc]', claimHelp)
  },
  async run(flags, [claim], context) {
    const outcomes = await follow(
      nodeItems(flags, backUpCall, { claim: checked(claim) }),
      'backed up to',
      'there is no volume to back up',
      context,
    )
    return outcomes.some(({ problem, backup }) => problem || backup?.consistency === 'inconsistent') ? 1 : 0
  },
}

const backups: Subcommand<UnlockFlags & { namespace?: string }> = {
  name: 'backups',
  summary: 'list the backups of volumes, and the progress of running transfers',
  description: 'The exit status is 1 if a node or destination could not be reached.',
  examples: {
    'skein volumes backups': 'Show the last backup of each PVC, and the deleted PVCs that still have backups.',
    'skein volumes backups shop/data': 'List all backups of one PVC.',
  },
  declare(command) {
    declareUnlock(command)
      .argument('[pvc]', claimHelp)
      .option('-n, --namespace <name>', 'list only the PVCs of this namespace')
  },
  async run(flags, [claim], context) {
    const prefix = flags.namespace === undefined ? '' : `${flags.namespace}/`
    if (claim?.startsWith(prefix) === false) throw new CommandError(`expected a PVC as ${prefix}NAME`)
    const listing = await askNode(await unlock(flags), listBackupsCall, { claim: checked(claim) })
    listing.volumes = listing.volumes.filter((one) => one.claim.startsWith(prefix))
    context.print(context.output === 'json' ? JSON.stringify(listing) : listingText(listing))
    return listing.problems.length === 0 ? 0 : 1
  },
}

/** A subcommand of `skein backup`. */
export const verifySubcommand: Subcommand<RunningNodeFlags> = {
  name: 'verify',
  summary: 'read all data of the volume backups, and report damage',
  description:
    "This downloads every backup, within the site's bandwidth limit. The exit status is 1 if a backup is damaged or was not checked.",
  examples: {
    'skein backup verify': 'Verify the backups of all volumes in all destinations.',
    'skein backup verify shop/data': 'Verify the backups of one PVC.',
  },
  declare(command) {
    command.argument('[pvc]', claimHelp)
  },
  async run(flags, [claim], context) {
    const verdicts: Verdict[] = []
    for await (const { verdict } of nodeItems(flags, verifyCall, { claim: checked(claim) })) {
      if (verdict) verdicts.push(verdict)
      if (verdict && context.output !== 'json') context.print(verdictText(verdict))
    }
    if (claim && verdicts.length === 0) throw new CommandError(`no destination has a backup of ${claim}`)
    if (context.output === 'json') context.print(JSON.stringify({ repositories: verdicts }))
    else if (verdicts.length === 0) context.print('no volume has a backup')
    return verdicts.some(({ damage, problem }) => damage ?? problem) ? 1 : 0
  },
}

function keepOf(flags: { keep: string }): number {
  if (!/^\d{1,4}$/.test(flags.keep)) throw new CommandError('--keep: expected a whole number, such as 3')
  return Number(flags.keep)
}

const forget: Subcommand<RunningNodeFlags & { keep: string }> = {
  name: 'forget',
  needsNode: true,
  summary: "permanently remove backups of a volume from a node's destinations",
  examples: {
    'skein volumes forget shop/data --keep 0': 'Remove all backups of this PVC and of earlier PVCs of its name.',
  },
  declare(command) {
    command.argument('<pvc>', claimHelp).requiredOption('--keep <number>', 'number of backups to keep')
  },
  async preview(flags, [claim = '']) {
    const surplus = await askNode(flags, planForgetCall, { claim: checked(claim), keep: keepOf(flags) })
    const { backups } = await askNode(flags, listBackupsCall, { claim })
    return surplus.map(({ id, destination }) => {
      const backup = backups.find((one) => one.id === id)
      const facts = backup ? `${backup.time.slice(0, 19)}Z, ${sizeText(backup.sizeBytes)}` : 'unreadable'
      return `permanently delete the backup ${id.slice(0, 8)} of ${claim} (${facts}) from ${destination}`
    })
  },
  async run(flags, [claim = ''], context) {
    const result = await askNode(flags, forgetCall, { claim: checked(claim), keep: keepOf(flags) })
    context.print(context.output === 'json' ? JSON.stringify(result) : `backups of ${claim} removed: ${result.removed}`)
    return 0
  },
}

const password: Subcommand<{ recoveryKeyFile: string; keyId?: string; snapshotsCredentials?: string }> = {
  name: 'backup-password',
  isLocal: true,
  summary: 'print the password with which plain restic reads the backups',
  examples: {
    'skein volumes backup-password /mnt/usb/skein --recovery-key-file /root/key':
      'Print the password. This needs no running node.',
  },
  configured: ['snapshots-credentials'],
  declare(command) {
    command
      .argument('<directory>', 'a local directory, sftp://USER@HOST/FOLDER or s3://BUCKET/PREFIX')
      .option('--key-id <id>', 'for a repository from after a key rotation, whose name ends with _ID')
      .requiredOption('--recovery-key-file <file>', "file with the cluster's recovery key")
      .option('--snapshots-credentials <file>', 'file with the credentials for the SFTP or S3 server')
  },
  async run(flags, [where = ''], context) {
    const { readPassword } = await import('./password.ts')
    const result = await readPassword(where, flags.recoveryKeyFile, flags.snapshotsCredentials, flags.keyId)
    context.print(context.output === 'json' ? JSON.stringify(result) : result.password)
    return 0
  },
}

/** Subcommands of `skein volume`. */
export const subcommands: CommandGroup['subcommands'] = [backup, backups, restore, forget, password]
