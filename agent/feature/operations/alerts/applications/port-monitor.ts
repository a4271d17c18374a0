import type { Client } from '../../../../../api/client/client.ts'
import type { Informer, WorkQueue } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../../api/client/work-queue.ts'
import { namespaces, pods, services } from '../../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { isActive, isReady } from '../../../../control/object/pod.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { containersOf } from './diagnosis/container.ts'
import { maxStartMs, readable } from './diagnosis/objects.ts'
import { closedPort, selects } from './diagnosis/service.ts'
import { containerProcesses, type Listener, listenersOf } from './listeners.ts'
import { expectsPods } from './missing-backends.ts'
import { named } from './rules.ts'
import { isMuted, limited } from './selection.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { servicePortClosed } from './warnings.ts'

interface PortMonitorOptions {
  client: Client
  nodeName: string
  state(): ClusterState
  log: Logger
}

/** A program may open its main port some time after its others, so a port must be closed in two checks this far apart. */
const intervalMs = 30_000
const maxListed = 10

/** The sockets of a sandboxed runtime are not the host's, and a pod that may change its firewall can redirect a port. */
const isObservable = (pod: Pod): boolean =>
  !pod.spec?.runtimeClassName &&
  !pod.spec?.hostNetwork &&
  !containersOf(pod).some(
    ({ securityContext: own }) => own?.privileged || own?.capabilities?.add?.includes('NET_ADMIN'),
  )

const containerIdOf = ({ status }: Pod): string =>
  status?.containerStatuses?.find(({ state }) => state?.running)?.containerID?.split('://')[1] ?? ''

/** Finds the Services that send connections to a port on which this node's pods do not listen. It has no timer while there are none. */
export class PortMonitor {
  warnings: Warning[] = []
  readonly #options: PortMonitorOptions
  readonly #pods: Informer<Pod>
  readonly #services: Informer<Service>
  readonly #queue: WorkQueue
  /** By container ID, from the last check. */
  #listeners = new Map<string, Listener[]>()
  #suspects = new Set<string>()

  constructor(options: PortMonitorOptions) {
    const { client, nodeName, log } = options
    this.#options = options
    this.#queue = createWorkQueue({
      work: () => this.#check(),
      log,
      baseDelayMs: intervalMs,
      maxDelayMs: 10 * intervalMs,
    })
    this.#pods = createInformer(client, pods, { fieldSelector: `spec.nodeName=${nodeName}`, isFrugal: true, log })
    this.#services = createInformer(client, services, { isFrugal: true, log })
    const wake = () => this.#queue.addAfter('', intervalMs)
    for (const informer of [this.#pods, this.#services])
      informer.addHandler({ metadataOnly: true, added: wake, updated: wake, deleted: wake })
  }

  async stop(): Promise<void> {
    this.#pods.stop()
    this.#services.stop()
    await this.#queue.stop()
  }

  async #check(): Promise<void> {
    const state = this.#options.state()
    const [found, current]: [Warning[], Map<string, Listener[]>] = [[], new Map()]
    let processes: Map<string, number> | undefined
    for (const pod of this.#pods.list().filter((one) => isActive(one) && containerIdOf(one) && isObservable(one))) {
      const [id, { namespace }] = [containerIdOf(pod), named(pod)]
      const objects = objectsIn(state, namespace)
      const isWatched = (one: Service) =>
        expectsPods(one, false) && selects(one, pod) && !isMuted(one, readable(objects, namespaces, namespace))
      for (const service of objects.list(services)!.filter(isWatched)) {
        let listeners = this.#listeners.get(id)
        // A busy pod's table is long, so it is not read again once the port was open.
        if (!listeners?.length || !isReady(pod) || closedPort(objects, service, pod, listeners)) {
          processes ??= await containerProcesses()
          listeners = processes.has(id) ? await listenersOf(processes.get(id)!) : []
        }
        current.set(id, listeners)
        const diagnosis = closedPort(objects, service, pod, listeners)
        if (!diagnosis) continue
        // A database may listen only at localhost while it is initialized.
        if (isReady(pod) || state.nowMs - Date.parse(pod.status?.startTime ?? '') > maxStartMs - intervalMs)
          found.push(servicePortClosed({ ...named(service), kind: 'Service' }, diagnosis))
        else this.#queue.addAfter('', intervalMs)
      }
    }
    const confirmed = found.filter(({ subject }) => this.#suspects.has(subject))
    this.warnings = limited(confirmed, this.warnings, maxListed)
    this.#suspects = new Set(found.map(({ subject }) => subject))
    this.#listeners = current
    if (found.length > 0) this.#queue.addAfter('', intervalMs)
  }
}
