import type { RuntimeConnection } from '../runtime/connection.ts'

/** Other programs, such as `crictl`, may change the images too. Rounded up to the next status, this makes a minute. */
const maxAgeMs = 55_000

/**
 * Returns a function that gives the last result of `list`, unless it is old or this agent has pulled or removed an image
 * since. A call to the runtime costs more than the rest of a Node status.
 */
export function cachedImages<T>(
  connection: Pick<RuntimeConnection, 'succeededMs'>,
  list: () => Promise<T>,
): () => Promise<T> {
  let last: { images: T; beganMs: number } | undefined
  return async () => {
    const nowMs = performance.now()
    const outdatedMs = Math.max(
      nowMs - maxAgeMs,
      connection.succeededMs('PullImage'),
      connection.succeededMs('RemoveImage'),
    )
    if (last === undefined || last.beganMs <= outdatedMs) last = { images: await list(), beganMs: nowMs }
    return last.images
  }
}
