import { PeerCall } from '../../../framework/peer-rpc.ts'

export interface ProbeRequest {
  host: string
  port: number
  key?: string
}

export interface Probe {
  key?: string
  problem?: string
}

/** A witness on a site's LAN can only be tested from there. */
export const probeWitnessCall = new PeerCall<ProbeRequest, Probe>('witness-probe', 10_000)
