import { missingPermission } from '../../../../api/admission/permissions/object-permission.ts'
import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { boundSiteOf, siteLabel } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import { ingresses, nodes, pods, services } from '../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import {
  addressChange,
  bindingRefusal,
  emptySiteWarning,
  hasAllNodes,
  isExposed,
  unbindingRefusal,
} from './site-admission/binding-rules.ts'
import { protectingSite } from './site-admission/new-namespaces.ts'

/** Checks each change of a namespace's site, also by an undo, an import or a controller. */
export function bindingGuard(authorizer: Authorizer): AdmissionPlugin {
  /** A binding sends Secrets to the site's edge nodes and takes its addresses, so editing the Namespace is not enough. */
  const permissionRefusal = (request: AdmissionRequest, site: string): string | undefined =>
    missingPermission(authorizer, request, 'use', sites, site)

  function check(request: AdmissionRequest, from: string | undefined, to: string | undefined): void {
    const { definition, object, context, view } = request
    const name = object!.metadata.name!
    if (from !== undefined) {
      const why = permissionRefusal(request, from) ?? unbindingRefusal(view, from)
      if (why) throw forbidden(definition, name, `cannot end its protection in site ${from}: ${why}`)
    }
    if (to !== undefined) {
      // With skein protect --all, an administrator has given the permission for every new namespace.
      const isGranted = !request.current && to === protectingSite(view)
      const why = (isGranted ? undefined : permissionRefusal(request, to)) ?? bindingRefusal(view, name, to)
      if (why) throw forbidden(definition, name, `cannot protect it in site ${JSON.stringify(to)}: ${why}`)
      const empty = emptySiteWarning(view, to)
      if (empty) context.warn(empty)
      const isServed = isExposed(view.list(ingresses, name), view.list(services, name) as Service[])
      if (isServed && !hasAllNodes(to, view.list(nodes))) context.warn(addressChange(to))
      return
    }
    // An apply of an older manifest drops the label without naming it.
    context.warn(
      `the namespace is no longer protected in site ${from}, so its volumes, StatefulSets and CronJobs now need the cluster's quorum: to protect it again, label it ${siteLabel}=${from}`,
    )
    if (view.list(pods, name).length > 0)
      context.warn(`existing pods keep their nodeSelector for site ${from}: delete them to let them run elsewhere`)
  }

  return {
    name: 'NamespaceBinding',
    validate(request) {
      const { definition, object, current } = request
      if (!object || definition.group !== '' || definition.resource !== 'namespaces') return
      const [from, to] = [boundSiteOf(current), boundSiteOf(object)]
      if (from !== to) check(request, from, to)
    },
  }
}
