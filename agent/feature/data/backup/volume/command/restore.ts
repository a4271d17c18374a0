import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { pinned } from '../../../../../framework/command/long-command.ts'
import { askNode, nodeItems } from '../../../../../framework/command/running-node.ts'
import { isBareDate, parseTime, timeForms } from '../../../../../framework/command/time.ts'
import { CommandError, type Subcommand } from '../../../../../framework/command.ts'
import type { DeletedSummary } from '../../../volumes/index.ts'
import { isRepositoryPath } from '../model/backup.ts'
import { planReplaceCall, type RestoreRequest, restoreCall } from '../model/rpc.ts'
import { checked, claimHelp, declareUnlock, follow, type UnlockFlags, unlock } from './calls.ts'
import { restoreRemotely } from './remote-restore.ts'

type RestoreFlags = UnlockFlags &
  Partial<Record<'to' | 'asOf' | 'id' | 'class' | 'size' | 'rate' | 'node', string>> &
  Partial<Record<'lost' | 'replace' | 'partial' | 'allowRecreatedNamespace', boolean>>

export const restore: Subcommand<RestoreFlags> = {
  name: 'restore',
  summary: 'restore a volume from a backup',
  description:
    'The data goes to the site that the volume was in. Without --to or --replace, the volume must be lost: its node has left the cluster, or lacks the data.',
  examples: {
    'skein volumes restore shop/data --as-of 2030-01-31 --to data-january': 'Restore into a new PVC.',
    'skein volumes restore shop/data --as-of 2030-01-31 --replace': 'Put an earlier state into the existing PVC.',
    'skein volumes restore --lost': 'Restore all lost volumes under their existing PVCs.',
  },
  declare(command) {
    declareUnlock(command)
      .argument('[pvc]', claimHelp)
      .option('--to <name>', 'name of a new PVC in the same namespace')
      .option(
        '--as-of <time>',
        'use the newest backup up to this time, such as "yesterday 14:00" or 2h, or to the end of this date in UTC',
      )
      .option('--id <id>', 'use this backup, even if it is inconsistent')
      .option('--class <name>', 'StorageClass of the new PVC (default: that of the backup)')
      .option('--size <quantity>', 'size of the new PVC (default: that of the original)')
      .option('--rate <rate>', 'limit in bytes per second, such as 2M, or none (default: the rate of backups)')
      .option('--lost', 'restore all lost volumes')
      .option('--node <name>', "node that gets the data (default: a node of the volume's own site)")
      .option('--replace', 'restore into the existing PVC, and move its present data to the trash')
      .option('--partial', 'restore the intact files of a damaged backup, and list the others')
      .option('--allow-recreated-namespace', 'restore even if the backup is from an earlier namespace of this name')
  },
  async preview(flags, [claim]) {
    const request = requestOf(flags, claim)
    if (!request.replaces || !claim) return []
    // Those backups are unreadable until the node has their passwords, which a preview must not hand over.
    if (flags.recoveryKeyFile) return [`move the present data of ${claim} to the trash, and restore a backup`]
    const { node, id, time, sizeBytes, destination } = await askNode(flags, planReplaceCall, { ...request, claim })
    return [
      `move the present data of ${claim} on ${node} to the trash`,
      `restore the backup ${id.slice(0, 8)} (${time.slice(0, 19)}Z, ${sizeText(sizeBytes)}) from ${destination}`,
      ...newerData(await trashOf(flags, claim), time).map((text) => `not restore ${text}`),
    ]
  },
  async run(flags, [claim], context) {
    const { replace } = flags
    const request = requestOf(flags, claim)
    const target = await unlock(flags)
    // Afterwards, the trash also has the data that this command replaces.
    const trash = replace && context.output === 'text' ? await trashOf(flags, claim!) : []
    const updates = flags.remote
      ? restoreRemotely(await pinned(target), request, context)
      : nodeItems(flags, restoreCall, request)
    const outcomes = await follow(updates, 'restored from', 'no volume is lost', context)
    for (const { backup } of outcomes)
      for (const text of backup ? newerData(trash, backup.time) : []) context.print(`the PVC lacks ${text}`)
    return outcomes.some(({ problem }) => problem) ? 1 : 0
  },
}

async function trashOf(flags: RestoreFlags, claim: string): Promise<DeletedSummary[]> {
  const { volumeOverviewCall } = await import('../../../volumes/index.ts')
  // A hint must not prevent a restore.
  const overview = await askNode(flags, volumeOverviewCall).catch(() => undefined)
  return overview?.deleted.filter(({ namespace, pvc }) => `${namespace}/${pvc}` === claim) ?? []
}

function newerData(trash: DeletedSummary[], backupTime: string): string[] {
  return trash
    .filter(({ deletedAt = '' }) => Date.parse(deletedAt) > Date.parse(backupTime))
    .map(
      ({ name, namespace, deletedAt }) =>
        `the data in the trash that was deleted at ${deletedAt!.slice(0, 19)}Z, and may be newer than this backup: get it with skein volumes undelete ${name} --pvc ${namespace}/NEW-PVC`,
    )
}

function requestOf(flags: RestoreFlags, claim: string | undefined): RestoreRequest {
  const { to, id, asOf, lost, class: storageClass, size, rate, node, replace, partial } = flags
  if (replace && (lost || to !== undefined)) throw new CommandError('--replace cannot be used with --to or --lost')
  if (to === undefined && (storageClass ?? size) !== undefined) throw new CommandError('--class and --size need --to')
  if (lost ? (claim ?? to ?? id) !== undefined : claim === undefined) {
    throw new CommandError('give either a PVC, or --lost without --to and --id')
  }
  if (id !== undefined && asOf !== undefined) throw new CommandError('give only one of --id and --as-of')
  if (id !== undefined && !/^[0-9a-f]{8,64}$/.test(id))
    throw new CommandError('--id: expected an ID from skein volumes backups')
  if (to !== undefined && !isRepositoryPath(to, 1))
    throw new CommandError('--to: expected the name of a new PVC, without a namespace')
  return {
    claim: checked(claim),
    to,
    id,
    storageClass,
    size,
    rate,
    node,
    replaces: replace,
    isPartial: partial,
    allowsRecreatedNamespace: flags.allowRecreatedNamespace,
    asOfMs: asOf === undefined ? undefined : parseAsOf(asOf),
  }
}

/** The last millisecond of a date or a second, so that a time copied from the list selects that backup. */
export function parseAsOf(text: string): number {
  const timeMs = parseTime(isBareDate(text) ? `${text}T23:59:59Z` : text, new Date())
  if (timeMs === undefined) throw new CommandError(`--as-of: expected a date such as 2030-01-31, ${timeForms}`)
  return text.includes('.') ? timeMs : Math.floor(timeMs / 1000) * 1000 + 999
}
