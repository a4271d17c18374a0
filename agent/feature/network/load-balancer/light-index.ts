/** What other features need of pools even while they are unused. */
export { installedMetalLb } from './controller/duty-switch.ts'
export { bgpAdvertisementsRef, poolNamespaces } from './controller/kinds.ts'
