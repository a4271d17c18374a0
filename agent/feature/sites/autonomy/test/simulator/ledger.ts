import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { StoreEvent, Transaction } from '../../../../../../mesh/store/store.ts'
import { conflictPrefix, type StoredConflict } from '../../shared/conflict.ts'
import type { Host } from './host.ts'
import { imageOf, parsed, textOf } from './objects.ts'
import { isMerge } from './store-checks.ts'
import type { World } from './world.ts'

/** A client's write. It adds its token to an object, and no site ever removes a token. */
export interface Write {
  token: string
  /** Of the object that was written, if the write was acknowledged. */
  uid?: string
  /** The only host that had the write when it was acknowledged. */
  onlyCopy?: Host
  /** Main has withdrawn the permission for it. */
  isForbidden: boolean
  /** How often it reached main, in its object or in a Conflict. */
  arrivals: number
}

function tokensOf(object: unknown): Set<string> {
  const { metadata, data } = (object ?? {}) as { metadata?: { labels?: unknown }; data?: unknown }
  return new Set(JSON.stringify([metadata?.labels, data]).match(/write-\d+/g))
}

/** Checks that each acknowledged write ends up merged or in a Conflict, once, and that a merge undoes no write on main. */
export class Ledger {
  readonly writes = new Map<string, Write>()
  readonly conflicts: StoredConflict[] = []

  constructor(private readonly world: World) {}

  begin(isForbidden: boolean): Write {
    const write = { token: `write-${this.writes.size + 1}`, isForbidden, arrivals: 0 }
    this.writes.set(write.token, write)
    return write
  }

  committedOnMain(transaction: Transaction, events: StoreEvent[]): void {
    const { world } = this
    if (transaction.author.user.endsWith('-controller')) return
    for (const { key, previous, value } of events) {
      if (key.startsWith(conflictPrefix)) this.#held(JSON.parse(textOf(value)))
      if (
        key.startsWith('registry/core/pods/') &&
        !previous &&
        this.writes.get(imageOf(parsed<Pod>(value)!))?.isForbidden
      ) {
        world.fail('forbidden changes are held', `${key} was adopted`)
      }
      if (!/^registry\/\w+\/(configmaps|deployments)\//.test(key)) continue
      const object = parsed(value)
      const [before, after] = [tokensOf(parsed(previous)), tokensOf(object)]
      if (isMerge(transaction) && !before.isSubsetOf(after))
        world.fail("a merge keeps main's writes", `${key} lost ${[...before.difference(after)]}`)
      for (const token of after.difference(before)) {
        const { isForbidden, uid } = this.#arrived(token)
        if (isMerge(transaction)) world.note('write merged', token)
        if (isForbidden) world.fail('forbidden changes are held', `${token} is in ${key}`)
        if (uid && uid !== object?.metadata?.uid)
          world.fail('a write stays with its object', `${token} is in a new ${key}`)
      }
    }
  }

  checkNoneLost(): void {
    for (const { token, uid, arrivals, onlyCopy } of this.writes.values()) {
      if (uid && arrivals === 0 && !onlyCopy?.isDestroyed) this.world.fail('no write is lost', token)
    }
  }

  #held(conflict: StoredConflict): void {
    const { target, reason, site, base } = conflict
    this.conflicts.push(conflict)
    this.world.note(`conflict ${reason}`, conflict.name)
    if (target.name === 'disjoint' && reason !== 'Forbidden')
      this.world.fail('disjoint changes commute', `${reason} ${conflict.fields}`)
    for (const token of tokensOf(site.object).difference(tokensOf(base))) this.#arrived(token)
  }

  #arrived(token: string): Write {
    const write = this.writes.get(token)!
    if (++write.arrivals > 1) this.world.fail('no write arrives twice', token)
    return write
  }
}
