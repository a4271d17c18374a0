import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { FamilyRanges } from '../../../network/address/cluster-ranges.ts'
import type { NodeFamilies } from './rpc.ts'

export type OwnFamilies = Pick<NodeFamilies, 'podCidrs' | 'problem'>

/** Responds with the reasons why the node cannot use these ranges. Changes nothing. */
export const checkCall = new PeerCall<FamilyRanges, string[]>('ipv6-check', 15_000)

export const familiesCall = new PeerCall<null, OwnFamilies>('ipv6-families', 10_000)
