/** The faults of a server that stays alive. They outlast a reboot. */
import type { BranchDisk } from '../../../../../../mesh/branch/options.ts'
import type { DiskSample } from '../../../fencing/protocol/fault.ts'
import type { Server } from './server.ts'

export class NodeFaults {
  /** A `slow` disk serves the database, but never the guard's probe. */
  disk: 'working' | 'failed' | 'hung' | 'slow' = 'working'
  /** Why no container starts. `booting` and `application` are no faults of the node. */
  pods: 'runtime' | 'network' | 'volume' | 'booting' | 'application' | undefined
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

  affecting(disk: BranchDisk): BranchDisk {
    return {
      ...disk,
      append: (...write) => this.access().then(() => disk.append(...write)),
      replace: (...write) => this.access().then(() => disk.replace(...write)),
    }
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
