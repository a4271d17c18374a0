import { randomBytes } from 'node:crypto'
import { readPrivateFile, writePrivateFile } from '../identity/private-file.ts'
import type { Grant } from './arbiter.ts'
import { digestOf } from './witness-protocol.ts'

interface Content {
  format: 1
  seed: string
  grants: [string, Grant][]
  checksum: string
}

const checksumOf = ({ seed, grants }: Pick<Content, 'seed' | 'grants'>): string =>
  digestOf(seed, JSON.stringify(grants))

/** A witness's key and grants. They share one file, so a witness that loses its grants also loses its name. */
export class WitnessFile {
  readonly seed: string
  readonly #path: string
  readonly #grants: Map<string, Grant>
  #version = 0
  #storedVersion = 0
  #writing: Promise<void> | undefined

  private constructor(path: string, { seed, grants }: Pick<Content, 'seed' | 'grants'>) {
    this.#path = path
    this.seed = seed
    this.#grants = new Map(grants)
  }

  /** Also writes the file, which tests the disk and syncs what a killed process has left. */
  static async open(path: string): Promise<WitnessFile> {
    const text = await readPrivateFile(path)
    const file = new WitnessFile(
      path,
      text === undefined ? { seed: randomBytes(32).toString('hex'), grants: [] } : parse(path, text),
    )
    await file.#write()
    return file
  }

  /** A grant may be revealed only after a later `flush`. */
  get grants(): ReadonlyMap<string, Grant> {
    return this.#grants
  }

  set(register: string, grant: Grant): void {
    this.#grants.set(register, grant)
    this.#version++
  }

  /** Resolves when all earlier changes are durable. Concurrent callers share their writes. */
  async flush(): Promise<void> {
    for (const version = this.#version; this.#storedVersion < version;) {
      this.#writing ??= this.#write().finally(() => {
        this.#writing = undefined
      })
      await this.#writing
    }
  }

  async #write(): Promise<void> {
    const version = this.#version
    const state = { seed: this.seed, grants: [...this.#grants] }
    const content: Content = { format: 1, ...state, checksum: checksumOf(state) }
    await writePrivateFile(this.#path, `${JSON.stringify(content)}\n`)
    this.#storedVersion = version
  }
}

function parse(path: string, text: string): Content {
  try {
    const content = JSON.parse(text) as Content
    if (content.format === 1 && content.checksum === checksumOf(content)) return content
  } catch {
    // The parser's message may quote the key.
  }
  throw new Error(
    `${path} is damaged or from a newer release. Never restore it from a backup: delete it, start the witness, and run skein witness set again in each cluster`,
  )
}
