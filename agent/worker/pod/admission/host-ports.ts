import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isSidecar } from '../../model/state.ts'

interface HostPort {
  ip: string
  protocol: string
  port: number
}

const everywhere = '0.0.0.0'

/** The node's ports that its pods have: two cannot have one, though both were put here by name, past the scheduler. */
export class HostPorts {
  /** By the pod's uid. */
  readonly #held = new Map<string, HostPort[]>()

  /** False when another pod has one of them; then this one gets none. */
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

/** Of containers and sidecars: init containers that end give theirs back. */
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
