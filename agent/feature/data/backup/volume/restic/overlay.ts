import type { ByteRange, StoredFile } from '../../destination/destination.ts'
import type { RepositoryFiles } from './files.ts'

/** A repository whose changes stay in memory, so that restic can lock, repair or extend it without touching the stored files. */
export class Overlay implements RepositoryFiles {
  readonly added = new Map<string, Uint8Array>()
  readonly removed: Set<string>
  readonly keyId: string | undefined
  readonly #stored: RepositoryFiles

  constructor(stored: RepositoryFiles, hidden: readonly string[] = []) {
    this.#stored = stored
    this.keyId = stored.keyId
    this.removed = new Set(hidden)
  }

  async list(type: string): Promise<StoredFile[]> {
    const stored = type === 'locks' ? [] : await this.#stored.list(type)
    const added = [...this.added].flatMap(([file, { byteLength }]) =>
      file.startsWith(`${type}/`) ? { name: file.slice(type.length + 1), sizeBytes: byteLength } : [],
    )
    return [...stored.filter(({ name }) => !this.removed.has(`${type}/${name}`)), ...added]
  }

  async sizeOf(file: string): Promise<number | undefined> {
    return this.added.get(file)?.byteLength ?? (this.removed.has(file) ? undefined : this.#stored.sizeOf(file))
  }

  async read(file: string, range?: ByteRange): Promise<Uint8Array> {
    return this.added.get(file)?.subarray(range?.start, range?.end) ?? this.#stored.read(file, range)
  }

  async write(file: string, content: Uint8Array): Promise<void> {
    this.added.set(file, content)
  }

  async remove(file: string): Promise<void> {
    if (!this.added.delete(file)) this.removed.add(file)
  }
}
