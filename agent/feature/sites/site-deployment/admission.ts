import { missingPermission } from '../../../../api/admission/permissions/object-permission.ts'
import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import { controlNamespace, siteStacks, stackOf } from './shared/stack.ts'

/** The stack in whose namespace this resource is written. Deleting the namespace ends the protection. */
function guardingStack(
  { definition, subresource, view, namespace }: AdmissionRequest,
  group: string,
  resource: string,
): string | undefined {
  if (definition.resource !== resource || definition.group !== group || subresource !== '') return undefined
  const object = view.get(namespaces, '', namespace)?.object
  return object?.metadata.deletionTimestamp ? undefined : stackOf(object)
}

const isHelmOf = (stack: string, { context }: AdmissionRequest): boolean =>
  context.user.name.startsWith(`system:serviceaccount:${controlNamespace(stack)}:`)

/** Keeps the PVCs of a SiteStack when a new version drops them or their owner, and when a site is stopped. */
const stackDataGuard: AdmissionPlugin = {
  name: 'SiteStackData',
  mutate(request) {
    const { object } = request
    if (!object) return
    if (guardingStack(request, '', 'persistentvolumeclaims'))
      object.metadata.annotations = { ...object.metadata.annotations, 'helm.sh/resource-policy': 'keep' }
    const { spec } = object as StatefulSet
    if (spec && guardingStack(request, 'apps', 'statefulsets'))
      spec.persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Retain', whenScaled: 'Retain' }
  },
  validate(request) {
    const { operation, context, current, definition, name } = request
    const stack = operation === 'DELETE' && guardingStack(request, '', 'persistentvolumeclaims')
    if (!stack) return
    // Helm ignores the annotation on a hook.
    const isHelm = isHelmOf(stack, request)
    // A PVC that belongs to a pod is an ephemeral volume.
    const isCollected = context.isTrusted && current?.metadata.ownerReferences?.some(({ kind }) => kind !== 'Pod')
    if (isHelm || isCollected)
      throw forbidden(
        definition,
        name,
        `the SiteStack ${stack} never deletes data: use kubectl delete pvc if you no longer need it`,
      )
  },
}

/** A namespace with a stack's label gets that stack's Secrets for its site, and can displace the site's present namespace. */
const stackMembership = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'SiteStackMembership',
  validate(request) {
    const { definition, object, current } = request
    if (!object || definition.group !== '' || definition.resource !== 'namespaces') return
    if (stackOf(current) === stackOf(object) && boundSiteOf(current) === boundSiteOf(object)) return
    for (const stack of [current, object].flatMap((one) => stackOf(one) ?? [])) {
      const why = missingPermission(authorizer, request, 'update', siteStacks, stack)
      if (why)
        throw forbidden(
          definition,
          object.metadata.name!,
          `cannot change the namespaces of the SiteStack ${stack}: ${why}`,
        )
    }
  },
})

/** A cluster without stacks does not load these parts. */
const stackRelease = (registry: Registry): AdmissionPlugin => ({
  name: 'SiteStackRelease',
  mutate(request) {
    const { context, view, namespace, subresource } = request
    if (subresource !== '' || !context.user.name.startsWith(`system:serviceaccount:${controlNamespace('')}`)) return
    const stack = stackOf(view.get(namespaces, '', namespace)?.object)
    if (!stack || !isHelmOf(stack, request)) return
    return import('./release/helm-writes.ts').then(({ adjustHelmWrite }) => adjustHelmWrite(request, registry))
  },
  validate(request) {
    const { definition, subresource, object } = request
    if (definition.group !== siteStacks.group || subresource !== '') return
    const hasValues = definition.resource === sites.resource && (object as Site | undefined)?.spec?.values
    if (definition.resource !== siteStacks.resource && !hasValues) return
    return import('./release/change-checks.ts').then(({ checkChange }) => checkChange(request))
  },
})

export const admissionPlugins = (registry: Registry): AdmissionPlugin[] => [
  stackDataGuard,
  stackRelease(registry),
  stackMembership(new RbacAuthorizer(rbacSource(registry))),
]
