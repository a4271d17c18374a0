/** Uses the global timers, so that it follows virtual time. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

export async function until(what: string, holds: () => unknown, limitMs = 60_000): Promise<void> {
  for (let waitedMs = 0; !holds(); waitedMs += 250) {
    if (waitedMs >= limitMs) throw new Error(`not within ${limitMs} ms: ${what}`)
    await sleep(250)
  }
}
