import { join } from 'node:path'
import type { Consensus } from '../../consensus/consensus.ts'
import type { WantedVoters } from '../../consensus/members.ts'
import type { PeerAddresses } from '../../link/links.ts'
import { MemoryLinkNetwork } from '../../link/test/memory-links.ts'
import type { MemberLog } from '../../log/member-log.ts'
import { silentLogger } from '../../logger/logger.ts'
import { Replication } from '../../node/replication.ts'
import { openTunnels } from '../../tunnel/open-tunnels.ts'

const nowhere: PeerAddresses = { udp: [], webSocket: [] }
const seed = new Uint8Array(32).fill(7)
const ids = ['1', '2', '3', '4', '5', '6']
const rules = { probationMs: 100, replaceAfterMs: 60_000, presentMs: 300 }

/** Nodes of one process with log and state over links in memory; their keys are digits, 1 is the founder. Superseded history is cleared. */
export class TestNodes {
  readonly links = new MemoryLinkNetwork()
  readonly nodes = new Map<string, Awaited<ReturnType<TestNodes['start']>>>()
  /** Of each node's latest start, also while that still waits. */
  readonly opening = new Map<string, Consensus>()
  #members = ['1', '2', '3']
  /** False once there are others: a founder that has lost its log gets it from them. */
  isFounding = true
  wantedVoters: WantedVoters = 3
  readonly #watchers = new Set<() => void>()

  constructor(
    readonly directory: string,
    readonly generation = 1,
  ) {}

  viewFile(id: string): string {
    return join(this.directory, `view-${id}.sqlite`)
  }

  /** `beforeStore` holds the opening of the store up, as a busy machine does. */
  async start(id: string, beforeStore?: (log: MemberLog) => Promise<void>) {
    const links = this.links.join(id)
    const replication = new Replication({
      links,
      tunnels: openTunnels(links, silentLogger),
      files: { operationsLog: join(this.directory, id), view: this.viewFile(id) },
      identity: { seed, generation: this.generation, secret: new Uint8Array(32).fill(Number(id)), cluster: 'k' },
      log: silentLogger,
      policies: { tickMs: 20, maxKeptBytes: 20_000, rules },
    })
    const { consensus } = replication
    this.opening.set(id, consensus)
    this.links.heal(id)
    links.setPeers(new Map(ids.map((peer) => [peer, nowhere])))
    const { log, store } = await replication.open(
      // Whatever is superseded is cleared.
      {
        createsLog: id === '1' && this.isFounding,
        newLogLevel: 0,
        logOpened: beforeStore,
        retention: { transientMs: -1000 },
      },
      {
        members: () => this.#members.map((id) => ({ id, joinedMs: 0 })),
        wantedVoters: () => this.wantedVoters,
        onChange: (changed) => {
          this.#watchers.add(changed)
          return () => this.#watchers.delete(changed)
        },
      },
    )
    const node = { consensus, log, store }
    this.nodes.set(id, node)
    return node
  }

  /** As every node sees them. */
  setMembers(members: string): void {
    this.#members = [...members]
    for (const changed of this.#watchers) changed()
  }

  /** Until these vote. */
  async voting(expected: string): Promise<void> {
    for (;;) {
      for (const { log } of this.nodes.values()) {
        const { configuration, isChangingConfiguration, role } = log.status
        if (role === 'leader' && !isChangingConfiguration && configuration.voters.toSorted().join('') === expected)
          return
      }
      await Bun.sleep(5)
    }
  }

  async stop(id: string): Promise<void> {
    this.links.cut(id)
    const { consensus, store } = this.nodes.get(id)!
    await store.close()
    await consensus.close()
    this.nodes.delete(id)
  }

  async close(): Promise<void> {
    for (const id of [...this.nodes.keys()]) await this.stop(id)
  }
}
