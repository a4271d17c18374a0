import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubernetesObject } from '../../../api/object/object.ts'
import { shortened } from '../../../api/object/short-text.ts'
import type { ObjectMeta } from '../../../api/schema/generated/types/meta-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { SetAside } from './budget.ts'
import { CrashRecord, markLength } from './crash-record.ts'

/** One overrun may be a garbage collection or a cold start. */
const maxOverruns = 2
const maxRemembered = 1024
const retryAdvice = 'change its spec or an annotation to try again'

/** Stays the same when only the status is written. */
function versionOf({ metadata }: KubernetesObject): string {
  const { uid, generation, annotations } = metadata as ObjectMeta
  return Bun.SHA256.hash(JSON.stringify([uid, generation, annotations]), 'hex').slice(0, markLength)
}

/** Catches what an estimate has missed: work on one object that throws, blocks the agent, or kills it. */
export class Quarantine {
  /** By version. */
  readonly #overruns = new Map<string, number>()
  #record: CrashRecord | undefined

  constructor(private readonly maxWorkMs: number = 2000) {}

  /** Remembers crashes in this directory until `close`. */
  open(directory: string, log: Pick<Logger, 'warn'>): void {
    try {
      const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
      this.#record = new CrashRecord(join(directory, 'object-work'), bootId)
    } catch (error) {
      log.warn('objects that crash the agent cannot be recorded', { error: String(error) })
    }
  }

  close(): void {
    this.#record?.close()
    this.#record = undefined
  }

  /** `work` must be synchronous, so that nothing else on this thread can be the cause of a crash. Calls must not nest. */
  run<T>(object: KubernetesObject, work: () => T): T | SetAside {
    const verdict = this.#verdictOn(object)
    if (verdict) return new SetAside('SetAside', `it is set aside, because ${verdict}: ${retryAdvice}`)
    const [startMs, startUsage] = [performance.now(), process.cpuUsage()]
    try {
      return this.#record ? this.#record.during(() => versionOf(object), work) : work()
    } catch (error) {
      return new SetAside(
        'SetAside',
        `it is set aside, because it cannot be read (${shortened(String(error), 200)}): check the types of its fields`,
      )
    } finally {
      // The CPU time excuses a process that was paused or swapped out.
      if (performance.now() - startMs > this.maxWorkMs && process.cpuUsage(startUsage).user / 1000 > this.maxWorkMs)
        this.#countOverrun(versionOf(object))
    }
  }

  #verdictOn(object: KubernetesObject): string | undefined {
    if (this.#overruns.size === 0 && !this.#record?.culprits.length) return undefined
    const version = versionOf(object)
    if (this.#record?.culprits.includes(version)) return 'the agent died while working on it'
    if ((this.#overruns.get(version) ?? 0) < maxOverruns) return undefined
    return `it repeatedly blocked the agent for more than ${this.maxWorkMs / 1000} s`
  }

  #countOverrun(version: string): void {
    this.#overruns.set(version, (this.#overruns.get(version) ?? 0) + 1)
    if (this.#overruns.size > maxRemembered) this.#overruns.delete(this.#overruns.keys().next().value!)
  }
}

/** There is one for the process, because it is the process that stalls or dies. */
export const quarantine: Quarantine = new Quarantine()
