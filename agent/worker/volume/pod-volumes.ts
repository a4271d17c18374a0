import { existsSync, mkdirSync, statSync } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { volumeDriver } from '../../../api/object/volume-kind.ts'
import type {
  NFSVolumeSource,
  PersistentVolume,
  Pod,
  ProjectedVolumeSource,
  Volume,
  VolumeProjection,
} from '../../../api/schema/generated/types/core-v1.ts'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { mountsBelow, unmountBelow } from '../host/mount.ts'
import type { ImageMounts } from '../image/image-mounts.ts'
import type { FieldContext } from '../model/downward-api.ts'
import { servedVolumeOf } from '../model/static-pod.ts'
import { boundVolume } from './bound-volume.ts'
import type { DriverOptions } from './driver/driver-options.ts'
import { SetupError } from './driver/setup-error.ts'
import type { VolumePath } from './driver/volume-path.ts'
import { VolumeDrivers } from './drivers.ts'
import { createEmptyDir } from './empty-dir.ts'
import { type VolumeFile, writeAtomically } from './filesystem/atomic-writer.ts'
import { openTmpfsDirectory } from './filesystem/tmpfs.ts'
import { hostPathVolume, prepareHostPath } from './host-path.ts'
import { LocalDevices, localDeviceFolder } from './local-device/local-device.ts'
import { missingFolderAdvice } from './local-path/warnings.ts'
import { assertBindMountNotLost } from './lost-bind-mount.ts'
import { mountNfs, nfsFolder } from './nfs.ts'
import { dataFiles, downwardFiles, VolumeContentError } from './projected/content.ts'
import { checkContentSize, VolumeSources } from './projected/content-size.ts'
import { onlyUser } from './projected/file-owner.ts'
import { WrittenContent } from './projected/written-content.ts'
import { remoteFiles } from './remote-files.ts'
import { applyFsGroupOnce } from './volume-group.ts'
import { forgetMounts, timedMount } from './volume-metrics.ts'

export interface PodVolumesOptions extends DriverOptions {
  /** Undefined if the runtime's images cannot be mounted. */
  images?: ImageMounts
  /** The pods that have a running container and are not terminating. */
  runningPods?(): Pod[]
  nodeKey?: string
}

/** The folder in a pod's folder that has a mount for each image volume. */
const imagesFolder = 'image-volumes'
const imageKey = (uid: string, name: string) => `skein-volume/${uid}/${name}`

/** The host path of each volume, by volume name. */
export type VolumePaths = Map<string, VolumePath>

/** Sets up, updates and tears down the volumes of this node's pods. */
export class PodVolumes {
  readonly drivers: VolumeDrivers
  readonly devices: LocalDevices
  readonly #options: PodVolumesOptions
  /** Its path has no symbolic links, so that it matches the kernel's list of mounts. */
  readonly #own: OwnDirectory
  readonly #written = new WrittenContent()

  constructor(options: PodVolumesOptions) {
    this.#options = options
    this.drivers = new VolumeDrivers(options)
    this.devices = new LocalDevices(join(dirname(options.directory), 'local-devices'), options)
    mkdirSync(options.directory, { recursive: true, mode: 0o750 })
    this.#own = new OwnDirectory(options.directory)
  }

  /** Contains one folder for each pod UID. */
  get directory(): string {
    return this.#own.path
  }

