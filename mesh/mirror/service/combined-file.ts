/** An image and its snapshot store, as the one file that the core mirrors. */

import type { Range } from '../geometry.ts'
import { type AreaName, combinedBytes, fromCombined, piecesOf, toCombined } from '../snapshots/areas.ts'
import type { OpenImage } from './open-image.ts'

const areas = ['image', 'store'] as const

export class CombinedFile implements OpenImage {
  onWritten: ((bytes: Uint8Array) => void) | undefined
  readonly #files: Record<AreaName, OpenImage>
  /** Changed since their last sync began. Syncing an unchanged store would cost each commit a second flush of the disk. */
  readonly #changed = new Set<AreaName>(areas)

  constructor(files: Record<AreaName, OpenImage>) {
    this.#files = files
  }

  get syncError(): Error | undefined {
    return this.#files.image.syncError ?? this.#files.store.syncError
  }

  set keepsCache(keepsCache: boolean) {
    for (const area of areas) this.#files[area].keepsCache = keepsCache
  }

  async size(): Promise<number> {
    return combinedBytes(await this.#files.image.size())
  }

  /** The store's file ends with the last slot that was ever used. */
  async read(offset: number, into: Uint8Array): Promise<void> {
    for (const { area, offset: at, length, skipped } of piecesOf({ offset, length: into.length })) {
      const file = this.#files[area]
      const stored = area === 'store' ? Math.max(0, Math.min(length, (await file.size()) - at)) : length
      into.fill(0, skipped + stored, skipped + length)
      if (stored > 0) await file.read(at, into.subarray(skipped, skipped + stored))
    }
  }

  async write(offset: number, bytes: Uint8Array): Promise<void> {
    for (const { area, offset: at, length, skipped } of piecesOf({ offset, length: bytes.length }))
      await this.#change(area, this.#files[area].write(at, bytes.subarray(skipped, skipped + length)))
    this.onWritten?.(bytes)
  }

  async discard(offset: number, length: number): Promise<void> {
    for (const piece of piecesOf({ offset, length }))
      await this.#change(piece.area, this.#files[piece.area].discard(piece.offset, piece.length))
  }

  async nextData(offset: number): Promise<number> {
    const next = async (area: AreaName): Promise<number> =>
      toCombined(area, await this.#files[area].nextData(fromCombined(area, offset)))
    return Math.min(await next('image'), await next('store'))
  }

  async sync(): Promise<void> {
    const changed = [...this.#changed]
    this.#changed.clear()
    const results = await Promise.allSettled(changed.map((area) => this.#files[area].sync()))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  async dropCache(range?: Range): Promise<void> {
    if (range) for (const piece of piecesOf(range)) await this.#files[piece.area].dropCache(piece)
    else for (const area of areas) await this.#files[area].dropCache()
  }

  async close(): Promise<void> {
    await Promise.all(areas.map((area) => this.#files[area].close()))
  }

  async #change(area: AreaName, change: Promise<void>): Promise<void> {
    try {
      await change
    } finally {
      this.#changed.add(area)
    }
  }
}
