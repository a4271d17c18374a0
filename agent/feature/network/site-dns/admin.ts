import { createHash } from 'node:crypto'
import type { Client } from '../../../../api/client/client.ts'
import { namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { decodeSecretData, type SettingsData, settingsNamespace } from '../../../framework/settings.ts'
import { plainName } from '../../../network/address/host-name.ts'
import { checkCall } from './peer-rpc.ts'
import { zoneSchema, zoneSecrets } from './plan/settings.ts'
import type { ZonePlace } from './rpc.ts'
import { localZone, type ZoneReport } from './shared/report.ts'
import { noPeerMessage, type SitePeers } from './site-peers.ts'
import { type StoredZone, storedZones, zonesOfSite } from './stored-zones.ts'
import { checkZone } from './unicast/zone-updater.ts'

const silentMessage = 'no node of the site has reported: it is unreachable or starting'
const shortHash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 10)
const secretsOf = (client: Client) => client.resource(secrets, settingsNamespace)

async function entriesOf(client: Client, zone: string): Promise<StoredZone[]> {
  const { items } = await secretsOf(client).list({ fieldSelector: `type=${zoneSecrets.type}` })
  return storedZones(items).filter((one) => one.zone === zone)
}

/** Asks the sites now. Their state is not stored, so that it causes no writes and no traffic between sites. */
export async function listZones(
  zones: StoredZone[],
  peers: SitePeers,
  own: () => ZoneReport[],
  isPractice = false,
): Promise<ZoneReport[]> {
  const bySite = peers.bySite()
  const sites = new Set(zones.flatMap(({ site }) => (site === '*' ? [...bySite.keys()] : site)))
  const listings = [...sites].sort().map(async (site) => {
    const asked = (bySite.get(site) ?? []).map((peer) =>
      peer.name === peers.nodeName ? own() : peers.reportsOf(peer, true),
    )
    const reports = (await Promise.all(asked)).flat().sort((a, b) => Number(!!a.error) - Number(!!b.error))
    const usualError = asked.length > 0 ? silentMessage : noPeerMessage
    const error = isPractice ? 'a practice cluster publishes no names' : usualError
    return zonesOfSite(zones, site).map(
      ({ zone, server, state }) =>
        reports.find((one) => one.zone === zone) ?? {
          zone,
          site,
          server: server?.text,
          error,
          isRemoving: state === 'removing',
          names: [],
        },
    )
  })
  return (await Promise.all(listings)).flat()
}

function onlyEntry(entries: StoredZone[]): StoredZone | undefined {
  if (entries.length <= 1) return entries[0]
  const sites = entries.map(({ site }) => (site === '*' ? "'*'" : site)).sort()
  throw new AdminRefusal(`several sites have the zone ${entries[0]!.zone} (${sites.join(', ')}): give --site`)
}

/** Without `--site`, a request that only changes settings means the existing zone, whichever node receives it. */
function impliedSite(zone: string, given: SettingsData, entries: StoredZone[], ownSite?: string): string | undefined {
  const usual = zone === localZone ? '*' : ownSite
  const isChange =
    zone === localZone
      ? Object.entries(given).some(([key, value]) => key !== 'zone' && value !== undefined)
      : given.server === undefined
  return isChange && !entries.some(({ site }) => site === usual) ? (onlyEntry(entries)?.site ?? usual) : usual
}

export async function addZone(
  client: Client,
  peers: SitePeers,
  given: SettingsData,
  skipsCheck: boolean,
): Promise<ZonePlace> {
  const zone = plainName(given.zone?.trim() ?? '')
  const entries = await entriesOf(client, zone)
  const site = given.site ?? impliedSite(zone, given, entries, peers.ownSite)
  if (site === undefined) throw new AdminRefusal('this node has no site yet: try again, or give --site')
  if (site !== '*' && !peers.bySite().has(site)) throw new AdminRefusal(`--site ${site}: ${noPeerMessage}`)
  const existing = entries.find((one) => one.site === site)
  const data = decodeSecretData((existing ?? entries.find((one) => one.site === '*'))?.secret.data)
  for (const [key, value] of Object.entries({ ...given, zone, site, state: 'active' })) {
    if (value === undefined) continue
    if (existing && ['owner-id', 'txt-prefix'].includes(key) && value !== data[key])
      throw new AdminRefusal(
        `--${key} cannot change, because the records would lose their owner: remove the zone, and wait until skein dns list no longer shows it`,
      )
    if (key === 'allow-names' && value === '') delete data[key]
    else data[key] = value
  }
  // A renamed site keeps the Secret and the owner ID that were made from its former name.
  const nameFor = (id: string) => zoneSecrets.prefix + shortHash(`${id}/${zone}`)
  let id = site
  for (let number = 2; entries.some(({ secret }) => secret.metadata?.name === nameFor(id)); number++)
    id = `${site}.${number}`
  if (zone !== localZone) {
    const { metadata } = await client.resource(namespaces).get(settingsNamespace)
    data['owner-id'] ??= `skein-${shortHash(metadata!.uid!)}-${id}`
  }
  const [problem] = zoneSchema.inspect(data).problems
  if (problem) {
    const flag = { zone: 'the zone', key: '--key-file' }[problem.key] ?? `--${problem.key}`
    throw new AdminRefusal(`${flag}: ${problem.message}`)
  }
  if (zone !== localZone && !skipsCheck) await checkInSite(peers, site, data)
  const metadata = existing?.secret.metadata ?? { name: nameFor(id) }
  const encoded = Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')])
  await secretsOf(client)[existing ? 'update' : 'create']({
    metadata,
    type: zoneSecrets.type,
    data: Object.fromEntries(encoded),
  })
  return { zone, site }
}

export const checkHere = (data: SettingsData): Promise<{ error?: string }> => checkZone(zoneSchema.read(data))

async function checkInSite(peers: SitePeers, site: string, data: SettingsData): Promise<void> {
  const checks =
    site === peers.ownSite
      ? [checkHere(data)]
      : (peers.bySite().get(site) ?? []).map(({ key }) => checkCall.ask(peers.mesh.tunnels, key, data))
  const { error } = await Promise.any(checks).catch(() => ({
    error: `${silentMessage}. Use --no-check to add the zone anyway`,
  }))
  if (error) throw new AdminRefusal(error)
}

/** The site needs the key to delete the records, so it deletes the Secret itself when it is done. */
export async function removeZone(
  client: Client,
  request: { zone: string; site?: string; keepsRecords: boolean },
): Promise<ZonePlace & { isRemoving: boolean }> {
  const zone = plainName(request.zone)
  const entry = onlyEntry((await entriesOf(client, zone)).filter(({ site }) => site === (request.site ?? site)))
  if (!entry)
    throw new AdminRefusal(
      `the zone ${zone} was not added${request.site ? ` for site ${request.site}` : ''}: see skein dns list`,
    )
  const { secret, site } = entry
  const isRemoving = zone !== localZone && !request.keepsRecords
  if (isRemoving) await secretsOf(client).update({ ...secret, data: { ...secret.data, state: btoa('removing') } })
  else await secretsOf(client).delete(secret.metadata!.name!)
  return { zone, site, isRemoving }
}
