import { raisePriority } from '../../mesh/thread/priority.ts'
import { removedReason } from '../cluster/leave.ts'
import { type Node, startNode } from '../node/node.ts'
import type { NodeFlags } from '../place/node-options.ts'
import { notifySystemd } from '../systemd/notify.ts'
import { endedForGood } from '../systemd/unit.ts'
import { CommandError, type CommandModule } from './command.ts'
import { declareStartFlags, optionsOf } from './node-flags.ts'
import { untilSignal } from './signal.ts'

export const command: CommandModule<NodeFlags> = {
  isServer: true,
  declare(command) {
    declareStartFlags(command)
  },
  /** Runs until SIGTERM or SIGINT; a second signal ends it at once. */
  async run(flags, _args, context) {
    if (process.getuid!() !== 0) {
      throw new CommandError('a node makes containers and networks: run skein start as root, such as by sudo')
    }
    raisePriority()
    const stopping = new AbortController()
    const stop = new Error('stopped by a signal')
    void untilSignal().then(() => {
      context.log.info('stopping; pods keep running')
      notifySystemd('STOPPING=1')
      stopping.abort(stop)
      untilSignal().then(() => process.exit(1))
    })
    const ended = new Promise<void>((resolve) => stopping.signal.addEventListener('abort', () => resolve()))
    try {
      const node = await startNode(optionsOf(flags, context.isTerminal), context.log, {
        signal: stopping.signal,
        ended: (reason) => stopping.abort(new Error(reason)),
      })
      notifySystemd('READY=1')
      if (node.news !== undefined) context.print(newsText(node.news))
      await ended
      await node.stop()
    } catch (error) {
      if (error !== stop) throw failure(error)
    }
    if (stopping.signal.reason !== stop) throw failure(stopping.signal.reason)
    return 0
  },
}

/** A node that is no member any more is not to be started again and again. */
function failure(error: unknown): unknown {
  const isRemoved = error instanceof Error && error.message === removedReason
  return isRemoved ? new CommandError(removedReason, endedForGood) : error
}

function newsText({ recoveryKey, joinToken }: NonNullable<Node['news']>): string {
  const recovery = [
    'The recovery key of this cluster, shown this once. Keep it away from the servers: it opens snapshots.',
    '',
    `  ${recoveryKey}`,
    '',
  ]
  const join = [
    'To join other servers (24 hours, 16 servers), run there as root:',
    '',
    `  skein start --join ${joinToken}`,
    '',
  ]
  return [...(recoveryKey === undefined ? [] : recovery), ...join].join('\n')
}
