import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { CommandModule } from '../../framework/command.ts'
import { gatewayCrds } from './gateway/crds.ts'
import type { Overview } from './status/overview.ts'

export const command: CommandModule<RunningNodeFlags> = {
  declare(command) {
    declareDataDirectory(command.addArgument(choice('action', ['list', 'definitions'])))
  },
  /** The exit status of `list` is 1 when something is wrong with a route. */
  async run(flags, [action], context) {
    if (action === 'definitions') {
      context.print(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: gatewayCrds() }))
      return 0
    }
    const all = await askNode<Overview[]>(flags, 'ingress-list')
    context.print(context.output === 'json' ? JSON.stringify(all, undefined, 2) : overviewText(all))
    return all.some(({ problems }) => problems.length > 0) ? 1 : 0
  },
}

function overviewText(all: Overview[]): string {
  if (all.length === 0) return "no Ingress or Gateway is served by the nodes' own proxy"
  const rows = all.map(({ kind, name, hosts, addresses, problems }) => [
    kind,
    name,
    problems.length > 0 ? 'see below' : 'ok',
    hosts.join(','),
    addresses.join(','),
  ])
  // Names in a sentence are a tenant's text, and must not steer the terminal.
  const sentences = all.flatMap(({ kind, name, problems }) =>
    problems.map((problem) => `${kind} ${name}: ${problem.replace(/\p{Cc}/gu, '?')}`),
  )
  return [
    tableText(['KIND', 'NAME', 'STATE', 'HOSTS', 'ADDRESSES'], rows),
    ...(sentences.length > 0 ? ['', ...sentences] : []),
  ].join('\n')
}
