import { degraded, fail, ok } from '../../framework/command/check-result.ts'
import type { RequirementResult } from '../../framework/feature.ts'
import { familyOfText } from '../../network/address/address.ts'
import { type AllowRule, placementIn, refusedBy } from '../../network/host-firewall/chain.ts'
import {
  type FoundChain,
  firewalldTable,
  hasLegacyRules,
  legacyChains,
  legacyName,
  legacyProgram,
  type NftablesChain,
  nftablesChains,
} from '../../network/host-firewall/chain-discovery.ts'
import {
  hasUnsavedSettings,
  ownerRemedy,
  reloadRemedy,
  unsavedSettingsMessage,
} from '../../network/host-firewall/firewalld.ts'
import { isLoaded } from '../../network/host-firewall/firewalld-policy.ts'
import { ownedTableRemedy } from '../../network/host-firewall/host-firewall.ts'
import { NftProgram, packedNft } from '../../network/nftables/nft-program.ts'
import type { Payload } from '../../payload/payload.ts'

const item = 'firewall'

/**
 * Checks whether the host's firewall drops forwarded packets, as with Docker and ufw, and whether a node can allow pod
 * traffic. Changes nothing. It must run before `probeMachine`, which leaves the host's network namespace.
 */
export async function checkFirewall(payload: Payload | undefined, clusterCidr: string): Promise<RequirementResult[]> {
  const unreadable = (reason: string) => {
    const cost = `if the firewall blocks forwarded traffic, pods have no connectivity: allow ${clusterCidr} in its FORWARD chain`
    return degraded(item, `cannot be read: ${reason.split('\n')[0]}`, cost)
  }
  try {
    const nft = new NftProgram(payload && packedNft(payload))
    const family = familyOfText(clusterCidr)
    const { chains: all, unread } = await nftablesChains((command) => nft.list(command), '', family === 'IPv6')
    const chains = all.filter((chain) => (chain.family ?? family) === family)
    const obstacles = [
      ...(await checkFirewalld(chains, clusterCidr)),
      ...checkOwned(chains, clusterCidr),
      ...unread.map(unreadable),
    ]
    if (obstacles.length > 0) return obstacles
    const legacy = hasLegacyRules(family) ? await legacyChains(await legacyProgram(family), '') : []
    const refusing = [
      ...chains.filter(refusesForwarded).map(({ name }) => name),
      ...legacy.filter(refusesForwarded).map(({ chain }) => `${legacyName(family)} ${chain.name}`),
    ]
    if (refusing.length === 0) return [ok(item, 'allows forwarded traffic')]
    return [ok(item, `blocks forwarded traffic (${refusing.join(', ')}): the node adds rules that allow pod traffic`)]
  } catch (error) {
    return [unreadable((error as Error).message)]
  }
}

const refusesForwarded = ({ hook, chain, others }: FoundChain): boolean =>
  hook === 'forward' && placementIn(chain, others, [{}]).add.length > 0

/** firewalld must already have Skein's policies, or have no unsaved settings so that a node can reload it. */
async function checkFirewalld(chains: NftablesChain[], clusterCidr: string): Promise<RequirementResult[]> {
  const table = firewalldTable(chains)
  if (table === undefined || isLoaded(table, 'skein-', clusterCidr)) return []
  try {
    return (await hasUnsavedSettings())
      ? [fail(item, unsavedSettingsMessage, `pods have no connectivity; ${reloadRemedy}`)]
      : []
  } catch (error) {
    const found = `firewalld owns its table and cannot be queried: ${(error as Error).message.split('\n')[0]}`
    return [fail(item, found, `pods have no connectivity; ${ownerRemedy}`)]
  }
}

/** Checks forward chains only. `skein status` checks input chains, since the API and DNS ports are chosen at start. */
function checkOwned(chains: NftablesChain[], clusterCidr: string): RequirementResult[] {
  const pods: AllowRule[] = [{ source: clusterCidr }, { destination: clusterCidr }]
  return chains.flatMap(({ hook, name, chain, others, owner }) => {
    const refused = owner === 'another program' && hook === 'forward' ? refusedBy(chain, others, pods) : []
    if (refused.length === 0) return []
    const found = `blocks forwarded traffic (${name}), and only the table's owner may change it`
    return [fail(item, found, `pods have no connectivity; ${ownedTableRemedy(refused)}`)]
  })
}
