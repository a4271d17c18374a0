/** The agent's end of `reports.lua`. */
import { chmodSync, rmSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { sumIndex } from './counting.ts'

/** How long a scrape waits for a process. A later report counts for the next scrape. */
const patienceMs = 1000
const maxLineLength = 512
/** The size of HAProxy's table. */
const maxKeys = 128 * 1024

/** By key. */
export type OpenConnections = Map<string, number>

interface Process {
  /** Defined while a report is due. A process that hangs is therefore asked, and waited for, only once. */
  answer?: (open?: OpenConnections) => void
}

/** Collects the counts of the current HAProxy process and of all retired ones. */
export class ReportServer {
  readonly #processes = new Map<Socket, Process>()
  readonly #server: Server
  readonly #add: (key: string, increases: number[]) => void
  #collecting: Promise<OpenConnections[]> | undefined

  /** @param add gets each increase once, even across restarts of the agent */
  constructor(path: string, add: (key: string, increases: number[]) => void, log: Logger) {
    this.#add = add
    rmSync(path, { force: true })
    this.#server = createServer((socket) => this.#accept(socket))
    this.#server.on('error', ({ message }) => log.warn("the proxy's metrics cannot be collected", { error: message }))
    this.#server.listen(path, () => chmodSync(path, 0o666))
  }

  /** Asks every process for a report. Returns the open connections of those that responded in time. Never rejects. */
  collect(): Promise<OpenConnections[]> {
    this.#collecting ??= this.#collect().finally(() => {
      this.#collecting = undefined
    })
    return this.#collecting
  }

  stop(): void {
    this.#server.close()
    for (const socket of this.#processes.keys()) socket.destroy()
  }

  async #collect(): Promise<OpenConnections[]> {
    const deadline = Promise.withResolvers<undefined>()
    const timer = setTimeout(deadline.resolve, patienceMs)
    const reports = [...this.#processes].flatMap(([socket, process]) => {
      if (process.answer) return []
      const { promise, resolve } = Promise.withResolvers<OpenConnections | undefined>()
      process.answer = resolve
      socket.write('report\n')
      return Promise.race([promise, deadline.promise])
    })
    const received = await Promise.all(reports)
    clearTimeout(timer)
    return received.filter((open) => open !== undefined)
  }

  #accept(socket: Socket): void {
    const process: Process = {}
    let open: OpenConnections = new Map()
    let rest = ''
    const receive = (line: string) => {
      if (line === '') {
        process.answer?.(open)
        process.answer = undefined
        open = new Map()
        return
      }
      const [key, ...fields] = line.split(' ')
      const isValid = fields.length === sumIndex + 2 && fields.every((field) => /^\d{1,10}$/.test(field))
      if (!isValid || open.size >= maxKeys) return
      const [connections, ...increases] = fields.map(Number)
      open.set(key!, connections!)
      this.#add(key!, increases)
    }
    this.#processes.set(socket, process)
    socket.on('data', (chunk) => {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop()!.slice(0, maxLineLength)
      lines.forEach(receive)
    })
    // HAProxy reconnects after an error.
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#processes.delete(socket)
      process.answer?.()
    })
  }
}
