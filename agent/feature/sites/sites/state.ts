import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { siteLogLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, type DeclaredCrds, levelUse, settingsOfKind } from '../../../framework/state/declaration.ts'

export const siteCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [sites],
  load: () => import('./crd.ts'),
}

export const bindingUse = levelUse(siteLogLevel, 'a protected namespace')

/** `home` is always stated, because the first site of a new cluster starts as its home. */
function exported(site: Site): Site {
  const { lost: _, witnesses, home = false, ...spec } = site.spec ?? {}
  // Admission copies `arpTargets` to its earlier name, which is the only one that release 0.4.0 accepts.
  return { ...site, spec: { ...spec, witnesses: spec.arpTargets ? undefined : witnesses, home } }
}

export const state = (): Declaration[] => [siteCrds, bindingUse, settingsOfKind(sites, { exported })]
