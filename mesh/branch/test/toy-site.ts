/** A site with toy rules: each write of a key under `w/` is journaled, and main counts how often it was merged. */
import type { Clock } from '../../clock/clock.ts'
import { silentLogger } from '../../logger/logger.ts'
import type { Entry, Transaction } from '../../store/store.ts'
import { Branch } from '../branch.ts'
import type { BranchRules } from '../branch-rules.ts'
import type { BranchHooks, BranchOptions, Opening } from '../options.ts'
import { MemoryDisk } from './memory-disk.ts'
import { memoryMain } from './memory-main.ts'
import { MemoryNetwork } from './memory-network.ts'
import { sleep } from './sleep.ts'

const clock: Clock = { nowMs: () => Date.now(), monotonicMs: () => Date.now() }
export const text = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString()
let counter = 0

export function put(key: string, value = '', extra: Partial<Transaction> = {}): Transaction {
  const [id, author] = [
    { origin: 'toy', counter: ++counter },
    { user: 'alice', peer: '' },
  ]
  return { id, author, class: 'durable', preconditions: [], changes: [{ key, value: Buffer.from(value) }], ...extra }
}

export class ToySite {
  /** Main's transactions. A merged record has its journal and revision as a mark. */
  readonly log: { key: string; journal?: string; upTo?: number }[] = []
  readonly network = new MemoryNetwork()
  readonly nodes: ToyNode[]
  readonly violations: string[] = []
  mergeStepMs = 20

  constructor(size: number) {
    this.nodes = Array.from({ length: size }, (_, number) => new ToyNode(this, number))
  }

  setLine(isUp: boolean): void {
    for (const node of this.nodes) node.setLine(isUp)
  }

  timesMerged(key: string): number {
    return this.log.filter((each) => each.key === key).length
  }

  mark(journal: string, revision = this.log.length): number {
    return this.log.findLast((each, index) => index < revision && each.journal === journal)?.upTo ?? 0
  }
}

export class ToyNode {
  readonly key: string
  readonly disk = new MemoryDisk()
  branch: Branch | undefined
  opening: Opening | undefined
  /** The hooks that were called since the start, except `membersChanged`. */
  calls: string[] = []
  hasLine = true
  /** Written keys that this node has shown on a branch. Every later store must have them. */
  readonly #shown = new Set<string>()
  #highest = 0
  #applied = 0
  #durable = 0

  constructor(
    readonly site: ToySite,
    readonly number: number,
  ) {
    this.key = `n${number}`
  }

  /** Of the local copy of main. */
  get revision(): number {
    if (this.hasLine && this.branch) this.#applied = this.site.log.length
    return this.#applied
  }

  setLine(isUp: boolean): void {
    this.#applied = this.revision
    this.hasLine = isUp
  }

  async start(overrides: (options: BranchOptions) => Partial<BranchOptions> = () => ({})): Promise<void> {
    const { site, key, number } = this
    const isAlive = (): boolean => this.branch === branch
    const hasQuorum = (): boolean => this.hasLine && isAlive()
    const revision = (): number => this.revision
    const store = {
      get revision() {
        return revision()
      },
      list: async () => ({ revision: revision(), entries: site.log.slice(0, revision()).map(entryOf) }),
      barrier: () => main.probe().then(revision),
    }
    const sync = async (): Promise<void> => {
      if (isAlive()) this.#durable = revision()
    }
    const main = memoryMain({ store, clock, hasQuorum, sync })
    const options: BranchOptions = {
      self: { key, number },
      siteMembers: () => site.nodes.map((node) => node.key),
      isEnabled: () => true,
      rules: this.#rules(hasQuorum),
      hooks: this.#hooks(isAlive),
      main,
      disk: this.disk.open(),
      transport: site.network.join(key),
      clock,
      logger: silentLogger,
    }
    const branch = new Branch({ ...options, ...overrides(options) })
    this.branch = branch
    this.calls = []
    await branch.start()
  }

  /** A power cut. The local copy of main falls back to its last sync. */
  crash(): void {
    void this.#remember()
    const { branch } = this
    this.branch = undefined
    this.opening = undefined
    this.#applied = this.#durable
    this.site.network.crash(this.key)
    this.disk.powerCut()
    void branch?.stop()
  }

  /** Returns the number of disks. */
  async write(key: string, value = ''): Promise<number | undefined> {
    const opening = this.opening!
    return opening.disksOf((await opening.store.commit(put(key, value))).revision)
  }

  async keys(prefix = ''): Promise<string[]> {
    return (await this.opening!.store.list(prefix)).entries.map(({ key }) => key)
  }

  async #remember(): Promise<void> {
    if (!this.opening) return
    this.#highest = this.opening.store.revision
    // A test may have closed the store.
    for (const key of await this.keys('w/').catch(() => [])) this.#shown.add(key)
  }

  #hooks(isAlive: () => boolean): BranchHooks {
    const check = (holds: boolean, what: string) => holds || this.site.violations.push(`${this.key}: ${what}`)
    const checkKeys = (keys: string[]) => {
      const missing = [...this.#shown.difference(new Set(keys))]
      check(missing.length === 0, `${missing} vanished`)
    }
    const note = (call: string) => {
      check((this.calls.at(-1) === 'opened') === (call === 'ending'), `${call} after ${this.calls.at(-1)}`)
      this.calls.push(call)
      return this.#remember()
    }
    return {
      opened: async (opening) => {
        if (!isAlive()) return
        await note('opened')
        check(opening.store.revision >= this.#highest, 'the revision went back')
        this.opening = opening
        checkKeys(await this.keys())
        await sleep(20)
      },
      ending: async () => {
        if (isAlive()) await note('ending')
        await sleep(20)
      },
      closed: async () => {
        if (!isAlive()) return
        await note('closed')
        this.opening = undefined
        checkKeys(this.site.log.slice(0, this.revision).map(({ key }) => key))
      },
    }
  }

  #rules(hasQuorum: () => boolean): BranchRules {
    const { site } = this
    return {
      replay(base, journals) {
        const written = journals.flatMap(({ records }) => records.map(({ data }) => text(data)))
        return new Map([...base.map(({ key }) => key), ...written].map((key) => [key, new Uint8Array()]))
      },
      record: ({ changes: [change], requester }) =>
        change?.key.startsWith('w/') ? { data: Buffer.from(change.key), isRefusable: !!requester } : undefined,
      async merge(journals, signal, progressed) {
        for (const { id, records } of journals) {
          for (const { revision, data } of records) {
            if (revision <= site.mark(id)) continue
            await sleep(site.mergeStepMs)
            while (!hasQuorum() && !signal.aborted) await sleep(1000)
            signal.throwIfAborted()
            if (revision > site.mark(id)) site.log.push({ key: text(data), journal: id, upTo: revision })
            progressed()
          }
        }
        return site.log.length
      },
      mergedUpTo: async (id) => site.mark(id, this.revision),
    }
  }
}

function entryOf({ key }: { key: string }, index: number): Entry {
  return { key, value: new Uint8Array(), revision: index + 1, created: index + 1 }
}
