import { readFileSync, rmSync } from 'node:fs'
import { writeAtomicallySync } from '../../../../mesh/file/atomic-file.ts'
import type { HostConfig, Mirror, Registries } from './parse-registries.ts'

interface Stored {
  format: 1
  /** The registries.yaml that the settings came from. */
  file: string
  mirrors: [string, Mirror][]
  configs: [string, HostConfig][]
}

/** Undefined without a readable copy. */
export function readSavedRegistries(path: string): { text: string; file: string; registries: Registries } | undefined {
  try {
    const text = readFileSync(path, 'utf8')
    const { format, file, mirrors, configs } = JSON.parse(text) as Stored
    return format === 1
      ? { text, file, registries: { mirrors: new Map(mirrors), configs: new Map(configs) } }
      : undefined
  } catch {
    return undefined
  }
}

/** The settings in effect from the node's file, kept for a start with a broken file. They include passwords. */
export class SavedRegistries {
  readonly #path: string
  readonly #file: string
  #text: string | undefined

  constructor(path: string, file: string) {
    this.#path = path
    this.#file = file
  }

  /** Without a readable copy, faulty entries fail their pulls. */
  read(): Registries | undefined {
    const saved = readSavedRegistries(this.#path)
    this.#text = saved?.text
    return saved?.file === this.#file ? saved.registries : undefined
  }

  /** Touches the disk only after an edit of the settings, so it may block. Undefined deletes the copy. */
  write(registries: Registries | undefined): void {
    const stored: Stored | undefined = registries && {
      format: 1,
      file: this.#file,
      mirrors: [...registries.mirrors],
      configs: [...registries.configs],
    }
    const text = stored && JSON.stringify(stored)
    if (text === this.#text) return
    if (text === undefined) rmSync(this.#path, { force: true })
    else writeAtomicallySync(this.#path, text, { sync: 'content' })
    this.#text = text
  }
}
