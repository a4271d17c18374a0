import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { closeDashboardCall, type OpenedDashboard, openDashboardCall } from './rpc.ts'

interface Flags extends RunningNodeFlags {
  listen?: string
  user?: string
  group?: string[]
  close?: boolean
}

const open: Subcommand<Flags> = {
  name: 'open',
  summary: 'serve the web dashboard on this node, and print a sign-in link',
  description:
    'The link works once, within five minutes. The node keeps serving the dashboard, also after a restart, until skein dashboard close.',
  examples: {
    'skein dashboard': 'Print a link that signs in as an administrator.',
    'skein dashboard --listen 0.0.0.0': 'Serve the dashboard to other machines, by HTTPS on port 6480.',
    'skein dashboard --user ann --group shop': 'Print a link with the permissions of this user and group.',
  },
  declare(command) {
    command
      .option('--listen <address>', 'address to serve on from now on, such as 0.0.0.0:6480 (initially 127.0.0.1:6480)')
      .option('--user <name>', 'user that the link signs in (default: admin)')
      .option('--group <names...>', 'groups of that user (default: system:masters for admin, otherwise none)')
      .option('--close', 'the same as skein dashboard close')
  },
  async run(flags, _args, context) {
    if (flags.close) {
      if ((flags.listen ?? flags.user ?? flags.group) !== undefined) {
        throw new CommandError('--close cannot be used with --listen, --user or --group', usageStatus)
      }
      return closeDashboard(flags, context)
    }
    const { listen, user = 'admin' } = flags
    const groups = flags.group ?? (user === 'admin' ? ['system:masters'] : [])
    const opened = await askNode(flags, openDashboardCall, { listen, user, groups })
    context.print(context.output === 'json' ? JSON.stringify(opened, undefined, 2) : pageText(opened, user))
    return 0
  },
}

const close: Subcommand<RunningNodeFlags> = {
  name: 'close',
  summary: 'stop serving the web dashboard on this node, and end its sessions',
  examples: { 'skein dashboard close': "Close the dashboard's port." },
  run: (flags, _args, context) => closeDashboard(flags, context),
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [open, close],
  defaultSubcommand: 'open',
}

async function closeDashboard(flags: RunningNodeFlags, context: CommandContext): Promise<number> {
  await askNode(flags, closeDashboardCall)
  context.print(context.output === 'json' ? JSON.stringify({ links: [] }) : 'this node no longer serves the dashboard')
  return 0
}

function pageText({ links, fingerprint }: OpenedDashboard, user: string): string {
  const { hostname, port } = new URL(links[0]!)
  const advice = fingerprint
    ? `The certificate is signed by the cluster's CA, so the browser shows a warning. Compare its SHA-256:\n${fingerprint}`
    : `From another machine: connect with ssh -L ${port || 80}:${hostname}:${port || 80}, or run skein dashboard --listen 0.0.0.0`
  return [...links, '', `The link signs you in as ${user}. It works once, within five minutes.`, advice].join('\n')
}
