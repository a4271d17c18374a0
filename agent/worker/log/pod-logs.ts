import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  statSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs'
import { cp, readdir, rm } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { encryptDirectory, encryptionOf } from '../host/fscrypt.ts'
import { listDirectory } from '../host/list-directory.ts'
import type { ContainerState } from '../model/state.ts'
import type { KeptLogs } from './kept-logs.ts'
import type { ListLogFiles, LogFile } from './log-file.ts'
import { logPathsIn, presentFiles } from './present-files.ts'

/** The file name limit of ext4 and most other file systems. */
const maxNameBytes = 255

/** Where the kubelet has containers' logs, and where everything that collects logs looks for them. */
export const hostLogDirectory = '/var/log'

const uidOfFolder = (name: string): string => name.slice(name.lastIndexOf('_') + 1)

/**
 * Manages pod log directories in the kubelet's layout: `/var/log/pods/NAMESPACE_NAME_UID/CONTAINER/ATTEMPT.log`, with a
 * link to each log in `/var/log/containers`. The real directories are in /var/log because log collectors mount nothing
 * else. Other nodes or Kubernetes installations may share /var/log, so links in the node's own directory record which
 * logs belong to this node. If /var/log is not writable, or is on another disk than an older release's logs, the logs
 * are stored in the node's own directory.
 *
 * The logs of an encrypted node have its key. If /var/log is on another file system, they stay in the node's own directory.
 */
export class PodLogs {
  readonly #own: OwnDirectory
  readonly #pods: string
  readonly #containers: string
  /** By container id. */
  readonly #shown = new Set<string>()
  readonly #isShown: boolean
  readonly #keyId: string | undefined

  /**
   * @param directory the node's own log directory; created if missing
   * @param kept gets a copy of each log file before it is deleted
   */
  constructor(
    directory: string,
    hostDirectory: string,
    log: Logger,
    readonly kept?: KeptLogs,
  ) {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    this.#own = new OwnDirectory(directory)
    this.#pods = join(hostDirectory, 'pods')
    this.#containers = join(hostDirectory, 'containers')
    this.#keyId = encryptionOf(directory).keyId
    this.#isShown = this.#open(log)
    kept?.load(this.names())
  }

