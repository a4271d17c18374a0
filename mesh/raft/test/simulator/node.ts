import { emptyConfiguration } from '../../configuration.ts'
import type { Effects, Persist } from '../../effects.ts'
import type { Entry, NodeId } from '../../entry.ts'
import type { Message, SnapshotMetadata } from '../../message.ts'
import { Raft } from '../../raft.ts'
import type { DeadlineTimer } from '../../timer/deadline-timer.ts'
import type { Cluster } from './cluster.ts'
import { Disk, type Write } from './disk.ts'
import { LostLog } from './lost-log.ts'
import { OperationsFeed } from './operations.ts'
import { type Command, decodeCommand, encodeCommand, Registers } from './registers.ts'
import { virtualTimer } from './timer.ts'

const tickMs = 10
/** Entries applied before the state is saved and the log cut, and entries kept for laggards. */
const entriesBetweenSaves = 30
const entriesKept = 8

/** A process: the core, its driver, its disk and its state machine. */
export class SimulatedNode {
  disk: Disk
  /** Its disk is empty, until it is readmitted. */
  hasLostLog = false
  #lostLog: LostLog | undefined
  raft: Raft | undefined
  registers = new Registers()
  applied = 0
  usualFsyncMs = 2
  fsyncMs = 2
  /** How much faster or slower than true its clock runs. */
  drift = 1
  failsNextWrite = false
  readonly #world: Cluster
  readonly #feed: OperationsFeed
  /** Started, crashed, started again: what was scheduled for an earlier life must not happen. */
  #life = 0
  /** Absent on fixed timing, which ticks steadily. */
  #timer: DeadlineTimer | undefined
  #isStalled = false
  #inbox: (() => void)[] = []
  #writes: { write: Write; sequence: number; send: readonly Message[] }[] = []
  /** How many of them are written and wait for their sync. */
  #writing = 0
  #proposals = new Map<number, { term: number; done: (found: string | null | undefined) => void }>()
  #reads: { ticket: number; index?: number; done: () => void }[] = []

  constructor(
    world: Cluster,
    readonly id: NodeId,
    base: SnapshotMetadata,
    state: Uint8Array,
  ) {
    this.#world = world
    this.disk = new Disk(base, state)
    this.#feed = new OperationsFeed(world, this, (entries) => this.#take(entries))
  }

  /** A write is on its way to the disk. */
  get isWriting(): boolean {
    return this.#writing > 0
  }

  get isStalled(): boolean {
    return this.#isStalled
  }

  /** What a killed process left is synced before this one answers for it. */
  start(): void {
    if (this.raft !== undefined) return
    if (this.hasLostLog) {
      this.#lostLog ??= new LostLog(this.#world, this.id, (disk) => this.#readmitted(disk))
      return
    }
    const life = ++this.#life
    const { schedule, mutation } = this.#world
    const begin = () => {
      if (this.#life !== life) return
      this.disk.sync()
      this.#begin()
    }
    if (mutation?.startsUnsynced === true) this.#begin()
    else schedule.after(this.disk.isSynced ? 0 : this.fsyncMs, begin)
  }

  #readmitted(disk: Disk): void {
    this.disk = disk
    this.hasLostLog = false
    this.#lostLog = undefined
    this.start()
  }

