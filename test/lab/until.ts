/** What takes seconds comes within this on a machine that is five times slower, or as busy. */
const patienceMs = 100_000

/** Asks again until it holds. Throws after the time given: there is no event across processes. */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  timeoutMs = patienceMs,
): Promise<void> {
  const startMs = performance.now()
  for (let checkMs = startMs; !(await holds()); checkMs = performance.now()) {
    const nowMs = performance.now()
    if (nowMs - startMs > timeoutMs) throw new Error(`${what}: not so within ${timeoutMs / 1000} s`)
    // A check that starts kubectl would keep a core busy. The pause lengthens a wait by at most a tenth.
    await Bun.sleep(Math.max(50, Math.min(4 * (nowMs - checkMs), (nowMs - startMs) / 10, 2000)))
  }
}

/** Asks again until the answer is the one expected; tells the last one when it never is. */
export async function untilEqual<T>(
  what: string,
  ask: () => Promise<T>,
  expected: T,
  timeoutMs?: number,
): Promise<void> {
  let answer: T | undefined
  const isExpected = async () => {
    answer = await ask()
    return Bun.deepEquals(answer, expected)
  }
  await until(what, isExpected, timeoutMs).catch((error: Error) => {
    throw new Error(`${error.message}: ${Bun.inspect(answer)} in place of ${Bun.inspect(expected)}`, { cause: error })
  })
}
