import { adminCall } from '../../../framework/admin-rpc.ts'
import type { AddressState } from './shared/address-state.ts'

/** Asks the reachable nodes, and gives the best observation of each published address. */
export const listAddressesCall = adminCall('address-list').reads().delegable().returns<AddressState[]>()
