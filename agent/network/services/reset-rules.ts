import { type Family, ofFamily } from '../address/address.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { scriptFor } from '../nftables/table-family.ts'
import { resetMark, tickleMark } from '../nftables/tickle.ts'
import { tableName } from './layout.ts'

/** Long enough for DNS to forget the address. The kernel ends the refusal even if the agent is down when the pod's node returns. */
const refusedSeconds = 30

/**
 * The rules for resetting connections. The agent marks each flow, so a reset ends with its conntrack
 * entry and cannot hit a later pod at the same address. The resets themselves belong to the marked flow, and must pass.
 */
export function resetDeclarations({ podCidr }: NodeFacts): string[] {
  const resetMarked = `ct mark ${resetMark} tcp flags & rst == 0 reject with tcp reset`
  // After a reboot, peers still have connections to addresses that no pod has. Their packets would follow the default route.
  const resetOrphaned = `ct state new ip daddr ${podCidr} oifname != "veth*" tcp flags & (syn | rst) == 0 reject with tcp reset`
  // A client of a headless Service reconnects at once, often to the same address. Services choose another endpoint instead.
  const refuse = 'ct state new ip daddr @given-up ct status & dnat == 0 tcp flags & rst == 0 reject with tcp reset'
  return [
    `set given-up { typeof ip daddr; flags timeout; timeout ${refusedSeconds}s; }`,
    `chain untrack-tickles { type filter hook output priority raw; meta mark ${tickleMark} notrack; }`,
    `chain reset-output { type filter hook output priority filter - 5; ${resetMarked}; ${refuse}; }`,
    `chain reset-forward { type filter hook forward priority filter - 5; ${resetMarked}; ${refuse}; ${resetOrphaned}; }`,
  ]
}

/** nft commands that refuse new connections to these pod addresses for a while, and to no others of the families. */
export function refusalScript(addresses: readonly string[], families: Iterable<Family>, instance: string): string {
  const set = `ip ${tableName(instance)} given-up`
  const scriptOf = (family: Family) => {
    const elements = ofFamily(addresses, family).join(', ')
    return scriptFor(family, `flush set ${set}\n${elements && `add element ${set} { ${elements} }\n`}`)
  }
  return [...families].map(scriptOf).join('')
}
