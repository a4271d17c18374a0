import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import type { Use } from '../../../framework/feature.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../framework/state/objects.ts'
import type { SiteReference } from '../../../framework/state/site-reference.ts'
import { approvalsName, approvalsSchema } from './cluster-objects/approvals.ts'
import { approveCall, reviewCall, rolloutsCall } from './rpc.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'
import { controlNamespace, type SiteStack, siteStacks, stackOf } from './shared/stack.ts'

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

/** The originals of all sites, also of those that have not joined yet. */
function stackSecrets({ metadata, spec }: SiteStack, view: ClusterView): string[] {
  const namespace = controlNamespace(metadata.name!)
  const patterns = [...(spec.secrets ?? []).map(({ name, from = name }) => from), spec.chart?.pullSecret ?? '']
  const isUsed = (name: string): boolean =>
    // The leader writes the Secret of a credential provider.
    name !== 'skein-credential-provider' &&
    patterns.some((pattern) => new Bun.Glob(pattern.replaceAll('$(SKEIN_SITE)', '*')).match(name))
  return view
    .list(secrets, namespace)
    .flatMap(({ metadata }) => (isUsed(metadata.name!) ? `${namespace}/${metadata.name}` : []))
}

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./validation.ts')).inspectSiteDeployment(object as unknown as SiteDeployment, exists)
  const inspectStack: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./stack-validation.ts')).inspectStack(object as unknown as SiteStack, exists)
  return [
    ...[siteDeployments, siteStacks].flatMap(siteFields),
    siteDeploymentCrds,
    siteStackCrds,
    settingsOfKind(siteDeployments),
    settingsOfKind(siteStacks, { secrets: stackSecrets }),
    configMapSettings(approvalsName, approvalsSchema, {
      about:
        'The [approved cluster-scoped objects](../tasks/stacks.md#approve-cluster-scoped-objects) of SiteStacks. `skein rollouts --approve` writes this object.',
      keys: { approved: 'On each line the name of a SiteStack and a digest.' },
    }),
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
  calls: [rolloutsCall, reviewCall, approveCall],
})
