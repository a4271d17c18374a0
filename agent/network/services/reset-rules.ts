import type { NodeFacts } from '../address/frontend.ts'
import { resetMark, tickleMark } from '../nftables/tickle.ts'

/**
 * The rules for resetting connections. They name no pod: the agent marks each flow, so a reset ends with its conntrack
 * entry and cannot hit a later pod at the same address. The resets themselves belong to the marked flow, and must pass.
 */
export function resetDeclarations({ podCidr }: NodeFacts): string[] {
  const resetMarked = `ct mark ${resetMark} tcp flags & rst == 0 reject with tcp reset`
  // After a reboot, peers still have connections to addresses that no pod has. Their packets would follow the default route.
  const resetOrphaned = `ct state new ip daddr ${podCidr} oifname != "veth*" tcp flags & (syn | rst) == 0 reject with tcp reset`
  return [
    `chain untrack-tickles { type filter hook output priority raw; meta mark ${tickleMark} notrack; }`,
    `chain reset-output { type filter hook output priority filter - 5; ${resetMarked}; }`,
    `chain reset-forward { type filter hook forward priority filter - 5; ${resetMarked}; ${resetOrphaned}; }`,
  ]
}
