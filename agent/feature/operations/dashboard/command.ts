import { refusalOf } from '../../../framework/command/remote-call.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { openBrowser } from './open-browser.ts'
import { closeDashboardCall, type OpenedDashboard, openDashboardCall } from './rpc.ts'

interface Flags extends RunningNodeFlags {
  listen?: string
  user?: string
  group?: string[]
  close?: boolean
}

const open: Subcommand<Flags> = {
  name: 'open',
  summary: 'open the web dashboard, or serve it on a node and print a sign-in link',
  description:
    'After skein login, it opens the browser on this machine, signed in as you. On a node, or with --node, it prints a link that works once, within five minutes. The node then keeps serving the dashboard, also after a restart, until skein dashboard close.',
  examples: {
    'skein dashboard': 'Open the browser on a laptop. On a node, print a link that signs in as an administrator.',
    'skein dashboard --listen 0.0.0.0': 'Serve the dashboard to other machines, by HTTPS on port 6480.',
    'skein dashboard --user ann --group shop': 'Print a link with the permissions of this user and group.',
  },
  declare(command) {
    command
      .option('--listen <address>', 'address to serve on from now on, such as 0.0.0.0:6480 (initially 127.0.0.1:6480)')
      .option('--user <name>', 'user that the link signs in (default: the user of the kubeconfig, or admin on a node)')
      .option('--group <names...>', 'groups of that user (default: system:masters for admin, otherwise none)')
      .option('--close', 'the same as skein dashboard close')
  },
  async run(flags, _args, context) {
    if (flags.remote && flags.remote.node === undefined) return openHere(flags, context)
    if (flags.close) {
      if ((flags.listen ?? flags.user ?? flags.group) !== undefined) {
        throw new CommandError('--close cannot be used with --listen, --user or --group', usageStatus)
      }
      return closeDashboard(flags, context)
    }
    const caller = flags.user === undefined ? await callerOf(flags) : undefined
    const { listen, user = caller?.username ?? 'admin' } = flags
    const groups = flags.group ?? caller?.groups ?? (user === 'admin' ? ['system:masters'] : [])
    const opened = await askNode(flags, openDashboardCall, { listen, user, groups })
    context.print(
      context.output === 'json' ? JSON.stringify(opened, undefined, 2) : pageText(opened, user, flags.remote?.node),
    )
    return 0
  },
}

const close: Subcommand<RunningNodeFlags> = {
  name: 'close',
  needsNode: true,
  summary: 'stop serving the web dashboard on a node, and end its sessions',
  examples: { 'skein dashboard close': "Close the dashboard's port." },
  run: (flags, _args, context) => closeDashboard(flags, context),
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [open, close],
  defaultSubcommand: 'open',
}

async function openHere({ remote, listen, user, group, close }: Flags, context: CommandContext): Promise<number> {
  if ((listen ?? user ?? group ?? close) !== undefined)
    throw new CommandError('--listen, --user, --group and --close act on one node: name it with --node', usageStatus)
  const link = await remote!.dashboardLink?.()
  if (link === undefined)
    throw new CommandError(
      'this context is not a login: run skein login with a profile first, or get a link on one node with --node',
      usageStatus,
    )
  if (context.output === 'json')
    context.print(JSON.stringify({ links: [link] } satisfies OpenedDashboard, undefined, 2))
  else {
    const advice = openBrowser(link, process.env) ? 'If no browser opens, use this link' : 'Open this link in a browser'
    context.print(`${link}\n\n${advice} on this machine. It signs you in once, within five minutes.`)
  }
  return 0
}

/** The user of the kubeconfig, so that changes in the dashboard are audited under that name too. */
async function callerOf({ remote }: RunningNodeFlags): Promise<{ username: string; groups: string[] } | undefined> {
  if (!remote || remote.isSocket) return undefined
  const connection = await remote.connection()
  const response = await connection.fetch('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }),
  })
  if (!response.ok) throw await refusalOf(response, connection)
  const { username, groups = [] } = Object(await response.json()).status.userInfo
  return { username, groups: groups.filter((group: string) => group !== 'system:authenticated') }
}

async function closeDashboard(flags: RunningNodeFlags, context: CommandContext): Promise<number> {
  await askNode(flags, closeDashboardCall)
  context.print(
    context.output === 'json'
      ? JSON.stringify({ links: [] })
      : `${flags.remote?.node ?? 'this node'} no longer serves the dashboard`,
  )
  return 0
}

function pageText({ links, fingerprint }: OpenedDashboard, user: string, node?: string): string {
  const { hostname, port } = new URL(links[0]!)
  const advice = fingerprint
    ? `The certificate is signed by the cluster's CA, so the browser shows a warning. Compare its SHA-256:\n${fingerprint}`
    : `${node ? `This address is only reachable on ${node}. ` : ''}From another machine: connect with ssh -L ${port || 80}:${hostname}:${port || 80}, or run skein dashboard --listen 0.0.0.0`
  return [...links, '', `The link signs you in as ${user}. It works once, within five minutes.`, advice].join('\n')
}
