/** The standby's side of the handshake. All volumes with the same local address and port share one listener. */
import { randomBytes } from 'node:crypto'
import type { Message } from '../message.ts'
import { Channel } from './channel.ts'
import type { Route } from './control.ts'
import { greetingBytes, isGreetingFor, nonceBytes, type Secret } from './encryption.ts'
import { after, closeWatched, unwatch } from './event-loop.ts'
import { libc } from './libc.ts'
import { acceptConnections, hostId, listenTcp } from './socket.ts'
import { Stream } from './stream.ts'

/** Lets one primary connect. */
export interface Admission extends Secret {
  route: Route
  /** Called with an authenticated channel and its first message. Must replace both of the channel's callbacks. */
  admit(channel: Channel, first: Message): void
}

interface Listener {
  fd: number
  /** With the `hostId` of each primary. */
  admissions: Map<Admission, string>
}

const handshakeMs = 5000
const maxHandshakesPerHost = 64

export class Listeners {
  readonly #listeners = new Map<string, Listener>()
  /** The unfinished handshakes of each host, oldest first. Calling one drops it. */
  readonly #handshakes = new Map<string, Set<() => void>>()

  /** Takes over the result of `descriptors`. Connections wait in the backlog until `start`. */
  constructor(inherited: Record<string, number> = {}) {
    for (const [name, fd] of Object.entries(inherited)) this.#listeners.set(name, { fd, admissions: new Map() })
  }

  get descriptors(): Record<string, number> {
    return Object.fromEntries([...this.#listeners].map(([name, { fd }]) => [name, fd]))
  }

  start(): void {
    for (const [name, listener] of this.#listeners) this.#serve(name, listener)
  }

  pause(): void {
    for (const { fd } of this.#listeners.values()) unwatch(fd)
  }

  add(admission: Admission): void {
    const { route } = admission
    const [name, remote] = [`${hostId(route.local)}:${route.port}`, hostId(route.remote)]
    let listener = this.#listeners.get(name)
    if (!listener) {
      listener = { fd: listenTcp(route), admissions: new Map() }
      this.#listeners.set(name, listener)
      this.#serve(name, listener)
    }
    listener.admissions.set(admission, remote)
  }

  delete(admission: Admission): void {
    for (const { admissions } of this.#listeners.values()) admissions.delete(admission)
  }

  closeUnused(): void {
    for (const [name, { fd, admissions }] of this.#listeners) {
      if (admissions.size > 0) continue
      this.#listeners.delete(name)
      closeWatched(fd)
    }
  }

  #serve(name: string, listener: Listener): void {
    acceptConnections(
      listener.fd,
      () => this.#listeners.get(name) === listener,
      (fd, host) => {
        if (listener.admissions.values().some((remote) => remote === host)) this.#shakeHands(listener, fd, host)
        else libc.close(fd)
      },
    )
  }

  #shakeHands({ admissions }: Listener, fd: number, host: string): void {
    const stream = new Stream(fd)
    const pending = this.#handshakes.get(host) ?? new Set()
    this.#handshakes.set(host, pending)
    const forget = (): void => {
      deadline.cancel()
      pending.delete(drop)
    }
    const drop = (): void => {
      forget()
      stream.close()
    }
    const deadline = after(handshakeMs, drop)
    // Dropping the oldest keeps silent connections from locking the primary out.
    if (pending.size >= maxHandshakesPerHost) pending.values().next().value!()
    pending.add(drop)
    stream.onEnd = forget
    stream.expect(greetingBytes, (greeting) => {
      const admission = admissions.keys().find((each) => admissions.get(each) === host && isGreetingFor(each, greeting))
      if (!admission) return drop()
      const nonce = randomBytes(nonceBytes)
      const channel = new Channel(stream, admission, Buffer.concat([greeting, nonce]), 'standby')
      stream.write(nonce)
      channel.onClose = forget
      channel.onMessage = (first) => {
        if (!admissions.has(admission)) return drop()
        forget()
        admission.admit(channel, first)
      }
    })
  }
}
