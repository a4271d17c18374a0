import type { BranchContext } from './context.ts'

/** An attempt is given up after this many seconds without progress. */
const maxIdleSeconds = 10
/** Fetching main's state from a peer shows no progress, so it may take this long while the quorum responds. */
const maxCatchUpSeconds = 60

/** Merges all of this node's records into main, and deletes their journals. Returns whether the node can switch to main. */
export async function attemptMerge(context: BranchContext, stopping: AbortSignal): Promise<boolean> {
  const { main, rules, storage, quorum, lifecycle } = context
  lifecycle.phase = 'merging'
  const attempt = new AbortController()
  const interrupted = Promise.withResolvers<never>()
  const step = <T>(work: Promise<T>): Promise<T> => Promise.race([work, interrupted.promise])
  const interrupt = (): void => interrupted.reject(new Error('the cluster stopped responding'))
  let idleSeconds = 0
  let isCatchingUp = true
  const progressed = (): void => {
    idleSeconds = 0
    isCatchingUp = false
  }
  const watchdog = setInterval(() => {
    if (++idleSeconds > (isCatchingUp && quorum.isReachable ? maxCatchUpSeconds : maxIdleSeconds)) interrupt()
  }, 1000)
  stopping.addEventListener('abort', interrupt)
  try {
    stopping.throwIfAborted()
    await step(main.store.barrier())
    await storage.prune()
    if (storage.recordCount === 0) return true
    progressed()
    const revision = await step(rules.merge(storage.journals, attempt.signal, progressed))
    if (main.store.revision < revision) await step(main.store.barrier())
    await storage.prune()
    if (storage.recordCount > 0) throw new Error(`${storage.recordCount} records are left`)
    return true
  } catch (error) {
    attempt.abort(error)
    quorum.mergeFailed()
    if (!stopping.aborted) lifecycle.report('the merge failed, and will be tried again', error as Error)
    return false
  } finally {
    clearInterval(watchdog)
    stopping.removeEventListener('abort', interrupt)
  }
}
