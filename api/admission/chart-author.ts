import { isEqualJson } from '../object/json-value.ts'
import { authorAnnotation, credentialOf } from '../object/user.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'

/**
 * Records who changed a HelmChart, HelmChartConfig or SiteStack, because its Job may run much later. A user who changes or removes the
 * annotation becomes the author, so it cannot be forged. This process's own changes have no author.
 */
export const chartAuthor: AdmissionPlugin = {
  name: 'ChartAuthor',
  mutate({ definition, subresource, object, current, context }) {
    const { group, resource } = definition
    const runsHelm = group === 'helm.cattle.io' || (group === 'skein.local' && resource === 'sitestacks')
    if (!runsHelm || subresource !== '' || !object) return
    const { metadata } = object
    const keepsAuthor = metadata.annotations?.[authorAnnotation] === current?.metadata.annotations?.[authorAnnotation]
    if (current && keepsAuthor && isEqualJson(object.spec, current.spec)) return
    if (context.isTrusted) delete metadata.annotations?.[authorAnnotation]
    else
      metadata.annotations = { ...metadata.annotations, [authorAnnotation]: JSON.stringify(credentialOf(context.user)) }
  },
}
