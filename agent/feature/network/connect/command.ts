import { open } from 'node:fs/promises'
import { basename } from 'node:path'
import { removeDurably } from '../../../../mesh/identity/private-file.ts'
import { sudoOwner } from '../../../framework/command/output-file.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { type Cidr, parseCidr } from '../../../network/address/address.ts'
import { daysOf, revokeCall, shortId } from '../../access/users/index.ts'
import { type AddedProfile, addCall, listCall, removeCall } from './protocol/rpc.ts'
import type { ConnectReport } from './shared/report.ts'

export const dateOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10)

const up: Subcommand<{ context?: string; exclude?: string; dns: boolean; dashboardPort?: string; cacheDir?: string }> =
  {
    name: 'up',
    summary: 'connect this machine to a cluster, until Ctrl-C',
    description:
      'It serves the API and the dashboard on loopback, and reconnects automatically. As root on Linux it also reaches Services; its routes and DNS rules disappear when it exits or is killed.',
    examples: {
      'skein connect up alice.kubeconfig': 'Reach the API and the dashboard.',
      'sudo skein connect up alice.kubeconfig': "Reach the API, the dashboard and alice's Services.",
    },
    isServer: true,
    declare(command) {
      command
        .argument('<file>', 'a profile from skein user add')
        .option('--context <name>', 'the context of the profile, if the file has several')
        .option('--exclude <ranges>', "address ranges that stay in this machine's own networks, separated by commas")
        .option('--no-dns', "do not resolve the cluster's names")
        .option('--dashboard-port <port>', 'local port of the dashboard (default: 6480, or a free port)')
        .option(
          '--cache-dir <directory>',
          "where the list of the cluster's nodes is kept (default: the user's cache, or /var/cache/skein-connect for root)",
        )
    },
    async run(flags, [file = ''], context) {
      const port = flags.dashboardPort === undefined ? undefined : Number(flags.dashboardPort)
      if (port !== undefined && !(Number.isInteger(port) && port >= 1 && port <= 65_535))
        throw new CommandError('--dashboard-port must be a number from 1 to 65535', usageStatus)
      const excluded = flags.exclude?.split(',').map(excludedRange) ?? []
      const { runClient } = await import('./client/run.ts')
      const options = { file, excluded, hasDns: flags.dns, dashboardPort: port, cacheDirectory: flags.cacheDir }
      await runClient({ ...options, context: flags.context }, context)
      return 0
    },
  }

