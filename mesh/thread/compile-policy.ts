/** How many times more often than usual a function has to run before it is compiled. */
const reluctant = 16
const everyMs = 1000
/** Of a core, by all threads. */
const busyShare = 0.6

/** The policy for the next interval, after one in which the process has computed so long. */
function policyAfter(spentMs: number, elapsedMs: number): number {
  return spentMs > busyShare * elapsedMs ? 1 : reluctant
}

/**
 * JavaScriptCore compiles each function that has run often enough, however slowly that added up, and a server runs most of its
 * functions now and then. Machine code pays only under load; otherwise it is 30 MB for nothing. For the calling thread.
 */
export function compileOnlyUnderLoad(): void {
  const read = () => {
    const { user, system } = process.cpuUsage()
    return { spentMs: (user + system) / 1000, atMs: performance.now() }
  }
  let last = read()
  Bun.unsafe.setJITPolicy(reluctant)
  setInterval(() => {
    const now = read()
    Bun.unsafe.setJITPolicy(policyAfter(now.spentMs - last.spentMs, now.atMs - last.atMs))
    last = now
  }, everyMs).unref()
}
