import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { cgroupPageSize, hugePagesOf } from '../host/huge-pages.ts'
import { listDirectory } from '../host/list-directory.ts'
import { timedCgroup } from '../metrics/kubelet-metrics.ts'
import {
  type CpuAndMemory,
  cpuWeight,
  maxResources,
  minShares,
  periodMicros,
  podCpuAndMemory,
} from '../model/resources.ts'
import { type CgroupUsage, readContainerUsage } from './cgroup-usage.ts'
import type { HostCapabilities } from './host-capabilities.ts'
import { killIfUnstarted, runtimeCommandLine } from './runtime-processes.ts'
import { setSlice, stopSlice } from './systemd-slice.ts'

const hierarchy = '/sys/fs/cgroup'

/** Manages the cgroups above containers: `kubepods`, one per QoS class, and one per pod. */
export class PodCgroups {
  readonly #facts: HostCapabilities
  /** '' on a node of its own, e.g. `/test` for a second one on the same machine. */
  readonly #root: string
  /** Of the runtime that makes this node's containers. */
  readonly #socketPath: string
  readonly #log: Logger
  /** What the cgroups of classes were last given. */
  #weighed = ''
  readonly #hasOwnCpus: ((pod: Pod) => boolean) | undefined

  /** @param hasOwnCpus such pods have no quota */
  constructor(
    facts: HostCapabilities,
    root: string,
    socketPath: string,
    log: Logger,
    hasOwnCpus?: (pod: Pod) => boolean,
  ) {
    this.#hasOwnCpus = hasOwnCpus
    this.#facts = facts
    this.#root = root
    this.#socketPath = socketPath
    this.#log = log
  }

