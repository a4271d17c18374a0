import { join } from 'node:path'
import { Duplex } from 'streamx'
import { systemClock } from '../../clock/clock.ts'
import { silentLogger } from '../../logger/logger.ts'
import { StoreError } from '../../store/store.ts'
import type { CommittedBlock } from '../committed-log.ts'
import { MemberLog } from '../member-log.ts'
import { Operations } from '../operations/operations.ts'
import { openOperationsCoreIn } from '../operations/operations-core.ts'
import { openStorage } from '../storage.ts'
import { MemoryNetwork } from './memory-transport.ts'

export const seed = new Uint8Array(32).fill(7)
const shared = { seed, generation: 1, cluster: 'k', random: Math.random, logger: silentLogger }

/** Nodes of one log in one process, each with its own directory. */
export class TestLogs {
  readonly network = new MemoryNetwork()
  readonly logs = new Map<string, MemberLog>()
  /** Payloads delivered to each since its last start. */
  readonly delivered = new Map<string, CommittedBlock[]>()
  /** From whom those who lag fetch, instead of from the leader; and how often they did. */
  source: string | undefined
  fetches = 0
  /** Peers that give learners nothing, although they could. */
  readonly silent = new Set<string>()
  /** Of those that start from now on. */
  proposeTimeoutMs = 60_000
  clock = systemClock
  readonly #feeds: { peer: string; stream: Duplex }[] = []

  constructor(
    readonly directory: string,
    /** The first voters. */
    readonly ids: string[],
    readonly maxKeptBytes?: number,
  ) {}

  async start(id: string, voters = this.ids): Promise<MemberLog> {
    const log = await MemberLog.open({
      ...shared,
      clock: this.clock,
      id,
      voters,
      directory: join(this.directory, id),
      secret: new Uint8Array(32).fill(Number(id)),
      transport: this.network.transport(id),
      tickMs: 20,
      maxKeptBytes: this.maxKeptBytes,
      openReplication: async (leader) => {
        this.fetches++
        const peer = this.logs.get(this.source ?? leader ?? '')
        if (peer === undefined) throw new Error('no leader is known')
        return peer.replicate(true)
      },
      openFeed: async (from, avoid) => this.#feedStream(id, from, avoid),
      proposeTimeoutMs: this.proposeTimeoutMs,
    })
    const blocks: CommittedBlock[] = []
    this.delivered.set(id, blocks)
    this.logs.set(id, log)
    await log.subscribe(0, async (more) => {
      blocks.push(...more)
    })
    this.network.heal(id)
    return log
  }

  /** A node that has nothing joins, to vote or to learn. */
  async join(id: string): Promise<MemberLog> {
    const log = await this.start(id, [])
    this.ids.push(id)
    return log
  }

  /** From now on these vote and all others learn. */
  async changeVoters(voters: string[]): Promise<void> {
    const learners = this.ids.filter((id) => !voters.includes(id))
    for (;;) {
      const log = this.logs.get(await this.leader())!
      if (log.changeMembers({ voters, learners }) === undefined) break
      await Bun.sleep(5)
    }
    for (;;) {
      const { status } = this.logs.get(await this.leader())!
      if (!status.isChangingConfiguration && status.configuration.voters.join() === voters.toSorted().join()) return
      await Bun.sleep(5)
    }
  }

  /** Waits until peers give a learner what is committed. Resolves with who does. */
  async fed(id: string): Promise<string> {
    for (;;) {
      const { feed, status } = this.logs.get(id)!
      if (feed.peer !== undefined && status.isFed) return feed.peer
      await Bun.sleep(5)
    }
  }

  async stop(id: string): Promise<void> {
    this.network.cut(id)
    for (const { peer, stream } of this.#feeds) if (peer === id) stream.destroy()
    await this.logs.get(id)!.close()
    this.logs.delete(id)
  }

  async all(): Promise<this> {
    for (const id of this.ids) await this.start(id)
    await this.leader()
    return this
  }

  /** Waits for a node that leads with an entry of its own term committed. */
  async leader(): Promise<string> {
    for (;;) {
      for (const [id, log] of this.logs) {
        if (log.leadership.role !== 'leader') continue
        const index = await log.readIndex().catch(() => undefined)
        if (index !== undefined && log.leadership.role === 'leader') return id
      }
      await Bun.sleep(5)
    }
  }

  /** Waits until a node has delivered what was committed anywhere. */
  async caughtUp(id: string): Promise<string[]> {
    const index = await this.#readIndex(id)
    const blocks = this.delivered.get(id)!
    while ((blocks.at(-1)?.index ?? -1) + 1 < index) await Bun.sleep(2)
    return texts(blocks)
  }

  /** A read has a deadline of seconds, which a busy machine can miss. */
  async #readIndex(id: string, attempts = 5): Promise<number> {
    try {
      return await this.logs.get(id)!.readIndex()
    } catch (error) {
      if (attempts === 1 || !(error instanceof StoreError && error.code === 'NoQuorum')) throw error
      return this.#readIndex(id, attempts - 1)
    }
  }

  #feedStream(id: string, from: number, avoid: readonly string[]): { peer: string; stream: Duplex } {
    const leader = this.logs.get(id)?.leadership.leader
    const cost = (peer: string) => 2 * Number(avoid.includes(peer)) + Number(peer === leader)
    const peers = [...this.logs.keys()].filter((peer) => peer !== id && this.logs.get(peer)!.feed.peer !== id)
    const peer = peers.toSorted((a, b) => cost(a) - cost(b))[0]
    if (peer === undefined) throw new Error('no peer is there')
    const [stream, otherEnd] = streamPair()
    this.#feeds.push({ peer, stream })
    if (!this.silent.has(peer)) this.logs.get(peer)!.sendFeed(otherEnd, { from, isLocal: () => false })
    return { peer, stream }
  }

  async close(): Promise<void> {
    for (const id of [...this.logs.keys()]) await this.stop(id)
  }
}

/** The two ends of a stream. */
export function streamPair(): [Duplex, Duplex] {
  const end = (other: 0 | 1): Duplex =>
    new Duplex({
      write(data, done) {
        ends[other].push(data)
        done(null)
      },
      predestroy: () => ends[other].destroy(),
    })
  const ends: [Duplex, Duplex] = [end(1), end(0)]
  return ends
}

/**
 * What a crash leaves of a download: the core is as long as the peer's, and most blocks are missing. No log may be open on the
 * directory.
 */
export async function leaveHalfFed(directory: string, source: Duplex): Promise<void> {
  const storage = openStorage(directory, silentLogger)
  const core = await openOperationsCoreIn(storage, seed, shared.generation)
  const replication = core.replicate(false)
  for (const stream of [source, replication]) stream.on('error', () => {})
  source.pipe(replication).pipe(source)
  await core.get(core.length)
  replication.destroy()
  await core.close()
  await storage.close()
}

/** The operations on the disk of a node whose log is closed. */
export function storedIn(directory: string): Promise<{ length: number; isWhole: boolean }> {
  return withOperations(directory, async ({ length, isWhole }) => ({ length, isWhole }))
}

async function withOperations<T>(directory: string, act: (operations: Operations) => Promise<T>): Promise<T> {
  const storage = openStorage(directory, silentLogger)
  const core = await openOperationsCoreIn(storage, seed, shared.generation)
  const operations = await Operations.open(core)
  const result = await act(operations)
  await operations.close()
  await storage.close()
  return result
}

function texts(blocks: CommittedBlock[]): string[] {
  return blocks.filter(({ payload }) => payload.byteLength > 0).map(({ payload }) => Buffer.from(payload).toString())
}
