import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../api/client/client.ts'
import type { EventSink } from '../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { PodCertificates } from '../certificate/pod-certificates.ts'
import type { Csi } from '../csi/csi.ts'
import type { KubeletDirectory } from '../plugin/kubelet-directory.ts'
import { unmountNfs } from './nfs.ts'
import type { ServiceAccountTokens } from './service-account-token.ts'

export interface DriverOptions {
  /** Holds one folder a pod uid. */
  directory: string
  kubelet: KubeletDirectory
  client: Client
  tokens: ServiceAccountTokens
  events: EventSink
  nodeName: string
  clock: Clock
  log: Logger
}

/** In the folder of a pod for which a driver was asked. */
export const csiRecordsFile = 'csi.json'

/** What brings volumes from elsewhere. Each is loaded and started when it is first needed: most nodes need none. */
export class VolumeDrivers {
  /** Has a pod look at its volumes again. */
  wake: (uid: string) => void = () => {}
  readonly #options: DriverOptions
  #csi: Promise<Csi> | undefined
  #certificates: Promise<PodCertificates> | undefined
  #isStopped = false

  constructor(options: DriverOptions) {
    this.#options = options
  }

  csi(): Promise<Csi> {
    if (this.#isStopped) throw new Error('the worker was stopped')
    this.#csi ??= import('../csi/csi.ts').then(({ startCsi }) => startCsi(this.#options, (uid) => this.wake(uid)))
    return this.#csi
  }

  certificates(): Promise<PodCertificates> {
    if (this.#isStopped) throw new Error('the worker was stopped')
    this.#certificates ??= import('../certificate/pod-certificates.ts').then(
      ({ PodCertificates }) => new PodCertificates(this.#options, (uid) => this.wake(uid)),
    )
    return this.#certificates
  }

  /** Throws while something of the pod's is not given back. */
  async release(uid: string): Promise<void> {
    const { directory, kubelet } = this.#options
    await this.#certificates?.then((certificates) => certificates.forget(uid))
    await unmountNfs(kubelet.path, uid)
    if (existsSync(join(directory, uid, csiRecordsFile))) await (await this.csi()).volumes.release(uid)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const begun of [this.#certificates, this.#csi]) await (await begun)?.stop()
  }
}
