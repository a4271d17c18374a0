export interface ModuleHost {
  /** Changes when a package or an administrator changes the modules. */
  stamp(): string
  isInstalled(): Promise<boolean>
  load(): Promise<boolean>
  nowMs(): number
  sleep(ms: number): Promise<void>
}

/** Giving up a mirror costs a full resync, which is worth a few seconds of patience. */
const pausesMs = [1000, 3000]
const retryMs = 600_000

/** Remembers whether DRBD is usable, so that frequent callers run no program. */
export class ModuleProbe {
  #last: { stamp: string; isUsable: Promise<boolean> } | undefined
  /** Set while the module is installed but does not load, as with Secure Boot or a lack of memory. */
  #retryAtMs: number | undefined

  constructor(private readonly host: ModuleHost) {}

  /** Loads the module only to repeat a load that has failed. */
  isUsable(): Promise<boolean> {
    const { host } = this
    const stamp = host.stamp()
    if (this.#last?.stamp !== stamp) {
      this.#last = { stamp, isUsable: host.isInstalled() }
      this.#retryAtMs = undefined
    } else if (host.nowMs() >= (this.#retryAtMs ?? Infinity)) this.#last.isUsable = this.#load([])
    return this.#last.isUsable
  }

  async tryLoad(): Promise<boolean> {
    if (!(await this.isUsable())) return false
    this.#last!.isUsable = this.#load(pausesMs)
    return this.#last!.isUsable
  }

  async #load([pauseMs, ...laterMs]: number[]): Promise<boolean> {
    this.#retryAtMs = undefined
    if (await this.host.load()) return true
    if (pauseMs === undefined) {
      this.#retryAtMs = this.host.nowMs() + retryMs
      return false
    }
    await this.host.sleep(pauseMs)
    return this.#load(laterMs)
  }
}
