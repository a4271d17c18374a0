/** `skein network check` where no node is ready. */
import { parseToken } from '../../../mesh/identity/token.ts'
import { readJoinedDht, readKnownPeers } from '../../../mesh/node/known-peers.ts'
import { chooseDht, parseDht } from '../../../mesh/swarm/dht-choice.ts'
import { hostOf, isGlobal } from '../../../mesh/swarm/endpoint.ts'
import { probeAlone } from '../../../mesh/swarm/netcheck/active-probe.ts'
import { memberFlags } from '../../cluster/flags.ts'
import { hostAddresses } from '../../cluster/own-addresses.ts'
import { findToken } from '../../cluster/token-source.ts'
import { type NetworkReport, reportOf } from '../../feature/network/network-check/index.ts'
import { probeGateway } from '../../feature/network/port-mapping/index.ts'
import type { CommandContext } from '../../framework/command.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { readStartSettings } from '../flags/cluster-settings.ts'
import { dataDirectoryOf, isSameDirectory, readConfiguration, unitSettings } from '../flags/node-settings.ts'

export interface DiscoveryFlags {
  dht?: string
  rendezvous?: string[]
  join?: string
}

/** Chooses the DHT as a start would, so that the public DHT is contacted only if the node would use it. */
export async function checkAlone(
  flags: DiscoveryFlags,
  directory: DataDirectory,
  { configFile, log }: CommandContext,
): Promise<NetworkReport> {
  const { settings, entries, unit } = readConfiguration(configFile, unitSettings())
  const isConfigured = configFile !== undefined || isSameDirectory(directory.root, dataDirectoryOf(settings))
  const ofCluster = await readStartSettings(
    isConfigured ? entries : [],
    (isConfigured && unit?.settings) || new Map(),
    directory,
  )
  const setting = (key: string) => (isConfigured ? settings.get(key) : undefined) ?? ofCluster.settings.get(key)
  const { mesh, join } = memberFlags.parse({
    dht: flags.dht ?? setting('dht'),
    rendezvous: flags.rendezvous ?? setting('rendezvous'),
    join: flags.join ?? setting('join'),
    advertise: setting('advertise'),
  })
  const found = await findToken({
    flag: join.token,
    env: process.env,
    installed: directory.joinToken,
    executable: process.execPath,
  })
  const token = found && parseToken(found.text)
  const known = await readKnownPeers(directory.peers)
  const peers = [...known.peers.values()].flatMap(({ udp }) => udp)
  const rendezvous = [
    ...mesh.rendezvous,
    ...(token?.endpoints.rendezvous ?? []),
    ...known.rendezvous,
    ...peers.filter((endpoint) => isGlobal(hostOf(endpoint))),
  ]
  const { dht } = chooseDht({
    asked: mesh.dht ?? parseDht(token?.dht) ?? (await readJoinedDht(directory.joinedDht, log)),
    isPublic: token === undefined && (mesh.advertise.length > 0 || hostAddresses().some(isGlobal)),
    meetingPoints: rendezvous,
  })
  const isMappingOff = Boolean(setting('disable-port-mapping'))
  const [seen, router] = await Promise.all([
    probeAlone({ dht, rendezvous, members: [...(token?.endpoints.members ?? []), ...peers] }, log),
    isMappingOff ? undefined : probeGateway(),
  ])
  return reportOf(seen, { router, portMapping: isMappingOff ? { state: 'off', disabledBy: 'node' } : undefined })
}
