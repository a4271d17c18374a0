import { existsSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { sizeText } from '../../../../api/schema/size-text.ts'
import { recoveryKeysIn } from '../../../../mesh/identity/recovery-key.ts'
import { Damaged } from '../../../../mesh/log/codec/damaged.ts'
import { nodeName } from '../../../cluster/assignment/flags.ts'
import { recordMembership } from '../../../cluster/first-start.ts'
import { recordKeyFile } from '../../../cluster/recovery-key-files.ts'
import { outputFile } from '../../../framework/command/output-file.ts'
import {
  askNode,
  declareDataDirectory,
  nodeBytes,
  type RunningNodeFlags,
} from '../../../framework/command/running-node.ts'
import { readSecretText } from '../../../framework/command/secret-file.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandGroup, type Subcommand } from '../../../framework/command.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { decryptionKeyOf, type RestoreOptions, restoreSnapshot, writeSnapshot } from './archive/snapshot.ts'
import { parseAddress } from './destination/address.ts'
import type { Destination } from './destination/destination.ts'
import { withDestination } from './destination/open.ts'
import {
  checkSnapshotsCall,
  listSnapshotsCall,
  pruneSnapshotsCall,
  saveSnapshotCall,
  scheduleCall,
  takeSnapshotCall,
} from './rpc.ts'
import { snapshotsAmong } from './scheduled/name.ts'
import { fingerprintsIn, newestFor } from './scheduled/newest.ts'
import { settingsSubcommands } from './settings/command.ts'
import type { Listing } from './shared/snapshots.ts'
import { scheduleVolumes, volumeScheduleLines } from './volume/command/schedule.ts'
import { verifySubcommand } from './volume/command/subcommands.ts'

interface DestinationFlags extends RunningNodeFlags {
  snapshotsCredentials?: string
}

interface ScheduleFlags extends RunningNodeFlags {
  every?: string
  keep?: string
  prune?: boolean
  volumes?: boolean
  volumeRate?: string
}

interface RestoreFlags extends DestinationFlags {
  recoveryKeyFile?: string
  name?: string
  practice?: boolean
  takeOver?: boolean
}

const credentialsFlag = [
  '--snapshots-credentials <file>',
  'file with the credentials for the SFTP or S3 server',
] as const

const list: Subcommand<DestinationFlags> = {
  name: 'list',
  summary: 'list the cluster backups and where they are stored',
  description: 'The exit status is 1 if a node or destination could not be reached.',
  examples: {
    'skein backup list': "List the cluster's backups on all nodes and destinations.",
    'skein backup list s3://backups/shop --snapshots-credentials /etc/skein/backup':
      'List the backups in a bucket. This needs no running node.',
  },
  configured: ['snapshots-credentials'],
  declare(command) {
    command
      .argument('[directory]', 'list only this local directory, sftp://USER@HOST/FOLDER or s3://BUCKET/PREFIX')
      .option(...credentialsFlag)
  },
  async run(flags, [directory], context) {
    if (directory && flags.remote?.node)
      throw new CommandError(`${directory} would be read from this machine: leave out either it or --node`)
    return show(directory ? await listIn(directory, flags) : await askNode(flags, listSnapshotsCall), context)
  },
}

const take: Subcommand<RunningNodeFlags> = {
  name: 'take',
  summary: 'take a backup now, and store it like a scheduled backup',
  description:
    'The backup counts towards the number that is kept. The exit status is 1 if a destination failed. An unreachable node is only reported.',
  examples: { 'skein backup take': 'Take a backup and show where it was stored.' },
  async run(flags, _args, context) {
    const taken = await askNode(flags, takeSnapshotCall)
    const { snapshots, problems, silentNodes = 0 } = await askNode(flags, listSnapshotsCall)
    show({ snapshots: snapshots.filter(({ name }) => name === taken.name), problems }, context)
    return problems.length > silentNodes ? 1 : 0
  },
}

const schedule: Subcommand<ScheduleFlags> = {
  name: 'schedule',
  summary: 'show or change how often cluster backups are taken and how many are kept',
  description: 'The schedule applies to the whole cluster.',
  examples: {
    'skein backup schedule --every 6h --keep 28': 'Take a backup every six hours and keep those of one week.',
    'skein backup schedule --volumes --volume-rate 2M':
      'Also back up the data of volumes with each cluster backup, at up to 2 MB per second.',
    'skein backup schedule': 'Show the schedule.',
  },
  declare(command) {
    command
      .option('--every <duration>', 'interval between backups, or never (initially 1d)')
      .option('--keep <number>', 'number of backups to keep on each node and destination (initially 7)')
      .option('--prune', 'remove all backups that exceed --keep now, and list the rest')
      .option('--volumes', 'back up local-path and replicated volumes with each cluster backup')
      .option('--no-volumes', 'do not back up volumes, and do not warn about that')
      .option('--volume-rate <bytes>', "limit of each node's volume uploads per second, such as 500k, or none")
  },
  async preview(flags) {
    if (!flags.prune) return []
    const keep = flags.keep ?? (await askNode(flags, scheduleCall)).keep
    const { snapshots, problems } = await askNode(flags, listSnapshotsCall)
    const places = Map.groupBy(
      snapshots.flatMap(({ nodes, destinations }) => [...nodes, ...destinations]),
      String,
    )
    return [
      ...[...places].map(
        ([place, { length }]) => `prune the backups of ${place}: it has ${length}, and keeps up to ${keep}`,
      ),
      ...problems.map((problem) => `also prune what could not be listed: ${problem}`),
    ]
  },
  async run(flags, _args, context) {
    const { every, keep } = await askNode(flags, scheduleCall, { every: flags.every, keep: flags.keep })
    const volumes = await scheduleVolumes(flags)
    if (flags.prune) return show(await prune(flags), context)
    const when = every === 'never' ? 'automatic backups are off' : `a backup is taken every ${every}`
    const lines = [`${when}; the newest ${keep} are kept`, ...volumeScheduleLines(volumes)]
    if (flags.keep !== undefined) lines.push('if more are stored already, skein backup schedule --prune removes them')
    context.print(context.output === 'json' ? JSON.stringify({ every, keep: Number(keep), volumes }) : lines.join('\n'))
    return 0
  },
}

const check: Subcommand<RunningNodeFlags> = {
  name: 'check',
  summary: 'verify the newest backup with a trial restore',
  description: 'The restored data is compared with the running cluster. The cluster is not changed.',
  examples: { 'skein backup check': 'Run the weekly trial restore now.' },
  async run(flags, _args, context) {
    const checked = await askNode(flags, checkSnapshotsCall)
    const lines = checked.map(
      ({ name, from, restored, compared }) =>
        `${name} from ${from}: ${restored} keys restored; the ${compared} that have not changed since match the cluster`,
    )
    context.print(context.output === 'json' ? JSON.stringify(checked) : lines.join('\n'))
    return 0
  },
}

const save: Subcommand<RunningNodeFlags & { plain?: boolean }> = {
  name: 'save',
  summary: 'write a backup of the cluster to a file',
  description:
    'The file is encrypted like a scheduled backup, so a restore needs the recovery key. The contents of volumes are not included.',
  examples: { 'skein backup save /var/backups/skein.snapshot': 'Back up the cluster to this file.' },
  declare(command) {
    command
      .argument('<file>', 'file to write')
      .option('--plain', "do not encrypt the file, which includes the cluster's keys")
  },
  async run(flags, [path = ''], context) {
    const { plain = false } = flags
    const file = outputFile(path)
    const sizeBytes = await writeSnapshot(nodeBytes(flags, saveSnapshotCall, { plain }), file)
    const protection = plain
      ? "not encrypted, and it has the cluster's keys: keep the file secret"
      : 'encrypted with the recovery key'
    context.print(
      context.output === 'json'
        ? JSON.stringify({ file, sizeBytes, isSealed: !plain })
        : `${file}: ${sizeBytes} bytes; ${protection}`,
    )
    return 0
  },
}

const restore: Subcommand<RestoreFlags> = {
  isLocal: true,
  name: 'restore',
  summary: 'restore a cluster from a backup on a fresh server',
  description:
    "Run this before the first start of the node. The other nodes must then rejoin. If the cluster's settings have a backup destination, give --take-over or --practice.",
  examples: {
    'skein backup restore /root/skein.snapshot --recovery-key-file /root/skein-recovery-key': 'Restore from a file.',
    'skein backup restore s3://backups/shop --take-over --recovery-key-file /root/key --snapshots-credentials /root/s3':
      'Restore the newest backup in a bucket.',
  },
  configured: ['name', 'snapshots-credentials'],
  declare(command) {
    command
      .argument('<file>', 'a backup, or for the newest one a directory, sftp://USER@HOST/FOLDER or s3://BUCKET/PREFIX')
      .option('--recovery-key-file <file>', 'file with the recovery key that the cluster had when the backup was taken')
      .option('--name <name>', 'name of this node (default: the host name)')
      .option(
        '--take-over',
        'the restored cluster replaces the old one, and writes to the backup destinations in its settings',
      )
      .option(
        '--practice',
        'for a test: the restored cluster writes no backups or DNS records, sends no alerts, and claims no addresses',
      )
      .option(...credentialsFlag)
  },
  async run(flags, [source = ''], context) {
    await restoreCluster(source, flags, context)
    return 0
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, take, schedule, ...settingsSubcommands, check, verifySubcommand, save, restore],
}

/** Prints the listing. Returns the exit status: 1 if a node or destination is missing from it. */
function show(listing: Listing, context: CommandContext): number {
  const rows = listing.snapshots.map(({ name, taken, sizeBytes, nodes, destinations }) => [
    name,
    taken.replace('.000', ''),
    sizeText(sizeBytes),
    [...nodes, ...destinations].join(', '),
  ])
  const table = rows.length === 0 ? 'there is no backup' : tableText(['NAME', 'TAKEN', 'SIZE', 'WHERE'], rows)
  const text = [table, ...listing.problems.map((problem) => `! ${problem}`)].join('\n')
  context.print(context.output === 'json' ? JSON.stringify(listing) : text)
  return listing.problems.length === 0 ? 0 : 1
}

/** Removes the snapshots that exceed `keep`, and lists the rest. */
async function prune(flags: RunningNodeFlags): Promise<Listing> {
  const pruned = await askNode(flags, pruneSnapshotsCall)
  const { snapshots, problems } = await askNode(flags, listSnapshotsCall)
  return { snapshots, problems: [...pruned.problems, ...problems] }
}

/** Needs no node, and no key: it shows the snapshots of every cluster. */
async function listIn(where: string, flags: DestinationFlags): Promise<Listing> {
  const found = snapshotsAmong(await visitNamed(where, flags, (destination) => destination.list()))
  const snapshots = found.map(({ takenMs, ...file }) => ({
    ...file,
    taken: new Date(takenMs).toISOString(),
    nodes: [],
    destinations: [where],
  }))
  return { snapshots, problems: [] }
}

async function restoreCluster(source: string, flags: RestoreFlags, context: CommandContext): Promise<void> {
  if (flags.practice && flags.takeOver) throw new CommandError('give either --take-over or --practice')
  const key =
    flags.recoveryKeyFile === undefined ? undefined : await readSecretText(flags.recoveryKeyFile, '--recovery-key-file')
  const dataDirectory = resolve(flags.dataDir)
  const restored = await restoreFrom(source, flags, {
    dataDirectory,
    nodeName: nodeName(flags.name ?? hostname().toLowerCase()),
    recoveryKey: key,
    isPractice: flags.practice,
    takesOver: flags.takeOver,
    logger: context.log.child('restore'),
  })
  const { assignment, revision, generation, file } = restored
  const options = { dataDirectory, join: { replace: false } }
  await recordMembership({ options, directory: dataDirectoryAt(dataDirectory), assignment, log: context.log })
  // Standard input and pipes leave no copy of the key on this server.
  if (
    flags.recoveryKeyFile !== undefined &&
    !/^\/(dev|proc)\//.test(flags.recoveryKeyFile) &&
    recoveryKeysIn(key!).length > 0
  )
    await recordKeyFile(dataDirectoryAt(dataDirectory), flags.recoveryKeyFile)
  context.print(
    context.output === 'json'
      ? JSON.stringify({ dataDirectory, cluster: assignment.clusterName, revision, generation, file })
      : `cluster ${assignment.clusterName} as of revision ${revision} is in ${dataDirectory}: start it with skein install or skein start; then skein status shows the nodes that it awaits\nit was restored from ${file}`,
  )
  context.log.warn(
    'users and certificates that were revoked after this backup have access again, until a full peer that knows of it rejoins: when the node runs, check skein user list. Also repeat any later key rotation',
  )
}

/** Restores from a local or remote file, or from the newest snapshot in a folder or bucket. */
async function restoreFrom(source: string, flags: DestinationFlags, options: Omit<RestoreOptions, 'file'>) {
  const isRemote = source.includes('://')
  if (!isRemote && !existsSync(source)) throw new CommandError(`${resolve(source)}: there is no such file or folder`)
  if (!isRemote && !statSync(source).isDirectory()) {
    const file = resolve(source)
    return { ...(await restoreSnapshot({ ...options, file })), file }
  }
  const opener = decryptionKeyOf(options.recoveryKey)
  const end = isRemote && source.endsWith('.snapshot') ? source.lastIndexOf('/') : source.length
  return visitNamed(source.slice(0, end), flags, async (destination) => {
    const newest = async (): Promise<string> => {
      const files = await destination.list()
      const fingerprints = await fingerprintsIn(destination, files, opener)
      return newestFor(fingerprints, files, Date.now(), (text) => options.logger.warn(text))
    }
    const file = source.slice(end + 1) || (await newest())
    const restored = await restoreSnapshot({ ...options, file, read: () => destination.read(file) }).catch(
      (error: Error) => {
        if (!(error instanceof Damaged)) throw error
        throw new Error(
          `${file}: ${error.message}; skein backup list shows older backups, which you can restore by name`,
        )
      },
    )
    return { ...restored, file }
  })
}

function visitNamed<T>(
  where: string,
  flags: DestinationFlags,
  work: (destination: Destination) => Promise<T>,
): Promise<T> {
  const address = parseAddress(where.includes('://') ? where : resolve(where))
  return withDestination(address, flags.snapshotsCredentials, work).catch((error: Error) => {
    throw new CommandError(`${address.text}: ${error.message}`)
  })
}
