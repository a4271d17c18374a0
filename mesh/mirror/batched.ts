/**
 * Group commit. Each call of the returned function settles with a run of `task` that starts after the call. Runs do not
 * overlap, and all calls during one run share the next.
 */
export function batched(task: () => Promise<void>): () => Promise<void> {
  let last = Promise.resolve()
  let next: Promise<void> | undefined
  const start = (): Promise<void> => {
    next = undefined
    return task()
  }
  return () => {
    next ??= last.then(start, start)
    last = next
    return next
  }
}
