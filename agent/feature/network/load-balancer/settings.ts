import type { ApiObject } from '../../../../api/object/object.ts'
import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { services } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import {
  invalidValue,
  type MetadataRule,
  metadataSettings,
  systemConfigMapCheck,
} from '../../../framework/settings-checks.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../framework/state/declaration.ts'
import { configMap, managedConfigMap } from '../../../framework/state/objects.ts'
import type { SiteReference } from '../../../framework/state/site-reference.ts'
import { planName } from '../../../network/ownership/announcement-plan.ts'
import { apiAddressName, parseApiAddress } from '../../../network/ownership/api-address.ts'
import { allocationToSite, type IPAddressPool, poolNamespaces, poolsRef, siteOfPool } from './controller/kinds.ts'
import { poolCrds } from './declared-crds.ts'

/** Each key is the name of a node, and holds that node's `--api-address` values. */
const apiAddresses = systemConfigMapCheck(apiAddressName, (data) =>
  Object.entries(data).flatMap(([node, text = '']) => {
    if (text.split(/\s+/).every((word) => word === '' || parseApiAddress(word) !== undefined)) return []
    const expected = 'expected addresses or names separated by spaces, such as 192.168.1.10:6443 api.example.com'
    return invalidValue(`data[${node}]`, text, expected, (stored) => (stored as ConfigMap).data?.[node] === text)
  }),
)

/** Overlaps between pools are not checked here: they depend on other objects, and are reported in the pool's status. */
const pools: ObjectCheck = {
  resources: [poolsRef],
  matches: ({ metadata }) => poolNamespaces.includes(metadata.namespace ?? ''),
  async inspect(object) {
    const { parseRange } = await import('./controller/pool.ts')
    const expected = 'expected a range of host addresses, such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28'
    return rangesOf(object).flatMap((text, index) =>
      parseRange(text) === undefined
        ? invalidValue(`spec.addresses[${index}]`, text, expected, (stored) => rangesOf(stored).includes(text))
        : [],
    )
  },
}

/** The CRD may be a user's own, with another schema. */
function rangesOf({ spec }: ApiObject): string[] {
  return Array.isArray(spec?.addresses) ? spec.addresses.map(String) : []
}

const requestedAddresses: MetadataRule = async (_, service) => {
  const { askedAddresses } = await import('./controller/address-requests.ts')
  const asked = askedAddresses(service as Service)
  return typeof asked === 'string' ? [asked] : []
}

const poolSites: SiteReference<IPAddressPool> = {
  kind: 'sites',
  what: 'address pool',
  resource: poolsRef,
  find: (view) => poolNamespaces.flatMap((namespace) => view.list(poolsRef, namespace)),
  read: (pool) => [siteOfPool(pool) ?? []].flat().map((site) => ({ site, text: pool.spec?.addresses?.join(', ') })),
  patch: (entries) => ({ spec: { serviceAllocation: allocationToSite(entries.at(-1)!.site) } }),
}

const crdsOnDemand: DeclaredCrds = {
  ...poolCrds,
  leftToChart: 'metallb',
  enable: async ({ client }) => (await import('./admin.ts')).enablePools(client),
}

export const state = (): Declaration[] => [
  crdsOnDemand,
  ...poolCrds.resources.map((ref) =>
    settingsOfKind(ref, {
      exported: (object) => (poolNamespaces.includes(object.metadata?.namespace ?? '') ? object : undefined),
    }),
  ),
  configMap(apiAddressName, {
    edge: 'all',
    isManaged: true,
    about: "Each node's values of `--api-address`.",
    check: apiAddresses,
  }),
  pools,
  poolSites,
  managedConfigMap(planName, 'edit the IPAddressPools instead', { edge: 'all', about: 'The assigned pool addresses.' }),
  metadataSettings([services], 'annotations', {
    'metallb.io/loadBalancerIPs': requestedAddresses,
    'metallb.universe.tf/loadBalancerIPs': requestedAddresses,
  }),
]
