import { defaultRanges } from '../../../cluster/assignment/requested-ranges.ts'
import { confirm } from '../../../framework/command/confirmation.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { type ConfirmationFlags, declareConfirmation } from '../../../framework/command/standard-flags.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { familyOfText } from '../../../network/address/address.ts'
import type { FamilyRanges } from '../../../network/address/cluster-ranges.ts'
import { enableCall, type Ipv6Status, statusCall } from './rpc.ts'

const [patienceMs, pollMs] = [60_000, 1000]

const enable: Subcommand<RunningNodeFlags & Partial<FamilyRanges> & ConfirmationFlags> = {
  name: 'enable',
  summary: 'check all nodes, then add IPv6 to the running cluster; this cannot be undone',
  examples: {
    'skein ipv6 enable --dry-run': 'Check whether every node can use IPv6.',
    'skein ipv6 enable': 'Make the cluster dual stack, with the default ranges.',
    'skein ipv6 enable --cluster-cidr fd12:3456:1::/56 --service-cidr fd12:3456:2::/112': 'Choose the ranges.',
  },
  declare(command) {
    const { clusterCidr, serviceCidr, nodeCidr } = defaultRanges.IPv6
    command
      .option('--cluster-cidr <cidr>', `IPv6 range for pods (default: ${clusterCidr})`)
      .option('--service-cidr <cidr>', `IPv6 range for Services (default: ${serviceCidr})`)
      .option('--node-cidr <cidr>', `IPv6 range for the nodes' overlay addresses (default: ${nodeCidr})`)
    declareConfirmation(command)
  },
  async run(flags, _arguments, context) {
    const { clusterCidr, serviceCidr, nodeCidr, dryRun: isDryRun } = flags
    if (context.isInteractive && !isDryRun && !flags.yes) {
      const plan = await askNode(flags, enableCall, { clusterCidr, serviceCidr, nodeCidr, isDryRun: true })
      const effect = `permanently add the ranges ${plan.ranges.clusterCidr}, ${plan.ranges.serviceCidr} and ${plan.ranges.nodeCidr}`
      if (!plan.wasEnabled) await confirm(flags, 'Continue?', [effect])
    }
    const { ranges, wasEnabled } = await askNode(flags, enableCall, {
      clusterCidr,
      serviceCidr,
      nodeCidr,
      isDryRun,
    })
    if (isDryRun && !wasEnabled)
      return printResult(
        context,
        { ranges: [ranges] },
        `Every node can use these ranges. Nothing was changed.\n${rangesTable([ranges])}`,
      )
    if (context.output === 'text') context.print(wasEnabled ? 'The cluster has IPv6 already.' : 'IPv6 is enabled.')
    const status = await settled(flags)
    printResult(context, status, statusText(status))
    return exitStatusOf(status)
  },
}

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "show the cluster's ranges, and the nodes and pods that lack an address family",
  examples: { 'skein ipv6 status': 'Show the ranges of the cluster and of each node.' },
  async run(flags, _arguments, context) {
    const status = await askNode(flags, statusCall)
    printResult(context, status, statusText(status))
    return exitStatusOf(status)
  },
}

async function settled(flags: RunningNodeFlags): Promise<Ipv6Status> {
  for (const endMs = performance.now() + patienceMs; ; await Bun.sleep(pollMs)) {
    const status = await askNode(flags, statusCall)
    if (performance.now() > endMs || status.nodes.every(({ state }) => state !== 'pending')) return status
  }
}

const exitStatusOf = ({ nodes }: Ipv6Status): number => (nodes.every(({ state }) => state === 'ready') ? 0 : 1)

const rangesTable = (ranges: FamilyRanges[]): string =>
  tableText(
    ['FAMILY', 'PODS', 'SERVICES', 'NODES'],
    ranges.map(({ clusterCidr, serviceCidr, nodeCidr }) => [
      familyOfText(clusterCidr),
      clusterCidr,
      serviceCidr,
      nodeCidr,
    ]),
  )

function statusText({ ranges, nodes, singleStackPods: pods }: Ipv6Status): string {
  const lines = [rangesTable(ranges)]
  const rows = nodes.map(({ node, state, podCidrs }) => [node, state, podCidrs.join(', ') || '-'])
  if (rows.length > 0) lines.push('', tableText(['NODE', 'STATE', 'POD RANGES'], rows))
  for (const { node, problem } of nodes) if (problem) lines.push(`! ${node}: ${problem}`)
  const more = pods.length > 5 ? ` and ${pods.length - 5} more` : ''
  if (pods.length > 0)
    lines.push(
      '',
      `These pods keep their single address until they are recreated: ${pods.slice(0, 5).join(', ')}${more}`,
    )
  return lines.join('\n')
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, enable] }
