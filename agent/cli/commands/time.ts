import { correctTimeCall, showTimeCall } from '../../cluster/rpc.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import type { CommandGroup, Subcommand } from '../../framework/command.ts'

const show: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "show cluster time, and the time that the nodes' clocks agree on",
  examples: { 'skein time status': 'Check whether cluster time is ahead of the clocks.' },
  async run(flags, _args, context) {
    const times = await askNode(flags, showTimeCall)
    const text = `cluster time ${times.cluster}\nthe clocks   ${times.clocks}`
    context.print(context.output === 'json' ? JSON.stringify(times) : text)
    return 0
  },
}

const correct: Subcommand<RunningNodeFlags> = {
  name: 'correct',
  summary: "set cluster time back to the nodes' clocks",
  description: 'Fix the wrong clock first. Then run this on the leader, which skein status names.',
  examples: { 'skein time correct': "Set cluster time back after a node's clock was ahead." },
  async preview(flags) {
    const { cluster, clocks } = await askNode(flags, showTimeCall)
    return [`set cluster time back from ${cluster} to ${clocks}`, 'delete the Kubernetes Events']
  },
  async run(flags, _args, context) {
    const times = await askNode(flags, correctTimeCall)
    const text = `cluster time was ${times.cluster} and is now ${times.clocks}`
    context.print(context.output === 'json' ? JSON.stringify(times) : text)
    return 0
  },
}

export const command: CommandGroup = {
  description:
    'Cluster time never goes back automatically, so it stays ahead after a node has written with a clock that was ahead.',
  declare: declareDataDirectory,
  subcommands: [show, correct],
}
