/** `local` volumes whose path is a disk or a partition, and that pods want as a folder. */

import { mkdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { EventType } from '../../../../api/client/event/event-sink.ts'
import type { PersistentVolume, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import { findProgram, tryProgram } from '../../../../mesh/program/program.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { isMounted, runHostCommand } from '../filesystem/mount-point.ts'
import { contentOf } from './blank-device.ts'
import { type BlockDevice, blockDeviceAt, DeviceRecords, isKernelName } from './device-records.ts'
import { deviceNotFormatted } from './warnings.ts'

const mountTimeoutMs = 120_000
const formatTimeoutMs = 30 * 60_000
/** blkid's exit code for a device without any signature, and for one that it cannot read. */
const nothingFound = 2

/** The same location as the kubelet's. */
export const localDeviceFolder = (kubelet: string, uid: string): string =>
  join(kubelet, 'pods', uid, 'volumes/kubernetes.io~local-volume')

export interface DeviceUse {
  pod: Pod
  /** Has `spec.local`. */
  volume: PersistentVolume
  target: string
  isWritten: boolean
}

type Options = Pick<DriverOptions, 'events' | 'nodeName' | 'log'>

/** Mounts the devices of `local` volumes, and formats those that are blank and were never mounted. */
export class LocalDevices {
  readonly #options: Options
  readonly #records: DeviceRecords
  readonly #turns = new KeyedMutex()
  /** Why a device is not formatted, by mount point. */
  readonly #refusals = new Map<string, { podUid: string; warning: Warning }>()

  constructor(recordFolder: string, options: Options) {
    this.#options = options
    this.#records = new DeviceRecords(recordFolder)
  }

  /** One warning for each device that a pod waits for because it has no file system. */
  get warnings(): Warning[] {
    return [...new Map([...this.#refusals.values()].map(({ warning }) => [warning.line, warning])).values()]
  }

  forget(uid: string): void {
    for (const [target, { podUid }] of this.#refusals) if (podUid === uid) this.#refusals.delete(target)
  }

  /**
   * Mounts the device unless it is mounted. Each pod has its own mount, and all are read-write because the kernel
   * rejects a mix; read-only is applied to the container's bind mount.
   */
  async mount(use: DeviceUse): Promise<void> {
    const { volume, target } = use
    const { path, fsType } = volume.spec!.local!
    if (fsType && !/^[a-z0-9]+$/.test(fsType)) throw new Error(`${JSON.stringify(fsType)} is not a file system type`)
    const device = blockDeviceAt(path, statSync(path).rdev)
    await this.#turns.run(device.path, async () => {
      if (!isMounted(target)) {
        const moved = isKernelName(path) && this.#records.movedDevice(volume, device)
        if (moved)
          throw new Error(
            `${path} is now another disk, and the volume's disk is /dev/${moved}: create the PV again with a path in /dev/disk/by-id`,
          )
        if (!(await hasSignature(device.path))) await this.#format(use, device)
        this.#refusals.delete(target)
        await this.#records.noteFormatted(device)
        mkdirSync(target, { recursive: true, mode: 0o750 })
        const options = ['defaults', ...(volume.spec!.mountOptions ?? [])].join()
        await runHostCommand(['mount', '-t', fsType || 'auto', '-o', options, device.path, target], mountTimeoutMs)
      }
      // Also for what an earlier release mounted. A full disk does not stop the pod: the device's content protects it too.
      await this.#records.noteMounted(volume, device).catch((error: Error) => {
        this.#options.log.warn('could not record that a volume is in use', { path, error: error.message })
      })
    })
  }

  async #format(use: DeviceUse, device: BlockDevice): Promise<void> {
    const { path, fsType } = use.volume.spec!.local!
    const type = fsType || 'ext4'
    if (this.#records.wasMounted(use.volume, device)) this.#refuse(use, 'the volume was in use before')
    const content = this.#records.isHalfFormatted(device) ? 'erased' : await contentOf(device.path, device.sizeBytes)
    if (content === 'data') this.#refuse(use, 'it holds data')
    if (content === 'random' && isKernelName(path))
      this.#refuse(use, 'it may hold encrypted data, and this name can mean another disk after a reboot')
    if (!use.isWritten) throw new Error(`${path} has no file system, and is not formatted for a read-only mount`)
    // As upstream, ext file systems reserve no blocks for root.
    const command = [program(`mkfs.${type}`), ...(type.startsWith('ext') ? ['-m0'] : []), device.path]
    await this.#records.noteFormatting(device)
    this.#options.log.info('formatting a blank device', { volume: use.volume.metadata!.name, path, type })
    this.#event(use, 'Normal', 'Formatting', `Formatting the blank device ${path} as ${type}`)
    await runHostCommand(command, formatTimeoutMs)
  }

  #refuse(use: DeviceUse, reason: string): never {
    const { pod, volume, target } = use
    const { path, fsType } = volume.spec!.local!
    const warning = deviceNotFormatted(volume.metadata!.name!, path, fsType || 'ext4', reason)
    if (!this.#refusals.has(target)) {
      this.#options.log.warn('a device without a file system is not formatted', { path, reason })
      this.#event(use, 'Warning', 'FormatRefused', warning.line)
    }
    this.#refusals.set(target, { podUid: pod.metadata!.uid!, warning })
    throw new Error(warning.line)
  }

  #event({ pod, volume }: DeviceUse, type: EventType, reason: string, message: string): void {
    const { events, nodeName } = this.#options
    const objects = [
      { apiVersion: 'v1', kind: 'Pod', metadata: pod.metadata },
      { apiVersion: 'v1', kind: 'PersistentVolume', metadata: volume.metadata },
    ]
    for (const object of objects) events.record({ object, type, reason, message, component: 'kubelet', host: nodeName })
  }
}

/** Whether it has a file system, partition table, RAID, LVM or LUKS. Throws where that cannot be told. */
async function hasSignature(device: string): Promise<boolean> {
  const command = [program('blkid'), '--probe', '--output', 'export', device]
  const { exitCode, outcome, stdout, stderr } = await tryProgram(command, { timeoutMs: mountTimeoutMs })
  if (exitCode === nothingFound) return false
  if (exitCode !== 0) throw new Error(`blkid cannot identify the contents of ${device}: ${stderr.trim() || outcome}`)
  // It also succeeds for an empty partition, for which it prints only the entry in the partition table.
  return /^(PT)?TYPE=/m.test(stdout)
}

function program(name: string): string {
  const path = findProgram(name)
  if (path === null) throw new Error(`this node has no program ${name}: install it`)
  return path
}
