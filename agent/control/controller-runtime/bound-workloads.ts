import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import { boundSiteOf, siteOf, verdictOf } from '../../../api/object/site.ts'
import { namespaces, nodes } from '../../../api/schema/generated/resources.ts'
import type { Job } from '../../../api/schema/generated/types/batch-v1.ts'
import { keyOf, nameOf, namespaceOf } from '../object/meta.ts'
import { tickOf } from '../object/tick.ts'
import type { ControlContext } from './context.ts'
import { type Watch, watchMetadata } from './controller.ts'

/** Tells which side of a cut manages a StatefulSet, CronJob or Job. For a while both may, and the site log decides what runs. */
export class BoundWorkloads {
  constructor(private readonly context: ControlContext) {}

  /** Whether its namespace is bound to a site that has a log. On a branch, only the branch's own site counts. */
  isLogged(object: KubernetesObject): boolean {
    const { branch, siteLogs } = this.context
    const site = this.#siteOf(object)
    return site !== undefined && site === (branch?.site ?? site) && siteLogs?.of(site) !== undefined
  }

  /** On main: its namespace is bound to a site of which no node is heard. On a branch: it is not `isLogged`. */
  isAway(object: KubernetesObject): boolean {
    if (this.context.branch) return !this.isLogged(object)
    const site = this.#siteOf(object)
    if (site === undefined) return false
    const members = this.context.informers
      .of(nodes)
      .list()
      .filter((node) => siteOf(node) === site)
    return members.length > 0 && members.every(verdictOf)
  }

  /** A cut-off site with a log manages the Jobs of its ticks, and main all others. */
  managesJob(job: Job): boolean {
    return tickOf(job) !== undefined && this.isLogged(job) ? !this.isAway(job) : !this.context.branch
  }

  /** Watches that queue the objects of this kind when they may have stopped being away. */
  watches(ref: ResourceRef): Watch[] {
    const { informers } = this.context
    const inSiteOf = (node: KubernetesObject) =>
      siteOf(node) === undefined
        ? []
        : informers
            .of(ref)
            .list()
            .filter((object) => this.#siteOf(object) === siteOf(node))
            .map(keyOf)
    const hasChanged = (a: KubernetesObject, b: KubernetesObject) =>
      verdictOf(a) !== verdictOf(b) || siteOf(a) !== siteOf(b)
    return [
      {
        ...watchMetadata(nodes, inSiteOf),
        updated: (previous, node) => (hasChanged(previous, node) ? inSiteOf(node) : []),
      },
      watchMetadata(namespaces, (namespace) =>
        boundSiteOf(namespace) ? informers.of(ref).list(nameOf(namespace)).map(keyOf) : [],
      ),
    ]
  }

  #siteOf(object: KubernetesObject): string | undefined {
    return boundSiteOf(this.context.informers.of(namespaces).get(namespaceOf(object)))
  }
}
