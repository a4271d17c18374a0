import type { Authorizer } from '../auth/authorizer.ts'
import { isEqualJson } from '../object/json-value.ts'
import type { KubernetesObject } from '../object/object.ts'
import { authorAnnotation, credentialOf } from '../object/user.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'
import { missingPermission } from './permissions/object-permission.ts'

/**
 * Records who changed a HelmChart, HelmChartConfig or SiteStack, because its Job may run much later. A user who changes or removes the
 * annotation becomes the author, so it cannot be forged. This process's own changes have no author.
 */
export const chartAuthor = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ChartAuthor',
  mutate(request) {
    const { definition, subresource, object, current, context } = request
    const { group, resource } = definition
    const runsHelm = group === 'helm.cattle.io' || (group === 'skein.local' && resource === 'sitestacks')
    if (!runsHelm || subresource !== '' || !object) return
    const { metadata } = object
    const keepsAuthor = metadata.annotations?.[authorAnnotation] === current?.metadata.annotations?.[authorAnnotation]
    if (current && keepsAuthor && isEqualJson(object.spec, current.spec)) return
    const isApproved =
      resource === 'sitestacks' &&
      (!keepsAuthor || vouchesForSource(request)) &&
      !missingPermission(authorizer, request, '*', everything, '')
    const author = { ...credentialOf(context.user), approvesCrds: isApproved || undefined }
    if (context.isTrusted) delete metadata.annotations?.[authorAnnotation]
    else metadata.annotations = { ...metadata.annotations, [authorAnnotation]: JSON.stringify(author) }
  },
})

const everything = { group: '*', version: '*', resource: '*', kind: '*', namespaced: false }

/** An administrator who only pauses another user's SiteStack has not reviewed its CRDs. */
function vouchesForSource({ object, current }: AdmissionRequest): boolean {
  const sourceOf = (spec: unknown): string => {
    const { manifests, chart } = (spec ?? {}) as { manifests?: string; chart?: { ref?: string; content?: string } }
    return JSON.stringify([manifests, chart?.ref, chart?.content])
  }
  return !current || approvesCrds(current) || sourceOf(object!.spec) !== sourceOf(current.spec)
}

/** Whether a cluster administrator stands behind a SiteStack. */
export function approvesCrds({ metadata }: KubernetesObject): boolean {
  try {
    return JSON.parse(metadata?.annotations?.[authorAnnotation] ?? '{}').approvesCrds === true
  } catch {
    // An unreadable author approves nothing.
    return false
  }
}
