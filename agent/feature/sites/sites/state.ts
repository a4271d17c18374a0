import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../framework/state/declaration.ts'

export const siteCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [sites],
  load: () => import('./crd.ts'),
}

/** `home` is always stated, because the first site of a new cluster starts as its home. */
function exported(site: Site): Site {
  const { lost: _, home = false, ...spec } = site.spec ?? {}
  return { ...site, spec: { ...spec, home } }
}

export const state = (): Declaration[] => [siteCrds, settingsOfKind(sites, { exported })]
