import type { ClusterTimes } from '../../cluster/time-admin.ts'
import { choice } from '../../framework/command/choice.ts'
import type { CommandModule } from '../../framework/command/command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'

/** A wrong clock may have stamped ahead: time then goes on from there, and only this sets it back. */
export const command: CommandModule<RunningNodeFlags> = {
  declare(command) {
    command.addArgument(choice('action', ['show', 'correct']))
    declareDataDirectory(command)
  },
  async run(flags, [action], context) {
    const times = await askNode<ClusterTimes>(flags, action === 'correct' ? 'time-correct' : 'time-show')
    if (context.output === 'json') context.print(JSON.stringify(times))
    else if (action === 'correct') context.print(`cluster time was ${times.cluster} and is now ${times.clocks}`)
    else context.print(`cluster time ${times.cluster}\nthe clocks   ${times.clocks}`)
    return 0
  },
}
