import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import {
  clustertrustbundles,
  nodes,
  podcertificaterequests,
  serviceaccounts,
} from '../../../../api/schema/generated/resources.ts'
import type {
  ClusterTrustBundleProjection,
  Pod,
  PodCertificateProjection,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { localObject } from '../driver/local-object.ts'
import { SetupError } from '../driver/setup-error.ts'
import { openTmpfsDirectory } from '../filesystem/tmpfs.ts'
import { generateKey } from './key.ts'
import { trustAnchors } from './trust-bundle.ts'

/** Both in PEM. */
interface Credential {
  key: string
  chain: string
}

/** The state of one podCertificate source of a projected volume. */
interface State {
  issued?: Credential & { refreshAtMs: number }
  /** A pending request. It is garbage-collected after a while, and a new request is then created. */
  asked?: { name: string; key: string }
}

const unanswered = ({ signerName }: PodCertificateProjection) =>
  new SetupError(`the signer ${signerName} has not responded yet: see kubectl get podcertificaterequests`, 'waiting')

/**
 * Obtains certificates for podCertificate volumes. Keys are generated here and stored in a tmpfs, so they survive an
 * agent restart and never reach a disk.
 */
export class PodCertificates {
  readonly #options: DriverOptions
  readonly #informers: Pick<Informer<never>, 'stop'>[]
  /** UIDs of the pods that mount a ClusterTrustBundle. */
  readonly #trusting = new Set<string>()
  readonly #turns = new KeyedMutex()

  /** @param wake makes a pod sync its volumes again */
  constructor(options: DriverOptions, wake: (uid: string) => void) {
    this.#options = options
    const { client, log, nodeName } = options
    const requests = createInformer(client, podcertificaterequests, { log, fieldSelector: `spec.nodeName=${nodeName}` })
    requests.addHandler({
      added: ({ spec, status }) => status?.conditions && wake(spec.podUID),
      updated: ({ spec }) => wake(spec.podUID),
    })
    const bundles = createInformer(client, clustertrustbundles, { log })
    const changed = () => this.#trusting.forEach(wake)
    bundles.addHandler({ added: changed, updated: changed, deleted: changed })
    this.#informers = [requests, bundles]
  }

  stop(): void {
    for (const informer of this.#informers) informer.stop()
  }

  forget(uid: string): void {
    this.#trusting.delete(uid)
  }

  anchors(pod: Pod, source: ClusterTrustBundleProjection): Promise<string> {
    this.#trusting.add(pod.metadata!.uid!)
    return trustAnchors(this.#options.client, source)
  }

  /**
   * Throws until the first certificate is issued. Renewal starts at the signer's `beginRefreshAt`; the current
   * certificate is returned meanwhile.
   * @param id identifies the source within the pod
   */
  async credential(pod: Pod, id: string, source: PodCertificateProjection): Promise<Credential> {
    const { directory, clock, events, nodeName } = this.#options
    const folder = join(pod.metadata!.uid!, 'certificates')
    await this.#turns.run(folder, () => openTmpfsDirectory(new OwnDirectory(directory), folder))
    const file = join(directory, folder, id)
    const state = JSON.parse(await readFile(file, 'utf8').catch(() => '{}')) as State
    if (state.issued && clock.nowMs() < state.issued.refreshAtMs) return state.issued
    try {
      await this.#advance(pod, source, state)
    } catch (error) {
      if (!state.issued) throw error
      const said = { reason: 'CertificateNotRenewed', message: runtimeMessage(error) }
      events.record({ object: pod, type: 'Warning', ...said, component: 'kubelet', host: nodeName })
    }
    // The folder is a tmpfs.
    await writeAtomically(file, JSON.stringify(state), { sync: 'none' })
    if (state.issued) return state.issued
    throw unanswered(source)
  }

  async #advance(pod: Pod, source: PodCertificateProjection, state: State): Promise<void> {
    const { client, clock } = this.#options
    const { asked } = state
    const request = asked && (await localObject(client, podcertificaterequests, asked.name, pod.metadata!.namespace))
    if (!request) {
      state.asked = await this.#ask(pod, source)
      return
    }
    const { conditions: [condition] = [], certificateChain = '', beginRefreshAt } = request.status ?? {}
    if (condition === undefined) throw unanswered(source)
    if (condition.type !== 'Issued')
      throw new Error(
        `PodCertificateRequest ${asked.name}: ${condition.type}, ${condition.reason}: ${condition.message}`,
      )
    // The minimum delay prevents a busy loop when the signer's clock is behind.
    const refreshAtMs = Math.max(Date.parse(beginRefreshAt!), clock.nowMs() + 300_000)
    state.issued = { key: asked.key, chain: certificateChain, refreshAtMs }
    state.asked = undefined
  }

  async #ask({ metadata, spec }: Pod, source: PodCertificateProjection): Promise<State['asked']> {
    const { client, nodeName } = this.#options
    const { name = '', uid = '', namespace } = metadata!
    const { serviceAccountName = 'default' } = spec!
    const account = await client.resource(serviceaccounts, namespace).get(serviceAccountName)
    const node = await client.resource(nodes).get(nodeName)
    const { signerName = '', keyType, maxExpirationSeconds, userAnnotations } = source
    const { key, stubPKCS10Request } = await generateKey(keyType)
    const made = await client.resource(podcertificaterequests, namespace).create({
      metadata: { generateName: 'req-', ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }] },
      spec: {
        signerName,
        maxExpirationSeconds,
        stubPKCS10Request,
        unverifiedUserAnnotations: userAnnotations,
        podName: name,
        podUID: uid,
        nodeName,
        nodeUID: node.metadata!.uid!,
        serviceAccountName,
        serviceAccountUID: account.metadata!.uid!,
      },
    })
    return { name: made.metadata!.name!, key }
  }
}
