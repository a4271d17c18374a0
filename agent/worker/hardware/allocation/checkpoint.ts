import { existsSync, readFileSync } from 'node:fs'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { BytesByResource } from '../../host/huge-pages.ts'
import { listKernelDirectory } from '../../host/kernel-files.ts'

/** What a container gets with its devices. */
export interface DeviceRunOptions {
  variables?: Record<string, string>
  annotations?: Record<string, string>
  mounts?: { containerPath: string; hostPath: string; readonly: boolean }[]
  files?: { containerPath: string; hostPath: string; permissions: string }[]
  /** Of the Container Device Interface, which the runtime looks up. */
  cdiNames?: string[]
}

/** What one container has for itself, of one resource. */
export interface ContainerAllocation {
  container: string
  resource: string
  /** Of devices, of processors (`cpu`), or of NUMA nodes (`memory`). */
  ids: string[]
  /** Of `memory`: what it takes of those nodes. */
  bytes?: BytesByResource
  /** As a device plugin said. */
  equipment?: DeviceRunOptions
  /** Of a server's own devices: how they were plugged in when the container was made. */
  stamp?: string
}

export interface ClaimedDevice {
  driver: string
  pool: string
  device: string
  shareId?: string
  /** None: all of its claim. */
  requests: string[]
  cdiNames: string[]
}

/** Written before its drivers are asked, so that they are told of its end whatever happens in between. */
export interface ClaimInfo {
  namespace: string
  name: string
  uid: string
  drivers: string[]
  /** Keys of the devices that no other claim may have meanwhile. */
  exclusive: string[]
  /** Once all drivers have answered; good until the server starts again. */
  prepared?: { bootId: string; devices: ClaimedDevice[] }
}

export interface PodAllocations {
  holdings: ContainerAllocation[]
  claims: ClaimInfo[]
}

/** What each pod has of the hardware: `hardware.json` in the folders of those that have something, and gone with them. */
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
        log.warn('what a pod has of the hardware cannot be read: delete the pod', { uid, error: String(error) })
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

  /** Of all pods, or of all but one. */
  together(but?: string): PodAllocations {
    const others = [...this.#pods].flatMap(([uid, held]) => (uid === but ? [] : [held]))
    return { holdings: others.flatMap(({ holdings }) => holdings), claims: others.flatMap(({ claims }) => claims) }
  }

  /** Counts at once; resolves when it is on the disk. Only the pod's actor calls it. */
  async change(uid: string, change: Partial<PodAllocations>): Promise<void> {
    const held = { ...this.of(uid), ...change }
    const file = this.#fileOf(uid)
    this.#pods.set(uid, held)
    await mkdir(dirname(file), { recursive: true, mode: 0o750 })
    await writeFile(`${file}.new`, JSON.stringify(held), { mode: 0o600, flush: true })
    await rename(`${file}.new`, file)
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
