import { writeYaml } from '../../../api/codec/yaml/write.ts'
import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { type GrafanaDashboardName, grafanaDashboard, grafanaDashboardNames } from './grafana.ts'
import type { OperatedPrometheus } from './installed.ts'
import { monitoringObjects } from './manifests.ts'
import rules from './rules.yaml'
import { podCredentials, prometheusConfiguration } from './scrape.ts'

interface Flags extends RunningNodeFlags {
  namespace: string
  server?: string
  credentials?: string
  remoteWrite?: string
}

const outsideCredentials = '/etc/prometheus/skein'

export const command: CommandModule<Flags> = {
  declare(command) {
    command
      .addArgument(choice('part', ['manifests', 'scrape', 'rules', 'board']).argOptional())
      .addArgument(choice('board', grafanaDashboardNames).argOptional())
      .option('-n, --namespace <name>', 'where Prometheus and Grafana run', 'monitoring')
      .option('--server <url>', 'for a Prometheus outside of the cluster: the API through which it reaches all nodes')
      .option('--credentials <directory>', `where that one has token and ca.crt (default: ${outsideCredentials})`)
      .option('--remote-write <url>', 'a receiver for what is worth keeping for years')
    declareDataDirectory(command)
  },
  async run(flags, [part = 'manifests', board], context) {
    if ((part === 'board') !== (board !== undefined)) {
      throw new CommandError(`name one board: skein monitoring board ${grafanaDashboardNames.join('|')}`, usageStatus)
    }
    const document = board
      ? grafanaDashboard(board as GrafanaDashboardName)
      : part === 'rules'
        ? rules
        : await ofCluster(flags, part)
    context.print(
      board || context.output === 'json' ? JSON.stringify(document, null, 2) : writeYaml(document).trimEnd(),
    )
    return 0
  },
}

async function ofCluster(flags: Flags, part: string): Promise<object> {
  const { namespace } = flags
  if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace)) {
    throw new CommandError('--namespace is a name of small letters, digits and dashes, such as monitoring', usageStatus)
  }
  const server = urlOf('--server', flags.server, ['https:'], 'https://server-1:6443')
  const remoteWrite = urlOf('--remote-write', flags.remoteWrite, ['https:', 'http:'], 'https://archive/api/v1/write')
  const { credentials = server ? outsideCredentials : podCredentials } = flags
  type Found = { cluster: string; operated?: OperatedPrometheus }
  const { cluster, operated } = await askNode<Found>(flags, 'monitoring', { namespace })
  const options = { cluster, server, credentials, remoteWrite }
  if (part === 'scrape') return prometheusConfiguration(options)
  if (remoteWrite && (server || operated)) {
    const where = server ? 'give it to skein monitoring scrape' : 'set spec.remoteWrite of your Prometheus'
    throw new CommandError(`--remote-write has no place in these manifests: ${where}`, usageStatus)
  }
  return { apiVersion: 'v1', kind: 'List', items: monitoringObjects(namespace, options, operated) }
}

/** The text is not repeated in the refusal: it may hold a password. */
function urlOf(flag: string, text: string | undefined, protocols: string[], example: string): URL | undefined {
  if (text === undefined) return undefined
  const url = URL.parse(text)
  if (url && protocols.includes(url.protocol) && !url.password) return url
  throw new CommandError(`${flag} is an address without a password, such as ${example}`, usageStatus)
}
