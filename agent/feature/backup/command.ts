import { existsSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { Damaged } from '../../../mesh/log/codec/damaged.ts'
import { nodeName } from '../../cluster/assignment/flags.ts'
import { recordEntry } from '../../cluster/first-start.ts'
import { streamAdmin } from '../../framework/admin-socket/client.ts'
import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { decryptionKeyOf, type RestoreOptions, restoreSnapshot, writeSnapshot } from './archive/snapshot.ts'
import { parseAddress } from './destination/address.ts'
import type { Destination } from './destination/destination.ts'
import { withDestination } from './destination/open.ts'
import { saveSnapshotCall } from './rpc.ts'
import { snapshotsAmong } from './scheduled/name.ts'
import { newestFor } from './scheduled/newest.ts'
import type { Listing } from './scheduled/report.ts'
import type { CheckResult } from './scheduled/repository.ts'

interface SnapshotFlags {
  dataDir: string
  plain?: boolean
  recoveryKeyFile?: string
  name?: string
  snapshotsCredentials?: string
  every?: string
  keep?: string
  prune?: boolean
}

export const command: CommandModule<SnapshotFlags> = {
  configured: ['name', 'snapshots-credentials'],
  declare(command) {
    command
      .addArgument(choice('action', ['save', 'restore', 'list', 'take', 'check', 'schedule']))
      .argument(
        '[file]',
        'save, restore: the snapshot; restore, list: a folder, sftp://USER@HOST/FOLDER or s3://BUCKET/PREFIX',
      )
    declareDataDirectory(command)
    command
      .option('--plain', "save: leave the cluster's keys unsealed")
      .option('--recovery-key-file <file>', 'restore: the recovery key that was written when the cluster was made')
      .option('--name <name>', "restore: this node's name (default: the host's)")
      .option('--snapshots-credentials <file>', 'restore, list: what the SFTP or S3 server asks for')
      .option('--every <duration>', 'schedule: between two snapshots, or never (at first: 1d)')
      .option('--keep <number>', 'schedule: how many stay in each place (at first: 7)')
      .option('--prune', 'schedule: remove all snapshots that exceed --keep now, and list the rest')
  },
  /** Exit status of `list`, `take` and `--prune`: 1 when a node or destination is missing from the answer. */
  async run(flags, [action, file], context) {
    const needsFile = action === 'save' || action === 'restore'
    if (needsFile && !file) throw new CommandError(`name the snapshot: skein snapshot ${action} FILE`, usageStatus)
    if (!needsFile && action !== 'list' && file !== undefined)
      throw new CommandError(`skein snapshot ${action} takes no file`, usageStatus)
    if (action !== 'schedule' && (flags.every ?? flags.keep ?? flags.prune) !== undefined) {
      throw new CommandError('--every, --keep and --prune go with skein snapshot schedule', usageStatus)
    }
    if (action === 'list')
      return show(file ? await listIn(file, flags) : await askNode(flags, 'snapshot-list'), context)
    if (action === 'take') return show(await take(flags), context)
    if (flags.prune) return show(await prune(flags), context)
    if (action === 'save') await save(resolve(file!), flags, context)
    if (action === 'restore') await restore(file!, flags, context)
    if (action === 'check') await check(flags, context)
    if (action === 'schedule') await schedule(flags, context)
    return 0
  },
}

function show(listing: Listing, context: CommandContext): number {
  const rows = listing.snapshots.map(({ name, taken, sizeBytes, nodes, destinations }) => [
    name,
    taken.replace('.000', ''),
    `${(sizeBytes / 1e6).toFixed(2)} MB`,
    [...nodes, ...destinations].join(', '),
  ])
  const table = rows.length === 0 ? 'there is no snapshot' : tableText(['NAME', 'TAKEN', 'SIZE', 'WHERE'], rows)
  const text = [table, ...listing.problems.map((problem) => `! ${problem}`)].join('\n')
  context.print(context.output === 'json' ? JSON.stringify(listing) : text)
  return listing.problems.length === 0 ? 0 : 1
}

async function take(flags: SnapshotFlags): Promise<Listing> {
  const taken = await askNode<{ name: string }>(flags, 'snapshot-take')
  const { snapshots, problems } = await askNode<Listing>(flags, 'snapshot-list')
  return { snapshots: snapshots.filter(({ name }) => name === taken.name), problems }
}

/** Changes the schedule first, if asked to. Lists what is left. */
async function prune(flags: SnapshotFlags): Promise<Listing> {
  await askNode(flags, 'snapshot-schedule', { every: flags.every, keep: flags.keep })
  const pruned = await askNode<{ problems: string[] }>(flags, 'snapshot-prune')
  const { snapshots, problems } = await askNode<Listing>(flags, 'snapshot-list')
  return { snapshots, problems: [...pruned.problems, ...problems] }
}

/** Needs no node, and no key: it shows the snapshots of every cluster. */
async function listIn(where: string, flags: SnapshotFlags): Promise<Listing> {
  const found = snapshotsAmong(await visitNamed(where, flags, (destination) => destination.list()))
  const snapshots = found.map(({ takenMs, ...file }) => ({
    ...file,
    taken: new Date(takenMs).toISOString(),
    nodes: [],
    destinations: [where],
  }))
  return { snapshots, problems: [] }
}

async function check(flags: SnapshotFlags, context: CommandContext): Promise<void> {
  const checked = await askNode<CheckResult[]>(flags, 'snapshot-check')
  const lines = checked.map(
    ({ name, from, restored, compared }) =>
      `${name} from ${from}: ${restored} keys restored; the ${compared} that are unchanged since are as in the cluster`,
  )
  context.print(context.output === 'json' ? JSON.stringify(checked) : lines.join('\n'))
}

async function schedule(flags: SnapshotFlags, context: CommandContext): Promise<void> {
  const { every, keep } = await askNode<{ every: string; keep: string }>(flags, 'snapshot-schedule', {
    every: flags.every,
    keep: flags.keep,
  })
  const when = every === 'never' ? 'no snapshot is taken by itself' : `a snapshot is taken every ${every}`
  const lines = [`${when}; the newest ${keep} are kept`]
  if (flags.keep !== undefined) lines.push('if more are stored already, skein snapshot schedule --prune removes them')
  context.print(context.output === 'json' ? JSON.stringify({ every, keep: Number(keep) }) : lines.join('\n'))
}

async function save(file: string, { dataDir, plain = false }: SnapshotFlags, context: CommandContext): Promise<void> {
  const { adminSocket } = dataDirectoryAt(resolve(dataDir))
  const sizeBytes = await writeSnapshot(streamAdmin(adminSocket, saveSnapshotCall, { plain }), file)
  const isSealed = !plain
  context.print(
    context.output === 'json'
      ? JSON.stringify({ file, sizeBytes, isSealed })
      : `${file}: ${sizeBytes} bytes, the cluster's keys ${isSealed ? 'sealed by the recovery key' : 'open: keep it like a key'}; objects, Secrets among them, are not sealed`,
  )
}

async function restore(source: string, flags: SnapshotFlags, context: CommandContext): Promise<void> {
  const key = flags.recoveryKeyFile === undefined ? undefined : await readFile(resolve(flags.recoveryKeyFile), 'utf8')
  const dataDirectory = resolve(flags.dataDir)
  const restored = await restoreFrom(source, flags, {
    dataDirectory,
    nodeName: nodeName(flags.name ?? hostname().toLowerCase()),
    recoveryKey: key,
    logger: context.log.child('restore'),
  })
  const { place, revision, generation, file } = restored
  const options = { dataDirectory, join: { replace: false } }
  await recordEntry({ options, directory: dataDirectoryAt(dataDirectory), place, log: context.log })
  context.print(
    context.output === 'json'
      ? JSON.stringify({ dataDirectory, cluster: place.clusterName, revision, generation, file })
      : `cluster ${place.clusterName} as of revision ${revision} is in ${dataDirectory}: start it by skein start; the nodes of before have to join again\nit was restored from ${file}`,
  )
}

/** From a file here or on a server, or from the newest in a folder or bucket. */
async function restoreFrom(source: string, flags: SnapshotFlags, options: Omit<RestoreOptions, 'file'>) {
  const isRemote = source.includes('://')
  if (!isRemote && !existsSync(source)) throw new CommandError(`${resolve(source)}: there is no such file or folder`)
  if (!isRemote && !statSync(source).isDirectory()) {
    const file = resolve(source)
    return { ...(await restoreSnapshot({ ...options, file })), file }
  }
  const opener = decryptionKeyOf(options.recoveryKey)
  const end = isRemote && source.endsWith('.snapshot') ? source.lastIndexOf('/') : source.length
  return visitNamed(source.slice(0, end), flags, async (destination) => {
    const file = source.slice(end + 1) || newestFor(opener, await destination.list(), Date.now())
    const restored = await restoreSnapshot({ ...options, file, read: () => destination.read(file) }).catch(
      (error: Error) => {
        if (!(error instanceof Damaged)) throw error
        throw new Error(
          `${file}: ${error.message}; skein snapshot list shows older ones, to be restored by their names`,
        )
      },
    )
    return { ...restored, file }
  })
}

function visitNamed<T>(
  where: string,
  flags: SnapshotFlags,
  work: (destination: Destination) => Promise<T>,
): Promise<T> {
  const address = parseAddress(where.includes('://') ? where : resolve(where))
  return withDestination(address, flags.snapshotsCredentials, work).catch((error: Error) => {
    throw new CommandError(`${address.text}: ${error.message}`)
  })
}
