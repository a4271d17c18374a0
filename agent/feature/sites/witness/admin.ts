import { formatWitness, parseWitness, type Site, sites } from '../../../../api/object/site-kind.ts'
import { assertWritable } from '../../../cluster/admin.ts'
import { type AdminHandler, AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import { specOf } from '../site-log/index.ts'
import { parseWitnessAddress } from './address.ts'
import { type Probe, type ProbeRequest, probeWitnessCall } from './peer-rpc.ts'
import { removeWitnessCall, type SiteWitness, setWitnessCall, witnessStatusCall } from './rpc.ts'
import { type Needs, probe, type Server, serversOf } from './servers.ts'

export function witnessHandlers(node: Needs): AdminHandler[] {
  const store = (site: string, witness: string | null): Promise<Site> =>
    node.localApi.client('system:skein:witness').resource(sites).patch(site, { spec: { witness } }, { type: 'merge' })
  return [
    handle(witnessStatusCall, () => Promise.all(siteNames(node).flatMap((site) => statusOf(node, site) ?? []))),
    handle(setWitnessCall, async (request) => {
      const address = parseWitnessAddress(request.address)
      if (address === undefined)
        throw new AdminRefusal(
          "the witness's address must be [KEY@]HOST[:PORT], with a host name, an IPv4 address or an IPv6 address in brackets",
        )
      const site = chooseSite(node, request.site)
      await assertWritable(node)
      const probes = await probeFrom(node, site, address)
      const failed = probes.find(({ problem }) => problem)
      if (failed)
        throw new AdminRefusal(`nothing was changed: ${failed.name} cannot use the witness, because ${failed.problem}`)
      if (new Set(probes.map(({ key }) => key)).size > 1)
        throw new AdminRefusal(
          'nothing was changed: the servers reach different witnesses at that address, so give one that they share',
        )
      const witness = formatWitness({ ...address, key: probes[0]!.key! })
      // The Site's schema drops the field until the leader has updated it.
      if ((await store(site, witness)).spec?.witness !== witness)
        throw new AdminRefusal('the Site kind is being updated: try again in a minute')
      return { site, witness, servers: probes.map(({ name }) => ({ name })) }
    }),
    handle(removeWitnessCall, async (request) => {
      const site = chooseSite(node, request.site)
      if (specOf(node, site).witness === undefined)
        throw new AdminRefusal(`the site ${site} has no witness: see skein witness status`)
      await assertWritable(node)
      await store(site, null)
      return { site }
    }),
  ]
}

const siteNames = (node: Needs): string[] => [...new Set(serversOf(node).flatMap(({ site }) => site ?? []))].sort()

/** In a cluster of two, the default is the site whose witness applies to both. */
function chooseSite(node: Needs, given: string | undefined): string {
  const names = siteNames(node)
  if (given === undefined && names.length > 1 && serversOf(node).length > 2)
    throw new AdminRefusal('the cluster has several sites: choose one with --site')
  const site = given ?? names.find((name) => specOf(node, name).witness) ?? names[0]
  if (site === undefined || !names.includes(site) || !node.localApi.registry.view().get(sites, '', site))
    throw new AdminRefusal(
      `there is no site ${site === undefined ? 'yet' : `${site} with a full peer`}: see skein site list`,
    )
  return site
}

function probeFrom(node: Needs, site: string, request: ProbeRequest): Promise<(Probe & { name: string })[]> {
  const { links, tunnels } = node.mesh
  const ask = ({ key }: Server): Promise<Probe> =>
    key === links.self
      ? probe(node, request)
      : probeWitnessCall
          .ask(tunnels, key, request)
          .catch(({ message }: Error) => ({ problem: `that server is down or still starting (${message})` }))
  const all = serversOf(node)
  const users = all.filter((server) => all.length === 2 || server.site === site)
  return Promise.all(users.map(async (server) => ({ name: server.name, ...(await ask(server)) })))
}

function statusOf(node: Needs, site: string): Promise<SiteWitness> | undefined {
  const address = parseWitness(specOf(node, site).witness)
  if (address === undefined) return undefined
  return probeFrom(node, site, address).then((probes) => ({
    site,
    witness: formatWitness(address),
    servers: probes.map(({ name, problem }) => ({ name, problem })),
  }))
}
