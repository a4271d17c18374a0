/** What an administrator sees and does on a restored cluster. */
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { FormerMember } from '../../../../mesh/identity/rejoin/former-member.ts'
import { invitationStamp, lineageOf } from '../../../../mesh/identity/rejoin/invitation.ts'
import { changeFormer, exclusionOf, validInvitation } from '../../../../mesh/identity/rejoin/serve-rejoins.ts'
import { type AdminHandler, AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Warning } from '../../../framework/warning.ts'
import { invitationTargetsCall, inviteCall } from './rpc.ts'
import { nodeAwaited, removedNodeAdmitted } from './warnings.ts'

export interface InvitationSources {
  membership: Membership
  liveKeyring: LiveKeyring
  assertCanInvite(): Promise<void>
}

export function invitationHandlers({ membership, liveKeyring, assertCanInvite }: InvitationSources): AdminHandler[] {
  return [
    handle(invitationTargetsCall, ({ names }) => {
      const keys = names.map((name) => admissibleKey(membership, name))
      const { current } = liveKeyring
      return { lineage: lineageOf(current) ?? '', recoveryPublicKey: current.recoveryPublicKey, keys }
    }),
    handle(inviteCall, async ({ proofs }) => {
      if (!Object.values(proofs).every((proof) => /^[0-9a-f]{64}$/.test(proof)))
        throw new AdminRefusal('an invitation is malformed: use skein node admit')
      await assertCanInvite()
      await membership.change('former members are admitted', () =>
        changeFormer(membership, Object.keys(proofs), (former) => {
          const { key } = former.member
          const invitation = { proof: proofs[key]!, stamp: invitationStamp(liveKeyring.current, key) }
          return { ...former, invitation, report: former.report && { ...former.report, declined: undefined } }
        }),
      )
    }),
  ]
}

function admissibleKey(membership: Membership, name: string): string {
  const key = membership.awaitedNamed(name)?.key
  const former = membership.former.find(({ member }) => member.key === key)
  if (former === undefined) {
    const reason = membership.nodeNamed(name) ? `${name} is already a member` : `no node named ${name} is awaited`
    throw new AdminRefusal(`nothing was changed, because ${reason}: skein node list --awaited shows the awaited nodes`)
  }
  const exclusion = exclusionOf(membership, former)
  if (exclusion === undefined) return former.member.key
  throw new AdminRefusal(
    `nothing was changed, because ${name} cannot be admitted: ${exclusion}. If you trust it, run skein node rejoin on it with a new token`,
  )
}

export function awaitedWarnings(sources: InvitationSources): Warning[] {
  const { membership } = sources
  const awaited = new Set(membership.awaited.map(({ key }) => key))
  return membership.former.flatMap((former) => {
    const { key, name } = former.member
    if (awaited.has(key)) return [awaitedWarning(sources, former)]
    // A node that came back with a token has no invitation. Somebody on that node decided to trust it.
    const exclusion = former.invitation && membership.node(key) && exclusionOf(membership, former)
    return exclusion ? [removedNodeAdmitted(name, exclusion)] : []
  })
}

function awaitedWarning({ membership, liveKeyring }: InvitationSources, former: FormerMember): Warning {
  const { member, report, revision } = former
  const exclusion = exclusionOf(membership, former)
  if (exclusion !== undefined) return nodeAwaited(member.name, exclusion, false)
  if (report?.declined !== undefined) return nodeAwaited(member.name, `it declines, because ${report.declined}`, false)
  if (validInvitation(membership, liveKeyring.current, former) !== undefined)
    return nodeAwaited(
      member.name,
      'it is admitted, and rejoins when it next asks, which it does only while it has no quorum. If the old cluster has quorum again, stop its voters until it has none, and start each after the running ones have rejoined',
      false,
    )
  if (report === undefined) return nodeAwaited(member.name, 'it has not asked to rejoin yet', true)
  const isNewer = member.role === 'peer' && report.revision > revision
  const newer = `, and has a newer state (revision ${report.revision}, not ${revision}) that skein recover on it would keep`
  return nodeAwaited(member.name, `it asks to rejoin${isNewer ? newer : ''}`, true)
}
