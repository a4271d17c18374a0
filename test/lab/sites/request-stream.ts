import { join } from 'node:path'
import type { Host } from '../host.ts'

export interface Outcome {
  url: string
  beganMs: number
  durationMs: number
  /** Undefined if the request failed. */
  page: string | undefined
}

/** Steady HTTP requests from a host of the lab. */
export class RequestStream {
  readonly #outcomes: Outcome[] = []
  readonly #child: Bun.Subprocess<'pipe', 'pipe', 'inherit'>

  constructor(host: Host, urls: string[], { intervalMs, timeoutMs }: { intervalMs: number; timeoutMs: number }) {
    const program = [process.execPath, join(import.meta.dir, 'request-program.ts'), `${intervalMs}`, `${timeoutMs}`]
    const env = { PATH: process.env.PATH }
    this.#child = Bun.spawn(host.command([...program, ...urls]), { env, stdin: 'pipe', stderr: 'inherit' })
    void this.#read()
  }

  /** The finished requests that began after this time. */
  since(sinceMs: number, url?: string): Outcome[] {
    return this.#outcomes.filter((outcome) => outcome.beganMs >= sinceMs && (url ?? outcome.url) === outcome.url)
  }

  [Symbol.dispose](): void {
    this.#child.kill()
  }

  async #read(): Promise<void> {
    let rest = ''
    for await (const bytes of this.#child.stdout) {
      const lines = (rest + Buffer.from(bytes)).split('\n')
      rest = lines.pop()!
      this.#outcomes.push(...lines.map((line) => JSON.parse(line)))
    }
  }
}
