/** The faults of a server that stays alive. They outlast a reboot. */

import type { BranchDisk } from '../../../../../../mesh/branch/options.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import type { Started } from '../../../../../framework/feature.ts'
import type { HeldVolume } from '../../../../data/volumes/holder/plugin.ts'
import type { DiskSample } from '../../../fencing/protocol/fault.ts'
import { start } from '../../../fencing/yield/start.ts'
import type { Sources } from '../../../sites/read-facts.ts'
import { takeoverObstacle } from '../../../sites/run-check.ts'
import type { AgentParts } from '../simulator/agent.ts'
import { after } from './process.ts'
import type { Server } from './server.ts'

export class NodeFaults {
  /** A `slow` disk serves the database, but never the guard's probe. */
  disk: 'working' | 'failed' | 'hung' | 'slow' = 'working'
  /** Why no container starts. `booting` and `application` are no faults of the node. */
  pods: 'runtime' | 'network' | 'volume' | 'booting' | 'application' | undefined
  /** Of the running feature `yield`. */
  warnings: Started['warnings']
  #requests = 0

  constructor(private readonly server: Server) {}

  get isDiskDown(): boolean {
    return this.disk === 'failed' || this.disk === 'hung'
  }

  sample(): DiskSample {
    const { disk } = this
    if (disk !== 'hung') this.#requests++
    const isWaiting = disk === 'hung' || disk === 'slow'
    return { error: disk === 'failed' ? 'EIO' : undefined, isWaiting, progress: this.#requests }
  }

  /** Await it before an operation on the disk. */
  async access(): Promise<void> {
    while (this.disk === 'hung') await Bun.sleep(1000)
    if (this.disk === 'failed') throw new Error('EIO: i/o error')
  }

  /** Lets mounts of its image fail. The result sends no copies while the disk is down. */
  affectingVolume(held: HeldVolume): HeldVolume {
    const { image } = held
    image.mount = async (device) => {
      await this.access()
      if (this.pods === 'volume') throw new Error('the image cannot be mounted')
      return Object.getPrototypeOf(image).mount.call(image, device)
    }
    return new Proxy(held, {
      get: (_, key: keyof HeldVolume) => {
        if (key === 'seal' && this.isDiskDown) throw new Error('EIO: i/o error')
        const value = held[key]
        return typeof value === 'function' ? value.bind(held) : value
      },
    })
  }

  /** An error is expected while the disk is down. */
  tolerating(log: Logger): Logger {
    const error: Logger['error'] = (...line) => log[this.isDiskDown ? 'warn' : 'error'](...line)
    return { ...log, error, child: () => this.tolerating(log) }
  }

  affecting(disk: BranchDisk): BranchDisk {
    return {
      ...disk,
      append: (...write) => this.access().then(() => disk.append(...write)),
      replace: (...write) => this.access().then(() => disk.replace(...write)),
    }
  }

  /** Starts the feature `yield`, with what the worker and the other features would report. */
  async startYield(node: AgentParts, holders: Sources['holders']): Promise<Started> {
    const [faults, { guard, containers }, { podGates }] = [this, this.server, node]
    podGates.gates.add({ hold: () => this.pods && { reason: 'ContainerCreating', message: this.pods } })
    const client = node.siteSwitch.client('admin')
    const sources: Sources = {
      client,
      voters: () => ['office-1'],
      holders,
      siteLogOn: async () => null,
      nowMs: Date.now,
    }
    const sandboxError = () => (this.pods === 'network' ? 'no address' : undefined)
    const needs = {
      ...node,
      holderReports: holders,
      directory: { volumeImages: '/nonexistent' },
      podGates: {
        worker: {
          localPods: () => podGates.worker?.localPods()?.map((pod) => ({ ...pod, sandboxError: sandboxError() })),
        },
      },
      running: {
        get inactive() {
          const state = { runtime: 'failed', booting: 'starting' }[faults.pods as string]
          return state ? [{ name: 'runtime', state, message: 'containerd has exited' }] : []
        },
      },
      takeoverObstacle: takeoverObstacle.bind(null, sources),
    }
    const started = await start(needs as never, {
      files: guard.files,
      hasContainer: (uid) => containers.has(uid),
      exit: () => {
        this.server.killAgent()
        this.#restartAgent()
      },
    })
    this.warnings = started.warnings
    return started
  }

  /** systemd keeps trying, and succeeds once the disk works. */
  #restartAgent(): void {
    after(5000, () => (this.isDiskDown ? this.#restartAgent() : this.server.hasPower && this.server.start()))
  }

  repair(): void {
    const { server, pods } = this
    this.disk = 'working'
    this.pods = undefined
    if (!pods) return
    // The model starts its features only once.
    if (pods === 'runtime') server.killAgent()
    server.inAgent(() => server.agent?.noticeExit())
  }
}
