import { writeYaml } from '../../../../api/codec/yaml/write.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandModule } from '../../../framework/command.ts'
import { approveCall, type Rollout, reviewCall, rolloutsCall } from './rpc.ts'
import type { ClusterObjects } from './shared/stack.ts'

export const command: CommandModule<RunningNodeFlags & { namespace?: string; review?: boolean; approve?: string }> = {
  description:
    'A SiteDeployment runs a workload in each selected site, and a SiteStack a whole application. Create and change them with kubectl.',
  examples: {
    'skein rollouts': 'Show the progress of all SiteDeployments and SiteStacks.',
    'skein rollouts till -n shop': 'Show each site of this SiteDeployment.',
    'skein rollouts shop --review': 'Show the cluster-scoped objects of this SiteStack, and how to approve them.',
  },
  declare(command) {
    command
      .argument('[name]', 'name of a SiteDeployment or SiteStack')
      .option('-n, --namespace <name>', 'only this namespace')
      .option('--review', "print the SiteStack's cluster-scoped objects")
      .option('--approve <digest>', 'install the cluster-scoped objects that --review has shown with this digest')
    declareDataDirectory(command)
  },
  async run(flags, [name], context) {
    if (name === undefined && (flags.review || flags.approve !== undefined))
      throw new CommandError('name the SiteStack, as in skein rollouts shop --review')
    const rollouts = (await askNode(flags, rolloutsCall, {})).filter(
      (one) => (flags.namespace ?? one.namespace) === one.namespace && (name ?? one.name) === one.name,
    )
    if (name !== undefined && rollouts.length === 0)
      throw new CommandError(`there is no SiteDeployment or SiteStack ${name}: "skein rollouts" lists all`)
    if (name !== undefined && flags.approve !== undefined) {
      await askNode(flags, approveCall, { stack: name, digest: flags.approve })
      return printResult(
        context,
        { approved: flags.approve },
        `Approved. Follow the rollout with: skein rollouts ${name}`,
      )
    }
    if (name !== undefined && flags.review) {
      const clusterObjects = await askNode(flags, reviewCall, { stack: name })
      return printResult(context, { clusterObjects }, reviewText(name, clusterObjects))
    }
    if (context.output === 'json') context.print(JSON.stringify({ rollouts }))
    else if (rollouts.length === 0) context.print('There are no SiteDeployments or SiteStacks.')
    else context.print(name === undefined ? overview(rollouts) : bySite(rollouts))
    return 0
  },
}

/** Approved objects are left out while others wait, so that they do not hide those. */
function reviewText(stack: string, all: ClusterObjects[]): string {
  if (all.length === 0) return `No site of ${stack} has asked for cluster-scoped objects.`
  const waiting = all.filter(({ approved }) => !approved)
  return (waiting.length > 0 ? waiting : all)
    .flatMap(({ digest, approved, namespaces, objects }) => [
      ...objects.map((object) => `---\n${writeYaml(object)}`),
      `# These objects affect the whole cluster. They were requested from ${namespaces.join(', ')}, where editors can change the request.`,
      approved
        ? `# They are approved as ${digest}.`
        : `# To install them for all sites, run: skein rollouts ${stack} --approve ${digest}`,
    ])
    .join('\n')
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
