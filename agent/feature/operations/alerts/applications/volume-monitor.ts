import type { Client } from '../../../../../api/client/client.ts'
import type { Informer, WorkQueue } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../../api/client/work-queue.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { MetricSample } from '../../../../../api/resource/metrics.ts'
import {
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { isMuted, limited } from './selection.ts'
import { pvcNearlyFull } from './warnings.ts'

interface VolumeMonitorOptions {
  client: Client
  nodeName: string
  /** The kubelet's volume metrics of these pods. */
  measure(pods: readonly Pod[]): Promise<MetricSample[]>
  log: Logger
}

/** Long enough for a pod's volumes to be mounted, and shorter than the default delay of alerts. */
const settleMs = 30_000
const intervalMs = 5 * 60_000
const maxListed = 10
/** After a restart, volumes are measured as soon as they are mounted again, so that their alerts stay open. */
const [startChecks, startIntervalMs] = [15, 2000]

/** Each as `namespace/name`. */
function claimsOf({ metadata: { namespace, name } = {}, spec }: Pod): string[] {
  return (spec?.volumes ?? [])
    .flatMap((one) => (one.ephemeral ? `${name}-${one.name}` : (one.persistentVolumeClaim?.claimName ?? [])))
    .map((claim) => `${namespace}/${claim}`)
}

const hasClaims = (pod: Pod) => claimsOf(pod).length > 0
const hasEnded = ({ status }: Pod) => status?.phase === 'Succeeded' || status?.phase === 'Failed'

/** Measures the PVCs that are mounted on this node. It has no timer while there are none. */
export class VolumeMonitor {
  warnings: Warning[] = []
  readonly #options: VolumeMonitorOptions
  readonly #pods: Informer<Pod>
  readonly #queue: WorkQueue
  #checks = 0

  constructor(options: VolumeMonitorOptions) {
    const { client, nodeName, log } = options
    this.#options = options
    this.#queue = createWorkQueue({ work: () => this.check(), log, baseDelayMs: settleMs, maxDelayMs: intervalMs })
    this.#pods = createInformer(client, pods, { fieldSelector: `spec.nodeName=${nodeName}`, isFrugal: true, log })
    const wake = (pod: Pod) =>
      hasClaims(pod) && this.#queue.addAfter('', this.#checks === 0 ? startIntervalMs : settleMs)
    this.#pods.addHandler({ added: wake, updated: wake, deleted: wake })
  }

  async check(): Promise<void> {
    await this.#pods.synced()
    const users = this.#pods.list().filter((pod) => hasClaims(pod) && !hasEnded(pod))
    const samples = (await this.#options.measure(users)).filter(({ labels }) => labels?.persistentvolumeclaim)
    const found: Warning[] = []
    const unmeasured = new Set(users.flatMap(claimsOf))
    for (const [pvc, stats] of Map.groupBy(
      samples,
      ({ labels }) => `${labels!.namespace}/${labels!.persistentvolumeclaim}`,
    )) {
      unmeasured.delete(pvc)
      // A block volume reports only its capacity, and must not count as full.
      const stat = (suffix: string) => stats.find(({ name }) => name.endsWith(`_stats_${suffix}`))?.value ?? NaN
      // The gap keeps a volume at the threshold from opening and resolving its alert repeatedly.
      const minFree = this.warnings.some(({ subject }) => subject === pvc) ? 0.12 : 0.1
      const lacksSpace = stat('available_bytes') < minFree * stat('capacity_bytes')
      const lacksInodes = stat('inodes_free') < minFree * stat('inodes')
      const isFull =
        stat('available_bytes') < 0.01 * stat('capacity_bytes') || stat('inodes_free') < 0.01 * stat('inodes')
      if ((lacksSpace || lacksInodes) && (await this.#isReported(pvc)))
        found.push(pvcNearlyFull(pvc, lacksSpace ? 'space' : 'inodes', isFull))
    }
    // A measurement is skipped while a disk is slow or a scrape is running. That is no recovery.
    for (const warning of this.warnings)
      if (unmeasured.has(warning.subject) && (await this.#isReported(warning.subject))) found.push(warning)
    const isStarting = ++this.#checks < startChecks && unmeasured.size > 0
    this.warnings = limited(found, this.warnings, maxListed)
    if (users.length > 0) this.#queue.addAfter('', isStarting ? startIntervalMs : intervalMs)
  }

  async stop(): Promise<void> {
    this.#pods.stop()
    await this.#queue.stop()
  }

  async #isReported(pvc: string): Promise<boolean> {
    const [namespace, name] = pvc.split('/')
    const claim = await this.#read(persistentvolumeclaims, name, namespace)
    const volume = await this.#read(persistentvolumes, claim?.spec?.volumeName)
    // Replicated volumes have their own warning.
    return volume?.spec?.csi?.driver !== volumeDriver && !isMuted(claim, await this.#read(namespaces, namespace))
  }

  /** From this node's copy, which causes no traffic and needs no quorum. */
  async #read<T extends KubernetesObject>(
    ref: ResourceRef<T>,
    name?: string,
    namespace?: string,
  ): Promise<T | undefined> {
    if (!name) return undefined
    const query = { fieldSelector: `metadata.name=${name}`, resourceVersion: '0' }
    return (await this.#options.client.resource(ref, namespace).list(query)).items[0]
  }
}
