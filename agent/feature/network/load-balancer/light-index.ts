/** What other features need of pools even while they are unused. */

export * as crdSchema from './controller/crd-schema.ts'
export { installedMetalLb } from './controller/duty-switch.ts'
export {
  bgpAdvertisementsRef,
  formerAddressesAnnotation,
  fromPoolAnnotation,
  poolNamespaces,
} from './controller/kinds.ts'
