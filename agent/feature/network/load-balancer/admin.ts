import type { Client } from '../../../../api/client/client.ts'
import { ApiError, ignoreAlreadyExists, isReason } from '../../../../api/object/api-error.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import { installCrds } from '../../../control/controller-runtime/crd-installer.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { DeclaredCrds } from '../../../framework/state/declaration.ts'
import { type AddressState, addressStateText } from '../addresses/index.ts'
import type { AnnouncedAddresses } from './announce/announced-addresses.ts'
import {
  advertisementsRef,
  allocationToSite,
  type IPAddressPool,
  poolNamespaces,
  poolsRef,
} from './controller/kinds.ts'
import { readPools } from './controller/pool.ts'
import { poolCrds } from './declared-crds.ts'
import type { NewPool, PoolList } from './rpc.ts'

const namespace = poolNamespaces[0]!

/** Installs the CRDs for pools and advertisements. MetalLB's own CRDs are not changed. */
export async function enablePools(client: Client, ...more: DeclaredCrds[]): Promise<Record<string, never>> {
  await client
    .resource(namespaces)
    .create({ metadata: { name: namespace } })
    .catch(ignoreAlreadyExists)
  for (const crds of [poolCrds, ...more]) await installCrds(client, crds)
  return {}
}

/** A pool and its advertisement, of the same name. */
export async function addPool(client: Client, { name, addresses, site }: NewPool): Promise<NewPool> {
  if (addresses.length === 0)
    throw new AdminRefusal('a pool needs a name and addresses: skein pool add shop 192.168.1.240-192.168.1.250')
  if (site !== undefined && !(await client.resource(nodes).list()).items.some((node) => siteOf(node) === site))
    throw new AdminRefusal(`no node is in the site ${site}: see skein site list`)
  const spec = { addresses, ...(site && { serviceAllocation: allocationToSite(site) }) }
  const pool = { metadata: { name, namespace }, spec }
  const others = await poolsOf(client)
  if (others.some(({ metadata }) => metadata?.name === name && metadata.namespace === namespace))
    throw new AdminRefusal(
      `the pool ${name} already exists: change it with kubectl -n ${namespace} edit ipaddresspool ${name}`,
    )
  const youngest = { spec, metadata: { ...pool.metadata, creationTimestamp: '9999-01-01T00:00:00Z' } }
  const { fault } = readPools([...others, youngest], []).at(-1)!
  if (fault) throw new AdminRefusal(fault)
  await enablePools(client)
  try {
    // The advertisement comes first, so that no Service is warned that it is missing.
    await client
      .resource(advertisementsRef)
      .create({ metadata: pool.metadata, spec: { ipAddressPools: [name] } })
      .catch(ignoreAlreadyExists)
    await client.resource(poolsRef).create(pool)
  } catch (error) {
    throw error instanceof ApiError ? new AdminRefusal(error.message) : error
  }
  return { name, addresses, site }
}

/** Refuses a pool whose addresses are in use, unless forced. An advertisement that also names other pools stays. */
export async function removePool(
  client: Client,
  { name, force }: { name: string; force?: boolean },
): Promise<{ name: string }> {
  const named = (await poolsOf(client)).filter(({ metadata }) => metadata?.name === name)
  const pool = named.find(({ metadata }) => metadata?.namespace === namespace) ?? named[0]
  if (!pool) throw new AdminRefusal(`no pool is named ${name}: skein pool list shows them`)
  if (!force && (pool.status?.assignedIPv4 || pool.status?.assignedIPv6)) {
    throw new AdminRefusal(
      `Services have addresses from the pool ${name}: see skein pool list; --force removes it anyway`,
    )
  }
  await client.resource(poolsRef, pool.metadata?.namespace).delete(name)
  const advertisements = client.resource(advertisementsRef, pool.metadata?.namespace)
  const own = (await advertisements.list()).items.find(({ metadata }) => metadata?.name === name)
  if (Bun.deepEquals(own?.spec?.ipAddressPools, [name]) && !own?.spec?.ipAddressPoolSelectors)
    await advertisements.delete(name)
  return { name }
}

/** An address that several objects share serves as long as one of them does. */
function observedAt(states: readonly AddressState[], address: string, site?: string) {
  const own = states.filter((one) => one.address === address && (site === undefined || one.site === site))
  const find = (wanted: AddressState['state']) => own.find(({ state }) => state === wanted)
  const best = find('serving') ?? find('down') ?? own[0]
  return { state: best ? addressStateText(best) : 'unknown', holder: best?.holder }
}

export async function listPools(
  client: Client,
  { plan, api, announcer }: AnnouncedAddresses,
  states: readonly AddressState[] = [],
): Promise<PoolList> {
  const pools = readPools(await poolsOf(client), []).map(({ name, object, fault, site }) => ({
    name,
    site,
    addresses: object.spec?.addresses ?? [],
    fault: fault ?? object.status?.conditions?.find(({ message }) => message)?.message,
  }))
  const holders = announcer?.holders
  const ofApi = api.map(({ host }) => {
    const { state, holder } = observedAt(states, host)
    return { address: host, services: ['default/kubernetes'], node: holders?.get(host) ?? holder, state }
  })
  const ofPools = plan.addresses.map(({ address, pool, services, isRouted, group, site }) => {
    // This node's site may have the same address as another.
    const node = plan.groups[group]!.find((candidate) => candidate.node === holders?.get(address))?.node
    const { state, holder } = observedAt(states, address, site)
    return { address, pool, services, isRouted, node: node ?? holder, state }
  })
  return { pools, addresses: [...ofApi, ...ofPools] }
}

/** Empty while the CRD is not installed. */
export async function poolsOf(client: Client): Promise<IPAddressPool[]> {
  try {
    return (await client.resource(poolsRef).list({ resourceVersion: '0' })).items
  } catch (error) {
    if (isReason(error, 'NotFound')) return []
    throw error
  }
}
