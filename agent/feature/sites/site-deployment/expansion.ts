import { siteLabel } from '../../../../api/object/site.ts'
import type { Site } from '../../../../api/object/site-kind.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { labelPredicate } from '../../../control/object/selector.ts'
import { SetAside } from '../../../framework/object-work/budget.ts'
import { quarantine } from '../../../framework/object-work/quarantine.ts'
import { renderDeployment, variablesOf } from './render.ts'
import type { SiteDeployment } from './shared/kind.ts'
import { deploymentBudget, deploymentBytes, oversize } from './size.ts'

/** Renders SiteDeployments for one list of sites, if they fit into their namespace's budget. */
export class Expansion {
  readonly #estimates = new WeakMap<SiteDeployment, number | SetAside>()

  constructor(private readonly sites: readonly Site[]) {}

  isFor(sites: readonly Site[]): boolean {
    const version = (site: Site | undefined) => `${site?.metadata?.name} ${site?.metadata?.resourceVersion}`
    return sites.length === this.sites.length && sites.every((site, at) => version(site) === version(this.sites[at]))
  }

  /** @param all the SiteDeployments of the owner's namespace */
  render(owner: SiteDeployment, all: readonly SiteDeployment[]): { site: string; wanted: Deployment }[] | SetAside {
    const estimate = this.#estimate(owner)
    if (estimate instanceof SetAside) return estimate
    const refusal = deploymentBudget(this.sites.length).chargeAfterOlder(owner, all, (one) => {
      const bytes = this.#estimate(one)
      return bytes instanceof SetAside ? 0 : bytes
    })
    const renderFor = (site: Site) => ({
      site: nameOf(site),
      wanted: renderDeployment(owner, nameOf(site), site.spec?.values),
    })
    return refusal ?? quarantine.run(owner, () => this.#selected(owner).map(renderFor))
  }

  #selected({ spec }: SiteDeployment): Site[] {
    const isSelected = labelPredicate(spec.siteSelector ?? {})
    return this.sites.filter((site) => isSelected({ ...site.metadata?.labels, [siteLabel]: nameOf(site) }))
  }

  #estimate(owner: SiteDeployment): number | SetAside {
    const estimate =
      this.#estimates.get(owner) ??
      quarantine.run(owner, () => {
        const sizes = this.#selected(owner).map((site) =>
          deploymentBytes(owner, variablesOf(owner, nameOf(site), site.spec?.values)),
        )
        return oversize(owner, Math.max(0, ...sizes)) ?? sizes.reduce((sum, bytes) => sum + bytes, 0)
      })
    this.#estimates.set(owner, estimate)
    return estimate
  }
}
