import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import type { Declaration, DeclaredCrds } from '../../../framework/state/declaration.ts'
import type { SiteReference } from '../../../framework/state/site-reference.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'

export const siteDeploymentCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [siteDeployments],
  load: () => import('./definition.ts'),
}

const inAll: Pick<SiteReference, 'kind' | 'resource' | 'find'> = {
  kind: 'sites',
  resource: siteDeployments,
  find: (view) => view.list(siteDeployments),
}

const siteFields: SiteReference<SiteDeployment>[] = [
  {
    ...inAll,
    what: 'override',
    read: ({ spec }) => spec.overrides ?? [],
    patch: (overrides) => ({ spec: { overrides } }),
  },
  {
    ...inAll,
    what: 'rollout position',
    read: ({ spec }) => spec.firstSites?.map((site) => ({ site })) ?? [],
    patch: (entries) => ({ spec: { firstSites: entries.map(({ site }) => site) } }),
  },
]

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./validation.ts')).inspectSiteDeployment(object as unknown as SiteDeployment, exists)
  return [...siteFields, siteDeploymentCrds, { resources: [siteDeployments], matches: () => true, inspect }]
}
