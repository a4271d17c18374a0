import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs'
import { cp, readdir } from 'node:fs/promises'
import { join, relative } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { listDirectory } from '../host/list-directory.ts'
import type { ContainerState } from '../model/state.ts'

/** Of ext4 and most others. */
const maxNameBytes = 255

/** Where the kubelet has containers' logs, and where everything that collects logs looks for them. */
export const hostLogDirectory = '/var/log'

/**
 * The folders of pods' logs, laid out as the kubelet's: `pods/NAMESPACE_NAME_UID/CONTAINER/ATTEMPT.log` in /var/log, and a
 * link to each in `containers`. They are real folders there, since collectors see no more of the host than /var/log. Other
 * nodes and other Kubernetes may have theirs beside: those of this one are in the node's own directory, as links. Where
 * /var/log cannot be written, or lies on another disk than what an older build left, the logs are in that directory itself.
 */
export class PodLogs {
  readonly #own: OwnDirectory
  readonly #pods: string
  readonly #containers: string
  /** By container id. */
  readonly #shown = new Set<string>()
  readonly #isShown: boolean

  /** @param directory the node's own; made where it is missing */
  constructor(directory: string, hostDirectory: string, log: Logger) {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    this.#own = new OwnDirectory(directory)
    this.#pods = join(hostDirectory, 'pods')
    this.#containers = join(hostDirectory, 'containers')
    this.#isShown = this.#open(log)
  }

  #open(log: Logger): boolean {
    try {
      mkdirSync(this.#pods, { recursive: true, mode: 0o750 })
      mkdirSync(this.#containers, { recursive: true, mode: 0o755 })
      for (const name of readdirSync(this.#own.path)) if (!this.#isLink(name)) this.#moveOut(name)
      return true
    } catch (error) {
      const fields = { directory: this.#own.path, error: (error as Error).message }
      log.warn('logs of containers are not shown in /var/log, where collectors look', fields)
      return false
    }
  }

  #isLink(name: string): boolean {
    return lstatSync(join(this.#own.path, name), { throwIfNoEntry: false })?.isSymbolicLink() ?? false
  }

  /** Of an older build: the runtime goes on writing, and finds it by its old name. */
  #moveOut(name: string): void {
    try {
      renameSync(join(this.#own.path, name), join(this.#pods, name))
      symlinkSync(join(this.#pods, name), join(this.#own.path, name))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
    }
  }

  /** A pod's folder, made where it is missing. */
  folderOf({ metadata }: Pod): string {
    const name = `${metadata!.namespace}_${metadata!.name}_${metadata!.uid}`
    const own = join(this.#own.path, name)
    const isInside = !this.#isShown || (existsSync(own) && !this.#isLink(name))
    const folder = isInside ? own : join(this.#pods, name)
    // Before the folder: what is there without a link would be nobody's.
    if (!isInside && !this.#isLink(name)) symlinkSync(folder, own)
    mkdirSync(folder, { recursive: true, mode: 0o755 })
    return folder
  }

  /** Links the logs of containers that have begun where collectors look for them. */
  show({ metadata }: Pod, containers: readonly ContainerState[]): void {
    if (!this.#isShown) return
    for (const { id, name, logPath } of containers) {
      if (this.#shown.has(id) || !existsSync(logPath)) continue
      const text = `${metadata!.name}_${metadata!.namespace}_${name}-${id}`
      const link = join(this.#containers, `${text.slice(0, maxNameBytes - 4)}.log`)
      const isThere = lstatSync(link, { throwIfNoEntry: false }) !== undefined
      if (!isThere) {
        mkdirSync(this.#containers, { recursive: true, mode: 0o755 })
        symlinkSync(this.#outside(logPath), link)
      }
      this.#shown.add(id)
    }
  }

  /** By way of /var/log, for those who see nothing else. */
  #outside(logPath: string): string {
    const name = relative(this.#own.path, logPath)
    const isMoved = !name.startsWith('..') && this.#isLink(name.split('/')[0]!)
    return isMoved ? join(this.#pods, name) : logPath
  }

  /** The link of one run. */
  hide(containerId: string): void {
    this.#shown.delete(containerId)
    this.#unlink((name) => name.endsWith(`-${containerId}.log`))
  }

  #unlink(isMeant: (name: string, target: string) => boolean): void {
    if (!this.#isShown) return
    for (const name of listDirectory(this.#containers)) {
      const link = join(this.#containers, name)
      try {
        if (isMeant(name, readlinkSync(link))) unlinkSync(link)
      } catch {
        // No link, or gone meanwhile: another's.
      }
    }
  }

  /** Whether it lies in the folder of one of this node's pods. */
  has(logPath: string): boolean {
    return [this.#own.path, this.#pods].some((directory) => logPath.startsWith(`${directory}/`))
  }

  /** Of the pods that have a folder, by uid. */
  async names(): Promise<Map<string, string>> {
    const names = await readdir(this.#own.path)
    return new Map(names.map((name) => [name.slice(name.lastIndexOf('_') + 1), name]))
  }

  /** By uid: of a pod that only the disk remembers, neither name nor namespace is known. */
  async remove(uid: string): Promise<void> {
    const name = (await this.names()).get(uid)
    if (name === undefined) return
    this.#unlink((_, target) => target.startsWith(`${join(this.#pods, name)}/`))
    if (this.#isLink(name)) await this.#removeOutside(name)
    await this.#own.remove(join(this.#own.path, name))
  }

  async #removeOutside(name: string): Promise<void> {
    if (existsSync(this.#pods)) await new OwnDirectory(this.#pods).remove(join(this.#pods, name))
  }

  /** Leaves /var/log as it was; the logs stay in the node's own directory. */
  async takeBack(): Promise<void> {
    for (const name of await readdir(this.#own.path)) {
      if (!this.#isLink(name)) continue
      const [own, outside] = [join(this.#own.path, name), join(this.#pods, name)]
      this.#unlink((_, target) => target.startsWith(`${outside}/`))
      unlinkSync(own)
      if (!existsSync(outside)) continue
      try {
        renameSync(outside, own)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
        await cp(outside, own, { recursive: true })
        await this.#removeOutside(name)
      }
    }
    for (const directory of [this.#containers, this.#pods]) removeIfEmpty(directory)
  }
}

/** Whoever needs it makes it again. */
function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory)
  } catch {
    // Others have theirs there.
  }
}
