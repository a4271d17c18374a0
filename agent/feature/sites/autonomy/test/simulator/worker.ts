import type { Client } from '../../../../../../api/client/client.ts'
import type { Informer } from '../../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../../api/client/reflector.ts'
import type { SiteSwitch } from '../../../../../../api/client/site-switch.ts'
import { timestamp } from '../../../../../../api/object/time.ts'
import { nodes, pods } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { readiness } from '../../../../../control/controller/node/lifecycle.ts'
import { isDeleting, nameOf, namespaceOf, uidOf } from '../../../../../control/object/meta.ts'
import { isFinished, isReady, withPodCondition } from '../../../../../control/object/pod.ts'
import { Reconciler } from '../../../../../framework/reconciler.ts'
import { type LocalPod, PodGates } from '../../../../../framework/state/pod-gates.ts'
import type { Host } from './host.ts'

const heartbeatMs = 10_000

/** Does to the API and to the host's containers what the real worker does, including its caution after a switch of stores. */
export class SimulatedWorker {
  readonly #client: Client
  readonly #pods: Informer<Pod>
  readonly #podWriter = new Reconciler({ reconcile: () => this.#writePods(), failed() {}, retry: 1000 })
  readonly #nodeWriter = new Reconciler({ reconcile: () => this.#writeNode(), failed() {}, retry: heartbeatMs })
  readonly #orphans = new Reconciler({ reconcile: () => this.#removeOrphans(), failed() {}, retry: 5000 })
  #beforeSwitch = new WeakSet<Pod>()
  readonly #known = new Map<string, Pod>()
  #isStatusDue = true
  #isStopped = false

  constructor(
    private readonly host: Host,
    private readonly siteSwitch: SiteSwitch,
    private readonly gates = new PodGates(),
  ) {
    gates.worker = this
    this.#client = siteSwitch.client(`system:node:${host.name}`)
    this.#pods = createInformer(this.#client, pods, { fieldSelector: `spec.nodeName=${host.name}`, log: host.log })
    this.#pods.addHandler({
      added: (pod) => this.#observe(pod),
      updated: (_, pod) => this.#observe(pod),
      deleted: (pod) => (this.#beforeSwitch.has(pod) ? this.#orphans.wake() : this.kill(uidOf(pod))),
    })
    const begin = () => {
      this.#beforeSwitch = new WeakSet(this.#pods.list())
      this.#isStatusDue = true
      this.#nodeWriter.wake()
      this.#orphans.wake()
    }
    siteSwitch.onSwitch(begin)
    begin()
  }

  stop(): void {
    this.#isStopped = true
    this.#pods.stop()
    for (const reconciler of [this.#podWriter, this.#nodeWriter, this.#orphans]) void reconciler.stop()
  }

  localPods(): LocalPod[] | undefined {
    if (this.#isStopped) return undefined
    const { containers, exited } = this.host
    return [...new Map([...containers, ...exited, ...this.#known])].map(([uid, pod]) => {
      return {
        uid,
        namespace: namespaceOf(pod),
        name: nameOf(pod),
        isRunning: containers.has(uid),
        pod: this.#known.get(uid),
      }
    })
  }

  freezerOf = uidOf

  wakeHeld(): void {
    if (!this.#isStopped) for (const pod of this.#pods.list()) this.#observe(pod)
  }

  kill(uid: string): void {
    this.host.stopContainer(uid)
    this.host.exited.delete(uid)
    this.#known.delete(uid)
    this.gates.podsChanged()
  }

  #observe(pod: Pod): void {
    const { containers, exited } = this.host
    this.#known.set(uidOf(pod), pod)
    this.gates.podsChanged()
    if (isDeleting(pod) || isFinished(pod)) this.host.stopContainer(uidOf(pod))
    else if (!exited.has(uidOf(pod)) && !this.gates.hold(pod, containers.has(uidOf(pod)))) this.host.startContainer(pod)
    if (isDeleting(pod) || exited.has(uidOf(pod)) || !isReady(pod))
      this.#podWriter.wakeAfter(this.host.world.random.integer(50, 800))
  }

  async #writePods(): Promise<void> {
    const lastTransitionTime = timestamp(this.host.world.clock.nowMs())
    const write = async (pod: Pod) => {
      const resource = this.#client.resource(pods, namespaceOf(pod))
      if (isDeleting(pod))
        await resource.delete(nameOf(pod), { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } })
      else if (this.host.exited.has(uidOf(pod)) && !isFinished(pod))
        await resource.updateStatus({
          ...pod,
          status: { phase: pod.spec?.restartPolicy === 'Never' ? 'Succeeded' : 'Failed' },
        })
      else if (!isReady(pod) && this.host.containers.has(uidOf(pod))) {
        const running = { ...pod, status: { startTime: lastTransitionTime, ...pod.status, phase: 'Running' } }
        await resource.updateStatus(withPodCondition(running, { type: 'Ready', status: 'True', lastTransitionTime }))
      }
    }
    await Promise.all(this.#pods.list().map(write))
  }

  async #writeNode(): Promise<number> {
    const { name, world, reachesMain, bootedMs } = this.host
    if (reachesMain && !this.siteSwitch.isOnBranch) world.heard.set(name, world.clock.monotonicMs())
    const resource = this.#client.resource(nodes)
    const node = await resource.get(name, { resourceVersion: '0' })
    if (this.#isStatusDue || readiness(node) !== 'True') {
      const now = timestamp(world.clock.nowMs())
      const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: now, lastTransitionTime: now }]
      await resource.patch(
        name,
        { status: { conditions, nodeInfo: { bootID: `${bootedMs}` } } },
        { type: 'merge' },
        'status',
      )
      this.#isStatusDue = false
    }
    return heartbeatMs
  }

  /** Only a linearizable read proves that a pod is gone. */
  async #removeOrphans(): Promise<number | undefined> {
    const local = this.localPods() ?? []
    const removable = new Set(local.filter((pod) => !this.gates.keeps(pod)).map(({ uid }) => uid))
    if (local.length === 0 || this.siteSwitch.isOnBranch) return
    const { items } = await this.#client.resource(pods).list({ fieldSelector: `spec.nodeName=${this.host.name}` })
    if (this.#isStopped) return
    for (const uid of removable.difference(new Set(items.map(uidOf)))) this.kill(uid)
    return removable.size < local.length ? 2000 : undefined
  }
}
