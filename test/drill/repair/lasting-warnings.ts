import { remedies } from '../../../agent/feature/sites/sites/check/remedies.ts'
import type { Warning } from '../../../agent/framework/warning.ts'
import type { World } from '../world/world.ts'

/** The manual says that these stay for some time after their cause has ended. */
const timed = ['data-repaired', 'newer-state-kept', 'runtime-repaired', 'workload-crash-loop']

/** The lab has one rendezvous server and no name server, and its servers share a few CPUs. */
const ofTheLab = ['discovery-single-point', 'outside-dns', 'cpu-starved']

/** Whether a healthy cluster of the drill may have this warning. */
export function isLasting(
  { peers, realHosts, bound, wasStarved, hadHungProxy }: World,
  { code, remedy }: Pick<Warning, 'code' | 'remedy'>,
): boolean {
  // The first copy needs a second server in the primary's site.
  if (code === 'volume-without-copy')
    return [...Map.groupBy(peers, ({ site }) => site).values()].some(({ length }) => length === 1)
  // A busy virtual machine often responds more than 500 ms late, and its links then do change their transport.
  if (code === 'link-unstable') return realHosts.length > 0 || wasStarved
  // It stays for an hour. Otherwise the agent has killed a proxy that worked.
  if (code === 'ingress-proxy-hung') return hadHungProxy || wasStarved
  // See `BoundSite.lacksThirdVote`.
  if (code === 'standby-not-ready') return bound?.binding.arbiter === 'cluster' && remedy === remedies['no-third-vote']
  return timed.includes(code) || ofTheLab.includes(code)
}
