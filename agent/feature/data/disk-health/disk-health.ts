import { readdir, readFile, readlink } from 'node:fs/promises'
import { uptime } from 'node:os'
import { basename } from 'node:path'
import type { Warning } from '../../../framework/warning.ts'
import { KernelLog } from './kernel-log.ts'
import { fileSystemsOf } from './mounts.ts'
import { querySmart, smartSigns } from './smart.ts'
import { diskFailing, fileSystemErrors, fileSystemReadOnly, raidDegraded } from './warnings.ts'

const freshMs = 10_000
const smartFreshMs = 30 * 60_000
/** How long a status waits for SMART data. Later results appear in the next status. */
const smartPatienceMs = 1000
/** How long an I/O error is reported. */
const toldSeconds = 7 * 24 * 3600
/** Block devices that are not disks: disk images, RAM disks, floppies and CDs. */
const noDisk = /^(?:loop|ram|zram|nbd|fd|sr)\d/

/** A file that this kernel does not have reads as empty. */
const textOf = (path: string) =>
  readFile(path, 'utf8').then(
    (text) => text.trim(),
    () => '',
  )

/** Detects signs of disk failure on this machine. It checks only when asked. */
export class DiskHealth {
  readonly #kernelLog = new KernelLog()
  readonly #smartSigns = new Map<string, string[]>()
  #smartAskedMs = Number.NEGATIVE_INFINITY
  #last: { atMs: number; warnings: Promise<Warning[]> } | undefined

  warnings(): Promise<Warning[]> {
    const atMs = performance.now()
    if (this.#last === undefined || atMs - this.#last.atMs > freshMs) this.#last = { atMs, warnings: this.#look() }
    return this.#last.warnings
  }

  close(): void {
    this.#kernelLog.close()
  }

  async #look(): Promise<Warning[]> {
    const warnings: Warning[] = []
    const ioErrors = this.#kernelLog.read()
    const disks = (await readdir('/sys/block').catch(() => [])).filter((name) => !noDisk.test(name))
    for (const { device, path, isForcedReadOnly } of fileSystemsOf(await textOf('/proc/self/mountinfo'))) {
      const name = basename(await readlink(`/sys/dev/block/${device}`).catch(() => device))
      if (noDisk.test(name)) continue
      const errors = Number(await textOf(`/sys/fs/ext4/${name}/errors_count`))
      if (isForcedReadOnly || this.#kernelLog.isReadOnly.get(name)) warnings.push(fileSystemReadOnly(path))
      else if (errors > 0) warnings.push(fileSystemErrors(path, errors))
    }
    await this.#refreshSmart(disks.filter((name) => /^(?:sd|nvme)/.test(name)))
    for (const disk of disks) {
      const signs = [...(this.#smartSigns.get(disk) ?? [])]
      const errors = ioErrors.get(disk)
      if (errors && uptime() - errors.lastSeconds < toldSeconds) signs.push(`${errors.count} I/O errors`)
      // eMMC reports 2 when 80 % of the spare blocks are used, and 3 at 90 %.
      if (/^mmcblk\d+$/.test(disk) && Number(await textOf(`/sys/block/${disk}/device/pre_eol_info`)) >= 2)
        signs.push('it is running out of spare blocks')
      if (signs.length > 0) warnings.push(diskFailing(disk, signs))
      if (disk.startsWith('md') && Number(await textOf(`/sys/block/${disk}/md/degraded`)) > 0) {
        warnings.push(raidDegraded(disk))
      }
    }
    return warnings
  }

  async #refreshSmart(disks: readonly string[]): Promise<void> {
    if (disks.length === 0 || performance.now() - this.#smartAskedMs < smartFreshMs) return
    const smartctl = Bun.which('smartctl', { PATH: '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin' })
    if (smartctl === null) return
    this.#smartAskedMs = performance.now()
    const askAll = async () => {
      for (const disk of disks) {
        const report = await querySmart(smartctl, disk)
        if (report !== undefined) this.#smartSigns.set(disk, smartSigns(report))
      }
    }
    await Promise.race([askAll(), Bun.sleep(smartPatienceMs)])
  }
}
