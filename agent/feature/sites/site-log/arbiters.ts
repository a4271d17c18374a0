import { formatWitness, siteArbiter } from '../../../../api/object/site-kind.ts'
import { missedPulseMs } from '../../../../mesh/clock/mesh-timing.ts'
import { lineageOf } from '../../../../mesh/identity/rejoin/invitation.ts'
import { type Arbiter, createRouterArbiter, grantAfter } from '../../../../mesh/pair/arbiter.ts'
import { StandIn } from '../../../../mesh/pair/stand-in.ts'
import { nameOf } from '../../../../mesh/site-log/message.ts'
import type { SiteLogOptions, SiteLogStatus } from '../../../../mesh/site-log/options.ts'
import type { Needs } from './needs.ts'
import type { Registrations } from './registrations.ts'
import { serversOf, specOf } from './site-facts.ts'

/** The arbiters that a site's two servers can have. Their names begin with their kind. */
export function arbitersOf(
  node: Needs,
  site: string,
  registrations: Registrations,
  status: () => Pick<SiteLogStatus, 'generation' | 'arbiter'>,
  hearsGuardOf: (node: string) => boolean = () => false,
): SiteLogOptions['arbiter'] {
  const { mesh, keyring } = node
  const router = createRouterArbiter(
    (partner, contactMs) => !hearsGuardOf(nameOf(partner)) && node.neighbours.hasOutlived(nameOf(partner), contactMs),
  )
  const cluster: Arbiter = {
    // A restore or recovery may forget a grant.
    name: `cluster/${lineageOf(keyring)?.slice(0, 16) ?? keyring.operations.generation}`,
    get silentForMs() {
      const silenceMs = mesh.consensus.leaderSilenceMs
      return silenceMs < missedPulseMs && mesh.consensus.leadership.leader !== null ? 0 : silenceMs
    },
    get needsBothAtBoot() {
      // The cluster's only vote is then on one of these two servers.
      return node.cluster.membership.members.length <= 2
    },
    get grant() {
      return registrations.known.get(site)?.grant
    },
    claim: async ({ pairing, claimant }) =>
      cluster.silentForMs === 0 &&
      registrations.update(site, (stored) => {
        if (stored?.generation !== status().generation) return undefined
        const grant = grantAfter(stored.grant, { pairing: pairing.id, to: claimant })
        return grant && { ...stored, grant }
      }),
  }
  const standIn = new StandIn()
  return (name) => {
    if (name !== undefined)
      return [router, cluster].find((arbiter) => arbiter.name === name) ?? node.witnesses.named(name)
    const choice = siteArbiter(specOf(node, site))
    if (choice.kind !== 'witness') return choice.kind === 'router' ? router : cluster
    const keys = serversOf(node, site).flatMap((server) => node.cluster.membership.nodeNamed(server)?.key ?? [])
    // A witness serves exactly two servers.
    const { generation, arbiter } = status()
    const witness = node.witnesses.of(formatWitness(choice), `site/${site}/${generation}`, keys)
    // A cluster of two is no third vote. The router never stands in, because it can allow two writers.
    if (witness === undefined || cluster.needsBothAtBoot) return witness ?? cluster
    return standIn.choose(witness, cluster, arbiter, performance.now())
  }
}