  #open(log: Logger): boolean {
    try {
      mkdirSync(this.#pods, { recursive: true, mode: 0o750 })
      mkdirSync(this.#containers, { recursive: true, mode: 0o755 })
      for (const name of readdirSync(this.#own.path)) if (!this.#isLink(name)) this.#moveOut(name)
      return true
    } catch (error) {
      const fields = { directory: this.#own.path, error: (error as Error).message }
      log.warn('container logs cannot be linked into /var/log for log collectors', fields)
      return false
    }
  }

  #isLink(name: string): boolean {
    return lstatSync(join(this.#own.path, name), { throwIfNoEntry: false })?.isSymbolicLink() ?? false
  }

  /** Moves a directory of an older release to /var/log. The runtime keeps writing, and reaches it by the old path. */
  #moveOut(name: string): void {
    if (this.#keyId !== undefined) {
      this.#copyOut(name)
      return
    }
    try {
      renameSync(join(this.#own.path, name), join(this.#pods, name))
      symlinkSync(join(this.#pods, name), join(this.#own.path, name))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
    }
  }

  /** No rename leaves an encrypted data directory. Nothing writes to these logs, because `takeBack` left them. */
  #copyOut(name: string): void {
    const [own, outside] = [join(this.#own.path, name), join(this.#pods, name)]
    if (!this.#canStoreOutside()) return
    this.#createOutside(outside)
    cpSync(own, outside, { recursive: true })
    this.#own.removeSync(own)
    symlinkSync(outside, own)
  }

  #canStoreOutside(): boolean {
    if (this.#keyId === undefined) return true
    return statSync(existsSync(this.#pods) ? this.#pods : dirname(this.#pods)).dev === statSync(this.#own.path).dev
  }

  #createOutside(folder: string): void {
    mkdirSync(folder, { recursive: true, mode: 0o755 })
    if (this.#keyId !== undefined && readdirSync(folder).length === 0) encryptDirectory(folder, this.#keyId)
  }

  /** A pod's log directory, created if missing. */
  folderOf({ metadata }: Pod): string {
    const name = `${metadata!.namespace}_${metadata!.name}_${metadata!.uid}`
    const own = join(this.#own.path, name)
    const mustStayInside = this.#isShown && !this.#canStoreOutside()
    // /var/log has moved to another file system.
    if (mustStayInside && this.#isLink(name)) unlinkSync(own)
    const isInside = !this.#isShown || mustStayInside || (existsSync(own) && !this.#isLink(name))
    const folder = isInside ? own : join(this.#pods, name)
    // Create the link first: a directory without a link would have no owner.
    if (!isInside && !this.#isLink(name)) symlinkSync(folder, own)
    if (isInside) mkdirSync(folder, { recursive: true, mode: 0o755 })
    else this.#createOutside(folder)
    return folder
  }

  /** Links the logs of started containers into /var/log/containers, and makes them searchable. */
  show(pod: Pod, containers: readonly ContainerState[]): void {
    const { metadata, spec } = pod
    // A pod that the API no longer has is known only by its name.
    if (containers.length > 0 && spec?.containers?.length) this.kept?.record(pod)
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

  /** The path through /var/log, for collectors that mount nothing else. */
  #outside(logPath: string): string {
    const name = relative(this.#own.path, logPath)
    const isMoved = !name.startsWith('..') && this.#isLink(name.split('/')[0]!)
    return isMoved ? join(this.#pods, name) : logPath
  }

  /** Removes the link of one container instance. */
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
        // Not a link, or already removed: it belongs to someone else.
      }
    }
  }

  /** Whether the path is in the log directory of one of this node's pods. */
  has(logPath: string): boolean {
    return [this.#own.path, this.#pods].some((directory) => logPath.startsWith(`${directory}/`))
  }

  /** The names of the pods' log directories, by UID. */
  async names(): Promise<Map<string, string>> {
    const names = await readdir(this.#own.path)
    return new Map(names.map((name) => [uidOfFolder(name), name]))
  }

  readonly listFiles: ListLogFiles = async (selects) => {
    const files: LogFile[] = []
    for (const [uid, name] of await this.names()) {
      const pod = await this.kept?.recordOf(uid)
      if (pod && selects(pod)) files.push(...(await presentFiles(join(this.#own.path, name), uid, pod)))
    }
    // A file is kept before it is deleted, so in this order none is missed.
    const kept = (await this.kept?.list())?.filter(({ pod }) => selects(pod)) ?? []
    return { files: files.concat(kept), gaps: this.kept?.gaps.filter(({ pod }) => selects(pod)) ?? [] }
  }

  /** Deletes a log file that nothing writes to any more, and keeps a copy. */
  async retire(file: string): Promise<void> {
    await this.kept?.keep(uidOfFolder(basename(dirname(dirname(file)))), file)
    await rm(file, { force: true })
  }

  /** Deletes a log file without a copy, to free space. */
  async discard(file: string): Promise<void> {
    await this.kept?.noteLoss(uidOfFolder(basename(dirname(dirname(file)))), file)
    await rm(file, { force: true })
  }

  /** Takes a UID, because the name and namespace of an orphaned pod are unknown. */
  async remove(uid: string): Promise<void> {
    const name = (await this.names()).get(uid)
    if (name !== undefined) await this.#removeFolder(uid, name)
    await this.kept?.release(uid)
  }

  async #removeFolder(uid: string, name: string): Promise<void> {
    for (const file of await logPathsIn(join(this.#own.path, name))) await this.kept?.keep(uid, file)
    this.#unlink((_, target) => [this.#pods, this.#own.path].some((top) => target.startsWith(`${join(top, name)}/`)))
    if (this.#isLink(name)) await this.#removeOutside(name)
    await this.#own.remove(join(this.#own.path, name))
  }

  async #removeOutside(name: string): Promise<void> {
    if (existsSync(this.#pods)) await new OwnDirectory(this.#pods).remove(join(this.#pods, name))
  }

  /** Removes this node's entries from /var/log; the logs are kept in the node's own directory. */
  async takeBack(): Promise<void> {
    this.#unlink((_, target) => target.startsWith(`${this.#own.path}/`))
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

/** The directory is re-created on demand. */
function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory)
  } catch {
    // Other programs still have files there.
  }
}
