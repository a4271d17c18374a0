/** Reads the kernel's counters of a cgroup and a network namespace. Unavailable counters are undefined. */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'

export interface DiskCounters {
  /** `major:minor`. */
  device: string
  reads: number
  writes: number
  readBytes: number
  writtenBytes: number
}

export interface CgroupCounters {
  cpuSeconds?: number
  periods?: number
  throttledPeriods?: number
  throttledSeconds?: number
  usageBytes?: number
  workingSetBytes?: number
  rssBytes?: number
  cacheBytes?: number
  swapBytes?: number
  oomKills?: number
  disks: DiskCounters[]
}

export interface InterfaceCounters {
  name: string
  /** Bytes, packets, errors and dropped packets. */
  receive: number[]
  transmit: number[]
}

/** Reused because a scrape reads a thousand small files, none of which reports its size. */
const buffer = Buffer.allocUnsafe(16_384)

/** Empty where it is gone, or the kernel has no such controller. */
function readText(path: string): string {
  let fd: number | undefined
  try {
    fd = openSync(path, 'r')
    let text = ''
    for (let length = readSync(fd, buffer); length > 0; length = readSync(fd, buffer)) {
      text += buffer.toString('latin1', 0, length)
    }
    return text
  } catch {
    return ''
  } finally {
    if (fd !== undefined) closeSync(fd)
  }
}

const numberOf = (text: string, unit = 1) => (text === '' ? undefined : Number.parseInt(text, 10) / unit)

/** Parses a line `name 123`. */
function numberIn(text: string, name: string, unit = 1): number | undefined {
  const at = text.indexOf(`\n${name} `) + 1
  if (at === 0 && !text.startsWith(`${name} `)) return undefined
  return numberOf(text.slice(at + name.length + 1), unit)
}

const rowsOf = (text: string) => text.split('\n').map((line) => line.trim().split(/\s+/))

/** Paths begin with a slash, and are the same for all controllers. */
export class CgroupFiles {
  readonly #isUnified: boolean
  readonly #hierarchy: string

  constructor(version: 1 | 2, hierarchy = '/sys/fs/cgroup') {
    this.#isUnified = version === 2
    this.#hierarchy = hierarchy
  }

  /** The cgroup path of a container or sandbox, found by its ID because each runtime names it differently. */
  find(pod: string, id: string): string | undefined {
    try {
      const name = readdirSync(this.#folder('cpuacct', pod)).find((one) => one.includes(id))
      return name && `${pod}/${name}`
    } catch {
      // The pod has ended meanwhile.
      return undefined
    }
  }

  counts(path: string): CgroupCounters {
    const [cpu, memory] = [this.#read(path, 'cpu.stat'), this.#read(path, 'memory.stat')]
    const usageBytes = numberOf(this.#read(path, this.#isUnified ? 'memory.current' : 'memory.usage_in_bytes'))
    const inactiveBytes = numberIn(memory, this.#isUnified ? 'inactive_file' : 'total_inactive_file') ?? 0
    return {
      periods: numberIn(cpu, 'nr_periods'),
      throttledPeriods: numberIn(cpu, 'nr_throttled'),
      usageBytes,
      workingSetBytes: usageBytes && Math.max(0, usageBytes - inactiveBytes),
      oomKills: numberIn(this.#read(path, this.#isUnified ? 'memory.events' : 'memory.oom_control'), 'oom_kill'),
      ...(this.#isUnified ? this.#ofVersion2(path, cpu, memory) : this.#ofVersion1(path, cpu, memory)),
    }
  }

  /** The interfaces of the network namespace of this cgroup's processes. */
  interfaces(path: string): InterfaceCounters[] {
    const pid = numberOf(readText(`${this.#folder('cpuacct', path)}/cgroup.procs`))
    return pid ? interfacesOf(pid) : []
  }

  #ofVersion1(path: string, cpu: string, memory: string): CgroupCounters {
    const calls = this.#read(path, 'blkio.throttle.io_serviced_recursive')
    const devices = rowsOf(calls).flatMap(([device, kind]) => (kind === 'Read' ? [device!] : []))
    const bytes = devices.length > 0 ? this.#read(path, 'blkio.throttle.io_service_bytes_recursive') : ''
    return {
      cpuSeconds: numberOf(this.#read(path, 'cpuacct.usage'), 1e9),
      throttledSeconds: numberIn(cpu, 'throttled_time', 1e9),
      rssBytes: numberIn(memory, 'total_rss'),
      cacheBytes: numberIn(memory, 'total_cache'),
      swapBytes: numberIn(memory, 'total_swap'),
      disks: devices.map((device) => {
        const of = (text: string, kind: string) => numberIn(text, `${device} ${kind}`) ?? 0
        const [reads, writes] = [of(calls, 'Read'), of(calls, 'Write')]
        return { device, reads, writes, readBytes: of(bytes, 'Read'), writtenBytes: of(bytes, 'Write') }
      }),
    }
  }

  #ofVersion2(path: string, cpu: string, memory: string): CgroupCounters {
    const rows = rowsOf(this.#read(path, 'io.stat')).filter((row) => row.length > 1)
    return {
      cpuSeconds: numberIn(cpu, 'usage_usec', 1e6),
      throttledSeconds: numberIn(cpu, 'throttled_usec', 1e6),
      rssBytes: numberIn(memory, 'anon'),
      cacheBytes: numberIn(memory, 'file'),
      swapBytes: numberOf(this.#read(path, 'memory.swap.current')),
      disks: rows.map(([device = '', ...pairs]) => {
        const of = (key: string) => Number(pairs.find((pair) => pair.startsWith(`${key}=`))?.split('=')[1] ?? 0)
        return { device, reads: of('rios'), writes: of('wios'), readBytes: of('rbytes'), writtenBytes: of('wbytes') }
      }),
    }
  }

  /** A file's name begins with its controller's. */
  #read(path: string, file: string): string {
    return readText(`${this.#folder(file.slice(0, file.indexOf('.')), path)}/${file}`)
  }

  #folder(controller: string, path: string): string {
    return this.#isUnified ? this.#hierarchy + path : `${this.#hierarchy}/${controller}${path}`
  }
}

/**
 * Omits loopback, the host ends of pods' veth pairs, and interfaces without traffic, such as the default tunnels of
 * every namespace.
 */
export function interfacesOf(pid: number): InterfaceCounters[] {
  const rows = rowsOf(readText(`/proc/${pid}/net/dev`).replaceAll(':', ' ')).slice(2)
  return rows.flatMap(([name = '', ...columns]) => {
    const counts = columns.map(Number)
    if (name === 'lo' || name.startsWith('veth') || (name !== 'eth0' && !counts.some(Boolean))) return []
    return [{ name, receive: counts.slice(0, 4), transmit: counts.slice(8, 12) }]
  })
}

/** Maps device numbers such as `8:0` to names such as `/dev/sda`. */
export function diskNames(): Map<string, string> {
  const rows = rowsOf(readText('/proc/diskstats'))
  return new Map(rows.map(([major, minor, name]) => [`${major}:${minor}`, `/dev/${name}`]))
}
