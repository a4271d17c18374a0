export { type AddressReason, type AddressState, type AddressStates, addressReasons } from './shared/address-state.ts'
