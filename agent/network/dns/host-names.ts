import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { type Address, parseAddress } from '../address/address.ts'
import type { Reply } from './reply.ts'
import { classIn, type Query, rcodes, types } from './wire.ts'
import { addressRecord, ttlSeconds, type ZoneAnswer } from './zone.ts'

/** The addresses of each name, or the name that it is an alias of. A key may begin with `*.`. */
export type Hosts = ReadonlyMap<string, Address[] | string>

/** Names outside the cluster domain that the cluster DNS answers itself. */
export class HostNames {
  hosts: Hosts = new Map()
  #nodes = new Map<string | undefined, Address[]>()

  setNodes(nodes: readonly Node[]): void {
    const addressesOf = ({ status }: Node): Address[] =>
      (status?.addresses ?? []).flatMap(({ type, address }) => (type === 'InternalIP' && parseAddress(address)) || [])
    this.#nodes = new Map(nodes.map((node) => [node.metadata?.name, addressesOf(node)]))
  }

  /** Answers from `hosts`. A wildcard matches exactly one label, as in an Ingress. */
  answer(query: Query): ZoneAnswer {
    if (this.hosts.size === 0 || query.class !== classIn) return { kind: 'elsewhere' }
    const name = query.labels.join('.')
    const target = this.hosts.get(name) ?? this.hosts.get(['*', ...query.labels.slice(1)].join('.'))
    // A wildcard can be an alias of a name that it covers.
    if (target === undefined || target === name) return { kind: 'elsewhere' }
    // Mail and verification records of the same name still come from its real zone.
    if (query.type !== types.A && query.type !== types.AAAA) return { kind: 'elsewhere' }
    if (typeof target !== 'string') return { kind: 'reply', reply: addressReply(query, target) }
    return {
      kind: 'alias',
      target,
      reply: { rcode: rcodes.NOERROR, answers: [{ name, ttlSeconds, type: 'CNAME', target }] },
    }
  }

  nodeReply(query: Query): Reply | undefined {
    const addresses = query.class === classIn ? this.#nodes.get(query.labels.join('.')) : undefined
    return addresses && addressReply(query, addresses)
  }
}

function addressReply({ labels, type }: Query, addresses: readonly Address[]): Reply {
  const records = addresses.map((address) => addressRecord(labels.join('.'), address))
  return { rcode: rcodes.NOERROR, answers: records.filter((record) => types[record.type] === type) }
}
