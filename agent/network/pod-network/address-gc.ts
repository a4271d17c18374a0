import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { tryLockDirectory } from '../../../mesh/concurrency/directory-lock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import { formatAddress, parseAddress } from '../address/address.ts'
import { RouteNetlink } from '../netlink/route.ts'

/** Far longer than the time between a pod getting its address and getting its route. */
const intervalMs = 60_000
/** The network's name in the CNI configuration: the plugin `host-local` has a folder of that name. */
export const folderName = 'skein'

/**
 * Releases leaked pod addresses while the runtime is running. The host-local plugin keeps a file for each address until
 * the pod is deleted, which never happens if the runtime was killed while creating the pod. An address that has no
 * route in two consecutive scans is released. After a reboot the worker releases addresses at once
 * (`reclaim-addresses.ts`).
 */
export class AddressGarbageCollector {
  readonly #directory: string
  readonly #log: Logger
  readonly #reconciler = new Reconciler({
    reconcile: () => {
      if (existsSync(this.#directory)) this.#look()
      return intervalMs
    },
    failed: ({ message }) => this.#log.warn('failed to release the addresses of deleted pods', { error: message }),
    retry: intervalMs,
  })
  /** The addresses that had no route in the last scan, with the contents of their files. */
  #suspects = new Map<string, string>()

  constructor(stateDirectory: string, log: Logger) {
    this.#directory = join(stateDirectory, folderName)
    this.#log = log
    void this.look()
  }

  stop(): void {
    void this.#reconciler.stop()
  }

  look(): Promise<void> {
    return this.#reconciler.runNow()
  }

  #look(): void {
    const unused = this.#withoutRoute()
    const stale = [...unused].filter(([address, owner]) => this.#suspects.get(address) === owner)
    this.#suspects = unused
    if (stale.length === 0) return
    // The plugin takes the same lock while it allocates an address.
    using lock = tryLockDirectory(join(this.#directory, 'lock'))
    if (!lock) return
    const directory = new OwnDirectory(this.#directory)
    for (const [address, owner] of stale)
      if (this.#ownerOf(address) === owner) directory.removeSync(join(this.#directory, address))
    this.#log.info('released the addresses of deleted pods', {
      addresses: stale.map(([one]) => one).join(' '),
    })
  }

  #ownerOf(address: string): string | undefined {
    const file = join(this.#directory, address)
    return existsSync(file) ? readFileSync(file, 'utf8') : undefined
  }

  #withoutRoute(): Map<string, string> {
    const reserved = readdirSync(this.#directory).filter((name) => parseAddress(name) !== undefined)
    if (reserved.length === 0) return new Map()
    const netlink = new RouteNetlink()
    try {
      const routed = new Set(
        netlink
          .routes()
          .filter(({ destination: { address, prefixLength } }) => prefixLength === address.length * 8)
          .map(({ destination }) => formatAddress(destination.address)),
      )
      return new Map(
        reserved.flatMap((address) => {
          const owner = routed.has(address) ? undefined : this.#ownerOf(address)
          return owner === undefined ? [] : [[address, owner]]
        }),
      )
    } finally {
      netlink.close()
    }
  }
}
