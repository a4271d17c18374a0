import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { rancherProvisioner } from '../../../../api/object/local-path.ts'
import { persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../api/schema/generated/types/core-v1.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { wholeUnits } from '../../model/resources.ts'
import { assertUsable, claimNodePath, recordedNodePaths } from './first-use.ts'
import { type ClaimedFolder, folderWarnings, type VolumeFolder } from './folder-report.ts'
import { isMarked, resolveLinks } from './node-path.ts'
import { NodeTrash } from './node-trash.ts'
import { type ChooseDirectory, LocalPathProvisioner } from './provisioner.ts'
import { hasRancherProvisioner } from './rancher.ts'
import { type TrashContext, VolumeTrash } from './trash.ts'
import { isProvisionedOn, ownerOf } from './volume-origin.ts'
import { volumeFoldersUnreadable } from './warnings.ts'

const maxNodePaths = 32
/** How often an absent disk is looked for. */
const recheckMs = 30_000

/** A node's local-path volumes: one provisioner and trash for the default directory, and one for each `nodePath`. */
export class LocalVolumes {
  readonly trash = new NodeTrash([])
  readonly #storage: string
  /** By the directory's real path. */
  readonly #provisioners = new Map<string, LocalPathProvisioner>()
  readonly #volumes: Informer<PersistentVolume>
  readonly #lock = new Semaphore(1)
  readonly #discovery = new Reconciler({
    reconcile: () => this.#lock.run(() => this.#discover()),
    failed: ({ message }) => this.context.log.warn('a volume directory could not be opened', { error: message }),
    retry: recheckMs,
  })
  #isStopped = false

  constructor(
    private readonly client: Client,
    private readonly workerDirectory: string,
    private readonly context: TrashContext,
  ) {
    this.#storage = join(workerDirectory, 'storage')
    this.#volumes = createInformer(client, persistentvolumes, { log: context.log })
    this.#create(this.#storage)
  }

  start(): void {
    for (const provisioner of this.#provisioners.values()) provisioner.start()
    this.#volumes.addHandler({ added: () => this.#discovery.wake() })
    this.#discovery.wake()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#volumes.stop()
    await this.#discovery.stop()
    for (const provisioner of this.#provisioners.values()) await provisioner.stop()
  }

  folders(): VolumeFolder[] {
    const missing = this.#unmanaged()
      .filter(({ spec, status }) => status?.phase === 'Bound' && !existsSync(spec!.local!.path))
      .map((volume): VolumeFolder => {
        const name = volume.metadata!.name!
        return { name, path: volume.spec!.local!.path, state: 'missing', volume: name, owner: ownerOf(volume) }
      })
    return [...[...this.#provisioners.values()].flatMap((one) => one.folders()), ...missing]
  }

  claimedFolders(): ClaimedFolder[] {
    return this.#volumes
      .list()
      .filter((volume) => volume.status?.phase === 'Bound' && isProvisionedOn(volume, this.context.nodeName))
      .map(({ spec }) => ({
        path: spec!.local!.path,
        namespace: spec!.claimRef?.namespace ?? '',
        claim: spec!.claimRef?.name ?? '',
        sizeBytes: wholeUnits(spec!.capacity?.storage ?? '0') ?? 0,
      }))
  }

  /** Never throws: status must work on a failing disk. */
  get warnings(): Warning[] {
    try {
      return folderWarnings(this.folders())
    } catch (error) {
      return [volumeFoldersUnreadable((error as Error).message)]
    }
  }

  readonly #choose: ChooseDirectory = async (claim, { provisioner, parameters }) => {
    if (provisioner === rancherProvisioner && (await hasRancherProvisioner(this.client))) return undefined
    const { events, nodeName: host } = this.context
    const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: claim.metadata! }
    const warn = (reason: string, message: string) =>
      events?.record({ object, type: 'Warning', reason, message, component: 'local-path', host })
    if (claim.spec?.dataSource || claim.spec?.dataSourceRef) {
      warn(
        'ProvisioningFailed',
        'A local-path volume cannot be filled from a data source: create the PVC with the class copied or mirrored, or without the source',
      )
      return undefined
    }
    const { nodePath, pathPattern } = parameters ?? {}
    if (pathPattern)
      warn('ParameterIgnored', "Skein ignores the StorageClass's pathPattern: this PVC gets a new, empty directory")
    if (!nodePath) return this.#storage
    return this.#lock
      .run(() => this.#prepare(nodePath))
      .catch((error: Error) => {
        warn('ProvisioningFailed', `The nodePath ${nodePath} cannot be used on ${host}: ${error.message}`)
        throw error
      })
  }

  async #prepare(nodePath: string): Promise<string> {
    if (isAbsolute(nodePath) && resolveLinks(nodePath) === resolveLinks(this.#storage)) return this.#storage
    const remedy = 'create that directory, or limit the StorageClass to other nodes with allowedTopologies'
    const directory = assertUsable(nodePath, this.workerDirectory, this.#knownDirectories(), remedy)
    await this.#open(directory)
    return directory
  }

  async #discover(): Promise<number | undefined> {
    const known = this.#knownDirectories()
    for (const directory of known.filter(isMarked)) await this.#open(directory)
    return known.every((directory) => this.#provisioners.has(directory)) ? undefined : recheckMs
  }

  async #open(directory: string): Promise<void> {
    if (this.#provisioners.has(directory)) return
    if (this.#provisioners.size > maxNodePaths)
      throw new Error(`a node can use at most ${maxNodePaths} such directories`)
    await claimNodePath(directory, this.workerDirectory)
    if (!this.#isStopped) this.#create(directory).start()
  }

  #create(directory: string): LocalPathProvisioner {
    const { nodeName, log } = this.context
    const isMounted = () => directory === this.#storage || isMarked(directory)
    const trash = new VolumeTrash(directory, { ...this.context, isMounted })
    const provisioner = new LocalPathProvisioner(this.client, nodeName, directory, log, trash, this.#choose)
    this.#provisioners.set(resolveLinks(directory), provisioner)
    this.trash.all.push(trash)
    return provisioner
  }

  /** The PVs count too, because a reinstalled server has no record. */
  #knownDirectories(): string[] {
    const ofVolumes = this.#unmanaged().map(({ spec }) => dirname(spec!.local!.path))
    return [...recordedNodePaths(this.workerDirectory), ...ofVolumes].map(resolveLinks)
  }

  /** This node's volumes in directories that are not open. */
  #unmanaged(): PersistentVolume[] {
    return this.#volumes
      .list()
      .filter(
        (volume) =>
          isProvisionedOn(volume, this.context.nodeName) &&
          !this.#provisioners.has(resolveLinks(dirname(volume.spec!.local!.path))),
      )
  }
}
