const intervalMs = 100

/** Resolves when a condition on this process's state holds, or after the time limit. */
export async function pollUntil(holds: () => boolean, limitMs: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < limitMs && !holds(); waitedMs += intervalMs)
    await new Promise((resolve) => setTimeout(resolve, intervalMs))
}
