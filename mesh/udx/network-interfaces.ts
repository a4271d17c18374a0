import { EventEmitter } from 'node:events'
import { networkInterfaces } from 'node:os'
import { NetworkChanges } from './network-changes.ts'

export interface NetworkInterface {
  name: string
  host: string
  family: 4 | 6
  internal: boolean
}

const pollMs = 5000

/** Without the addresses that `isBlocked` matches. */
export function listInterfaces(isBlocked: (host: string) => boolean = () => false): NetworkInterface[] {
  const found: NetworkInterface[] = []
  for (const [name, addresses] of Object.entries(networkInterfaces())) {
    for (const { address, family, internal } of addresses ?? []) {
      const host = address.split('%')[0]!
      if (!isBlocked(host)) found.push({ name, host, family: family === 'IPv4' ? 4 : 6, internal })
    }
  }
  return found
}

/** Emits `change` with the new list when addresses come or go; `close` after `destroy`. Iterates over the present list. */
export class NetworkInterfaces extends EventEmitter {
  interfaces: NetworkInterface[]
  readonly #isBlocked: ((host: string) => boolean) | undefined
  #timer: ReturnType<typeof setInterval> | undefined
  #changes: NetworkChanges | undefined
  #destroying: Promise<void> | undefined

  constructor(isBlocked?: (host: string) => boolean) {
    super()
    this.#isBlocked = isBlocked
    this.interfaces = listInterfaces(isBlocked)
  }

  watch(): this {
    if (this.#timer !== undefined || this.#destroying !== undefined) return this
    let isFirst = true
    this.#changes = new NetworkChanges()
    this.#timer = setInterval(() => {
      if (this.#changes?.take() || isFirst) this.#look()
      isFirst = false
    }, pollMs)
    this.#timer.unref()
    return this
  }

  unwatch(): this {
    clearInterval(this.#timer)
    this.#timer = undefined
    this.#changes?.close()
    return this
  }

  destroy(): Promise<void> {
    this.unwatch()
    this.#destroying ??= Promise.resolve().then(() => {
      this.emit('close')
    })
    return this.#destroying
  }

  [Symbol.iterator](): Iterator<NetworkInterface> {
    return this.interfaces[Symbol.iterator]()
  }

  #look(): void {
    const next = listInterfaces(this.#isBlocked)
    if (signature(next) === signature(this.interfaces)) return
    this.interfaces = next
    this.emit('change', next)
  }
}

function signature(interfaces: NetworkInterface[]): string {
  return interfaces
    .map(({ name, host }) => `${name} ${host}`)
    .sort()
    .join()
}
