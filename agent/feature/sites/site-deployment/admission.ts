import { missingPermission } from '../../../../api/admission/permissions/object-permission.ts'
import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { siteStacks, stackOf } from './shared/stack.ts'
import { stackDataGuard } from './stack-data-guard.ts'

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

export const admissionPlugins = (registry: Registry): AdmissionPlugin[] => [
  stackDataGuard,
  stackMembership(new RbacAuthorizer(rbacSource(registry))),
]
