import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { PodCertificates } from './certificate/pod-certificates.ts'
import type { Csi } from './csi/csi.ts'
import { csiRecordsFile, type DriverOptions } from './driver/driver-options.ts'
import { unmountAllIn } from './filesystem/mount-point.ts'
import { emptyDirFolder, KubeletLayout } from './kubelet-layout.ts'
import { localDeviceFolder } from './local-device/local-device.ts'
import { nfsFolder } from './nfs.ts'
import { ReplicatedMounts } from './replicated/replicated-mounts.ts'
import { ShareMounts } from './share-mounts.ts'

/** The providers of external volumes. Each is loaded and started on first use, because most nodes need none. */
export class VolumeDrivers {
  readonly replicated: ReplicatedMounts
  readonly shares: ShareMounts
  readonly layout: KubeletLayout
  readonly #options: DriverOptions
  #csi: Promise<Csi> | undefined
  #certificates: Promise<PodCertificates> | undefined
  #isStopped = false

  constructor(options: DriverOptions) {
    this.#options = options
    this.layout = new KubeletLayout(options.kubelet.path)
    this.replicated = new ReplicatedMounts(options)
    this.shares = new ShareMounts(options.kubelet.path)
  }

  csi(): Promise<Csi> {
    if (this.#isStopped) throw new Error('the worker was stopped')
    this.#csi ??= import('./csi/csi.ts').then(({ startCsi }) =>
      startCsi(this.#options, (uid) => this.#options.wake?.(uid)),
    )
    return this.#csi
  }

  certificates(): Promise<PodCertificates> {
    if (this.#isStopped) throw new Error('the worker was stopped')
    this.#certificates ??= import('./certificate/pod-certificates.ts').then(
      ({ PodCertificates }) => new PodCertificates(this.#options, (uid) => this.#options.wake?.(uid)),
    )
    return this.#certificates
  }

  /** Throws while something of the pod's is not given back. */
  async release(uid: string): Promise<void> {
    const { directory, kubelet } = this.#options
    await this.#certificates?.then((certificates) => certificates.forget(uid))
    this.replicated.release(uid)
    await this.shares.release(uid)
    for (const folderOf of [nfsFolder, localDeviceFolder, emptyDirFolder]) {
      await unmountAllIn(folderOf(kubelet.path, uid), join(kubelet.path, 'pods'))
    }
    if (existsSync(join(directory, uid, csiRecordsFile))) await (await this.csi()).volumes.release(uid)
    this.layout.removePod(uid)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const begun of [this.#certificates, this.#csi]) await (await begun)?.stop()
  }
}
