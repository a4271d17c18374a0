import { connect, type Socket } from 'node:net'

const timeoutMs = 30_000

export interface ControlEvents {
  /** A line of BIRD's log, after the command `echo`. */
  logged?(line: string): void
  closed?(): void
}

/** BIRD's control protocol. A reply ends with a line that has a code and a space, and codes from 8000 are errors. */
export class ControlSocket {
  readonly #socket: Socket
  #pending: PromiseWithResolvers<string[]> | undefined
  #lines: string[] = []

  private constructor(path: string, events: ControlEvents) {
    let rest = ''
    this.#socket = connect(path).setEncoding('latin1')
    this.#socket.on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop()!
      for (const line of lines) {
        if (line.startsWith('+')) events.logged?.(line.slice(1))
        else this.#received(line)
      }
    })
    this.#socket.on('error', (error) => this.#pending?.reject(error))
    this.#socket.on('close', () => {
      this.#pending?.reject(new Error('BIRD has closed its control socket'))
      events.closed?.()
    })
  }

  static async open(path: string, events: ControlEvents = {}): Promise<ControlSocket> {
    const control = new ControlSocket(path, events)
    await control.#reply()
    return control
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed
  }

  /** Resolves to the reply's lines without their codes. Calls must not overlap. */
  async request(command: string): Promise<string[]> {
    if (!this.isOpen) throw new Error('BIRD has closed its control socket')
    this.#socket.write(`${command}\n`)
    return this.#reply()
  }

  close(): void {
    this.#socket.destroy()
  }

  #reply(): Promise<string[]> {
    this.#pending = Promise.withResolvers()
    this.#lines = []
    const timer = setTimeout(() => this.#socket.destroy(new Error('BIRD does not respond')), timeoutMs)
    return this.#pending.promise.finally(() => clearTimeout(timer))
  }

  #received(line: string): void {
    const text = line.slice(line.startsWith(' ') ? 1 : 5)
    this.#lines.push(text)
    if (/^[89]\d{3} /.test(line)) this.#pending?.reject(new Error(`BIRD refused: ${text}`))
    else if (/^\d{4} /.test(line)) this.#pending?.resolve(this.#lines)
  }
}
