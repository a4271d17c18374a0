import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { readPrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { bootFile } from './header.ts'
import { replaceAndErase } from './replace-file.ts'

/** The secret that unwraps one slot of another node. It is useless without that node's disk. */
export interface HeldShare {
  owner: PeerKey
  /** The public key with which the owner asks while it is locked. Hex. */
  bootKey: string
  /** Hex. */
  share: string
  /** For `cluster`: the public IPv4 address of the owner's last trial unlock. */
  usualAddress?: string
}

export const neighbourSharesFile = (root: string): string => bootFile(root, 'shares.json')

/** The shares of one method that this node holds: at most one for each member. */
export class HeldShares {
  readonly #writing = new Semaphore(1)
  #shares: readonly HeldShare[] = []

  private constructor(private readonly file: string) {}

  static async open(file: string, log: Logger): Promise<HeldShares> {
    const held = new HeldShares(file)
    try {
      held.#shares = [...JSON.parse((await readPrivateFile(file)) ?? '[]')]
    } catch {
      // The error is not logged, because it may quote a share.
      log.warn('the unlock shares of other nodes cannot be read; run skein lock test on those nodes', { file })
    }
    return held
  }

  get all(): readonly HeldShare[] {
    return this.#shares
  }

  byBootKey(bootKey: Buffer): HeldShare | undefined {
    const text = bootKey.toString('hex')
    return this.#shares.find((held) => held.bootKey === text)
  }

  /** Replaces or deletes the share of an owner. Resolves when the change is on disk. */
  change(owner: PeerKey, update: (present?: HeldShare) => HeldShare | undefined): Promise<void> {
    return this.#writing.run(async () => {
      const present = this.#shares.find((held) => held.owner === owner)
      const next = update(present)
      if (Bun.deepEquals(present, next)) return
      const others = this.#shares.filter((held) => held !== present && held.bootKey !== next?.bootKey)
      const shares = next === undefined ? others : [...others, next]
      await replaceAndErase(this.file, JSON.stringify(shares))
      this.#shares = shares
    })
  }
}
