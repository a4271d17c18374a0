/** The DRBD 8.4 devices that release 0.6.0 has left in the kernel, controlled with the program that it has unpacked. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { runDiskProgram } from '../../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { NftProgram, packedNft } from '../../../../../network/nftables/nft-program.ts'
import type { Payload } from '../../../../../payload/payload.ts'
import { unmountBelow } from '../../../../../worker/host/mount.ts'
import { imageFileIn } from '../../image/image-file.ts'
import { loopsBelow } from '../../image/loop.ts'
import type { DrbdNote } from './stored-state.ts'

const helperParameter = '/sys/module/drbd/parameters/usermode_helper'
/** Release 0.6.0 marked the module as its own with this spelling. */
const ownHelper = '/bin/./true'
/** A disk that hangs is never released. */
const detachTimeoutMs = 5000

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')
const isModuleOurs = (): boolean => textOf(helperParameter).trim() === ownHelper
const programsIn = (workerDirectory: string): string => join(workerDirectory, 'drbd-utils')

export interface DrbdStatus {
  isPrimary: boolean
  /** As in /proc/drbd, for example `UpToDate`, `Outdated`, `Inconsistent`, `Failed` or `Diskless`. */
  disk: string
  isDiskFailed: boolean
  /** Neither connected nor trying to connect. */
  isStandAlone: boolean
  isConnected: boolean
  isInSync: boolean
  /** The primary has lost its peer, and completes no I/O. */
  isFrozen: boolean
}

/** The configured devices in the text of /proc/drbd, by their minor numbers. */
export function parseDevices(text: string): Map<number, DrbdStatus> {
  const lines = text.matchAll(/^ *(\d{1,7}): cs:(\w+) ro:(\w+)\/\w+ ds:(\w+)\/(\w+) . ([rs])/gm)
  return new Map(
    lines.map(([, minor, link = '', role, disk = '', peerDisk, io]) => {
      const isConnected = /^(Connected|Verify)|Sync|BitMap/.test(link)
      const isInSync = isConnected && disk === 'UpToDate' && peerDisk === 'UpToDate'
      const [isPrimary, isDiskFailed, isFrozen] = [
        role === 'Primary',
        disk === 'Failed' || disk === 'Diskless',
        io === 's',
      ]
      return [
        Number(minor),
        { isPrimary, disk, isDiskFailed, isStandAlone: link === 'StandAlone', isConnected, isInSync, isFrozen },
      ]
    }),
  )
}

const ownDevices = (): Map<number, DrbdStatus> => parseDevices(isModuleOurs() ? textOf('/proc/drbd') : '')

const hasDevices = (): boolean => ownDevices().size > 0

export class DrbdDevice {
  private constructor(
    private readonly workerDirectory: string,
    private readonly minor: number,
    /** Of its image. */
    readonly directory: string,
  ) {}

  /** The devices above the images below a folder. Each has the number of its image's loop device. */
  static below(workerDirectory: string, folder: string): DrbdDevice[] {
    if (!hasDevices() || !existsSync(folder)) return []
    return loopsBelow(realpathSync(folder)).flatMap((loop) => {
      const minor = Number(loop.slice('/dev/loop'.length))
      const file = textOf(`/sys/block/loop${minor}/loop/backing_file`).trimEnd()
      const isImage = file === imageFileIn(dirname(file))
      return isImage && ownDevices().has(minor) ? new DrbdDevice(workerDirectory, minor, dirname(file)) : []
    })
  }

  get path(): string {
    return `/dev/drbd${this.minor}`
  }

  /** Never waits for a disk or the peer. Undefined after `down`. */
  status(): DrbdStatus | undefined {
    return ownDevices().get(this.minor)
  }

  resume(): Promise<void> {
    return this.#setup('resume-io', `${this.minor}`)
  }

  /** Unlike `down`, it does not mark the secondary's disk as outdated. */
  async dropConnection({ endpoints }: DrbdNote): Promise<void> {
    if (!endpoints || this.status()?.isStandAlone !== false) return
    const { local, remote, port } = endpoints
    await this.#setup('disconnect', `ipv4:${local}:${port}`, `ipv4:${remote}:${port}`, '--force=yes')
  }

  /** New I/O fails from now on, but frozen writes that had reached the local disk complete successfully. */
  async failIo(): Promise<void> {
    if (this.status()?.disk !== 'Diskless') await this.#setup('detach', `${this.minor}`, '--force')
    // A forced detach returns early. With a disk, resuming begins a new generation, which would look like a split brain.
    const endMs = performance.now() + detachTimeoutMs
    while (this.status()?.disk === 'Failed' && performance.now() < endMs) await Bun.sleep(20)
    await this.resume()
  }

  /** A connected secondary marks its disk as outdated, so its primary does not freeze. */
  down(): Promise<void> {
    return this.#setup('down', `skein-${this.minor}`)
  }

  async #setup(...args: string[]): Promise<void> {
    await runDiskProgram([join(programsIn(this.workerDirectory), 'bin/drbdsetup'), ...args])
  }
}

/** After the last device, deletes DRBD's programs and gives the module its default helper back. */
export async function releaseHost(workerDirectory: string): Promise<void> {
  if (!existsSync(programsIn(workerDirectory)) || hasDevices()) return
  if (isModuleOurs()) await writeFile(helperParameter, '/sbin/drbdadm')
  await new OwnDirectory(workerDirectory).remove(programsIn(workerDirectory))
}

/** The firewall rules of release 0.6.0 would drop connections to the mirror process. DRBD's open connections do not need them. */
export async function removePortGuard(payload: Pick<Payload, 'path'> | undefined): Promise<void> {
  await new NftProgram(payload && packedNft(payload)).run('table ip skein-mirrors\ndelete table ip skein-mirrors')
}

/** Unmounts and removes the devices of the images below a folder. No pod may be using them. */
export async function removeDevices(
  workerDirectory: string,
  folder: string,
  payload: Pick<Payload, 'path'> | undefined,
): Promise<void> {
  for (const device of DrbdDevice.below(workerDirectory, folder)) {
    if (device.status()?.isFrozen) await device.failIo()
    unmountBelow([device.directory])
    await removePortGuard(payload)
    await device.down()
  }
  await releaseHost(workerDirectory)
}
