import type { Informer } from '../../../api/client/informer.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { type FolderContent, ManifestFolder } from '../manifest/manifest-folder.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { MirrorPods } from './mirror-pods.ts'

/** Runs the static pods of this node, whether or not the API is available, and maintains their mirror pods. */
export class StaticPods {
  readonly #folder: ManifestFolder
  readonly #mirrors: MirrorPods
  #isWhole = false

  constructor(parts: WorkerContext, podWorkers: PodWorkers, informer: Informer<Pod>, path: string) {
    const { nodeName, clock, log } = parts
    this.#mirrors = new MirrorPods(parts, podWorkers, informer, () => this.#isWhole)
    const changed = (content: FolderContent) => {
      this.#isWhole = content.isWhole
      podWorkers.setStatic(content)
      this.#mirrors.look()
    }
    this.#folder = new ManifestFolder({ path, nodeName, clock, log, changed })
  }

  /** One for each manifest that does not run as it says, or is not shown. */
  get warnings(): Warning[] {
    return [...this.#folder.warnings, ...this.#mirrors.warnings]
  }

  /** Resolves once the pods of the folder begin. */
  async start(): Promise<void> {
    await this.#folder.start()
    void this.#mirrors.start().catch(() => {
      // The informer was stopped before it knew anything.
    })
  }

  async stop(): Promise<void> {
    await Promise.all([this.#folder.stop(), this.#mirrors.stop()])
  }
}
