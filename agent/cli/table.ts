import type { CommandModule } from '../framework/command/command.ts'

export interface CommandEntry {
  name: string
  /** One line for `skein help`. */
  summary: string
  /** Loaded only when asked for, so that `skein version` does not pay for the rest. */
  // biome-ignore lint/suspicious/noExplicitAny: each command has flags of its own
  load(): Promise<{ command: CommandModule<any> }>
}

/** Every command there is, in the order of `skein help`. */
export const commandTable: readonly CommandEntry[] = [
  {
    name: 'audit',
    summary: 'show who asked what of the API, on all nodes of the cluster',
    load: () => import('../feature/audit/command.ts'),
  },
  {
    name: 'certificate',
    summary: "certificates of sites: set up ACME, or trust the cluster's own authority",
    load: () => import('../feature/site-certificates/command.ts'),
  },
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
    name: 'diff',
    summary: 'show how the cluster differs between two times',
    load: () => import('../feature/history/commands/diff.ts'),
  },
  {
    name: 'images',
    summary: "list and remove this node's images, or import archives without a registry",
    load: () => import('./commands/images.ts'),
  },
  {
    name: 'ingress',
    summary: "list the Ingresses and Gateways that are served, with what is wrong; print Gateway API's definitions",
    load: () => import('../feature/ingress/command.ts'),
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
    name: 'log',
    summary: 'show who changed what in the cluster, newest first',
    load: () => import('../feature/history/commands/log.ts'),
  },
  {
    name: 'monitoring',
    summary: 'print what Prometheus and Grafana need for this cluster: scraping, alerts, boards',
    load: () => import('../feature/monitoring/command.ts'),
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
    name: 'notify',
    summary: 'say who is told by webhook or mail when something is wrong',
    load: () => import('../feature/alerts/command.ts'),
  },
  {
    name: 'pack',
    summary: 'make a copy of this executable that joins this cluster when it is started',
    load: () => import('./commands/pack.ts'),
  },
  {
    name: 'page',
    summary: 'show the cluster in a browser: prints a link that signs in once',
    load: () => import('../feature/dashboard/command.ts'),
  },
  {
    name: 'rendezvous',
    summary: 'on a public host: where nodes behind NAT meet; no member of any cluster, needs no key',
    load: () => import('./commands/rendezvous.ts'),
  },
  {
    name: 'pool',
    summary: 'give services of type LoadBalancer addresses of the local network, and show who answers for them',
    load: () => import('../feature/load-balancer/command.ts'),
  },
  {
    name: 'publish',
    summary: 'have an application behind NAT reached through a public member or rendezvous',
    load: () => import('../feature/publish/command.ts'),
  },
  {
    name: 'recover',
    summary: 'when most voters are lost for good: go on from what this node has',
    load: () => import('./commands/recover.ts'),
  },
  {
    name: 'restore',
    summary: 'bring a namespace or objects back to how they were at a time',
    load: () => import('../feature/history/commands/restore.ts'),
  },
  {
    name: 'show',
    summary: 'show what a change changed, as a diff',
    load: () => import('../feature/history/commands/show.ts'),
  },
  {
    name: 'snapshot',
    summary: 'list, take and schedule snapshots of the cluster; restore one on a fresh server',
    load: () => import('../feature/backup/command.ts'),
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
    name: 'undo',
    summary: 'take one change back, and keep all that came after it',
    load: () => import('../feature/history/commands/undo.ts'),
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
  {
    name: 'why',
    summary: 'tell why an object is as it is, or is gone, back to who caused it',
    load: () => import('../feature/history/commands/why.ts'),
  },
]
