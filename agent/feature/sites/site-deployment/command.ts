import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandModule } from '../../../framework/command.ts'
import { type Rollout, rolloutsCall } from './rpc.ts'

export const command: CommandModule<RunningNodeFlags & { namespace?: string }> = {
  description:
    'A SiteDeployment runs a workload in each selected site, and a SiteStack a whole application. Create and change them with kubectl.',
  examples: {
    'skein rollouts': 'Show the progress of all SiteDeployments and SiteStacks.',
    'skein rollouts till -n shop': 'Show each site of this SiteDeployment.',
  },
  declare(command) {
    command
      .argument('[name]', 'name of a SiteDeployment or SiteStack')
      .option('-n, --namespace <name>', 'only this namespace')
    declareDataDirectory(command)
  },
  async run(flags, [name], context) {
    const rollouts = (await askNode(flags, rolloutsCall, {})).filter(
      (one) => (flags.namespace ?? one.namespace) === one.namespace && (name ?? one.name) === one.name,
    )
    if (name !== undefined && rollouts.length === 0)
      throw new CommandError(`there is no SiteDeployment or SiteStack ${name}: "skein rollouts" lists all`)
    if (context.output === 'json') context.print(JSON.stringify({ rollouts }))
    else if (rollouts.length === 0) context.print('There are no SiteDeployments or SiteStacks.')
    else context.print(name === undefined ? overview(rollouts) : bySite(rollouts))
    return 0
  },
}

function overview(rollouts: Rollout[]): string {
  const rows = rollouts.map(({ namespace, name, readySites = 0, selectedSites = 0, phase, message }) => [
    namespace || `${name}-*`,
    name,
    `${readySites}/${selectedSites}`,
    phase ?? '',
    message ?? '',
  ])
  return tableText(['NAMESPACE', 'NAME', 'READY SITES', 'STATUS', 'MESSAGE'], rows)
}

function bySite(rollouts: Rollout[]): string {
  const rows = rollouts.flatMap(({ namespace: common, sites = [] }) =>
    sites.map(({ site, namespace = common, phase, updated, message }) => [
      namespace,
      site,
      phase,
      updated ? 'yes' : 'no',
      message ?? '',
    ]),
  )
  return tableText(['NAMESPACE', 'SITE', 'STATUS', 'UPDATED', 'MESSAGE'], rows)
}
