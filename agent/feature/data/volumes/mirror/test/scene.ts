import { strict as assert } from 'node:assert'
import type { ReplicatedVolume, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { promote } from '../../decision/promote.ts'
import { readProcDrbd } from '../host.ts'
import { SceneNode } from './scene-node.ts'

/**
 * One mirrored volume on three nodes that share a kernel with DRBD. Holders, images and devices are real. The API and the calls
 * between nodes are stand-ins.
 */
export class MirrorScene {
  readonly nodes = [1, 2, 3].map((number) => new SceneNode(this, number))
  readonly log: string[] = []
  hasQuorum = true
  volume: ReplicatedVolume
  #revision = 1

  constructor(sizeBytes: number) {
    const policy = { everySeconds: 60, copies: 0, failover: 'auto', maxLossSeconds: 300 } as const
    this.volume = {
      metadata: { name: 'v', resourceVersion: '1' },
      spec: { mode: 'mirrored', sizeBytes, claim: { namespace: 'shop', name: 'v', uid: 'v' }, policy },
      status: { epoch: 1, primary: 's1', copies: [], mirror: { peer: 's2', state: 'outdated', fencings: 0, slot: 0 } },
    }
  }

  get state(): VolumeState {
    return this.volume.status
  }

  get primary(): SceneNode {
    return this.node(this.state.primary)
  }

  get peer(): SceneNode {
    return this.node(this.state.mirror!.peer)
  }

  node(name: string): SceneNode {
    return this.nodes.find((node) => node.name === name)!
  }

  store(change: Partial<ReplicatedVolume>): ReplicatedVolume {
    this.volume = { ...this.volume, ...change, metadata: { name: 'v', resourceVersion: String(++this.#revision) } }
    this.note(JSON.stringify(this.state))
    for (const node of this.nodes) node.catchUp()
    return this.volume
  }

  note(line: string): void {
    this.log.push(`${(performance.now() / 1000).toFixed(1)} ${line}`)
    this.log.splice(0, this.log.length - 40)
  }

  /** As the controller does when the primary is dead. */
  async failOver(isForced = false): Promise<void> {
    await this.until('the peer reports', async () => (await this.peer.report())?.mirror !== undefined)
    const result = promote(this.state, 'mirrored', (await this.peer.report())!, isForced)
    assert('state' in result, JSON.stringify(result))
    this.store({ status: result.state })
  }

  untilServed(): Promise<void> {
    return this.until('the volume is mounted', () => this.primary.isServing)
  }

  untilCurrent(): Promise<void> {
    const isInSync = (node: SceneNode) => node.mirror?.state === 'in-sync' && !node.mirror.isBehind
    const isCurrent = () => this.state.mirror?.state === 'current' && [this.primary, this.peer].every(isInSync)
    return this.until('the mirror is current', () => this.primary.isServing && isCurrent())
  }

  until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return until(what, async () => (await holds()) || Bun.sleep(200).then(() => false), 300_000)
  }

  async describe(): Promise<string> {
    const reports = await Promise.all(this.nodes.map((node) => node.report()))
    return [...this.log, readProcDrbd(), JSON.stringify(reports)].join('\n')
  }
}
