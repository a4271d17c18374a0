import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { HostOwners } from '../model/host-owners.ts'
import type { HiddenClaims, Objects, PlanInput } from '../model/plan-input.ts'
import { routeSiteOf, seenFrom, sitesWithRoutes } from '../model/site-view.ts'
import { createPlan, type Plan } from './plan.ts'

export interface SitePlan {
  /** Undefined for the routes that all nodes serve. */
  site: string | undefined
  plan: Plan
  /** Whether this plan decides the object's status. */
  covers(object: KubernetesObject): boolean
}

/** The plan that this node serves. The plans of other sites are made only when statuses are needed. */
export class SitePlans {
  readonly own: Plan
  readonly #plans = new Map<string | undefined, Plan>()
  readonly #sites: Set<string | undefined>
  readonly #objects: Objects
  readonly #facts: PlanInput
  readonly #hidden: HiddenClaims | undefined
  /** `Plan.used` of all plans so far. */
  readonly used = new Set<string>()

  constructor(objects: Objects, facts: PlanInput) {
    this.#objects = objects
    this.#facts = facts
    this.#sites = new Set([undefined, ...sitesWithRoutes(objects)])
    this.#hidden = this.#sites.size > 1 ? claimsOfAllSites(objects) : undefined
    const site = siteOf(objects.get(nodes, facts.nodeName))
    this.own = this.#planOf(this.#sites.has(site) ? site : undefined)
  }

  *[Symbol.iterator](): Generator<SitePlan> {
    for (const site of this.#sites)
      yield { site, plan: this.#planOf(site), covers: (object) => routeSiteOf(this.#objects, object) === site }
  }

  #planOf(site: string | undefined): Plan {
    return this.#plans.getOrInsertComputed(site, () => {
      const plan = createPlan({ ...seenFrom(site, this.#objects), hidden: this.#hidden }, this.#facts)
      for (const key of plan.used) this.used.add(key)
      return plan
    })
  }
}

/** Sites may share a host, but a binding does not free the host for unbound namespaces. */
function claimsOfAllSites(objects: Objects): HiddenClaims {
  let known: HostOwners | undefined
  const owners = (): HostOwners => (known ??= new HostOwners(objects))
  const isUnbound = (object: KubernetesObject): boolean => routeSiteOf(objects, object) === undefined
  return {
    get hosts() {
      return owners().hosts
    },
    refusal: (host, object) => (isUnbound(object) ? owners().refusal(host, object) : undefined),
    excludes: (host, wildcard, object) => isUnbound(object) && owners().excludes(host, wildcard, object),
  }
}
