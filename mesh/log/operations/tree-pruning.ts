import type Hypercore from 'hypercore'
import { bitfieldOf, treeWriteOf } from '../internals/hypercore.ts'

/** Done as one; a cluster at rest has as many operations in a week. */
const defaultStretchBlocks = 65_536
/** Smaller subtrees are not worth the removals. */
const minBlocks = 4
const removalsAtOnce = 256
/** Hundreds may be due. The rest is left for the next time, so that a node that stops need not wait for them. */
const stretchesAtOnce = 8

const prunedKey = 'pruned'

/**
 * Frees what nobody asks for of the tree of a core whose blocks are cleared. Of a subtree without a block its root is enough to prove
 * the blocks around it. The rest takes 94 bytes for each block.
 */
export class TreePruning {
  readonly #core: Hypercore
  readonly #stretchBlocks: number
  /** Before this block the tree is pruned. */
  #end: number | undefined

  constructor(core: Hypercore, stretchBlocks = defaultStretchBlocks) {
    this.#core = core
    this.#stretchBlocks = stretchBlocks
  }

  /**
   * Call it after these blocks have been cleared, durably. Ranges are `[first, end)`. The tree from `floor` on stays whole, because a
   * block that is missing there is still to be fetched.
   */
  async prune(cleared: readonly (readonly [number, number])[], floor: number): Promise<void> {
    const limit = floor - (floor % this.#stretchBlocks)
    const stored = this.#end ?? Number((await this.#core.getUserData(prunedKey)) ?? 0)
    let end = Math.min(stored, limit)
    for (const [first, behind] of cleared) await this.#pruneWithin(first, Math.min(behind, end))
    const last = Math.min(limit, end + stretchesAtOnce * this.#stretchBlocks)
    for (; end < last; end += this.#stretchBlocks) {
      await this.#pruneWithin(end, end + this.#stretchBlocks)
      await this.#core.setUserData(prunedKey, `${end + this.#stretchBlocks}`)
    }
    this.#end = end
  }

  async #pruneWithin(first: number, end: number): Promise<void> {
    const bitfield = bitfieldOf(this.#core)
    let write = treeWriteOf(this.#core)
    let removals = 0
    for (let block = first; block < end;) {
      if (bitfield.get(block)) {
        block = bitfield.firstUnset(block)
        continue
      }
      const { start, blocks } = this.#emptySubtree(block)
      if (blocks >= minBlocks) {
        const root = 2 * start + blocks - 1
        write.deleteTreeNodeRange(2 * start, root)
        write.deleteTreeNodeRange(root + 1, 2 * (start + blocks) - 1)
        removals += 2
      }
      if (removals >= removalsAtOnce) {
        await write.flush()
        write = treeWriteOf(this.#core)
        removals = 0
      }
      block = start + blocks
    }
    await write.flush()
  }

  /** The largest around this block that has none, within a stretch. */
  #emptySubtree(block: number): { start: number; blocks: number } {
    const bitfield = bitfieldOf(this.#core)
    let found = { start: block, blocks: 1 }
    for (let blocks = 2; blocks <= this.#stretchBlocks; blocks *= 2) {
      const start = block - (block % blocks)
      if (bitfield.hasSet(start, blocks)) break
      found = { start, blocks }
    }
    return found
  }
}
