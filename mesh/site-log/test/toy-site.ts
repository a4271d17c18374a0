import { MemoryDisk } from '../../branch/test/memory-disk.ts'
import { sleep, until } from '../../branch/test/sleep.ts'
import { silentLogger } from '../../logger/logger.ts'
import { type Arbiter, type Grant, grantAfter } from '../../pair/arbiter.ts'
import type { Envelope } from '../message.ts'
import { SiteLog } from '../site-log.ts'

export interface ToyNode {
  name: string
  disk: MemoryDisk
  log?: SiteLog
  receive?(envelope: Envelope): void
}

/** Real site logs on simulated disks and a simulated network. Run it with `inFakeTime`. */
export class ToySite {
  readonly nodes: ToyNode[]
  reaches = (_from: string, _to: string) => true
  maxDelayMs = 3
  /** The server with the volumes. */
  holder = 'a'
  arbiter: Arbiter
  decide = grantAfter
  changed = (_node: ToyNode) => {}
  #grant: Grant | undefined
  #cutMs: number | undefined

  constructor(size: number) {
    this.nodes = Array.from({ length: size }, (_, index) => ({
      name: 'abcd'[index] ?? `n${index}`,
      disk: new MemoryDisk(),
    }))
    const site = this
    this.arbiter = {
      name: 'witness',
      get silentForMs() {
        return site.#cutMs === undefined ? 0 : Date.now() - site.#cutMs
      },
      get grant() {
        return site.#grant
      },
      async claim({ pairing, claimant }) {
        await site.#crossLine()
        const grant = site.decide(site.#grant, { pairing: pairing.id, to: claimant })
        site.#grant = grant ?? site.#grant
        await site.#crossLine()
        return grant !== undefined
      },
    }
  }

  async #crossLine() {
    await sleep(Math.ceil(Math.random() * 10 * this.maxDelayMs))
    if (this.#cutMs !== undefined) throw new Error('the line is down')
  }

  setLine(isUp: boolean) {
    this.#cutMs = isUp ? undefined : (this.#cutMs ?? Date.now())
  }

  async found() {
    for (const node of this.nodes) await this.start(node)
    const first = this.nodes[0]!.log!
    await first.follow(1, first.id)
    await this.settled()
  }

  settled() {
    const voters = Math.min(3, this.nodes.length)
    const isSettled = ({ log }: ToyNode) => log?.status.leader && log.status.voters.length === voters
    return until('all servers take part', () => this.nodes.every(isSettled), 120_000).then(() => sleep(3000))
  }

  async start(node: ToyNode) {
    node.log ??= await SiteLog.open({
      site: 'shop',
      self: node.name,
      members: () => this.nodes.map(({ name }) => name),
      arbiter: (name = this.arbiter.name) => (name === this.arbiter.name ? this.arbiter : undefined),
      weightOf: (name) => Number(name === this.holder),
      changed: () => this.changed(node),
      disk: node.disk.open(),
      transport: {
        listen(receive) {
          node.receive = receive
        },
        send: (to, envelope) => {
          const deliver = () => this.nodes.find(({ name }) => name === to)?.receive?.(envelope)
          if (this.reaches(node.name, to)) setTimeout(deliver, Math.ceil(Math.random() * this.maxDelayMs))
        },
      },
      clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
      log: silentLogger,
    })
  }

  powerOff(node: ToyNode) {
    void node.log?.stop()
    node.disk.powerCut()
    node.log = undefined
  }

  async shutDown(node: ToyNode) {
    await node.log?.leave()
    node.log = undefined
  }
}
