import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { isChosen } from '../../load-balancer/index.ts'
import { attempt, InvalidField, quoted, refuse } from '../model/fields.ts'
import type { BGPPeer } from '../model/kinds.ts'
import { readPassword, readPeer, readProfile } from '../model/peer.ts'
import type { Bfd, PeerSettings, PlannedPeer } from '../model/plan.ts'
import { type Inputs, keptNote } from './inputs.ts'
import type { Fit } from './plan-size.ts'

/** Decides which nodes connect to which routers. The older BGPPeer wins a conflict. */
export function planPeers(inputs: Inputs, fit: Fit): Map<BGPPeer, PlannedPeer> {
  const { report } = inputs
  for (const profile of inputs.profiles) {
    const result = attempt(() => readProfile(profile))
    if (result instanceof InvalidField) report(profile, result.message)
  }
  const planned = new Map<BGPPeer, PlannedPeer>()
  for (const [name, [peer, ...namesakes]] of Map.groupBy(inputs.peers, nameOf)) {
    for (const other of namesakes) report(other, 'an older BGPPeer in another namespace has this name: choose another')
    const settings = usableSettings(peer!, inputs)
    if (settings === undefined) continue
    const selected = inputs.nodes
      .filter(({ metadata }) => isChosen(settings.nodeSelectors, metadata?.labels))
      .map(nameOf)
    if (selected.length === 0) report(peer!, 'spec.nodeSelectors: no node matches; edge nodes do not run BGP')
    const rivals = [...planned.values()].filter(({ address }) => address === settings.address)
    const nodes = selected.filter((node) => {
      const rival = rivals.find(({ nodes }) => nodes.includes(node))
      if (rival)
        report(
          peer!,
          `the BGPPeer ${rival.name} already connects ${node} to ${settings.address}: delete one, or change nodeSelectors`,
        )
      return !rival
    })
    const before = inputs.previous.peers.find((one) => one.name === name)
    const fitted = fit(peer!, { ...settings, name, nodes }, before)
    if (fitted) planned.set(peer!, fitted)
  }
  return planned
}

function usableSettings(peer: BGPPeer, inputs: Inputs): PeerSettings | undefined {
  const result = attempt(() => {
    const settings = readPeer(peer)
    return { ...settings, password: settings.password ?? passwordOf(peer, inputs), bfd: bfdOf(peer, inputs) }
  })
  if (!(result instanceof InvalidField)) return result
  const kept = inputs.previous.peers.find(({ name }) => name === nameOf(peer))
  inputs.report(peer, result.message + (kept ? keptNote : ''))
  return kept
}

function passwordOf(peer: BGPPeer, { secret }: Inputs): string | undefined {
  const name = peer.spec?.passwordSecret?.name
  if (!name) return undefined
  const encoded = secret(`${namespaceOf(peer)}/${name}`)?.data?.password
  if (encoded === undefined)
    refuse('spec.passwordSecret', `create the Secret ${quoted(name)} in ${namespaceOf(peer)} with the key password`)
  return readPassword('spec.passwordSecret', Buffer.from(encoded, 'base64').toString())
}

function bfdOf({ spec }: BGPPeer, { profiles }: Inputs): Bfd | undefined {
  const [field, name] = ['spec.bfdProfile', spec?.bfdProfile]
  if (!name) return undefined
  const profile =
    profiles.find((one) => nameOf(one) === name) ?? refuse(field, `there is no BFDProfile ${quoted(name)}: create it`)
  const bfd = attempt(() => readProfile(profile))
  if (bfd instanceof InvalidField) refuse(field, `the BFDProfile ${name} is invalid (${bfd.message})`)
  if (bfd.hasMinimumTtl && spec?.ebgpMultiHop)
    refuse(field, `minimumTtl is not supported for multihop sessions: remove it from the BFDProfile ${name}`)
  return bfd
}
