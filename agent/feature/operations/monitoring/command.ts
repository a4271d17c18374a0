import type { Command } from 'commander'
import { writeYaml } from '../../../../api/codec/yaml/write.ts'
import { choice } from '../../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { type GrafanaDashboardName, grafanaDashboard, grafanaDashboardNames } from './grafana.ts'
import { monitoringObjects } from './manifests.ts'
import { monitoringSetupCall } from './rpc.ts'
import rules from './rules.yaml'
import { podCredentials, prometheusConfiguration } from './scrape.ts'

interface Flags extends RunningNodeFlags {
  namespace: string
  server?: string
  credentials?: string
  remoteWrite?: string
}

const outsideCredentials = '/etc/prometheus/skein'

function declareScrapeFlags(command: Command): void {
  command
    .option('-n, --namespace <name>', 'namespace in which Prometheus and Grafana run', 'monitoring')
    .option('--server <url>', 'for a Prometheus outside the cluster: the API server through which it scrapes all nodes')
    .option(
      '--credentials <directory>',
      `directory in which that Prometheus finds token and ca.crt (default: ${outsideCredentials})`,
    )
    .option('--remote-write <url>', 'remote write endpoint for the metrics that are worth keeping for years')
}

const manifests: Subcommand<Flags> = {
  name: 'manifests',
  summary: 'print the Kubernetes objects that Prometheus and Grafana need',
  description:
    'The objects are permissions, scrape configuration, alert rules and dashboards. They use the Prometheus operator if it runs a Prometheus in the namespace.',
  examples: {
    'skein monitoring --namespace monitoring | kubectl apply -f -': 'Set up a Prometheus that runs in the cluster.',
    'skein monitoring --server https://server-1:6443 -n kube-system | kubectl apply -f -':
      'Create a token and permissions for a Prometheus outside the cluster.',
  },
  declare: declareScrapeFlags,
  async run(flags, _args, context) {
    const { options, operated } = await setupOf(flags)
    if (options.remoteWrite && (options.server || operated)) {
      const where = options.server ? 'pass it to skein monitoring scrape' : 'set spec.remoteWrite of your Prometheus'
      throw new CommandError(`--remote-write does not apply to these manifests: ${where}`, usageStatus)
    }
    return print(
      { apiVersion: 'v1', kind: 'List', items: monitoringObjects(flags.namespace, options, operated) },
      context,
    )
  },
}

const scrape: Subcommand<Flags> = {
  name: 'scrape',
  summary: 'print a prometheus.yml that scrapes all nodes',
  examples: {
    'skein monitoring scrape --server https://server-1:6443 > skein.yml':
      'Write the configuration for a Prometheus outside the cluster.',
  },
  declare: declareScrapeFlags,
  run: async (flags, _args, context) => print(prometheusConfiguration((await setupOf(flags)).options), context),
}

const alertRules: Subcommand = {
  name: 'rules',
  summary: 'print the Prometheus alert rules',
  examples: { 'skein monitoring rules > skein-rules.yaml': 'Write the rules to a file.' },
  run: (_flags, _args, context) => print(rules, context),
}

const dashboard: Subcommand = {
  name: 'dashboard',
  summary: 'print a Grafana dashboard as JSON',
  examples: {
    'skein monitoring dashboard cluster > cluster.json': 'Write a dashboard that you can import into Grafana.',
  },
  declare(command) {
    const name = choice('dashboard', grafanaDashboardNames)
    name.description = 'name of the dashboard'
    command.addArgument(name)
  },
  run(_flags, [name], context) {
    context.print(JSON.stringify(grafanaDashboard(name as GrafanaDashboardName), null, 2))
    return 0
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [manifests, scrape, alertRules, dashboard],
  defaultSubcommand: 'manifests',
}

function print(document: object, context: CommandContext): number {
  context.print(context.output === 'json' ? JSON.stringify(document, null, 2) : writeYaml(document).trimEnd())
  return 0
}

/** Checks the flags, and adds what the node knows about the cluster. */
async function setupOf(flags: Flags) {
  const { namespace } = flags
  if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace)) {
    throw new CommandError(
      '--namespace must consist of lower-case letters, digits and dashes, such as monitoring',
      usageStatus,
    )
  }
  const server = urlOf('--server', flags.server, ['https:'], 'https://server-1:6443')
  const remoteWrite = urlOf('--remote-write', flags.remoteWrite, ['https:', 'http:'], 'https://archive/api/v1/write')
  const { credentials = server ? outsideCredentials : podCredentials } = flags
  const { cluster, operated } = await askNode(flags, monitoringSetupCall, { namespace })
  return { options: { cluster, server, credentials, remoteWrite }, operated }
}

/** The error does not repeat the text, which may contain a password. */
function urlOf(flag: string, text: string | undefined, protocols: string[], example: string): URL | undefined {
  if (text === undefined) return undefined
  const url = URL.parse(text)
  if (url && protocols.includes(url.protocol) && !url.password) return url
  throw new CommandError(`${flag} must be a URL without a password, such as ${example}`, usageStatus)
}
