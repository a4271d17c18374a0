/** Processes in virtual time. Each owns the timers that its code sets, so unchanged product code can be killed, stalled or given a wrong clock. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { VirtualTime } from '../../../../../control/test/virtual-time.ts'

const current = new AsyncLocalStorage<Process | undefined>()

export class Process {
  isAlive = true
  isStalled = false
  /** What became due during a stall, by its timer. */
  readonly overdue = new Map<unknown, () => void>()

  /** @param rate of its clock */
  constructor(readonly rate: number) {}

  get isRunning(): boolean {
    return this.isAlive && !this.isStalled
  }

  run<T>(work: () => T): T {
    return current.run(this, work)
  }

  /** Runs the work now, after a stall, or never if the process is dead. */
  deliver(work: () => void, key: unknown = work): void {
    if (this.isRunning) this.run(work)
    else if (this.isAlive) this.overdue.set(key, work)
  }

  resume(): void {
    this.isStalled = false
    for (const [key, work] of [...this.overdue]) if (this.overdue.delete(key)) this.deliver(work, key)
  }
}

/** For the network and the kernel, whose timers use real time and outlive the caller. */
export const outsideProcess = <T>(work: () => T): T => current.run(undefined, work)
export const after = (ms: number, work: () => void): Timer => outsideProcess(() => setTimeout(work, ms))

export function enableProcesses(time: VirtualTime): void {
  for (const name of ['setTimeout', 'setInterval'] as const) {
    const set: (work: () => void, ms: number) => Timer = globalThis[name]
    const owned = (run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]): Timer => {
      const [owner, work] = [current.getStore(), () => run(...args)]
      if (!owner) return set(work, ms)
      const due = () => (owner.isAlive ? owner.deliver(work, timer) : clearInterval(timer))
      const timer: Timer = set(due, Math.ceil(ms / owner.rate))
      return timer
    }
    time.replace(globalThis, name, owned as never)
  }
  const clear = clearTimeout
  for (const name of ['clearTimeout', 'clearInterval'] as const)
    time.replace(globalThis, name, ((timer: Timer) => {
      current.getStore()?.overdue.delete(timer)
      clear(timer)
    }) as never)
  time.replace(performance, 'now', () => time.monotonicMs() * (current.getStore()?.rate ?? 1))
  time.replace(Date, 'now', () => time.nowMs())
  time.replace(Bun, 'sleep', (ms) => new Promise((resolve) => setTimeout(resolve, Number(ms))))
}
