/** The checked configuration, which the leader writes and the nodes apply. It is a Secret because it holds the passwords. */
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { LabelSelector } from '../../../../../api/schema/generated/types/meta-v1.ts'
import type { BGPAdvertisement } from '../../load-balancer/index.ts'

/** In kube-system. It exists while BGP is configured. */
export const planName = 'skein-bgp-plan'
export const planKey = `kube-system/${planName}`

export interface Bfd {
  receiveMs: number
  transmitMs: number
  multiplier: number
  isPassive: boolean
  hasMinimumTtl: boolean
}

export interface PeerSettings {
  address: string
  port: number
  localAsn: number
  remoteAsn: number | 'external'
  source?: string
  routerId?: string
  holdSeconds: number
  keepaliveSeconds?: number
  connectSeconds: number
  password?: string
  bfd?: Bfd
  restartsGracefully: boolean
  isMultihop: boolean
  isDualStack: boolean
  imports: string[]
  nodeSelectors?: LabelSelector[]
}

export interface AdvertisementSettings {
  spec: NonNullable<BGPAdvertisement['spec']>
  /** Two numbers each, or three for a large community. */
  communities: number[][]
  podClients: string[]
}

export interface PlannedPeer extends PeerSettings {
  name: string
  nodes: string[]
}

export interface PlannedAdvertisement extends AdvertisementSettings {
  /** `namespace/name`, like the Services. */
  key: string
  nodes: string[]
  routes: { address: string; prefix: string; services: string[] }[]
}

export interface BgpPlan {
  peers: PlannedPeer[]
  advertisements: PlannedAdvertisement[]
  /** The invalid objects, as in `BGPPeer metallb-system/router`. */
  problems: { object: string; message: string }[]
}

export const emptyPlan: BgpPlan = { peers: [], advertisements: [], problems: [] }

export const planData = (plan: BgpPlan): Record<string, string> => ({
  plan: Buffer.from(JSON.stringify({ format: 1, ...plan })).toBase64(),
})

/** Undefined if somebody has overwritten the plan. The leader then writes it again. */
export function readBgpPlan(secret: Secret | undefined): BgpPlan | undefined {
  if (secret === undefined) return emptyPlan
  try {
    const { peers, advertisements, problems } = JSON.parse(
      Buffer.from(secret.data!.plan!, 'base64').toString(),
    ) as BgpPlan
    const isWhole =
      [...peers, ...advertisements].every(({ nodes }) => Array.isArray(nodes)) && problems.every(({ object }) => object)
    return isWhole ? { peers, advertisements, problems } : undefined
  } catch {
    return undefined
  }
}
