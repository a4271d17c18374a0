/** Keeps a primary connected to its standby. */
import { Backoff } from '../../clock/backoff.ts'
import { MirrorError } from '../error.ts'
import type { Message } from '../message.ts'
import type { Primary } from '../primary.ts'
import { Channel, disconnected } from './channel.ts'
import type { Route } from './control.ts'
import { createGreeting, nonceBytes, type Secret } from './encryption.ts'
import { after, type Timer } from './event-loop.ts'
import { connectTcp } from './socket.ts'
import { Stream } from './stream.ts'

const respondWithinMs = 10_000

const responseTypes: Partial<Record<Message['type'], Message['type']>> = {
  hello: 'welcome',
  compare: 'hashes',
  flush: 'flushed',
  finish: 'finished',
  rejoin: 'rejoined',
  inspect: 'inspected',
  fetch: 'fetched',
}

/** Notices a standby that is alive but does not keep up. Has no timer while nothing is awaited. */
class Deadlines {
  /** Oldest first. */
  readonly #awaited: { type: string; dueMs: number }[] = []
  readonly #expire: () => void
  #timer: Timer | undefined

  constructor(expire: () => void) {
    this.#expire = expire
  }

  expect(type: string): void {
    this.#awaited.push({ type, dueMs: performance.now() + respondWithinMs })
    this.#timer ??= after(respondWithinMs, this.#check)
  }

  arrived(type: string): void {
    const index = this.#awaited.findIndex((each) => each.type === type)
    if (index >= 0) this.#awaited.splice(index, 1)
  }

  cancel(): void {
    this.#timer?.cancel()
  }

  readonly #check = (): void => {
    const leftMs = (this.#awaited[0]?.dueMs ?? Infinity) - performance.now()
    this.#timer = leftMs > 0 && leftMs < Infinity ? after(leftMs, this.#check) : undefined
    if (leftMs <= 0) this.#expire()
  }
}

export class Dialer {
  readonly #primary: Primary
  readonly #route: Route
  readonly #secret: Secret
  readonly #onProblem: (problem: MirrorError) => void
  readonly #backoff = new Backoff({ firstMs: 50, maxMs: 2000 })
  /** Ends the present attempt, connection or pause. */
  #abort: (reason: MirrorError) => void = () => {}
  #isStopped = false

  constructor(primary: Primary, route: Route, secret: Secret, onProblem: (problem: MirrorError) => void) {
    this.#primary = primary
    this.#route = route
    this.#secret = secret
    this.#onProblem = onProblem
    this.#dial()
  }

  stop(reason: MirrorError): void {
    this.#isStopped = true
    this.#abort(reason)
  }

  #dial(): void {
    let stream: Stream
    try {
      stream = new Stream(connectTcp(this.#route))
    } catch (error) {
      this.#retry(this.#unreachable(error as Error))
      return
    }
    const deadlines = new Deadlines(() =>
      this.#abort(
        new MirrorError(
          'disconnected',
          `the standby did not respond within ${respondWithinMs / 1000} s; check its disk and load`,
        ),
      ),
    )
    this.#abort = (reason) => {
      deadlines.cancel()
      stream.close()
      this.#retry(reason)
    }
    stream.onEnd = (reason) => this.#abort(this.#unreachable(reason))
    const greeting = createGreeting(this.#secret)
    stream.write(Buffer.from(greeting))
    deadlines.expect('nonce')
    stream.expect(nonceBytes, (nonce) => {
      deadlines.arrived('nonce')
      this.#converse(new Channel(stream, this.#secret, Buffer.concat([greeting, nonce]), 'primary'), deadlines)
    })
  }

  #converse(channel: Channel, deadlines: Deadlines): void {
    let wasInSync = false
    this.#abort = (reason) => channel.close(reason)
    const receiver = this.#primary.connect({
      send: (message) => {
        const response = responseTypes[message.type]
        if (response) deadlines.expect(response)
        channel.send(message)
      },
      // A stopped primary calls this before `connect` returns.
      close: (reason) => queueMicrotask(() => channel.close(reason)),
    })
    channel.onMessage = (message) => {
      deadlines.arrived(message.type)
      wasInSync ||= message.type === 'rejoined'
      // Writes wait from here on, until the standby closes the connection.
      if (message.type === 'settle') deadlines.expect('the end')
      receiver.receive(message)
    }
    channel.onClose = (reason) => {
      deadlines.cancel()
      receiver.close(reason)
      if (wasInSync) this.#backoff.reset()
      this.#retry(reason, wasInSync)
    }
  }

  #retry(reason: MirrorError, isUrgent = false): void {
    this.#abort = () => {}
    if (this.#isStopped) return
    this.#onProblem(reason)
    if (this.#primary.status.stopReason) return
    const timer = after(isUrgent ? 0 : this.#backoff.nextMs(), () => this.#dial())
    this.#abort = () => timer.cancel()
  }

  #unreachable(reason: Error): MirrorError {
    const { remote, port } = this.#route
    const advice = "check that no firewall blocks this TCP port, and that the standby runs and has the volume's key"
    return disconnected(new Error(`no connection to port ${port} of ${remote} (${reason.message}); ${advice}`))
  }
}
