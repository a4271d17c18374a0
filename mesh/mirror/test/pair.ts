/** Two simulated servers for scripted tests. Each method runs until nothing more can happen. */
import type { MirrorError } from '../error.ts'
import type { Message } from '../message.ts'
import { Primary } from '../primary.ts'
import { Standby } from '../standby.ts'
import { connect, type End, limits, newDisk, Scheduler, Server } from './server.ts'

export interface Outcome<T> {
  state: 'held' | 'done' | MirrorError['code']
  value?: T
}

export class Pair {
  readonly scheduler: Scheduler
  readonly a: Server
  readonly b: Server
  /** The primary's end of the latest connection. */
  link!: End

  /** Both servers are stopped, and `a` has the volume's first image. */
  constructor(seed = 1) {
    this.scheduler = new Scheduler(seed)
    this.a = new Server(this.scheduler, newDisk(this.scheduler, { isConsistent: true }))
    this.b = new Server(this.scheduler, newDisk(this.scheduler))
  }

  /** `a` is the primary of epoch 1, and has used count 1. */
  static inSync(seed?: number): Pair {
    const pair = new Pair(seed)
    pair.start()
    pair.sweepAll()
    pair.link.sent.length = 0
    return pair
  }

  get primary(): Primary {
    return (this.a.primary ?? this.b.primary)!
  }

  start(): void {
    this.openPrimary(this.a, 1)
    this.openStandby(this.b)
    this.outdate(1)
    this.connect()
  }

  /** The outcome keeps changing if the promise settles later. */
  run<T>(promise: Promise<T>): Outcome<T> {
    const outcome: Outcome<T> = { state: 'held' }
    promise.then(
      (value) => Object.assign(outcome, { state: 'done', value }),
      (error) => Object.assign(outcome, { state: error.code }),
    )
    this.scheduler.settle()
    return outcome
  }

  openPrimary(server: Server, epoch: number, isForced = false): Outcome<Primary> {
    server.killProcess()
    const outcome = this.run(Primary.open(server.files(), epoch, { limits, isForced }))
    server.primary = outcome.value
    return outcome
  }

  openStandby(server: Server): Outcome<Standby> {
    server.killProcess()
    const outcome = this.run(Standby.open(server.files()))
    server.standby = outcome.value
    return outcome
  }

  connect(from: Server = this.a, to: Server = this.b): End {
    this.link = connect(from, to)
    this.scheduler.settle()
    return this.link
  }

  disconnect(): void {
    this.link.cut()
    this.link.other.cut()
    this.scheduler.settle()
  }

  outdate(count: number, epoch = 1): void {
    this.run(this.primary.continueAlone({ epoch, count }))
  }

  write(offset: number, ...bytes: number[]): Outcome<void> {
    return this.run(this.primary.write(offset, Uint8Array.from(bytes)))
  }

  flush(): Outcome<void> {
    return this.run(this.primary.flush())
  }

  sweep(): void {
    this.primary.sweep()
    this.scheduler.settle()
  }

  sweepAll(): void {
    for (let count = 0; count < 3; count++) this.sweep()
  }

  /** Lets a disk, or one direction of a connection, hang. */
  pause(owner: Server | End): void {
    this.scheduler.paused.add(owner)
  }

  resume(): void {
    this.scheduler.paused.clear()
    this.scheduler.settle()
  }

  /** What the primary has sent on the latest connection. */
  sent(...types: Message['type'][]): Message[] {
    return this.link.sent.filter(({ type }) => types.includes(type))
  }

  /** The server's disk calls and messages during `action`, and `done` where the action's promise resolves. */
  trace(server: Server, action: () => Promise<unknown> | undefined): string {
    const trace: string[] = []
    server.trace = trace
    void action()?.then(() => server.note('done'))
    this.scheduler.settle()
    server.trace = undefined
    return trace.join(', ')
  }

  /** The writes and syncs of `action`, without the files that had none. */
  diskCalls(action: () => void): Record<string, number> {
    const count = (): [string, number][] =>
      (['a', 'b'] as const).flatMap((server) =>
        (['image', 'metadata'] as const).flatMap((file) =>
          (['write', 'sync'] as const).map((call): [string, number] => [
            `${server}.${file}.${call}`,
            this[server].disk[file].calls[call],
          ]),
        ),
      )
    const before = new Map(count())
    action()
    return Object.fromEntries(
      count().flatMap(([name, total]) => (total > before.get(name)! ? [[name, total - before.get(name)!]] : [])),
    )
  }
}