const add: Subcommand<RunningNodeFlags & { out: string; group?: string[]; days: string }> = {
  name: 'add',
  summary: "create a profile for a user's machine",
  description:
    'A profile is a kubeconfig that also says how to find the cluster. It reaches the Services on which the user may create services/proxy, as with the roles edit and admin.',
  examples: { 'skein connect add alice --out alice.kubeconfig': 'Create a profile for the laptop of alice.' },
  declare(command) {
    declareDataDirectory(command)
    command
      .argument('<user>', 'name of the user')
      .requiredOption('--out <file>', 'the file to create')
      .option('--group <names...>', 'groups of the user (default: none)')
      .option('--days <number>', 'how long the profile is valid', '365')
  },
  async run(flags, [user = ''], context) {
    const { out, group: groups = [] } = flags
    const days = daysOf(flags.days)
    const { id, expiresMs } = await saveProfile(flags, context, out, () =>
      askNode(flags, addCall, { user, groups, days }),
    )
    const lines = [
      `Created the profile ${shortId(id)} for ${user}, valid until ${dateOf(expiresMs)}.`,
      `${out} holds private keys. Copy it to the user's machine, and run there:`,
      `  skein login ${basename(out)}`,
    ]
    return printResult(context, { id, user, expiresMs, file: out }, lines.join('\n'))
  },
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the profiles, and where they are connected',
  examples: { 'skein connect list': 'Show who is connected.' },
  declare: declareDataDirectory,
  async run(flags, _args, context) {
    const report = await askNode(flags, listCall)
    return printResult(context, report, reportText(report))
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  summary: "revoke a profile's certificate, end its sessions and delete it",
  examples: { 'skein connect remove 3f9c1a7be204': 'Lock out a lost laptop.' },
  declare(command) {
    declareDataDirectory(command)
    command.argument('<id>', 'the ID in skein connect list')
  },
  async preview(flags, [given]) {
    const { profiles } = await askNode(flags, listCall)
    return profiles
      .filter(({ id }) => id === given || shortId(id) === given)
      .map(({ id, user, state }) => `revoke and delete the profile ${shortId(id)} of ${user} (${state})`)
  },
  async run(flags, [given = ''], context) {
    const profile = (await askNode(flags, listCall)).profiles.find(({ id }) => id === given || shortId(id) === given)
    if (!profile) throw new CommandError(`no profile has the ID ${given}: skein connect list shows the IDs`)
    const { id, user, state } = profile
    const unconfirmedNodes = state === 'expired' ? [] : (await askNode(flags, revokeCall, { id })).unconfirmedNodes
    if (unconfirmedNodes.length > 0)
      context.log.warn(`the certificate is revoked, but these nodes do not know yet: ${unconfirmedNodes.join(', ')}`)
    await askNode(flags, removeCall, { id })
    return printResult(context, { id, user, unconfirmedNodes }, `Removed the profile ${shortId(id)} of ${user}.`)
  },
}

export const command: CommandGroup = {
  description: "Run up on the user's machine, and the other subcommands on a node.",
  subcommands: [up, add, list, remove],
  pathSubcommand: 'up',
}

export async function saveProfile(
  flags: RunningNodeFlags,
  context: CommandContext,
  out: string,
  issue: () => Promise<AddedProfile>,
): Promise<{ id: string; expiresMs: number }> {
  // Checks the path first. The empty file does not stay, because after Ctrl-C it would block the next attempt.
  await createFile(out, '')
  await removeDurably(out)
  const { id, expiresMs, text, notes } = await issue()
  await createFile(out, text).catch(async (error) => {
    await askNode(flags, removeCall, { id }).catch(() =>
      context.log.warn(`an unusable profile remains: run skein connect remove ${shortId(id)}`),
    )
    throw error
  })
  for (const note of notes) context.log.warn(note)
  return { id, expiresMs }
}

/** Never replaces a file, and leaves no partial file. */
async function createFile(path: string, text: string): Promise<void> {
  try {
    await using file = await open(path, 'wx', 0o600)
    const owner = sudoOwner(path)
    if (owner) await file.chown(owner.uid, owner.gid)
    await file.writeFile(text).catch(async (error) => {
      await removeDurably(path)
      throw error
    })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw new CommandError(`--out ${path}: ${code === 'EEXIST' ? 'the file exists, choose another name' : message}`)
  }
}

function excludedRange(text: string): Cidr {
  try {
    return parseCidr(text.trim())
  } catch {
    throw new CommandError(`--exclude ${text}: expected a range such as 10.42.0.0/24`, usageStatus)
  }
}

function reportText({ profiles, sessions, unreachableNodes }: ConnectReport): string {
  if (profiles.length === 0) return 'There are no profiles. Create one with skein connect add.'
  const rows = profiles.flatMap(({ id, user, state, expiresMs }) => {
    const own = sessions
      .filter((one) => one.id === id)
      .map((one) => [one.node, one.address ?? 'a relay', `${one.connections}`])
    return (own.length > 0 ? own : [['-', '-', '-']]).map((cells) => [
      shortId(id),
      user,
      state,
      dateOf(expiresMs),
      ...cells,
    ])
  })
  const table = tableText(['ID', 'USER', 'STATE', 'EXPIRES', 'NODE', 'FROM', 'CONNECTIONS'], rows)
  return unreachableNodes.length === 0 ? table : `${table}\n\nNo response from: ${unreachableNodes.join(', ')}`
}
