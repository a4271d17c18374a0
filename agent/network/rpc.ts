import { adminCall } from '../framework/admin-rpc.ts'
import { field } from '../framework/request-schema.ts'

/** How this node's pods reach another node's, as `skein network` shows it. */
export interface NodeTransport {
  node: string
  /** `route via 192.168.1.7`, `VXLAN to 172.16.0.3`, `tunnel`, `link`, or `none`. */
  way: string
  /** The other end of a tunnel or a link. */
  via?: string
  /** False: it does not answer, and nothing else does; or `pods` is failing. */
  isWorking: boolean
  /** No pod traffic goes to or from the node. `isWorking` is then the state of its link, and `way` the one last used. */
  isIdle?: boolean
  /** The last result of probes from pod to pod. Untested: the node is idle, off or starting. */
  pods?: 'ok' | 'failing' | 'untested'
  roundTripMs?: number
  /** Share of probes in the last minute. */
  loss?: number
}

/** Probes the paths to all nodes first, unless `isPassive` is set. */
export const networkTransportsCall = adminCall('network-ways', { isPassive: field.optional(field.boolean) })
  .reads()
  .delegable()
  .returns<NodeTransport[]>()
