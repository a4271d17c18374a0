import { type Site, sites } from '../../../../../api/object/site-kind.ts'
import type { AdmissionPlugin } from '../../../../../api/resource/admission.ts'

/** Release 0.4.0 reads only `spec.witnesses`. While a Site uses `spec.arpTargets`, a change of either name changes both. */
export const arpTargetsAlias: AdmissionPlugin = {
  name: 'SiteArpTargets',
  mutate({ definition, subresource, object, current }) {
    if (definition.group !== sites.group || definition.resource !== sites.resource || subresource !== '') return
    const [spec, before = {}] = [(object as Site | undefined)?.spec, (current as Site | undefined)?.spec]
    if (!spec) return
    const isKept = (name: 'arpTargets' | 'witnesses'): boolean => Bun.deepEquals(spec[name], before[name])
    if (!spec.arpTargets) {
      if (before.arpTargets && isKept('witnesses')) delete spec.witnesses
    } else if (spec.witnesses && isKept('arpTargets') && !isKept('witnesses')) spec.arpTargets = spec.witnesses
    else spec.witnesses = spec.arpTargets
  },
}
