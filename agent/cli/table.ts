import type { CommandEntry } from '../framework/command/command.ts'
import { nodeFeatures } from '../node/features.ts'

/** The commands that belong to no feature. */
const nodeCommands: readonly CommandEntry[] = [
  {
    name: 'check',
    summary: 'show what this machine offers and lacks, and that this executable is whole',
    load: () => import('./commands/check.ts'),
  },
  {
    name: 'completion',
    summary: 'print the completions of commands and flags for bash, zsh or fish',
    load: () => import('./commands/completion.ts'),
  },
  {
    name: 'images',
    summary: "list and remove this node's images, or import archives without a registry",
    load: () => import('./commands/images.ts'),
  },
  {
    name: 'install',
    summary: 'run this node as a systemd service, now and at every boot',
    load: () => import('./commands/install.ts'),
  },
  {
    name: 'kubeconfig',
    summary: "print a kubeconfig for this node's API, with a client certificate of its own",
    load: () => import('./commands/kubeconfig.ts'),
  },
  {
    name: 'network',
    summary: "show how this node's pods reach those of each other node",
    load: () => import('./commands/network.ts'),
  },
  {
    name: 'node',
    summary: 'list the nodes of the cluster, take one out, or say how many vote',
    load: () => import('./commands/node.ts'),
  },
  {
    name: 'pack',
    summary: 'make a copy of this executable that joins this cluster when it is started',
    load: () => import('./commands/pack.ts'),
  },
  {
    name: 'rendezvous',
    summary: 'on a public host: where nodes behind NAT meet; no member of any cluster, needs no key',
    load: () => import('./commands/rendezvous.ts'),
  },
  {
    name: 'recover',
    summary: 'when most voters are lost for good: go on from what this node has',
    load: () => import('./commands/recover.ts'),
  },
  {
    name: 'start',
    summary: 'run this node: worker and control-plane peer',
    load: () => import('./commands/start.ts'),
  },
  {
    name: 'status',
    summary: 'show the state of the node that runs here',
    load: () => import('./commands/status.ts'),
  },
  {
    name: 'time',
    summary: "show cluster time; set it back to the machines' clocks after one of them was ahead",
    load: () => import('./commands/time.ts'),
  },
  {
    name: 'token',
    summary: 'make, list and revoke the tokens by which nodes join',
    load: () => import('./commands/token.ts'),
  },
  {
    name: 'uninstall',
    summary: 'remove what a stopped node left on this machine: containers, mounts, network, cgroups',
    load: () => import('./commands/uninstall.ts'),
  },
  {
    name: 'version',
    summary: 'show version, commit, Bun and target',
    load: () => import('./commands/version.ts'),
  },
  {
    name: 'volumes',
    summary: "list this node's volume folders with their PVCs, and get back one that no PV refers to",
    load: () => import('./commands/volumes.ts'),
  },
]

/** Every command, in the order of `skein help`. */
export const commandTable: readonly CommandEntry[] = [
  ...nodeCommands,
  ...nodeFeatures.features.flatMap(({ commands = [] }) => commands),
].sort((a, b) => (a.name < b.name ? -1 : 1))
