import type { Clock } from '../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import { type PodStreams, type PodUsage, type UsageReport, usageEndpoint } from '../pod/pod-streams.ts'

/** A node that does not answer: its last report is told for so long. */
const keptMs = 60_000
/** Who asks waits so long for all nodes together; what comes later is there for the next one. */
const patienceMs = 2000
const answerMs = 15_000
/** What was heard of a node is forgotten when nobody has asked for so long. */
const forgottenMs = 600_000
/** Of 110 pods it has some 20 kB. */
const maxReportBytes = 4 * 1024 * 1024
const askedAtOnce = 64

interface Heard {
  report?: UsageReport
  pods: ReadonlyMap<string, PodUsage>
  /** Monotonic, as all times here. */
  atMs: number
  wantedAtMs: number
  asking?: Promise<void>
  /** It did not answer in time: nobody waits for it until it has. */
  isLate: boolean
}

const newHeard = (): Heard => ({ pods: new Map(), atMs: Number.NEGATIVE_INFINITY, wantedAtMs: 0, isLate: false })

/** What the nodes measured, each asked when somebody wants to know and it has measured anew. */
export class ClusterUsage {
  readonly #podStreams: PodStreams
  readonly #clock: Clock
  readonly #heard = new Map<string, Heard>()
  readonly #semaphore = new Semaphore(askedAtOnce)

  constructor(podStreams: PodStreams, clock: Clock) {
    this.#podStreams = podStreams
    this.#clock = clock
  }

  /** Brings those of these nodes up to date that answer in time. */
  async refresh(nodeNames: Iterable<string>): Promise<void> {
    const nowMs = this.#clock.monotonicMs()
    for (const [name, { wantedAtMs }] of this.#heard) if (nowMs - wantedAtMs > forgottenMs) this.#heard.delete(name)
    const awaited: Heard[] = []
    for (const name of new Set(nodeNames)) {
      const heard = this.#heard.get(name) ?? newHeard()
      this.#heard.set(name, heard)
      heard.wantedAtMs = nowMs
      if (heard.report && nowMs - heard.atMs < heard.report.nextMs) continue
      heard.asking ??= this.#ask(name, heard).finally(() => {
        heard.asking = undefined
      })
      if (!heard.isLate) awaited.push(heard)
    }
    if (awaited.length === 0) return
    let timer: ReturnType<typeof setTimeout> | undefined
    const patience = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, patienceMs)
    })
    await Promise.race([Promise.all(awaited.map(({ asking }) => asking)), patience])
    clearTimeout(timer)
    for (const heard of awaited) if (heard.asking) heard.isLate = true
  }

  /** As last heard; undefined when that is too long ago, or the node has not measured yet. */
  node(name: string): UsageReport['node'] {
    return this.#current(name)?.report?.node
  }

  pod(nodeName: string, uid: string): PodUsage | undefined {
    return this.#current(nodeName)?.pods.get(uid)
  }

  #current(name: string): Heard | undefined {
    const heard = this.#heard.get(name)
    return heard && this.#clock.monotonicMs() - heard.atMs < keptMs ? heard : undefined
  }

  async #ask(name: string, heard: Heard): Promise<void> {
    try {
      const report = await this.#semaphore.run(() => this.#read(name))
      heard.pods = new Map(report.pods.map((pod) => [pod.uid, pod]))
      heard.report = report
      heard.atMs = this.#clock.monotonicMs()
      heard.isLate = false
    } catch {
      // It is away or has no runtime yet: then it has no figures, and its Node says the rest.
    }
  }

  /** Rejects also when the node took the question and says nothing more. */
  async #read(name: string): Promise<UsageReport> {
    const { promise: late, reject } = Promise.withResolvers<never>()
    const given = new AbortController()
    const timer = setTimeout(() => {
      given.abort()
      reject(new Error(`node "${name}" did not respond`))
    }, answerMs)
    try {
      return JSON.parse(await Promise.race([this.#readPage(name, given.signal), late])) as UsageReport
    } finally {
      clearTimeout(timer)
    }
  }

  async #readPage(name: string, signal: AbortSignal): Promise<string> {
    const reader = (await this.#podStreams.nodePage(name, usageEndpoint)).getReader()
    const cancel = () => void reader.cancel().catch(() => {})
    if (signal.aborted) cancel()
    signal.addEventListener('abort', cancel)
    const chunks: Uint8Array[] = []
    let size = 0
    try {
      for (let next = await reader.read(); !next.done; next = await reader.read()) {
        size += next.value.length
        if (size > maxReportBytes) throw new Error(`node "${name}" sent a response that is too large`)
        chunks.push(next.value)
      }
    } finally {
      cancel()
    }
    return Buffer.concat(chunks).toString()
  }
}
