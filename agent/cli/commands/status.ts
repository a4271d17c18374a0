import { resolve } from 'node:path'
import { CommandError, type CommandModule } from '../../framework/command.ts'
import { dataDirectoryAt, defaultDataDirectory } from '../../framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../framework/status.ts'
import { statusText } from './status-text.ts'

/** Between two looks of `--watch`: a status can only be asked for. */
const watchPauseMs = 500

interface StatusFlags {
  dataDir: string
  watch?: boolean
  strict?: boolean
}

export const command: CommandModule<StatusFlags> = {
  declare(command) {
    command.option('--data-dir <directory>', 'where the node keeps its data', defaultDataDirectory)
    command.option('--watch', 'show it again at each change, until interrupted')
    command.option('--strict', 'also exit with 1 when a health check fails or there is no quorum')
  },
  /** Exit status 0 when all parts are ready, else 1. With `--strict` the node must also be healthy and have a quorum. */
  async run(flags, _args, context) {
    if (flags.strict && flags.watch)
      throw new CommandError('--strict sets the exit status, and --watch never exits: give only one of them')
    const { root, statusSocket } = dataDirectoryAt(resolve(flags.dataDir))
    const show = (status: NodeStatus) => (context.output === 'json' ? jsonText(status, flags) : statusText(status))
    const status = await readStatus(statusSocket)
    if (!flags.watch) {
      if (status === undefined) throw new CommandError(`no node runs on ${root}: start it by skein start`)
      context.print(show(status))
      return status.ready && (!flags.strict || isHealthy(status)) ? 0 : 1
    }
    for (let shown = '', current = status; ; current = await readStatus(statusSocket)) {
      const text = current === undefined ? `no node runs on ${root}` : show(current)
      if (text !== shown) context.print(text)
      shown = text
      await Bun.sleep(watchPauseMs)
    }
  },
}

/** An agent of an older release, which still runs during an upgrade, reports no failures and only whether it knows a leader. */
function isHealthy({ failures = [], quorum }: NodeStatus): boolean {
  return failures.length === 0 && quorum !== undefined && (quorum.hasQuorum ?? quorum.leader !== null)
}

/** One line a change while it is watched. */
function jsonText(status: NodeStatus, { watch }: StatusFlags): string {
  return JSON.stringify(status, undefined, watch ? undefined : 2)
}
