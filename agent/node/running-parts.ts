import type { Figure } from '../../api/server/metrics.ts'
import type { AdminHandler } from '../framework/admin-rpc.ts'
import type { Part, PartList, Started } from '../framework/feature.ts'
import { failureText } from '../framework/health.ts'
import type { NodeStatus, PartName, StatusBoard } from '../framework/status.ts'
import { release } from './release.ts'

type Running = Started<unknown> & Pick<Part<never, unknown>, 'name'>

/** For a part to end its start by itself; one that waits for other nodes ends with the parts below it. */
const startPatienceMs = 3000

/** The parts that have started: each says how it went, and what they say of themselves is told together. */
export class RunningParts {
  /** Grows with the parts. */
  readonly admin: Record<string, AdminHandler> = {}
  readonly #board: StatusBoard
  readonly #startedAt = new Date().toISOString()
  #running: Running[] = []
  #starting: Promise<unknown> = Promise.resolve()
  #isStopped = false

  /** @param signal aborted before `stop` is called: what cannot start from then on has not failed */
  constructor(board: StatusBoard, signal: AbortSignal) {
    this.#board = board
    signal.addEventListener('abort', () => {
      this.#isStopped = true
    })
  }

  /** What all parts give, once the last one has started. Rejects with the first that cannot. */
  async start<Beginning extends object, Node>({ parts }: PartList<Beginning, Node>, beginning: Beginning) {
    // All at once, so that "ready" waits for the last one.
    for (const name of new Set(parts.map((part) => part.name))) {
      if (name !== undefined) this.#board.set(name, 'starting')
    }
    const node = { ...beginning }
    for (const [index, part] of parts.entries()) {
      const starting = this.#start(part as Part<object, unknown>, node)
      this.#starting = starting
      Object.assign(node, await starting)
      const { name } = part
      if (name !== undefined && parts[index + 1]?.name !== name) this.#board.set(name, 'ready')
    }
    return node as unknown as Node
  }

  async #start({ name, start }: Part<object, unknown>, node: object): Promise<unknown> {
    let started: Started<unknown>
    try {
      started = await start(node)
    } catch (error) {
      if (name !== undefined && !this.#isStopped) this.#board.set(name, 'failed', (error as Error).message)
      throw error
    }
    if (this.#isStopped) {
      await started.stop?.()
      throw new Error('the node stops')
    }
    this.#running.push({ name, ...started })
    Object.assign(this.admin, started.admin)
    return started.gives
  }

  /** The names of those that are not ready yet. */
  get starting(): string[] {
    return this.#board.parts.filter(({ state }) => state === 'starting').map(({ name }) => name)
  }

  async status(): Promise<NodeStatus> {
    const own = {
      node: '',
      cluster: '',
      pid: process.pid,
      version: release.version,
      startedAt: this.#startedAt,
      ready: this.#board.ready,
      parts: this.#board.parts,
    }
    const told = await Promise.all(this.#running.map(async (part) => part.status?.()))
    const failures = this.failures()
    const remarks = [...failures.map(failureText), ...told.flatMap((status) => status?.remarks ?? [])]
    return Object.assign(own, ...told, { failures, remarks })
  }

  failures(): NonNullable<NodeStatus['failures']> {
    return this.#running.flatMap(({ name, failures }) => (failures?.() ?? []).map((one) => ({ ...one, part: name })))
  }

  /** A part that had started can work no more: the node is not ready from now on. */
  fail(name: PartName, message: string): void {
    this.#board.set(name, 'failed', message)
  }

  figures(): readonly Figure[] {
    return this.#running.flatMap((part) => part.figures?.() ?? [])
  }

  /** A part that starts yet ends first: it works with those before it. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.race([this.#starting.catch(() => {}), Bun.sleep(startPatienceMs)])
    for (const { name, stop } of this.#running.splice(0).reverse()) {
      if (stop === undefined) continue
      await stop()
      if (name !== undefined) this.#board.set(name, 'stopped')
    }
  }
}
