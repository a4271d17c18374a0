export { listAddressesCall } from './rpc.ts'
export {
  type AddressReason,
  type AddressState,
  type AddressStates,
  addressReasons,
  addressStateText,
  ownerText,
  placeText,
} from './shared/address-state.ts'
export { addressDown } from './warnings.ts'
