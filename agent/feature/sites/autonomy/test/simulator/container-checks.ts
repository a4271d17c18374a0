import { verdictOf } from '../../../../../../api/object/site.ts'
import { deployments, nodes, pods } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf, uidOf } from '../../../../../control/object/meta.ts'
import { isActive, isReady } from '../../../../../control/object/pod.ts'
import type { Host } from './host.ts'
import { appOf, imageOf, onMain } from './objects.ts'
import type { World } from './world.ts'

export interface ContainerEvent {
  /** `restarted`: the pod has run before. */
  type: 'started' | 'restarted' | 'stopped'
  host: Host
  pod: Pod
}

/** The invariants about what really runs, whatever any store says. */
export class ContainerChecks {
  readonly #started = new Set<string>()
  readonly #forbidden = new Map<string, (event: ContainerEvent) => boolean>()

  constructor(private readonly world: World) {}

  /** Matching events violate the invariant, until the returned function is called. */
  forbid(invariant: string, matches: (event: ContainerEvent) => boolean): () => void {
    this.#forbidden.set(invariant, matches)
    return () => this.#forbidden.delete(invariant)
  }

  /** As in Kubernetes, terminating pods do not count: a node needs up to a second to learn of a deletion. */
  limit(invariant: string, app: string, most: number): void {
    this.forbid(invariant, () => {
      const then = new Set(this.running(app))
      const check = () => {
        const count = this.running(app).filter((pod) => then.has(pod)).length
        if (count > most) this.world.fail(invariant, `${count} pods of ${app} run instead of ${most}`)
      }
      if (then.size > most) setTimeout(check, 1000)
      return false
    })
  }

  running(app: string | undefined, hosts: Iterable<Host> = this.world.hosts.values()): Pod[] {
    return [...hosts].flatMap(({ containers }) => [...containers.values()].filter((pod) => appOf(pod) === app))
  }

  started(host: Host, pod: Pod): void {
    this.#check({ type: this.#started.has(uidOf(pod)) ? 'restarted' : 'started', host, pod })
    this.#started.add(uidOf(pod))
  }

  stopped(host: Host, pod: Pod): void {
    this.#check({ type: 'stopped', host, pod })
  }

  /** What keeps the cluster from being at rest: all nodes follow main, and run exactly the replicas that main asks for. */
  unrest({ allowsFailedPods = false } = {}): string | undefined {
    const { world } = this
    const allPods = onMain(world, pods).filter((pod) => !allowsFailedPods || pod.status?.phase !== 'Failed')
    for (const node of onMain(world, nodes)) {
      const { name, agent, containers, isDestroyed, site } = world.hosts.get(nameOf(node))!
      if (isDestroyed) continue
      if (site.name !== 'office' && !agent?.isOnMain) return `${name} has not returned to main`
      if (verdictOf(node)) return `${name} is still ${verdictOf(node)}`
      const bound = allPods.filter((pod) => pod.spec?.nodeName === name)
      const odd = bound.find((pod) => !isActive(pod) || !isReady(pod) || !containers.has(uidOf(pod)))
      if (odd) return `${nameOf(odd)} is neither ready nor gone`
      if (bound.length !== containers.size) return `${name} runs a pod that main lacks`
    }
    for (const deployment of onMain(world, deployments)) {
      const { replicas, template } = deployment.spec!
      const name = nameOf(deployment)
      const images = this.running(name).map(imageOf)
      const stored = allPods.filter((pod) => appOf(pod) === name && isActive(pod)).length
      if (stored !== replicas || images.length !== replicas || images.some((image) => image !== imageOf(template))) {
        return `${name} wants ${replicas} of ${imageOf(template)}, has ${stored} pods and runs [${images}]`
      }
    }
    return undefined
  }

  #check(event: ContainerEvent): void {
    const what = `${nameOf(event.pod)} (${imageOf(event.pod)}) on ${event.host.name}`
    this.world.note(`container ${event.type}`, what)
    for (const [invariant, matches] of this.#forbidden)
      if (matches(event)) this.world.fail(invariant, `${event.type} ${what}`)
  }
}
