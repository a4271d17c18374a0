import type { DeclaredCrds } from '../../../framework/state/declaration.ts'
import { bgpAdvertisementsRef } from '../load-balancer/light-index.ts'
import { communitiesRef, peersRef, profilesRef } from './model/kinds.ts'

export const bgpCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [peersRef, profilesRef, bgpAdvertisementsRef, communitiesRef],
  load: () => import('./model/crds.ts'),
  installedBy: 'Their first object, or `skein bgp enable`',
}
