import type { CommandEntry, CommandGroup } from '../framework/command.ts'
import { nodeFeatures } from '../node/features.ts'

/** The commands that belong to no feature. */
const nodeCommands: readonly CommandEntry[] = [
  {
    name: 'check',
    summary: 'check that this machine meets the requirements and this executable is intact',
    load: () => import('./commands/check.ts'),
  },
  {
    name: 'completion',
    summary: 'print a shell completion script for bash, zsh or fish',
    load: () => import('./commands/completion.ts'),
  },
  {
    name: 'crictl',
    summary: "inspect this node's containers, even while the agent is down",
    load: () => import('./crictl/command.ts'),
  },
  {
    name: 'helm',
    summary: 'run the bundled Helm, configured for this node',
    forwardsArguments: true,
    load: async () => ({ command: (await import('./clients/command.ts')).clientCommand('helm') }),
  },
  {
    name: 'install',
    summary: 'install and start this node as a systemd service',
    load: () => import('./commands/install.ts'),
  },
  {
    name: 'kubeconfig',
    summary: 'print a kubeconfig with a new client certificate',
    load: () => import('./commands/kubeconfig.ts'),
  },
  {
    name: 'kubectl',
    summary: 'run the bundled kubectl, configured for this node',
    forwardsArguments: true,
    load: async () => ({ command: (await import('./clients/command.ts')).clientCommand('kubectl') }),
  },
  {
    name: 'login',
    summary: 'set up kubectl, skein and the dashboard on this machine from a profile',
    load: () => import('./login/command.ts'),
  },
  {
    name: 'logout',
    summary: "remove a login's keys and contexts from this machine",
    load: async () => ({ command: (await import('./login/command.ts')).logout }),
  },
  {
    name: 'network',
    summary: "show the paths to other nodes and daily traffic, or test a site's network",
    load: () => import('./commands/network.ts'),
  },
  {
    name: 'node',
    summary: 'list and remove nodes, and set the number of voters',
    load: () => import('./commands/node.ts'),
  },
  {
    name: 'pack',
    summary: 'create a copy of this executable that joins this cluster when it starts',
    load: () => import('./commands/pack.ts'),
  },
  {
    name: 'rendezvous',
    summary: 'run a rendezvous server, where nodes behind NAT find each other',
    load: () => import('./commands/rendezvous.ts'),
  },
  {
    name: 'recover',
    summary: 'recover the cluster from this node after a permanent loss of quorum',
    load: () => import('./commands/recover.ts'),
  },
  {
    name: 'start',
    summary: 'run this node in the foreground',
    load: () => import('./commands/start.ts'),
  },
  {
    name: 'status',
    summary: 'show the state and health of the node on this machine',
    load: () => import('./commands/status.ts'),
  },
  {
    name: 'time',
    summary: 'show or correct cluster time',
    load: () => import('./commands/time.ts'),
  },
  {
    name: 'token',
    summary: 'create, list and revoke join tokens',
    load: () => import('./commands/token.ts'),
  },
  {
    name: 'uninstall',
    summary: "remove this node's service, containers, mounts and network setup",
    load: () => import('./commands/uninstall.ts'),
  },
  {
    name: 'version',
    summary: 'show the version of Skein',
    load: () => import('./commands/version.ts'),
  },
]

function withAddedSubcommands(entry: CommandEntry): CommandEntry {
  const loaders = nodeFeatures.features.flatMap(({ subcommands }) => subcommands?.[entry.name] ?? [])
  const load = async () => {
    const group = (await entry.load()).command as CommandGroup
    const parts = [group, ...(await Promise.all(loaders.map((load) => load())))]
    return { command: { ...group, subcommands: parts.flatMap(({ subcommands }) => subcommands) } }
  }
  return loaders.length === 0 ? entry : { ...entry, load }
}

/** Every command, in alphabetical order. help.ts groups them by task. */
export const commandTable: readonly CommandEntry[] = [
  ...nodeCommands,
  ...nodeFeatures.features.flatMap(({ commands = [] }) => commands),
]
  .map(withAddedSubcommands)
  .sort((a, b) => (a.name < b.name ? -1 : 1))
