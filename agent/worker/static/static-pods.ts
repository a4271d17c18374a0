import { existsSync, readFileSync } from 'node:fs'
import type { Informer } from '../../../api/client/informer.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import type { Warning } from '../../framework/warning.ts'
import { type FolderContent, ManifestFolder } from '../manifest/manifest-folder.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { MirrorPods } from './mirror-pods.ts'

/** Runs the static pods of this node, whether or not the API is available, and maintains their mirror pods. */
export class StaticPods {
  readonly #folder: ManifestFolder
  readonly #mirrors: MirrorPods
  readonly #builtInFile: string
  readonly #apply: () => void
  #builtIn: Pod[]
  #content: FolderContent = { pods: [], isWhole: false }

  /** @param builtInFile keeps the built-in pods through a restart of the agent, and must not survive a reboot */
  constructor(
    parts: WorkerContext,
    podWorkers: PodWorkers,
    informer: Informer<Pod>,
    path: string,
    builtInFile: string,
  ) {
    const { nodeName, clock, log } = parts
    this.#mirrors = new MirrorPods(parts, podWorkers, informer, () => this.#content.isWhole)
    this.#builtInFile = builtInFile
    this.#builtIn = existsSync(builtInFile) ? JSON.parse(readFileSync(builtInFile, 'utf8')) : []
    this.#apply = () => {
      podWorkers.setStatic({ ...this.#content, pods: [...this.#builtIn, ...this.#content.pods] })
      this.#mirrors.look()
    }
    const changed = (content: FolderContent) => {
      this.#content = content
      this.#apply()
    }
    this.#folder = new ManifestFolder({ path, nodeName, clock, log, changed })
  }

  get builtIn(): readonly Pod[] {
    return this.#builtIn
  }

  /** Replaces the static pods that Skein itself defines. */
  setBuiltIn(pods: Pod[]): void {
    const uidsOf = (all: Pod[]): string =>
      all
        .map(({ metadata }) => metadata!.uid)
        .sort()
        .join()
    if (uidsOf(pods) === uidsOf(this.#builtIn)) return
    writeAtomicallySync(this.#builtInFile, JSON.stringify(pods), { sync: 'none' })
    this.#builtIn = pods
    this.#apply()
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
