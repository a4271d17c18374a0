/** MetalLB's kinds for BGP. BGPAdvertisement is declared with the pools. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { Condition, LabelSelector } from '../../../../../api/schema/generated/types/meta-v1.ts'

export interface WithConditions extends KubernetesObject {
  status?: { conditions?: Condition[] }
}

export interface PeerSpec {
  myASN?: number
  peerASN?: number
  dynamicASN?: string
  localASN?: number
  peerAddress?: string
  interface?: string
  sourceAddress?: string
  peerPort?: number
  holdTime?: string
  keepaliveTime?: string
  connectTime?: string
  routerID?: string
  nodeSelectors?: LabelSelector[]
  password?: string
  passwordSecret?: { name?: string; namespace?: string }
  bfdProfile?: string
  enableGracefulRestart?: boolean
  ebgpMultiHop?: boolean
  vrf?: string
  disableMP?: boolean
  dualStackAddressFamily?: boolean
}

export interface BGPPeer extends WithConditions {
  spec?: PeerSpec
}

export interface BFDProfile extends WithConditions {
  spec?: {
    receiveInterval?: number
    transmitInterval?: number
    detectMultiplier?: number
    echoInterval?: number
    echoMode?: boolean
    passiveMode?: boolean
    minimumTtl?: number
  }
}

export interface Community extends WithConditions {
  spec?: { communities?: { name?: string; value?: string }[] }
}

const ofMetalLb = { group: 'metallb.io', version: 'v1beta1', namespaced: true }
export const peersRef: ResourceRef<BGPPeer> = {
  ...ofMetalLb,
  version: 'v1beta2',
  resource: 'bgppeers',
  kind: 'BGPPeer',
}
export const profilesRef: ResourceRef<BFDProfile> = { ...ofMetalLb, resource: 'bfdprofiles', kind: 'BFDProfile' }
export const communitiesRef: ResourceRef<Community> = { ...ofMetalLb, resource: 'communities', kind: 'Community' }

/** A ConfigMap in kube-system that records `skein bgp enable`. CRDs and peers alone may be what MetalLB has left. */
export const enabledMarker = 'skein-bgp-enabled'

/** Of a BGPPeer: the networks within which its routes are installed. */
export const importAnnotation = 'skein.local/import-routes'
/** Of a BGPAdvertisement: also announces the pod ranges, and lets these networks connect to pods. */
export const podClientsAnnotation = 'skein.local/pod-clients'
