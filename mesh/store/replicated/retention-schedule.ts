const hourMs = 3600_000

/**
 * A run that clears blocks syncs the view, which writes more than an idle node otherwise does in an hour. It therefore waits
 * for 1,000 new operations or six hours. After a failure, or with damage left to repair, it waits for an hour at most.
 */
export function isRetentionDue(operations: number, elapsedMs: number, needsRetry: boolean): boolean {
  return operations >= 1000 || elapsedMs >= (needsRetry ? hourMs : 6 * hourMs)
}
