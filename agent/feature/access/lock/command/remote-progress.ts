import { RemoteCallError } from '../../../../framework/command/remote-call.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { CommandError } from '../../../../framework/command.ts'
import { type LockReport, lockStatusCall } from '../state/rpc.ts'

const pollMs = 3000
const patienceMs = 3600_000

/** A node has no links while it converts its data, so only the result can be seen from another machine. */
export async function awaitRemoteConversion(
  flags: RunningNodeFlags,
  report: (step: string) => void,
): Promise<LockReport> {
  report('the node is offline until its data is encrypted; waiting for up to an hour')
  for (const endMs = performance.now() + patienceMs; performance.now() < endMs; await Bun.sleep(pollMs)) {
    const found = await askNode(flags, lockStatusCall).catch((error) => {
      if (error instanceof RemoteCallError && error.code < 500) throw error
    })
    if (!found || found.lock.state === 'encrypting') continue
    if (found.lock.state === 'unlocked' && found.failure === undefined) return found
    throw new CommandError(found.failure ?? "nothing was encrypted: see the node's log")
  }
  throw new CommandError(
    'the node has not returned within an hour, and may still be encrypting: see skein lock status later',
  )
}
