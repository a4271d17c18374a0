import { closeSync, openSync, readFileSync, readSync, writeFileSync } from 'node:fs'

export const readSysctl = (path: string): string => readFileSync(`/proc/sys/${path}`, 'utf8').trim()

/** Writes a kernel setting where it differs. Throws with the setting's name, and what it is for. */
export function setSysctl(path: string, value: string, purpose: string): void {
  if (readSysctl(path) === value) return
  try {
    writeFileSync(`/proc/sys/${path}`, value)
  } catch (error) {
    const name = path.replaceAll('/', '.')
    throw new Error(`${name} must be ${value} ${purpose}, but cannot be set: ${(error as Error).message}`)
  }
}

/** Reads numeric settings that are checked often, with one system call each: their files stay open. */
export class OpenSysctls {
  readonly #descriptors = new Map<string, number>()
  readonly #buffer = Buffer.alloc(32)

  /** NaN if it cannot be read, as after its device was removed or renamed. The next call opens the file again. */
  read(path: string): number {
    try {
      const descriptor = this.#descriptors.get(path) ?? openSync(`/proc/sys/${path}`, 'r')
      this.#descriptors.set(path, descriptor)
      const length = readSync(descriptor, this.#buffer, 0, this.#buffer.length, 0)
      return Number.parseInt(this.#buffer.toString('latin1', 0, length), 10)
    } catch {
      this.close()
      return Number.NaN
    }
  }

  close(): void {
    for (const descriptor of this.#descriptors.values()) closeSync(descriptor)
    this.#descriptors.clear()
  }
}