  /** As the runtime wants it, in the driver's way of naming. */
  parentOf(pod: Pod): string {
    const names = cgroupNames(pod)
    if (this.#facts.cgroupDriver === 'systemd') return `/${systemdPath(this.#slices(names))}`
    return [this.#root, ...names].join('/')
  }

  #slices(names: string[]): string[] {
    const own = this.#root.split('/').filter((part) => part !== '')
    return [...own, ...names]
  }

  #path(names: string[]): string {
    if (this.#facts.cgroupDriver === 'systemd') return systemdPath(this.#slices(names))
    return [...this.#root.split('/'), ...names].filter((part) => part !== '').join('/')
  }

  /** Directories of a cgroup: one a controller with version 1. */
  #directories(path: string): string[] {
    if (this.#facts.cgroupVersion === 2) return [join(hierarchy, path)]
    return controllers().map((controller) => join(hierarchy, controller, path))
  }

  /** Makes the pod's cgroup with its limits; while it is resized, with the larger of these and of those before. */
  apply(pod: Pod, before = pod): Promise<void> {
    const unbound = this.#hasOwnCpus?.(pod) && { cpuQuotaMicros: undefined }
    const limits = { ...maxResources(podCpuAndMemory(pod), podCpuAndMemory(before)), ...unbound }
    return timedCgroup('update', () => this.#give(cgroupNames(pod), limits))
  }

  /** Once the runtime has made the sandbox, which turns the controller on. systemd leaves that one alone. */
  limitHugePages(pod: Pod): void {
    const [controller, file] = this.#facts.cgroupVersion === 2 ? ['', 'max'] : ['hugetlb', 'limit_in_bytes']
    const folder = join(hierarchy, controller, this.#path(cgroupNames(pod)))
    for (const [name, bytes] of Object.entries(hugePagesOf(pod))) {
      this.#write(join(folder, `hugetlb.${cgroupPageSize(name)}.${file}`), String(bytes))
    }
  }

  /** The file that freezes and thaws all of the pod's processes. */
  freezerOf(pod: Pod): string {
    const [controller, file] = this.#facts.cgroupVersion === 2 ? ['', 'cgroup.freeze'] : ['freezer', 'freezer.state']
    return join(hierarchy, controller, this.#path(cgroupNames(pod)), file)
  }

  /** With all threads; undefined where the kernel does not count them. */
  processCountOf(pod: Pod): number | undefined {
    const path = this.#path(cgroupNames(pod))
    const file = join(hierarchy, this.#facts.cgroupVersion === 2 ? '' : 'pids', path, 'pids.current')
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined
  }

  /** Bytes; undefined where the kernel does not count them. */
  memoryUsageOf(pod: Pod): number | undefined {
    const path = this.#path(cgroupNames(pod))
    const files = [join(hierarchy, path, 'memory.current'), join(hierarchy, 'memory', path, 'memory.usage_in_bytes')]
    const file = files[this.#facts.cgroupVersion === 2 ? 0 : 1]!
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined
  }

  /** Undefined where the container is gone, or the kernel does not count what it uses. */
  useOf(pod: Pod, containerId: string): CgroupUsage | undefined {
    const path = this.#path(cgroupNames(pod))
    const { cgroupVersion } = this.#facts
    const of = (controller: string) => join(hierarchy, cgroupVersion === 2 ? '' : controller, path)
    return readContainerUsage({ cpu: of('cpuacct'), memory: of('memory') }, containerId, cgroupVersion)
  }

  /**
   * Shares the processors among the classes of service: what pods asked for counts, and those that asked for nothing
   * get what the others leave. All together have what the node offers. Upstream: setCPUCgroupConfig.
   */
  async weigh(pods: readonly Pod[], allocatable: CpuAndMemory): Promise<void> {
    const burstable = pods.filter(({ status }) => status?.qosClass === 'Burstable')
    const asked = burstable.reduce((total, pod) => total + podCpuAndMemory(pod).cpuShares, 0)
    const of = (cpuShares: number): CpuAndMemory => ({ cpuShares, cpuPeriodMicros: periodMicros })
    const wanted: [string[], CpuAndMemory][] = [
      [['kubepods'], allocatable],
      [['kubepods', 'burstable'], of(Math.max(minShares, asked))],
      [['kubepods', 'besteffort'], of(minShares)],
    ]
    const text = JSON.stringify(wanted)
    if (text === this.#weighed) return
    for (const [names, limits] of wanted) await this.#give(names, limits)
    this.#weighed = text
  }

  async #give(names: string[], limits: CpuAndMemory): Promise<void> {
    const path = this.#path(names)
    if (this.#facts.cgroupDriver === 'cgroupfs') {
      for (let depth = 1; depth <= names.length; depth++) this.#make(this.#path(names.slice(0, depth)))
      this.#setLimits(path, limits)
      return
    }
    try {
      await setSlice(basename(path), limits, this.#facts.cgroupVersion)
    } catch (error) {
      this.#log.warn('systemd rejected the limits of a cgroup', { error: String(error) })
    }
  }

  #make(path: string): void {
    for (const directory of this.#directories(path)) mkdirSync(directory, { recursive: true })
    if (this.#facts.cgroupVersion === 1) {
      // A cpuset without CPUs lets no process in; a new one begins empty.
      for (const file of ['cpuset.cpus', 'cpuset.mems']) inherit(join(hierarchy, 'cpuset'), path, file)
      return
    }
    const parts = path.split('/')
    for (let depth = 0; depth <= parts.length; depth++) {
      // One at a time: the kernel refuses the whole line if it lacks one of them.
      for (const controller of ['cpu', 'memory', 'pids', 'io'])
        this.#write(join(hierarchy, ...parts.slice(0, depth), 'cgroup.subtree_control'), `+${controller}`)
    }
  }

  #setLimits(path: string, limits: CpuAndMemory): void {
    const { cpuShares, cpuQuotaMicros, cpuPeriodMicros, memoryLimitBytes } = limits
    if (this.#facts.cgroupVersion === 2) {
      const own = join(hierarchy, path)
      this.#write(join(own, 'cpu.weight'), String(cpuWeight(cpuShares)))
      this.#write(join(own, 'cpu.max'), `${cpuQuotaMicros ?? 'max'} ${cpuPeriodMicros}`)
      this.#write(join(own, 'memory.max'), String(memoryLimitBytes ?? 'max'))
      return
    }
    this.#write(join(hierarchy, 'cpu', path, 'cpu.shares'), String(cpuShares))
    this.#write(join(hierarchy, 'cpu', path, 'cpu.cfs_period_us'), String(cpuPeriodMicros))
    this.#write(join(hierarchy, 'cpu', path, 'cpu.cfs_quota_us'), String(cpuQuotaMicros ?? -1))
    this.#write(join(hierarchy, 'memory', path, 'memory.limit_in_bytes'), String(memoryLimitBytes ?? -1))
  }

  #write(file: string, value: string): void {
    try {
      writeFileSync(file, value)
    } catch (error) {
      // A kernel may lack a controller: containers run without that limit rather than not at all.
      this.#log.debug('cgroup setting not accepted', { file, error: String(error) })
    }
  }

  /** Removes what the runtime leaves behind; a cgroup that still has processes stays, but with systemd. */
  async remove(uid: string): Promise<void> {
    for (const pid of this.#processesOf(uid)) killIfUnstarted(pid)
    await timedCgroup('destroy', async () => {
      for (const names of possibleNames(uid)) await this.#remove(this.#path(names))
    })
  }

  async #remove(path: string): Promise<void> {
    const isThere = () => this.#directories(path).some((directory) => existsSync(directory))
    if (this.#facts.cgroupDriver === 'systemd' && isThere()) await stopSlice(basename(path))
    for (const directory of this.#directories(path)) if (existsSync(directory)) this.#removeTree(directory)
  }

  /** Ends what still runs in a pod's cgroup; resolves when nothing does. */
  async kill(uid: string): Promise<void> {
    for (let tries = 0; tries < 100; tries++) {
      const pids = this.#processesOf(uid)
      if (pids.size === 0) return
      for (const pid of pids) {
        try {
          process.kill(pid, 'SIGKILL')
        } catch {
          // Gone meanwhile.
        }
      }
      await Bun.sleep(20)
    }
  }

  hasProcesses(uid: string): boolean {
    return this.#processesOf(uid).size > 0
  }

  #processesOf(uid: string): Set<number> {
    const directories = possibleNames(uid).flatMap((names) => this.#directories(this.#path(names)))
    return new Set(directories.flatMap((directory) => processesBelow(directory)))
  }

  /**
   * Whether the pod is of another Kubernetes on this machine, whose kubelet has the same cgroups: its containers are held
   * by shims of another containerd.
   */
  isOthers(uid: string): boolean {
    return [...this.#processesOf(uid)].some((pid) => {
      const shim = runtimeCommandLine(parentOf(pid), 'containerd-shim-runc-v2')
      return shim.length > 0 && resolved(shim[shim.indexOf('-address') + 1]!) !== resolved(this.#socketPath)
    })
  }

  /** Removes what is above the pods, when no pod is left. */
  async removeRoot(): Promise<void> {
    // systemd would end what runs there.
    if (this.podUids().some((uid) => this.isOthers(uid))) return
    const own = this.#root.split('/').filter((part) => part !== '')
    const names = own.length > 0 ? own : ['kubepods']
    await this.#remove(this.#facts.cgroupDriver === 'systemd' ? systemdPath(names) : names.join('/'))
  }

  #removeTree(directory: string): void {
    try {
      for (const name of readdirSync(directory)) {
        const child = join(directory, name)
        if (statSync(child, { throwIfNoEntry: false })?.isDirectory()) this.#removeTree(child)
      }
      rmdirSync(directory)
    } catch (error) {
      this.#log.debug('cgroup not removed', { directory, error: String(error) })
    }
  }

  /** Uids of pods that have a cgroup, static ones too; see `isOthers`. */
  podUids(): string[] {
    const uids = new Set<string>()
    for (const names of possibleNames('')) {
      for (const directory of this.#directories(this.#path(names.slice(0, -1)))) {
        for (const name of listDirectory(directory)) {
          const uid = /(?:^|-)pod([0-9a-f][-_0-9a-f]{31,35})(?:\.slice)?$/.exec(name)?.[1]
          if (uid) uids.add(uid.replaceAll('_', '-'))
        }
      }
    }
    return [...uids]
  }
}

function processesBelow(directory: string): number[] {
  try {
    const children = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory())
    const own = readFileSync(join(directory, 'cgroup.procs'), 'utf8')
      .split('\n')
      .filter((line) => line !== '')
    return [...own.map(Number), ...children.flatMap(({ name }) => processesBelow(join(directory, name)))]
  } catch {
    return []
  }
}

/** `/var/run` is a link to `/run`. */
const resolved = (path: string): string => (existsSync(path) ? realpathSync(path) : path)

/** 0 when the process is gone. */
function parentOf(pid: number): number {
  try {
    return Number(/^PPid:\t(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0)
  } catch {
    return 0
  }
}

function controllers(): string[] {
  return [
    'cpu',
    'cpuacct',
    'memory',
    'cpuset',
    'pids',
    'blkio',
    'devices',
    'freezer',
    'hugetlb',
    'net_cls',
    'perf_event',
    'systemd',
    // The second version's hierarchy beside the first's: runc makes its groups there too.
    'unified',
    // systemd leaves an empty folder for one that it could not mount.
  ].filter((name) => existsSync(join(hierarchy, name, 'cgroup.procs')))
}

function cgroupNames(pod: Pod): string[] {
  const level = { Burstable: ['burstable'], BestEffort: ['besteffort'] }[pod.status?.qosClass ?? 'BestEffort'] ?? []
  return ['kubepods', ...level, `pod${pod.metadata!.uid}`]
}

function possibleNames(uid: string): string[][] {
  return [[], ['burstable'], ['besteffort']].map((level) => ['kubepods', ...level, `pod${uid}`])
}

/** `a`, `b-c` become `a.slice/a-b_c.slice`: a slice's name holds its path, so dashes within a name are written `_`. */
export function systemdPath(names: string[]): string {
  const escaped = names.map((name) => name.replaceAll('-', '_'))
  return escaped.map((_, index) => `${escaped.slice(0, index + 1).join('-')}.slice`).join('/')
}

function inherit(controller: string, path: string, file: string): void {
  const parts = path.split('/')
  for (let depth = 1; depth <= parts.length; depth++) {
    const own = join(controller, ...parts.slice(0, depth), file)
    if (!existsSync(own) || readFileSync(own, 'utf8').trim() !== '') continue
    writeFileSync(own, readFileSync(join(controller, ...parts.slice(0, depth - 1), file)))
  }
}
