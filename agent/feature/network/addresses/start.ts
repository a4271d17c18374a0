import type { Started } from '../../../framework/feature.ts'
import type { AddressStates } from './shared/address-state.ts'

export async function start(): Promise<Started<{ addressStates: AddressStates }>> {
  return { gives: { addressStates: { list: () => [], onChange: () => () => {} } } }
}
