import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { syncDirectory } from '../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { listDirectory } from '../host/list-directory.ts'
import type { PodCgroups } from '../runtime/cgroup.ts'
import type { LaunchChecks } from '../runtime/containerd.ts'
import { readRecords, restoreDocuments } from './image-records.ts'
import { RepairLog } from './repair-log.ts'
import { findDatabaseDamage, removeDamagedServerId, reportsDamage } from './runtime-files.ts'
import { stopContainers } from './stop-containers.ts'

export interface DatabaseRepairOptions {
  dataDirectory: string
  stateDirectory: string
  cgroups: PodCgroups
  clock: Clock
  log: Logger
  /** Called before containerd's directory is replaced. */
  onSetAside(): void
}

/** Sets containerd's root directory aside if a database in it is damaged. `ImageRepair` then restores the images from there. */
export class DatabaseRepair implements LaunchChecks {
  readonly root: string
  readonly repairs: RepairLog
  readonly #options: DatabaseRepairOptions
  readonly #savedFolder: string

  constructor(options: DatabaseRepairOptions) {
    this.#options = options
    this.root = join(options.dataDirectory, 'containerd')
    this.#savedFolder = join(options.dataDirectory, 'damaged-runtime')
    this.repairs = new RepairLog(join(options.dataDirectory, 'runtime-repairs.json'), options.clock)
  }

  /** The directories that were set aside, newest first. */
  savedDirectories(): string[] {
    const numbers = listDirectory(this.#savedFolder).filter((name) => /^\d+$/.test(name))
    return numbers.sort((a, b) => Number(b) - Number(a)).map((name) => join(this.#savedFolder, name))
  }

  /** A path that does not exist yet. */
  nextSavedDirectory(): string {
    mkdirSync(this.#savedFolder, { recursive: true, mode: 0o700 })
    const last = Math.max(0, ...listDirectory(this.#savedFolder).map((name) => Number(name) || 0))
    return join(this.#savedFolder, String(last + 1))
  }

  async beforeLaunch(): Promise<void> {
    const damage = findDatabaseDamage(this.root)
    if (damage !== undefined) return this.#setAside(damage)
    removeDamagedServerId(this.root)
    const { log } = this.#options
    try {
      for (const image of restoreDocuments(this.root, readRecords(this.root).records))
        log.warn("an image's manifest or configuration was damaged, and is restored", { image })
    } catch (error) {
      // The other images still work.
      log.warn("the images' manifests were not checked", { error: (error as Error).message })
    }
  }

  async afterExit(output: string): Promise<boolean> {
    if (!reportsDamage(output) || !existsSync(this.root)) return false
    await this.#setAside(`containerd cannot load its database in ${this.root}`)
    return true
  }

  async #setAside(damage: string): Promise<void> {
    const { cgroups, stateDirectory, dataDirectory, log } = this.#options
    // Running containers are only stopped for a repair that can then take place.
    this.repairs.assertAllowed(damage)
    await stopContainers(cgroups, this.root, stateDirectory)
    await this.repairs.add(damage)
    const directory = this.nextSavedDirectory()
    log.error('rebuilding the container runtime; all containers start again', { damage, directory })
    this.#options.onSetAside()
    renameSync(this.root, directory)
    await syncDirectory(dataDirectory)
  }
}
