import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isSidecar } from '../../model/state.ts'

interface HostPort {
  ip: string
  protocol: string
  port: number
}

const everywhere = '0.0.0.0'

/** Tracks the host ports of this node's pods, to prevent conflicts between pods that bypassed the scheduler. */
export class HostPorts {
  /** By the pod's uid. */
  readonly #held = new Map<string, HostPort[]>()

  /** Reserves the pod's host ports. Returns false, and reserves none, if another pod holds one of them. */
  take(pod: Pod): boolean {
    const uid = pod.metadata!.uid!
    const wanted = portsOf(pod)
    const others = [...this.#held].flatMap(([other, ports]) => (other === uid ? [] : ports))
    if (wanted.some((port) => others.some((other) => isSame(port, other)))) return false
    if (wanted.length > 0) this.#held.set(uid, wanted)
    return true
  }

  give(uid: string): void {
    this.#held.delete(uid)
  }
}

/** The host ports of containers and sidecars. Ordinary init containers release theirs when they exit. */
function portsOf({ spec }: Pod): HostPort[] {
  const { containers, initContainers = [], hostNetwork } = spec!
  return [...containers, ...initContainers.filter((container) => isSidecar(container))].flatMap(({ ports = [] }) =>
    ports.flatMap(({ hostIP, hostPort, containerPort, protocol = 'TCP' }) => {
      const port = hostPort || (hostNetwork ? containerPort : 0)
      return port ? [{ ip: hostIP || everywhere, protocol, port }] : []
    }),
  )
}

function isSame(a: HostPort, b: HostPort): boolean {
  const isOneAddress = a.ip === b.ip || a.ip === everywhere || b.ip === everywhere
  return a.port === b.port && a.protocol === b.protocol && isOneAddress
}
