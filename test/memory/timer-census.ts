/** Records when the timers of the calling thread run, by the file that has created them. */
import { join } from 'node:path'

const root = join(import.meta.dir, '../../')
/** They create timers for their callers. */
const helpers = /^(test\/|mesh\/(clock|concurrency)\/|agent\/framework\/reconciler\.ts)/

const runs: { file: string; atMs: number }[] = []
/** The file of the timer whose callback runs. A helper that repeats itself has no caller on the stack. */
let running = 'unknown'
let announced: string | undefined

export function callingFile(): string {
  const files = new Error().stack!.split(root).map((frame) => frame.split(':')[0]!)
  return files.slice(1).find((file) => !helpers.test(file)) ?? running
}

/** The next timer belongs to this file, whichever code creates it. */
export function announceTimer(file: string): void {
  announced = file
}

/** Timers without a delay only defer the reaction to an event, and are not counted. */
function counted(delayMs: unknown, callback: (...args: unknown[]) => unknown): typeof callback {
  const file = announced ?? callingFile()
  announced = undefined
  return (...args) => {
    if (Number(delayMs) > 0) runs.push({ file, atMs: performance.now() })
    running = file
    try {
      return callback(...args)
    } finally {
      running = 'unknown'
    }
  }
}

export function countTimers(): void {
  for (const name of ['setTimeout', 'setInterval'] as const) {
    const apply: ProxyHandler<typeof setTimeout>['apply'] = (original, _, [callback, delayMs, ...rest]) =>
      Reflect.apply(original, globalThis, [counted(delayMs, callback), delayMs, ...rest])
    Object.assign(globalThis, { [name]: new Proxy(globalThis[name], { apply }) })
  }
  // `node:timers/promises` uses the global functions, but this one does not.
  const { sleep } = Bun
  Object.assign(Bun, { sleep: (delayMs: number) => sleep(delayMs).then(counted(delayMs, () => {})) })
}

/** How often each file's timers have run in the last `windowMs`. */
export function timerRuns(windowMs: number): Record<string, number> {
  const sinceMs = performance.now() - windowMs
  const counts: Record<string, number> = {}
  for (const { file, atMs } of runs) if (atMs > sinceMs) counts[file] = (counts[file] ?? 0) + 1
  return counts
}
