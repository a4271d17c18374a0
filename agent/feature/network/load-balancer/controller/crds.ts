/** Definitions of the two kinds, for clusters without MetalLB's own. */
import { advertisementScope, conditions, count, definitionOf, list, object, selector, text } from './crd-schema.ts'
import { advertisementsRef, poolsRef } from './kinds.ts'

const poolSpec = {
  addresses: list(text, 'Ranges such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28.'),
  autoAssign: {
    type: 'boolean',
    default: true,
    description: 'If false, the pool is used only for Services that request it.',
  },
  avoidBuggyIPs: {
    type: 'boolean',
    default: false,
    description: 'If true, addresses that end in .0 or .255 are not assigned.',
  },
  serviceAllocation: object({
    priority: {
      type: 'integer',
      description: 'Among the pools that match a Service, the pool with the lowest value is used first.',
    },
    namespaces: list(text, 'Names of the namespaces whose Services may use the pool.'),
    namespaceSelectors: list(selector, 'Selects the namespaces whose Services may use the pool.'),
    serviceSelectors: list(selector, 'Selects the Services that may use the pool.'),
  }),
}

const poolStatus = object({
  assignedIPv4: count,
  assignedIPv6: count,
  availableIPv4: count,
  availableIPv6: count,
  conditions,
})

const preference = object(
  { weight: { type: 'integer', minimum: 1, maximum: 100 }, preference: selector },
  'weight',
  'preference',
)

const advertisementSpec = object({
  ...advertisementScope,
  preferredNodeSelectors: list(
    preference,
    'The available node with the highest sum of weights announces the addresses.',
  ),
  interfaces: list(text, "Interfaces to announce on; default: the interface on the address's network."),
})

export const revision = 1

export const crds = [
  definitionOf(poolsRef, object({ spec: object(poolSpec, 'addresses'), status: poolStatus }, 'spec'), {
    Addresses: '.spec.addresses',
    Accepted: '.status.conditions[0].status',
  }),
  definitionOf(advertisementsRef, object({ spec: advertisementSpec, status: { type: 'object' } }), {
    IPAddressPools: '.spec.ipAddressPools',
    Interfaces: '.spec.interfaces',
  }),
]
