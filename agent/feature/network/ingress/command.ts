import { printable } from '../../../../mesh/logger/printable.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { gatewayCrds } from './gateway/crds.ts'
import { listRoutesCall } from './rpc.ts'
import type { Overview } from './shared/overview.ts'
import { traefikClass, traefikCrds } from './traefik/crds.ts'

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the Ingresses, Gateways and routes that the built-in proxy serves',
  description: 'The exit status is 1 if any of them has a problem.',
  examples: { 'skein ingress list': 'Show hosts, addresses and problems.' },
  async run(flags, _args, context) {
    const all = await askNode(flags, listRoutesCall)
    context.print(context.output === 'json' ? JSON.stringify(all, undefined, 2) : overviewText(all))
    return all.some(({ problems }) => problems.length > 0) ? 1 : 0
  },
}

const crds: Subcommand = {
  name: 'crds',
  summary: 'print the Gateway API CRDs',
  description: 'The CRDs are part of the executable, so this needs neither a running node nor Internet access.',
  examples: { 'skein ingress crds | kubectl apply -f -': 'Install Gateway API in the cluster.' },
  run(_flags, _args, context) {
    context.print(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: gatewayCrds() }))
    return 0
  },
}

const traefik: Subcommand = {
  name: 'traefik-crds',
  summary: "print Traefik's CRDs, and the IngressClass traefik for the built-in proxy",
  description:
    'With these objects the built-in proxy serves manifests written for Traefik or k3s. Do not install them if you run Traefik itself.',
  examples: { 'skein ingress traefik-crds | kubectl create -f -': 'Serve IngressRoutes and Middlewares.' },
  run(_flags, _args, context) {
    context.print(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [traefikClass, ...traefikCrds()] }))
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [list, crds, traefik] }

function overviewText(all: Overview[]): string {
  if (all.length === 0) return 'no Ingress or Gateway is served by the built-in proxy'
  const rows = all.map(({ kind, name, hosts, addresses, problems }) => [
    kind,
    name,
    problems.length > 0 ? 'see below' : 'ok',
    hosts.join(','),
    addresses.join(','),
  ])
  // A problem can quote a tenant's text, so control characters must not reach the terminal.
  const sentences = all.flatMap(({ kind, name, problems }) =>
    problems.map((problem) => `${kind} ${name}: ${printable(problem)}`),
  )
  return [
    tableText(['KIND', 'NAME', 'STATE', 'HOSTS', 'ADDRESSES'], rows),
    ...(sentences.length > 0 ? ['', ...sentences] : []),
  ].join('\n')
}
