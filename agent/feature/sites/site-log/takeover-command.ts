import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { Subcommand } from '../../../framework/command.ts'
import { takeoverCall } from './rpc.ts'

const takeover: Subcommand<RunningNodeFlags> = {
  name: 'takeover',
  summary: "let this server run its site's databases without the site's quorum",
  description:
    'First make sure that the unreachable servers are off. If one still runs, both write, and both versions of each volume are kept.',
  examples: { 'skein site takeover': 'Continue on the last server of a cut-off site.' },
  async preview(flags) {
    const { site, node, others, isNeeded } = await askNode(flags, takeoverCall, { isDryRun: true })
    return isNeeded
      ? [
          `let ${node} decide alone for the site ${site}`,
          ...others.map((name) => `overrule ${name}, even if it still runs`),
        ]
      : []
  },
  async run(flags, _args, context) {
    const result = await askNode(flags, takeoverCall, { isDryRun: false })
    const { site, node, isNeeded } = result
    return printResult(
      context,
      result,
      isNeeded ? `${node} now decides for the site ${site}` : `the site ${site} has a quorum, so nothing was changed`,
    )
  },
}

export const subcommands = [takeover]