  directoryOf(uid: string): string {
    return join(this.#own.path, uid)
  }

  /** The folder of a volume that belongs to one pod, such as an emptyDir. */
  directoryOfVolume(uid: string, name: string): string {
    return join(this.directoryOf(uid), 'volumes', name)
  }

  /**
   * Creates the missing volumes, and updates those whose content comes from the API. Throws VolumeContentError if a
   * volume names a missing object, or has a type that this node does not support.
   * @param images the images on this node by volume name; mounted images may be left out
   * @param isRefresh the volumes are set up, so content that was written recently is not compared with the disk again
   */
  async prepare(
    pod: Pod,
    fields: FieldContext,
    images: ReadonlyMap<string, string> = new Map(),
    isRefresh = false,
  ): Promise<VolumePaths> {
    const uid = pod.metadata!.uid!
    if (!isRefresh) this.#written.forget(uid)
    const sources = new VolumeSources(this.#options.client, pod.metadata!.namespace!)
    await checkContentSize(pod, sources, fields).catch((error: Error) => {
      throw new VolumeContentError(`MountVolume.SetUp failed: ${error.message}`)
    })
    if (!isRefresh) await mkdir(this.directoryOf(uid), { recursive: true, mode: 0o750 })
    if (!isRefresh) this.drivers.layout.addPod(uid)
    const prepared = (pod.spec!.volumes ?? []).map(async (volume): Promise<[string, VolumePath]> => {
      try {
        if (volume.image)
          return [
            volume.name,
            await timedMount(pod, volume, () => this.#mountImage(pod, volume.name, images.get(volume.name))),
          ]
        return [volume.name, await timedMount(pod, volume, () => this.#prepareVolume(pod, volume, fields, sources))]
      } catch (error) {
        if (error instanceof SetupError) throw error
        const reason = error instanceof Error ? error.message : String(error)
        throw new VolumeContentError(`MountVolume.SetUp failed for volume "${volume.name}" : ${reason}`)
      }
    })
    // Every volume must finish before the next attempt begins, or the pod's folder is removed.
    const results = await Promise.allSettled(prepared)
    const failed = results.find((result) => result.status === 'rejected')
    if (failed !== undefined) throw failed.reason
    return new Map(await Promise.all(prepared))
  }

  /** Whether this image volume is already mounted. */
  hasImage(uid: string, name: string): boolean {
    const path = join(this.directoryOf(uid), imagesFolder, name)
    return existsSync(path) && isMountPoint(path)
  }

  async #mountImage(pod: Pod, name: string, imageRef: string | undefined): Promise<VolumePath> {
    const uid = pod.metadata!.uid!
    const path = join(this.directoryOf(uid), imagesFolder, name)
    if (!this.hasImage(uid, name)) {
      const { images } = this.#options
      if (!images) throw new Error('images of this container runtime cannot be mounted by Skein')
      if (imageRef === undefined) throw new Error('its image is not on this node')
      await images.mount(imageRef, imageKey(uid, name), path)
    }
    return { path, readOnly: true }
  }

  async #prepareVolume(pod: Pod, volume: Volume, fields: FieldContext, sources: VolumeSources): Promise<VolumePath> {
    const directory = this.directoryOfVolume(pod.metadata!.uid!, volume.name)
    const served = servedVolumeOf(pod)
    if (served) {
      // The file server of a shared volume has no PVC.
      const spec = { csi: { driver: volumeDriver, volumeHandle: served } }
      return this.drivers.replicated.mount(pod.metadata!.uid!, { metadata: { name: served }, spec }, false)
    }
    if (volume.hostPath) {
      await assertBindMountNotLost(this.#options, pod, volume.hostPath.path)
      return hostPathVolume(volume.hostPath, this.#options.kubelet)
    }
    if (volume.persistentVolumeClaim ?? volume.ephemeral) return this.#claimPath(pod, volume)
    if (volume.csi?.driver === volumeDriver) throw new Error('this driver has no inline volumes: use a PVC')
    if (volume.csi) return (await this.drivers.csi()).volumes.mountInline(pod, volume.name, volume.csi)
    if (volume.nfs) return this.#mountNfs(pod, volume.name, volume.nfs)
    if (volume.emptyDir) {
      await createEmptyDir(directory, pod, volume.emptyDir, fields.allocatable.memory)
      this.drivers.layout.addEmptyDir(pod.metadata!.uid!, volume.name, directory)
      return { path: directory, readOnly: false }
    }
    const files = await this.#files(pod, volume, fields, sources)
    if (!files) {
      const kind = Object.keys(volume).find((key) => key !== 'name')
      throw new Error(`volumes of type ${kind} have no built-in support: use their CSI driver`)
    }
    const gid = pod.spec!.securityContext?.fsGroup
    const readable = gid === undefined ? files : files.map((file) => ({ ...file, mode: file.mode | 0o440 }))
    await this.#written.update(pod.metadata!.uid!, volume.name, readable, async () => {
      // As upstream, only ConfigMap volumes are stored on disk.
      if (!volume.configMap) await openTmpfsDirectory(this.#own, relative(this.#own.path, directory))
      await writeAtomically(directory, readable, gid)
    })
    return { path: directory, readOnly: true }
  }

  async #files(
    pod: Pod,
    volume: Volume,
    fields: FieldContext,
    sources: VolumeSources,
  ): Promise<VolumeFile[] | undefined> {
    const { configMap, secret, downwardAPI, projected } = volume
    if (configMap) return this.#dataFiles(pod, sources, 'configmap', { ...configMap, name: configMap.name ?? '' })
    if (secret) return this.#dataFiles(pod, sources, 'secret', { ...secret, name: secret.secretName ?? '' })
    if (downwardAPI) return downwardFiles(pod, downwardAPI.items ?? [], downwardAPI.defaultMode ?? 0o644, fields)
    return projected && this.#projectedFiles(pod, volume.name, projected, fields, sources)
  }

  async #dataFiles(
    pod: Pod,
    sources: VolumeSources,
    kind: 'configmap' | 'secret',
    source: {
      name: string
      items?: { key: string; path: string; mode?: number }[]
      optional?: boolean
      defaultMode?: number
    },
  ): Promise<VolumeFile[]> {
    const namespace = pod.metadata!.namespace!
    const object = await sources.read(kind, source.name)
    return dataFiles(kind, object, { ...source, namespace, defaultMode: source.defaultMode ?? 0o644 })
  }

  async #projectedFiles(
    pod: Pod,
    name: string,
    projected: ProjectedVolumeSource,
    fields: FieldContext,
    sources: VolumeSources,
  ): Promise<VolumeFile[]> {
    const defaultMode = projected.defaultMode ?? 0o644
    const files = new Map<string, VolumeFile>()
    for (const [index, source] of (projected.sources ?? []).entries()) {
      const { configMap, secret, downwardAPI } = source
      let own: VolumeFile[]
      if (configMap)
        own = await this.#dataFiles(pod, sources, 'configmap', {
          ...configMap,
          name: configMap.name ?? '',
          defaultMode,
        })
      else if (secret)
        own = await this.#dataFiles(pod, sources, 'secret', { ...secret, name: secret.name ?? '', defaultMode })
      else if (downwardAPI) own = downwardFiles(pod, downwardAPI.items ?? [], defaultMode, fields)
      else {
        // If the pod's user or group is known, nobody else needs to read the credentials.
        const uid = onlyUser(pod)
        const mode = uid !== undefined || pod.spec!.securityContext?.fsGroup !== undefined ? 0o600 : defaultMode
        if (source.serviceAccountToken) await this.#options.tokens.followCa(pod, sources)
        const texts = await this.#credentials(pod, `${name}.${index}`, source)
        own = texts.flatMap(([path, text]) => (path ? { path, content: Buffer.from(text), mode, uid } : []))
      }
      for (const file of own) files.set(file.path, file)
    }
    return [...files.values()]
  }

  /** Returns no files for an empty source. A source is empty if an earlier release has dropped its field. */
  async #credentials(
    pod: Pod,
    id: string,
    source: VolumeProjection,
  ): Promise<[path: string | undefined, text: string][]> {
    const { serviceAccountToken: token, clusterTrustBundle: bundle, podCertificate } = source
    if (token) return [[token.path, await this.#options.tokens.get(pod, token)]]
    if (bundle) return [[bundle.path, await (await this.drivers.certificates()).anchors(pod, bundle)]]
    if (!podCertificate) return []
    const { key, chain } = await (await this.drivers.certificates()).credential(pod, id, podCertificate)
    const { credentialBundlePath, keyPath, certificateChainPath } = podCertificate
    return [
      [credentialBundlePath, key + chain],
      [keyPath, key],
      [certificateChainPath, chain],
    ]
  }

  async #claimPath(pod: Pod, own: Volume): Promise<VolumePath> {
    const { claim, volume, isWritten } = await boundVolume(this.#options.client, pod, own)
    const name = volume.metadata!.name!
    const { hostPath, local, csi, nfs, mountOptions, volumeMode } = volume.spec!
    const readOnly = Boolean(own.persistentVolumeClaim?.readOnly || (csi ?? nfs)?.readOnly)
    // A pod may name one claim twice, and it is mounted once.
    const isReadOnly = !isWritten || (csi ?? nfs)?.readOnly === true
    if (csi?.driver === volumeDriver) {
      const mounted = await this.#mountReplicated(pod, volume, isReadOnly)
      return { ...mounted, readOnly: readOnly || mounted.readOnly }
    }
    if (csi) {
      const { volumes } = await this.drivers.csi()
      return { ...(await volumes.mount({ pod, name, source: csi, readOnly: isReadOnly, volume, claim })), readOnly }
    }
    if (nfs) return { ...(await this.#mountNfs(pod, name, { ...nfs, readOnly: isReadOnly }, mountOptions)), readOnly }
    if (hostPath) {
      prepareHostPath(hostPath.path, hostPath.type || 'DirectoryOrCreate')
      return { path: hostPath.path, readOnly }
    }
    if (local && volumeMode === 'Block') {
      prepareHostPath(local.path, 'BlockDevice')
      return { path: local.path, readOnly, isBlock: true }
    }
    if (local) {
      const found = statSync(local.path, { throwIfNoEntry: false })
      if (!found) throw new Error(`path "${local.path}" of PV ${name} does not exist. ${missingFolderAdvice}`)
      const isDevice = found.isBlockDevice()
      const path = isDevice ? join(localDeviceFolder(this.#options.kubelet.path, pod.metadata!.uid!), name) : local.path
      if (isDevice) await this.devices.mount({ pod, volume, target: path, isWritten })
      else {
        prepareHostPath(path, 'Directory')
        this.drivers.layout.addLocalVolume(pod.metadata!.uid!, name, path)
      }
      if (!readOnly) await applyFsGroupOnce(pod, { name, path }, this.directory, this.#options)
      return { path, readOnly }
    }
    throw new Error(`persistent volume ${name} is of a type that has no built-in support: use its CSI driver`)
  }

  async #mountNfs(pod: Pod, name: string, source: NFSVolumeSource, options: string[] = []): Promise<VolumePath> {
    const path = join(nfsFolder(this.#options.kubelet.path, pod.metadata!.uid!), name)
    const { readOnly = false } = source
    await mountNfs(source, readOnly ? [...options, 'ro'] : options, path)
    return { path, readOnly, isRemote: true }
  }

  /** Mounts a `copied` or `mirrored` volume: directly, or over NFS if it is shared. */
  async #mountReplicated(pod: Pod, volume: PersistentVolume, isReadOnly: boolean): Promise<VolumePath> {
    const { shares, replicated } = this.drivers
    const [uid, name] = [pod.metadata!.uid!, volume.metadata!.name!]
    // A pod keeps the kind of mount that it has.
    const isShared =
      shares.has(uid, name) || (shares.provider?.isShared(name) && !replicated.podsOf(name).includes(uid))
    const mounted = await (isShared ? shares.mount(pod, volume, isReadOnly) : replicated.mount(uid, volume, isReadOnly))
    if (mounted.readOnly) return mounted
    const [remote, users] = isShared
      ? [remoteFiles, { ...this.#options, runningPods: () => shares.provider?.runningClients(name) ?? [] }]
      : [undefined, this.#options]
    await applyFsGroupOnce(pod, { name, path: mounted.path, remote }, this.directory, users)
    return mounted
  }

  /** Unmounts and removes everything of a pod. Nothing is removed while a mount below remains. */
  async release(uid: string): Promise<void> {
    forgetMounts(uid)
    this.#written.forget(uid)
    this.devices.forget(uid)
    const directory = this.directoryOf(uid)
    unmountBelow([directory])
    const left = mountsBelow([directory])
    if (left.length > 0) throw new Error(`${left[0]} cannot be unmounted`)
    // The drivers come after the subPath mounts, and before the removal of the folder that has their records.
    await this.drivers.release(uid)
    const images = await readdir(join(directory, imagesFolder)).catch(() => [])
    for (const name of images) await this.#options.images?.release(imageKey(uid, name))
    await this.#own.remove(directory)
    this.#options.tokens.forget(uid)
  }

  /** The UIDs of the pods that have a folder here. */
  async podUids(): Promise<string[]> {
    return readdir(this.#own.path).catch(() => [])
  }
}
