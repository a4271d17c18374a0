import type { Subprocess } from 'bun'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { startProgram } from '../../../../../mesh/program/program.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'

/**
 * Calls `changed` whenever the kernel reports a change of any DRBD device, until the returned function is called. `drbdsetup`
 * begins by printing the present state, so nothing is missed if it has to be started again.
 */
export function followEvents(drbdsetup: string, changed: () => void, log: Logger): () => Promise<void> {
  let child: Subprocess<'ignore', 'pipe', 'ignore'> | undefined
  const follower = new Reconciler({
    async reconcile() {
      child = startProgram([drbdsetup, 'events2', 'all'], { stderr: 'ignore' })
      for await (const _ of child.stdout) changed()
      throw new Error(`drbdsetup exited with status ${await child.exited}`)
    },
    failed({ message }) {
      log.warn("DRBD's events cannot be read; trying again", { error: message })
      changed()
    },
    retry: { firstMs: 200, maxMs: 10_000 },
  })
  follower.wake()
  return () => {
    child?.kill()
    return follower.stop()
  }
}
