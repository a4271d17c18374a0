/** Groups the commands by task, for `skein help` and `skein help --all`. */
import type { Command } from 'commander'
import { addCommand } from '../framework/command/command-tree.ts'
import type { CommandName } from '../framework/command.ts'
import { isClientBuild } from '../framework/release.ts'

interface Task {
  title: string
  /** The commands of the first screen, with summaries that fit 80 columns. */
  everyday: Record<string, string>
  others: string[]
}

const tasks: readonly Task[] = [
  {
    title: 'Servers',
    everyday: {
      install: 'create or join a cluster on this server',
      pack: 'create an executable that joins this cluster',
      node: 'list, inspect and remove nodes',
      site: 'list the sites, and check what survives an outage',
      upgrade: 'upgrade all nodes, or roll back',
    },
    others: ['check', 'start', 'token', 'edge', 'failover', 'witness', 'time', 'uninstall'],
  },
  {
    title: 'Diagnosis',
    everyday: {
      health: 'show whether the whole cluster is healthy',
      status: 'show the state of one node',
      why: 'explain why a pod or another object is in its state',
      dashboard: 'open the web dashboard',
    },
    others: ['logs', 'usage', 'notify', 'monitoring', 'crictl', 'support-bundle'],
  },
  {
    title: 'Applications',
    everyday: { kubectl: 'run the bundled kubectl' },
    others: ['helm', 'up', 'down', 'images', 'manifests', 'rollouts', 'import'],
  },
  {
    title: 'Data',
    everyday: { volumes: 'list, back up and restore volumes', backup: 'set up and check the backups of the cluster' },
    others: ['export', 'protect', 'recover', 'storage-format'],
  },
  {
    title: 'History',
    everyday: { log: 'show who changed what', undo: 'revert a change' },
    others: ['show', 'diff', 'restore', 'conflicts', 'resolve', 'audit'],
  },
  {
    title: 'Access',
    everyday: { user: 'manage who can use the cluster', login: 'use the cluster from a laptop' },
    others: ['logout', 'connect', 'kubeconfig', 'oidc', 'keys', 'secrets', 'lock', 'unlock'],
  },
  {
    title: 'Network',
    everyday: {},
    others: [
      'network',
      'ingress',
      'certificate',
      'dns',
      'publish',
      'pool',
      'bgp',
      'ipv6',
      'bandwidth',
      'port-mapping',
      'rendezvous',
    ],
  },
]

/** With no more commands than this, the first screen lists them all. */
const fewCommands = 16
const notOnFirstScreen = isClientBuild ? ['install', 'kubectl'] : []

function entryNamed(table: readonly CommandName[], word: string): CommandName | undefined {
  return table.find(({ name }) => name === word)
}

/** Adds the commands by their names only, and makes the program's help list them. */
export function listCommands(program: Command, table: readonly CommandName[], showsAll: boolean): void {
  const rest = new Set(table)
  for (const { title, everyday, others } of tasks) {
    for (const word of [...Object.keys(everyday), ...others]) {
      const entry = entryNamed(table, word)
      if (entry && rest.delete(entry)) addCommand(program, entry).helpGroup(`${title}:`)
    }
  }
  program.commandsGroup('Other:').helpCommand(true)
  for (const entry of rest) addCommand(program, entry)
  if (!showsAll && table.length > fewCommands) program.helpInformation = () => firstScreen(table)
}

function firstScreen(table: readonly CommandName[]): string {
  const rows = tasks.flatMap(({ title, everyday }) =>
    Object.entries(everyday)
      .filter(([word]) => entryNamed(table, word) && !notOnFirstScreen.includes(word))
      .map(([word, summary], index) => `${(index === 0 ? title : '').padEnd(14)}${word.padEnd(11)}${summary}`),
  )
  return `Usage: skein <command> [options]

${rows.join('\n')}

skein help --all         list all ${table.length} commands and the global flags
skein help <command>     show its subcommands, flags and examples
From another machine, add --kubeconfig <file> or --context <name>.
`
}
