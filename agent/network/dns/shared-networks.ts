/** Names that only the members of a network can resolve, as in Docker. A network can span namespaces. */
import type { Namespace, Pod, PodStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { field } from '../../framework/request-schema.ts'

/** A JSON list of NetworkMember. It is on the Namespace, so that the users of a namespace cannot claim networks or names. */
export const networksAnnotation = 'skein.local/dns-networks'

/** The pods of one headless Service in one network. All names are in lower case. */
export interface NetworkMember {
  service: string
  network: string
  /** Other namespaces that share a network of this name are in the same network. */
  isShared: boolean
  /** Each also resolves as `NAME.NETWORK`. */
  names: string[]
  /** Where the project runs. */
  node?: string
}

export const networkMembers = field.array(
  field.object({
    service: field.string,
    network: field.string,
    isShared: field.boolean,
    names: field.array(field.string),
    node: field.optional(field.string),
  }),
)

export function networkMembersOf({ metadata }: Namespace): NetworkMember[] {
  try {
    return networkMembers(JSON.parse(metadata?.annotations?.[networksAnnotation] ?? '[]'), '')
  } catch {
    // An annotation that was damaged by hand grants nothing, and the next `skein up` replaces it.
    return []
  }
}

interface LocalPod {
  namespace: string
  labels: Record<string, string>
  addresses: string[]
}

export class SharedNetworks {
  readonly #members = new Map<string, NetworkMember[]>()
  /** By UID. A pod's first queries arrive before any EndpointSlice lists it. */
  readonly #localPods = new Map<string, LocalPod>()

  setMembers(namespace: string, members: NetworkMember[]): void {
    if (members.length > 0) this.#members.set(namespace, members)
    else this.#members.delete(namespace)
  }

  get isEmpty(): boolean {
    return this.#members.size === 0
  }

  hasMembers(namespace: string): boolean {
    return this.#members.has(namespace)
  }

  /** Takes a status from this node's worker; undefined once the pod is gone. */
  podChanged({ metadata, spec }: Pod, status: PodStatus | undefined): void {
    const { uid = '', namespace = '', labels = {} } = metadata ?? {}
    if (!status || spec?.hostNetwork || status.phase === 'Succeeded' || status.phase === 'Failed') {
      this.#localPods.delete(uid)
      return
    }
    const addresses = (status.podIPs ?? [{ ip: status.podIP }]).flatMap(({ ip }) => ip ?? [])
    this.#localPods.set(uid, { namespace, labels, addresses })
  }

  localPodAt(address: string): LocalPod | undefined {
    return this.#localPods.values().find(({ addresses }) => addresses.includes(address))
  }

  /**
   * The Services, as `namespace/name`, that `name` stands for. `isClient` tells whether the client is a pod of a Service
   * in `namespace`. A name that this namespace has never leads elsewhere. If several others have it, those on the
   * client's node are returned, or else all: Docker's networks end at the host, so many sites use the same names.
   */
  find(namespace: string, name: string, isClient: (service: string) => boolean): string[] {
    const hasName = ({ names, network }: NetworkMember) =>
      names.includes(name) || (name.endsWith(`.${network}`) && names.includes(name.slice(0, -network.length - 1)))
    const own = this.#members.get(namespace) ?? []
    const isOwn = own.some(hasName)
    const named = (isOwn ? [[namespace, own] as const] : [...this.#members]).flatMap(([owner, members]) =>
      members.filter((member) => (isOwn || member.isShared) && hasName(member)).map((member) => ({ owner, member })),
    )
    for (const { service, network, isShared, node } of own) {
      const found = named.filter(({ member }) => member.network === network && member.isShared === isShared)
      if (found.length === 0 || !isClient(service)) continue
      const local = found.filter(({ member }) => member.node === node)
      return (local.length > 0 ? local : found).map(({ owner, member }) => `${owner}/${member.service}`)
    }
    return []
  }
}