  #begin(): void {
    const { disk } = this
    const { random, mutation, limits } = this.#world
    this.registers = Registers.decode(disk.state.bytes)
    this.applied = disk.state.index
    this.#rebase()
    const paths = this.#world.timing === 'slow' ? { roundTripTicks: () => 0.6 } : undefined
    this.raft = new Raft({
      paths,
      id: this.id,
      base: disk.base,
      entries: disk.entries,
      hardState: disk.hardState,
      applied: disk.state.index,
      random: () => random.next(),
      limits,
    })
    mutation?.patch?.(this.raft)
    this.#world.invariants.started(this.id, this.raft)
    if (paths === undefined) this.#tickSteadily()
    else this.#sleep(this.raft)
    this.#world.announce(this)
  }

  #sleep(raft: Raft): void {
    const due = (): void => this.#input(() => this.#timer?.tick())
    this.#timer = virtualTimer(raft, this.#world.schedule, { tickMs, rate: () => 1 / this.drift, due })
    this.pump()
  }

  #tickSteadily(): void {
    const { random, schedule } = this.#world
    const life = this.#life
    const tick = () => {
      if (this.#life !== life) return
      if (!this.#isStalled) this.#run((raft) => raft.tick())
      schedule.after(tickMs * this.drift, tick)
    }
    schedule.after(tickMs * random.next(), tick)
  }

  /** Loses power, and with it what is not durable, but for some of the atoms on their way, in order. */
  crash(): void {
    this.#lostLog?.end()
    this.#lostLog = undefined
    this.#end(this.#writes.length)
    this.disk.losePower((count) => this.#world.random.integer(0, count))
    // Also one that was about to start.
    this.#life++
  }

  /** The process ends; what it had written stays in the kernel's memory, also what it had no time to sync. */
  kill(): void {
    this.#end(this.#writing)
  }

  #end(written: number): void {
    if (this.raft === undefined) return
    this.disk.leave(this.#writes.slice(0, written).map(({ write }) => this.#mutated(write)))
    this.raft = undefined
    this.#timer?.stop()
    this.#timer = undefined
    this.#life++
    this.#isStalled = false
    this.#writing = 0
    this.failsNextWrite = false
    this.#inbox = []
    this.#writes = []
    this.#proposals.clear()
    this.#reads = []
  }

  /** Stopped by a signal: nothing happens until `resume`, then the overdue tick comes before the inbox. */
  stall(): void {
    if (this.raft !== undefined) this.#isStalled = true
  }

  resume(): void {
    if (!this.#isStalled) return
    this.#isStalled = false
    this.#run((raft) => (this.#timer === undefined ? raft.tick(true) : this.#timer.tick()))
    for (const take of this.#inbox.splice(0)) take()
    this.#write()
  }

  receive(message: Message): void {
    this.#lostLog?.receive(message)
    if (this.#isStalled) this.#inbox.push(() => this.receive(message))
    else this.#run((raft) => raft.step(message))
  }

  /** Runs something on the core and does what it asks for. */
  #run(act: (raft: Raft) => void): void {
    if (this.raft === undefined) return
    this.#timer?.pass()
    act(this.raft)
    this.pump()
  }

  /** An input that a stalled process gets when it resumes. */
  #input(act: (raft: Raft) => void): void {
    if (this.#isStalled) this.#inbox.push(() => this.#input(act))
    else this.#run(act)
  }

  reachable(id: NodeId): void {
    if (this.#timer !== undefined) this.#input((raft) => raft.reachable(id))
  }

  setProposing(id: NodeId, isProposing: boolean): void {
    if (this.#timer !== undefined) this.#input((raft) => raft.setProposing(id, isProposing))
  }

  pump(): void {
    const { raft } = this
    if (raft === undefined || this.#isStalled) return
    this.#timer?.pass()
    for (let effects = raft.takeEffects(); effects !== undefined; effects = raft.takeEffects()) {
      this.#world.invariants.check(this.id, raft)
      this.#handle(raft, effects)
      if (this.raft !== raft) return
    }
    this.#timer?.arm()
  }

  /** Its link to this node is gone, or was for a moment. */
  disconnected(id: NodeId): void {
    if (!this.#isStalled) this.#run((raft) => raft.disconnected(id))
  }

  /** `done` is told what was there before, or undefined when the command has lost its place for good. */
  propose(command: Command, done: (found: string | null | undefined) => void): boolean | NodeId {
    if (this.raft === undefined || this.#isStalled) return false
    const proposed = this.raft.propose(encodeCommand(command), command.id % 2 === 0)
    if ('code' in proposed) return proposed.leader ?? false
    this.#proposals.set(proposed.index, { term: proposed.term, done })
    this.pump()
    return true
  }

  read(done: () => void): boolean {
    if (this.raft === undefined) return false
    if (this.#isStalled) {
      // Its call waits in the socket, before what the other nodes said meanwhile.
      this.#inbox.unshift(() => this.read(done))
      return true
    }
    this.#reads.push({ ticket: this.raft.readIndex(), done })
    this.pump()
    return true
  }

  #handle(raft: Raft, effects: Effects): void {
    const { network, invariants, mutation } = this.#world
    for (const message of effects.sendNow) network.send(mutation?.message?.(message, raft) ?? message)
    const { persist, sequence, send } = effects
    if (persist !== undefined) {
      invariants.appended(this.id, raft, persist.entries)
      this.#writes.push({ write: { persist, received: this.#receive(persist) }, sequence, send })
    } else if (send.length > 0 && this.#writes.length > 0) {
      this.#writes.push({ write: { persist: { entries: [] } }, sequence, send })
    }
    if (this.#writes.length === 0 || mutation?.sendsBeforePersist === true) {
      for (const message of send) network.send(message)
    }
    this.#apply(raft, effects.apply)
    if (effects.feed === 'elsewhere') this.#feed.begin(raft)
    if (effects.reads !== undefined) {
      for (const read of this.#reads) if (read.ticket <= effects.reads.ticket) read.index ??= effects.reads.index
    }
    this.#answerReads()
    this.#write()
  }

  /** The state that a snapshot names, from a peer. Undefined where this node has it already. */
  #receive({ snapshot }: Persist): Uint8Array | undefined {
    if (snapshot === undefined || snapshot.index <= this.applied) return undefined
    const registers = Registers.decode(this.registers.encode())
    for (const entry of this.#world.invariants.operations.slice(this.applied + 1, snapshot.index + 1)) {
      if (entry?.kind === 'command') registers.apply(decodeCommand(entry.data))
    }
    return registers.encode()
  }

  /** Operations that peers gave before a crash are beyond the log: it begins there, and the leader says who takes part. */
  #rebase(): void {
    const { disk } = this
    const { index } = disk.state
    const term = this.#world.invariants.operations[index]?.term ?? 0
    const known = index === disk.base.index ? disk.base.term : disk.entries.find((entry) => entry.index === index)?.term
    if (known === term) return
    const snapshot = { index, term, configuration: emptyConfiguration }
    disk.commit({ persist: { snapshot, entries: [] } })
  }

  /** Committed entries from a peer; durable at once. */
  #take(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#world.invariants.applied(this.id, entry)
      if (entry.kind === 'command') this.registers.apply(decodeCommand(entry.data))
      this.applied = entry.index
    }
    this.disk.sync()
    this.disk.state = { index: this.applied, bytes: this.registers.encode() }
    this.#answerReads()
  }

  #apply(raft: Raft, entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#world.invariants.applied(this.id, entry)
      const found = entry.kind === 'command' ? this.registers.apply(decodeCommand(entry.data)) : null
      this.applied = entry.index
      const proposal = this.#proposals.get(entry.index)
      this.#proposals.delete(entry.index)
      proposal?.done(proposal.term === entry.term ? found : undefined)
    }
    if (entries.length === 0) return
    raft.applied(this.applied)
    if (this.applied - raft.status.base.index > entriesBetweenSaves) this.#save(raft)
  }

  #save(raft: Raft): void {
    const base = raft.snapshotMetadata(this.applied - entriesKept)
    const isSaving = this.#writes.some(({ write }) => 'state' in write)
    if (base === undefined || isSaving) return
    const state = { index: this.applied, bytes: this.registers.encode() }
    this.#writes.push({ write: { state, base }, sequence: 0, send: [] })
  }

  #answerReads(): void {
    const isReady = ({ index }: { index?: number }) => index !== undefined && index <= this.applied
    const ready = this.#reads.filter(isReady)
    if (ready.length > 0) this.#reads = this.#reads.filter((read) => !isReady(read))
    for (const { done } of ready) done()
  }

  /** One fsync makes everything durable that waited when it began. */
  #write(): void {
    if (this.#writing > 0 || this.#writes.length === 0) return
    this.#writing = this.#writes.length
    const count = this.#writing
    const life = this.#life
    const { schedule, random } = this.#world
    schedule.after(this.fsyncMs * (0.5 + random.next()), () => {
      if (this.#life === life) this.#written(count)
    })
  }

  #written(count: number): void {
    const { network, mutation } = this.#world
    this.#writing = 0
    if (this.failsNextWrite) this.crash()
    if (this.raft === undefined || this.#isStalled) return
    const { raft } = this
    for (const { write, sequence, send } of this.#writes.splice(0, count)) {
      this.disk.commit(this.#mutated(write))
      if ('state' in write) {
        raft.compact(write.base.index)
        continue
      }
      if (write.persist.snapshot !== undefined && write.received !== undefined) {
        this.registers = Registers.decode(write.received)
        this.applied = write.persist.snapshot.index
        this.#world.invariants.installed()
      }
      raft.persisted(sequence)
      if (mutation?.sendsBeforePersist !== true)
        for (const message of send) network.send(mutation?.message?.(message, raft) ?? message)
    }
    this.pump()
    this.#write()
  }

  #mutated(write: Write): Write {
    const { mutation } = this.#world
    if ('state' in write || mutation?.persist === undefined) return write
    return { ...write, persist: mutation.persist(write.persist) }
  }
}
