import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { CommandModule } from '../../../framework/command.ts'
import { pastOf } from './past.ts'
import { healthCall } from './rpc.ts'
import type { HealthState } from './shared/health.ts'
import { healthText, withRoles } from './text.ts'

const exitStatuses: Record<HealthState, number> = { healthy: 0, critical: 1, warning: 3, unknown: 4 }

export const command: CommandModule<RunningNodeFlags & { all?: boolean; past?: boolean; namespace?: string }> = {
  description:
    'It asks every reachable node, and needs no quorum. The exit status is 0 if the cluster is healthy, 1 with a ' +
    'critical incident or an error, 3 with warnings only, and 4 if something could not be checked or is still starting.',
  examples: {
    'skein health': 'Show what is wrong, since when, and what to do.',
    'skein health -n shop': 'Show only the problems of one namespace.',
    'skein health --past': 'Show the availability, outages and resolved incidents of the last 30 days.',
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .option('--all', 'show every site, incident and warning, even if they do not fit on one screen')
      .option('--past', 'show the availability, outages and resolved incidents of the last 30 days instead')
      .option('-n, --namespace <name>', 'show only the workloads and volumes of this namespace')
  },
  async run(flags, _args, context) {
    const { namespace } = flags
    if (flags.past) return printResult(context, ...(await pastOf(flags, namespace, flags.all)))
    const health = await askNode(flags, healthCall, { namespace })
    const hasKubeconfig = flags.remote?.isSocket === false
    printResult(context, health, healthText(hasKubeconfig ? withRoles(health) : health, flags.all))
    return exitStatuses[health.state] ?? exitStatuses.unknown
  },
}
