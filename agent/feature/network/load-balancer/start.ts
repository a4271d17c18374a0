import { createHmac } from 'node:crypto'
import { EventRecorder } from '../../../../api/client/event/event-recorder.ts'
import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { clusterKeyPair } from '../../../../mesh/identity/cluster-key.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { trustedKeySets } from '../../../cluster/certificate/trust.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { packedNft } from '../../../network/nftables/nft-program.ts'
import { type ApiAddress, apiAddressText } from '../../../network/ownership/api-address.ts'
import { listAddressesCall } from '../addresses/index.ts'
import { AnnouncedAddresses } from './announce/announced-addresses.ts'
import { commonKeyOf } from './announce/bid-keys.ts'
import type { loadBalancerFlags } from './flags.ts'
import { ResponderFiles } from './responder/files.ts'
import { sshRisks } from './risks.ts'
import { addPoolCall, enablePoolsCall, listPoolsCall, removePoolCall } from './rpc.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof loadBalancerFlags>
  running: RunningNode
  liveKeyring: LiveKeyring
  mesh: Mesh
  localApi: LocalApi
  routingSwitch: SiteSwitch
  networkAccess: NetworkAccess
  apiEndpoint: ApiAddress
  certifyApi(hosts: string[]): Promise<void>
}

/** Announces the pool addresses and the API's virtual IP on the local network. */
export async function start(node: Needs): Promise<Started> {
  const log = node.log.child('addresses')
  const client = node.localApi.client('system:skein-addresses')
  const events = new EventRecorder(client, node.mesh.consensus.clock, log)
  const addresses = new AnnouncedAddresses({
    client: node.routingSwitch.client('system:skein-addresses'),
    events,
    log,
    access: node.networkAccess,
    nodeName: node.assignment.nodeName,
    files: ResponderFiles.of(node.directory),
    connectionsPath: node.directory.connections,
    nft: node.payload && packedNft(node.payload),
    apiEndpoint: node.apiEndpoint,
    ownApiAddresses: node.options.apiAddresses,
    certify: node.certifyApi,
    isPractice: node.liveKeyring.current.operations.isPractice,
    commonKey: commonKeyOf(clusterKeyPair(node.liveKeyring.current).publicKey.toString('hex')),
    keys: () =>
      trustedKeySets(node.liveKeyring.current).map(({ clusterSeed }) =>
        createHmac('sha256', clusterSeed).update('skein address bids').digest(),
      ),
  })
  await addresses.start()
  const unfollow = node.liveKeyring.onChange(() => addresses.announcer?.keysChanged())
  const poolAdmin = () => import('./admin.ts')
  return {
    stop: () => {
      unfollow()
      void events.stop()
      return addresses.stop()
    },
    status: () => (addresses.api.length > 0 ? { apiAddresses: addresses.api.map(apiAddressText) } : {}),
    warnings: () => addresses.announcer?.warnings ?? [],
    risks: () => sshRisks(node.localApi.registry.view().list(nodes) as Node[]),
    admin: [
      handle(enablePoolsCall, async () => (await poolAdmin()).enablePools(client)),
      handle(addPoolCall, async (pool) => (await poolAdmin()).addPool(client, pool)),
      handle(removePoolCall, async (pool) => (await poolAdmin()).removePool(client, pool)),
      handle(listPoolsCall, async () => {
        // The pools are listed also while no address is observed.
        const states = await node.running.admin.call(listAddressesCall).catch(() => undefined)
        return (await poolAdmin()).listPools(client, addresses, states)
      }),
    ],
  }
}
