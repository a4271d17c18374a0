import { existsSync, readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { BytesByResource } from '../../host/huge-pages.ts'
import { listKernelDirectory } from '../../host/kernel-files.ts'

/** The variables, mounts and device files that a container gets with its devices. */
export interface DeviceRunOptions {
  variables?: Record<string, string>
  annotations?: Record<string, string>
  mounts?: { containerPath: string; hostPath: string; readonly: boolean }[]
  files?: { containerPath: string; hostPath: string; permissions: string }[]
  /** Container Device Interface (CDI) names, which the runtime resolves. */
  cdiNames?: string[]
}

/** One container's exclusive allocation of one resource. */
export interface ContainerAllocation {
  container: string
  resource: string
  /** IDs of devices, CPUs (`cpu`) or NUMA nodes (`memory`). */
  ids: string[]
  /** For `memory`: the amounts taken from those NUMA nodes. */
  bytes?: BytesByResource
  /** As returned by a device plugin. */
  equipment?: DeviceRunOptions
  /** For server devices: identifies how they were plugged in when the container was created. */
  stamp?: string
}

export interface ClaimedDevice {
  driver: string
  pool: string
  device: string
  shareId?: string
  /** Empty means all requests of the claim. */
  requests: string[]
  cdiNames: string[]
}

/** A ResourceClaim of a pod. Stored before its drivers are called, so that it is unprepared even after a crash. */
export interface ClaimInfo {
  namespace: string
  name: string
  uid: string
  drivers: string[]
  /** Keys of the devices that no other claim may have meanwhile. */
  exclusive: string[]
  /** Set once all drivers have responded; valid until the next reboot. */
  prepared?: { bootId: string; devices: ClaimedDevice[] }
}

export interface PodAllocations {
  holdings: ContainerAllocation[]
  claims: ClaimInfo[]
}

/** Each pod's hardware allocations, stored as `hardware.json` in the pod's directory and removed with it. */
export class AllocationCheckpoint {
  readonly #directory: string
  readonly #pods = new Map<string, PodAllocations>()

  /** @param directory has a folder for each pod, named by its uid */
  constructor(directory: string, log: Logger) {
    this.#directory = directory
    for (const uid of listKernelDirectory(directory).filter((name) => existsSync(this.#fileOf(name)))) {
      try {
        const { holdings, claims } = JSON.parse(readFileSync(this.#fileOf(uid), 'utf8')) as PodAllocations
        this.#pods.set(uid, { holdings: [...holdings], claims: [...claims] })
      } catch (error) {
        log.warn("a pod's hardware allocation cannot be read: delete the pod", { uid, error: String(error) })
      }
    }
  }

  #fileOf(uid: string): string {
    return join(this.#directory, uid, 'hardware.json')
  }

  get all(): ReadonlyMap<string, PodAllocations> {
    return this.#pods
  }

  of(uid: string): PodAllocations {
    return this.#pods.get(uid) ?? { holdings: [], claims: [] }
  }

  ofContainer(uid: string, name: string): ContainerAllocation[] {
    return this.of(uid).holdings.filter(({ container }) => container === name)
  }

  /** The combined allocations of all pods, except `but`. */
  together(but?: string): PodAllocations {
    const others = [...this.#pods].flatMap(([uid, held]) => (uid === but ? [] : [held]))
    return { holdings: others.flatMap(({ holdings }) => holdings), claims: others.flatMap(({ claims }) => claims) }
  }

  /** Takes effect at once; resolves when it is on disk. Only the pod's worker calls this. */
  async change(uid: string, change: Partial<PodAllocations>): Promise<void> {
    const held = { ...this.of(uid), ...change }
    const file = this.#fileOf(uid)
    this.#pods.set(uid, held)
    await mkdir(dirname(file), { recursive: true, mode: 0o750 })
    await writeAtomically(file, JSON.stringify(held), { sync: 'content' })
  }

  /** Writes nothing, since a full disk must not keep a pod from ending; the file goes with its folder. */
  dropClaim(uid: string, claim: ClaimInfo): void {
    const held = this.of(uid)
    held.claims = held.claims.filter((other) => other !== claim)
  }

  forget(uid: string): void {
    this.#pods.delete(uid)
  }
}
