import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Use } from '../../../framework/feature.ts'
import type { Declaration, DeclaredCrds } from '../../../framework/state/declaration.ts'
import type { SiteReference } from '../../../framework/state/site-reference.ts'
import { typedValuesUse } from './release/level.ts'
import { rolloutsCall } from './rpc.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'
import { type SiteStack, siteStacks, stackOf } from './shared/stack.ts'

export const siteDeploymentCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [siteDeployments],
  load: () => import('./definition.ts'),
}

export const siteStackCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [siteStacks],
  load: () => import('./stack-definition.ts'),
}

const inAll = (resource: ResourceRef): Pick<SiteReference, 'kind' | 'resource' | 'find'> => ({
  kind: 'sites',
  resource,
  find: (view) => view.list(resource),
})

const siteFields = (resource: ResourceRef): SiteReference<SiteDeployment | SiteStack>[] => [
  {
    ...inAll(resource),
    what: 'override',
    read: ({ spec }) => spec.overrides ?? [],
    patch: (overrides) => ({ spec: { overrides } }),
  },
  {
    ...inAll(resource),
    what: 'rollout position',
    read: ({ spec }) => spec.firstSites?.map((site) => ({ site })) ?? [],
    patch: (entries) => ({ spec: { firstSites: entries.map(({ site }) => site) } }),
  },
]

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./validation.ts')).inspectSiteDeployment(object as unknown as SiteDeployment, exists)
  const inspectStack: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./stack-validation.ts')).inspectStack(object as unknown as SiteStack, exists)
  return [
    ...[siteDeployments, siteStacks].flatMap(siteFields),
    siteDeploymentCrds,
    siteStackCrds,
    typedValuesUse,
    { resources: [siteDeployments], matches: () => true, inspect },
    { resources: [siteStacks], matches: () => true, inspect: inspectStack },
  ]
}

export const use = (): Use => ({
  objects: [
    { resource: siteDeployments },
    { resource: siteStacks },
    // The controller stops the sites of a deleted SiteStack.
    { resource: namespaces, matches: (namespace) => stackOf(namespace) !== undefined },
  ],
  calls: [rolloutsCall],
})
