import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import { ApiError } from '../../object/api-error.ts'
import { statusOf } from '../../object/status.ts'
import type { ResourceWatch, SeenEvent } from '../../resource/read/watch.ts'
import { toApiError } from '../../resource/store-error.ts'
import { nextTurn } from './on-stream-end.ts'

const eventsPerPull = 256
/** How often a watch without events writes something: TCP notices a dead peer only by what it sends. */
const heartbeatMs = 50_000

/** How the events of one watch are written. */
export interface EventWriter {
  contentType: string
  event(event: SeenEvent): Buffer
  /** A BOOKMARK at this revision. */
  bookmark(revision: number, isInitialEnd: boolean): Buffer
  error(status: ReturnType<typeof statusOf>): Buffer
  /** Bytes that mean nothing, for a watch that has been silent for long. Absent: there are none. */
  nothing: Buffer | undefined
}

/** White space that ends no line: some clients read lines, and take an empty one for an event. */
export const jsonNothing = Buffer.from(' ')

interface WatchStreamOptions {
  watch: ResourceWatch
  writer: EventWriter
  /** Before each piece of what there is already. Undefined: now. */
  proceed?(): Promise<void> | undefined
  /** What this client sees of these events. Default: all as they are. */
  prepare?(events: readonly SeenEvent[]): Promise<SeenEvent[]>
  bookmarks: boolean
  /** End the initial events with an annotated bookmark. */
  markInitialEnd: boolean
  timeoutMs: number
  /** What the body begins with. */
  first?: Buffer
  signal: AbortSignal
  /** Called once, when the stream is over for whatever reason. */
  done(): void
}

interface PreparedEvents {
  events: SeenEvent[]
  isReady: boolean
  error?: unknown
}

/**
 * A pull stream over a watch: nothing is buffered for a slow client, whose cursor simply stays behind until it falls
 * off the ring and gets ERROR 410.
 */
export function watchStream(options: WatchStreamOptions): ReadableStream<Uint8Array> {
  const stream = new WatchBody(options)
  let isFirst = options.first !== undefined
  const pull = (controller: ReadableStreamDefaultController<Uint8Array>) => {
    const turn = options.watch.initialDone ? undefined : options.proceed?.()
    return turn ? turn.then(() => stream.pull(controller)) : stream.pull(controller)
  }
  return new ReadableStream<Uint8Array>(
    {
      start(controller) {
        if (options.first) controller.enqueue(options.first)
      },
      pull(controller) {
        if (!isFirst) return pull(controller)
        isFirst = false
        return nextTurn().then(() => pull(controller))
      },
      cancel: () => stream.cancel(),
    },
    { highWaterMark: 0 },
  )
}

class WatchBody {
  #options: WatchStreamOptions
  #initialEndDue: boolean
  #heartbeatDue = false
  #timedOut = false
  #closed = false
  #cancelled = false
  /** Events that are being prepared; `isReady`: they can be written. */
  #prepared: PreparedEvents | undefined
  #stopTimeout: () => void
  #heartbeat: ReturnType<typeof setInterval>
  /** The client has read everything and waits; answered by `#advance`. */
  #pulling: { controller: ReadableStreamDefaultController<Uint8Array>; pulled: () => void } | undefined

  constructor(options: WatchStreamOptions) {
    this.#options = options
    this.#initialEndDue = options.markInitialEnd
    this.#stopTimeout = startLongTimer(options.timeoutMs, () => {
      this.#timedOut = true
      this.#advance()
    })
    this.#heartbeat = setInterval(() => {
      this.#heartbeatDue = true
      this.#advance()
    }, heartbeatMs)
    options.signal.addEventListener('abort', this.close)
    // Called directly, without a promise between: an event may have thousands of watches to go to.
    options.watch.changed = () => this.#advance()
    // Gone while it waited for its turn: that is told no more.
    if (options.signal.aborted) this.close()
  }

  close = (): void => {
    if (this.#closed) return
    this.#closed = true
    this.#stopTimeout()
    clearInterval(this.#heartbeat)
    this.#options.signal.removeEventListener('abort', this.close)
    this.#options.watch.close()
    this.#advance()
    this.#options.done()
  }

  pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> | undefined {
    if (this.#cancelled) return undefined
    if (this.#write(controller)) return undefined
    return new Promise((pulled) => {
      this.#pulling = { controller, pulled }
    })
  }

  #advance(): void {
    const pulling = this.#pulling
    if (!pulling || !this.#write(pulling.controller)) return
    this.#pulling = undefined
    pulling.pulled()
  }

  /** The client is gone, and its stream with it. */
  cancel(): void {
    this.#cancelled = true
    this.#pulling?.pulled()
    this.#pulling = undefined
    this.close()
  }

  /** True when something was written, or the stream was ended. */
  #write(controller: ReadableStreamDefaultController<Uint8Array>): boolean {
    const { watch, writer } = this.#options
    try {
      if (!this.#closed && !this.#timedOut && !watch.isClosed) {
        let chunk = this.#take()
        while (!chunk && watch.hasMore && !this.#prepared) chunk = this.#take()
        if (chunk) controller.enqueue(chunk)
        return chunk !== undefined
      }
    } catch (error) {
      controller.enqueue(writer.error(statusOf(error instanceof ApiError ? error : toApiError(error))))
    }
    this.#pulling?.pulled()
    this.#pulling = undefined
    this.close()
    controller.close()
    return true
  }

  /** Undefined: they are not ready yet. */
  #events(): SeenEvent[] | undefined {
    const { watch, prepare } = this.#options
    const prepared = this.#prepared
    if (prepared) {
      if (!prepared.isReady) return undefined
      this.#prepared = undefined
      if (prepared.error !== undefined) throw prepared.error
      return prepared.events
    }
    const events = watch.take(eventsPerPull)
    if (!prepare || events.length === 0) return events
    const waiting: PreparedEvents = { events: [], isReady: false }
    this.#prepared = waiting
    const done = (what: Partial<PreparedEvents>) => {
      Object.assign(waiting, what, { isReady: true })
      this.#advance()
    }
    prepare(events).then(
      (seen) => done({ events: seen }),
      (error) => done({ error }),
    )
    return undefined
  }

  /** Everything there is to say now, as one chunk. */
  #take(): Buffer | undefined {
    const { watch, writer, bookmarks } = this.#options
    const events = this.#events()
    if (!events) return undefined
    const pieces: Buffer[] = []
    for (const event of events) pieces.push(writer.event(event))
    if (this.#initialEndDue && watch.initialDone) {
      this.#initialEndDue = false
      pieces.push(writer.bookmark(watch.initialRevision, true))
    }
    // Not before what it would say was seen.
    if (pieces.length === 0 && this.#heartbeatDue && !watch.hasMore) {
      if (bookmarks) pieces.push(writer.bookmark(watch.revision, false))
      else if (writer.nothing) pieces.push(writer.nothing)
    }
    if (pieces.length === 0) return undefined
    this.#heartbeatDue = false
    return pieces.length === 1 ? pieces[0] : Buffer.concat(pieces)
  }
}
