import type { RotationPhase } from '../../../../mesh/identity/keys/rotation-record.ts'
import { nodeItems, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../framework/command.ts'
import { watchRotationCall } from './rpc.ts'
import { phaseTexts } from './shared/key-status.ts'

const reconnectMs = 60_000

/** Repeats a read for a minute after its first failure, because a lockout closes all connections to the API. */
export async function reconnecting<Result>({ remote }: RunningNodeFlags, read: () => Promise<Result>): Promise<Result> {
  for (let deadlineMs: number | undefined; ; await Bun.sleep(1000)) {
    try {
      return await read()
    } catch (error) {
      deadlineMs ??= performance.now() + reconnectMs
      if (!remote || !(error instanceof CommandError) || performance.now() > deadlineMs) throw error
      await remote.reconnect?.()
    }
  }
}

export async function follow(
  flags: RunningNodeFlags,
  { print, output }: CommandContext,
  until: RotationPhase,
): Promise<void> {
  if (output === 'text') print('The rotation continues if you interrupt this command.')
  let last: RotationPhase | undefined
  const watch = async (): Promise<void> => {
    let hasResponded = false
    try {
      for await (const phase of nodeItems(flags, watchRotationCall)) {
        if (output === 'text' && phase !== last) print(`${phase}: ${phaseTexts[phase]}${phase === until ? '\n' : ''}`)
        hasResponded = true
        last = phase
        if (phase === until) return
      }
    } catch (error) {
      // Each lost connection gets its own minute.
      if (!hasResponded || !flags.remote) throw error
    }
  }
  while (last !== until && last !== 'complete') await reconnecting(flags, watch)
}
